package io.raftqueue.internal.settings;

import java.util.List;

/**
 * Knows which settings, send options and operations a queue accepts although they do not have their usual effect there. Each
 * warning says why, and what to do, in one line of ASCII. The interfaces only pass it on to their callers.
 */
public final class Effects {
    private static final int MAX_NAMED = 5;

    private Effects() {}

    /** Returns the warning for a consumer of a topic. Receiving stays allowed, because it drains a converted queue. */
    public static String ofReceiving(String topic, List<String> subscribers) {
        return topic + " is a topic, so it gets no new messages: receive them from one of its subscribers"
                + listed(subscribers) + ", or add one with \"queue subscribe\"";
    }

    /** Returns the first names in parentheses, or nothing if the names are not known. */
    private static String listed(List<String> queues) {
        int named = Math.min(MAX_NAMED, queues.size());
        String more = named == queues.size() ? "" : " and " + (queues.size() - named) + " more";
        return named == 0 ? "" : " (" + String.join(", ", queues.subList(0, named)) + more + ")";
    }
}
