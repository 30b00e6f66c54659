package io.raftqueue.internal.base.text;

/** The rule for identifiers that must be safe in headers, logs and terminals. */
public final class PrintableAscii {
    private PrintableAscii() {}

    /** Whether the text has 1 to {@code maxLength} printable ASCII characters, which include the space. */
    public static boolean matches(String text, int maxLength) {
        boolean valid = !text.isEmpty() && text.length() <= maxLength;
        for (int i = 0; valid && i < text.length(); i++) {
            valid = text.charAt(i) >= ' ' && text.charAt(i) <= '~';
        }
        return valid;
    }
}
