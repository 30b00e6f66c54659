package io.raftqueue.internal.base.access;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The audit log, written to the logger {@code io.raftqueue.audit}. Never pass it a payload or a token. */
public final class Audit {
    private static final Logger LOG = LoggerFactory.getLogger("io.raftqueue.audit");
    private static final int MAX_LENGTH = 2_000;

    private Audit() {}

    /**
     * Writes one line.
     *
     * @param actor the name of a client or member
     * @param from its address
     * @param action what happened
     */
    public static void log(String actor, String from, String action) {
        LOG.info("{} from {}: {}", escaped(actor), escaped(from), escaped(action));
    }

    /** Describes a JMX call. The last argument of a send is its payload, and is left out. */
    public static String jmxCall(String operation, @Nullable Object bean, List<?> arguments) {
        List<?> shown = operation.equals("send") ? arguments.subList(0, Math.max(0, arguments.size() - 1)) : arguments;
        return shortened("JMX " + operation + " of " + bean + (shown.isEmpty() ? "" : " with " + shown));
    }

    /** Returns the text with at most three quarters of a line's length. Redacts first, so that no secret is cut in two. */
    public static String shortened(String raw) {
        String text = AccessKey.redact(Token.redact(raw));
        int max = MAX_LENGTH * 3 / 4;
        return text.length() > max ? text.substring(0, max) + "..." : text;
    }

    /** Redacts tokens and access keys, and escapes the text to one line of ASCII, to prevent log injection. */
    public static String escaped(String raw) {
        String text = AccessKey.redact(Token.redact(raw));
        var escaped = new StringBuilder();
        for (int i = 0; i < Math.min(text.length(), MAX_LENGTH); i++) {
            char c = text.charAt(i);
            if (c == '\\') {
                escaped.append("\\\\");
            } else if (c >= ' ' && c < 0x7f) {
                escaped.append(c);
            } else {
                escaped.append(String.format("\\u%04x", (int) c));
            }
        }
        return escaped.append(text.length() > MAX_LENGTH ? "..." : "").toString();
    }
}
