package io.raftqueue.internal.http.sqs;

/** The character classes of SQS. */
final class Text {
    private static final int MAX_EXCERPT_LENGTH = 256;

    private Text() {}

    /** Returns a value for an error message in the wording of SQS, which does not quote it. */
    static String excerpt(String value) {
        return value.codePointCount(0, value.length()) <= MAX_EXCERPT_LENGTH
                ? value
                : value.substring(0, value.offsetByCodePoints(0, MAX_EXCERPT_LENGTH)) + "…";
    }

    /** Whether XML 1.0 can represent the code point. SQS allows no others in messages, in either wire format. */
    static boolean isXml(int c) {
        return c < ' '
                ? c == '\t' || c == '\n' || c == '\r'
                : c < 0xd800 || (c >= 0xe000 && c != 0xfffe && c != 0xffff);
    }

    static boolean isXml(String text) {
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            if (!isXml(c)) {
                return false;
            }
            i += Character.charCount(c);
        }
        return true;
    }

    /** As {@link #isXml(String)}, for valid UTF-8, which has no surrogates. */
    static boolean isXml(byte[] utf8) {
        for (int i = 0; i < utf8.length; i++) {
            byte b = utf8[i];
            boolean nonCharacter = b == (byte) 0xef && utf8[i + 1] == (byte) 0xbf && (utf8[i + 2] & 0xfe) == 0xbe;
            if (nonCharacter || (b >= 0 && !isXml(b))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of bytes that the text has in UTF-8, without encoding it. */
    static long utf8Length(String text) {
        long length = text.length();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            length += c < 0x80 ? 0 : c < 0x800 || Character.isSurrogate(c) ? 1 : 2;
        }
        return length;
    }

    static boolean isDigits(String text) {
        return isBetween(text, '0', '9');
    }

    /** Whether the text is printable ASCII without spaces. */
    static boolean isPrintable(String text) {
        return isBetween(text, '!', '~');
    }

    private static boolean isBetween(String text, char min, char max) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < min || text.charAt(i) > max) {
                return false;
            }
        }
        return true;
    }

    /** Whether the text has 1 to {@code maxLength} ASCII letters, digits and characters of {@code others}. */
    static boolean isName(String text, int maxLength, String others) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (!(c < 0x80 && Character.isLetterOrDigit(c)) && others.indexOf(c) < 0) {
                return false;
            }
        }
        return !text.isEmpty() && text.length() <= maxLength;
    }
}
