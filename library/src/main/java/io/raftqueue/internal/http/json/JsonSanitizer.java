package io.raftqueue.internal.http.json;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Detects JSON that is grammatically valid but that common parsers reject. Embedded in a response, it would also make
 * the other messages and their receipts unreadable.
 */
public final class JsonSanitizer {
    /** The strictest common limit is .NET's 64 levels. A response adds three levels around a payload. */
    private static final int MAX_DEPTH = 61;

    /** Jackson's limit. */
    private static final int MAX_NUMBER_LENGTH = 1_000;

    /** A number without an exponent and at most this long always fits in a double. */
    private static final int MAX_FINITE_LENGTH = 308;

    private static final byte[] REPLACEMENT = "fffd".getBytes(StandardCharsets.ISO_8859_1);

    private final byte[] json;
    private byte[] sanitized;
    private int position;

    private JsonSanitizer(byte[] json) {
        this.json = json;
        this.sanitized = json;
    }

    /** Returns why a common parser may reject this valid JSON even after {@link #sanitize}, or null. */
    static @Nullable String findProblem(byte[] json) {
        return new JsonSanitizer(json).read();
    }

    /** Replaces each unpaired surrogate in this valid JSON with U+FFFD. Returns the same array if there is none. */
    public static byte[] sanitize(byte[] json) {
        var sanitizer = new JsonSanitizer(json);
        String unused = sanitizer.read();
        return sanitizer.sanitized;
    }

    private @Nullable String read() {
        int depth = 0;
        while (position < json.length) {
            byte b = json[position];
            if (b == '"') {
                readString();
            } else if (b == '-' || (b >= '0' && b <= '9')) {
                if (isOversizedNumber()) {
                    return "it has a number that is too large or too long for many parsers";
                }
            } else {
                depth += b == '[' || b == '{' ? 1 : b == ']' || b == '}' ? -1 : 0;
                if (depth > MAX_DEPTH) {
                    return "it has more than " + MAX_DEPTH + " levels";
                }
                position++;
            }
        }
        return null;
    }

    /** Only escapes can encode an unpaired surrogate: UTF-8 has no surrogates. */
    private void readString() {
        int high = 0; // offset of the hex digits of a high surrogate that is not yet paired
        for (position++; json[position] != '"'; position++) {
            int digits = 0;
            char unit = 0;
            if (json[position] == '\\' && json[++position] == 'u') {
                digits = position + 1;
                unit = (char) Integer.parseInt(new String(json, digits, 4, StandardCharsets.ISO_8859_1), 16);
                position += 4;
            }
            boolean low = Character.isLowSurrogate(unit);
            if (low != high > 0) {
                replace(low ? digits : high);
            }
            high = Character.isHighSurrogate(unit) ? digits : 0;
        }
        if (high > 0) {
            replace(high);
        }
        position++;
    }

    @SuppressWarnings("ReferenceEquality")
    private void replace(int digits) {
        if (sanitized == json) {
            sanitized = json.clone();
        }
        System.arraycopy(REPLACEMENT, 0, sanitized, digits, REPLACEMENT.length);
    }

    private boolean isOversizedNumber() {
        int begin = position;
        boolean exponent = false;
        while (position < json.length && isNumberChar(json[position])) {
            exponent |= json[position] == 'e' || json[position] == 'E';
            position++;
        }
        int length = position - begin;
        if (length > MAX_NUMBER_LENGTH) {
            return true;
        }
        return (exponent || length > MAX_FINITE_LENGTH)
                && Double.isInfinite(Double.parseDouble(new String(json, begin, length, StandardCharsets.ISO_8859_1)));
    }

    private static boolean isNumberChar(byte b) {
        return (b >= '0' && b <= '9') || b == '-' || b == '+' || b == '.' || b == 'e' || b == 'E';
    }
}
