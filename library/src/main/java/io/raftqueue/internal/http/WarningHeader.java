package io.raftqueue.internal.http;

/** The response header that says what a request does not achieve, although it is accepted. Bodies cannot gain fields. */
public final class WarningHeader {
    public static final String NAME = "Queue-Warning";

    /** Proxies refuse a response whose headers exceed 4 KiB. */
    private static final int MAX_LENGTH = 1_500;

    private static final String OMITTED = "; further warnings are omitted";

    private WarningHeader() {}

    /** Returns the value with one more warning, or with a note that it does not fit. A filter may have any characters. */
    public static String append(String value, String warning) {
        if (value.endsWith(OMITTED)) {
            return value;
        }
        var ascii = new StringBuilder();
        warning.chars()
                .forEach(c -> ascii.append(c >= ' ' && c <= '~' ? Character.toString(c) : "\\u%04x".formatted(c)));
        String joined = (value.isEmpty() ? "" : value + "; ") + ascii;
        if (joined.length() <= MAX_LENGTH) {
            return joined;
        }
        return value.isEmpty() ? joined.substring(0, MAX_LENGTH) + "..." : value + OMITTED;
    }
}
