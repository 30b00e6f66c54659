package io.raftqueue.internal.http.json;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Detects JSON that is grammatically valid but that common parsers reject. Embedded in a response, it would also make
 * the other messages and their receipts unreadable.
 */
public final class JsonSanitizer {
    /** The strictest common limit is .NET's 64 levels. A response adds three levels around a payload. */
    private static final int MOST_LEVELS = 61;

    /** Jackson's limit. */
    private static final int LONGEST_NUMBER = 1_000;

    /** A number without an exponent and at most this long always fits in a double. */
    private static final int SURELY_FINITE = 308;

    private static final byte[] REPLACEMENT = "fffd".getBytes(StandardCharsets.ISO_8859_1);

    private final byte[] json;
    private byte[] mended;
    private int at;

    private JsonSanitizer(byte[] json) {
        this.json = json;
        this.mended = json;
    }

    /** Returns why a common parser may reject this valid JSON even after {@link #sanitize}, or null. */
    static @Nullable String complaint(byte[] json) {
        return new JsonSanitizer(json).read();
    }

    /** Replaces each unpaired surrogate in this valid JSON with U+FFFD. Returns the same array if there is none. */
    public static byte[] mended(byte[] json) {
        var odd = new JsonSanitizer(json);
        String unused = odd.read();
        return odd.mended;
    }

    private @Nullable String read() {
        int levels = 0;
        while (at < json.length) {
            byte b = json[at];
            if (b == '"') {
                readString();
            } else if (b == '-' || (b >= '0' && b <= '9')) {
                if (isOddNumber()) {
                    return "it has a number that is too large or too long for many parsers";
                }
            } else {
                levels += b == '[' || b == '{' ? 1 : b == ']' || b == '}' ? -1 : 0;
                if (levels > MOST_LEVELS) {
                    return "it has more than " + MOST_LEVELS + " levels";
                }
                at++;
            }
        }
        return null;
    }

    /** Only escapes can encode an unpaired surrogate: UTF-8 has no surrogates. */
    private void readString() {
        int high = 0; // offset of the hex digits of a high surrogate that is not yet paired
        for (at++; json[at] != '"'; at++) {
            int digits = 0;
            char unit = 0;
            if (json[at] == '\\' && json[++at] == 'u') {
                digits = at + 1;
                unit = (char) Integer.parseInt(new String(json, digits, 4, StandardCharsets.ISO_8859_1), 16);
                at += 4;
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
        at++;
    }

    private void replace(int digits) {
        if (mended == json) {
            mended = json.clone();
        }
        System.arraycopy(REPLACEMENT, 0, mended, digits, REPLACEMENT.length);
    }

    private boolean isOddNumber() {
        int begin = at;
        boolean exponent = false;
        while (at < json.length && isOfNumber(json[at])) {
            exponent |= json[at] == 'e' || json[at] == 'E';
            at++;
        }
        int length = at - begin;
        if (length > LONGEST_NUMBER) {
            return true;
        }
        return (exponent || length > SURELY_FINITE)
                && Double.isInfinite(Double.parseDouble(new String(json, begin, length, StandardCharsets.ISO_8859_1)));
    }

    private static boolean isOfNumber(byte b) {
        return (b >= '0' && b <= '9') || b == '-' || b == '+' || b == '.' || b == 'e' || b == 'E';
    }
}
