package io.raftqueue.internal.access;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The audit log, written to the logger {@code io.raftqueue.audit}. Never pass it a payload or a token. */
public final class Audit {
    private static final Logger LOG = LoggerFactory.getLogger("io.raftqueue.audit");
    private static final int LONGEST = 2_000;

    private Audit() {}

    /**
     * Writes one line.
     *
     * @param actor the name of a client or member
     * @param from its address
     * @param action what happened
     */
    public static void log(String who, String from, String what) {
        LOG.info("{} from {}: {}", escaped(who), escaped(from), escaped(what));
    }

    /** Redacts tokens and escapes the text to one line of ASCII, to prevent log injection. */
    static String escaped(String given) {
        String text = Token.hidden(given);
        var escaped = new StringBuilder();
        for (int i = 0; i < Math.min(text.length(), LONGEST); i++) {
            char c = text.charAt(i);
            if (c == '\\') {
                escaped.append("\\\\");
            } else if (c >= ' ' && c < 0x7f) {
                escaped.append(c);
            } else {
                escaped.append(String.format("\\u%04x", (int) c));
            }
        }
        return escaped.append(text.length() > LONGEST ? "..." : "").toString();
    }
}
