package io.raftqueue.internal.base.text;

import java.util.List;

/**
 * A limit that all queues share and that is nearly or fully reached, described for operators.
 *
 * @param kind identifies the limit, such as {@code heap-short}
 * @param refusing whether requests are being refused
 * @param description names the limit, and then who uses the most of it
 * @param queues the largest users, the largest first
 */
public record Shortage(String kind, boolean refusing, String description, String remedy, List<String> queues) {
    /** The most queues that a shortage names. */
    public static final int MAX_NAMED = 3;

    private static final double WARNING_SHARE = 0.8;

    /** Returns the limit and its largest user in a few words, such as {@code heap (orders)}. */
    public String label() {
        return kind.replace("-short", "") + (queues.isEmpty() ? "" : " (" + queues.get(0) + ")");
    }

    /** Whether so much of a limit is used that operators should know. The alert rules have the same threshold. */
    public static boolean isNear(long used, long limit) {
        return used > 0 && used >= WARNING_SHARE * limit;
    }

    /** Whether a user is worth naming. One with a hundredth of what is used explains nothing. */
    public static boolean standsOut(long held, long used) {
        return held > used / 100;
    }
}
