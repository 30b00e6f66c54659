package io.raftqueue.internal.base.access;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The access key ID that goes with a token when the token is the secret of an AWS signature. Verifying a signature
 * takes the secret, but the access file has only its hash. So the key carries the token, under a mask that is derived
 * from the hash. With T for the token's random bytes and H for its hash:
 *
 * <pre>"RQ" + HEX(first 8 bytes of HMAC(H, "sqs name")) + HEX(T xor HMAC(H, "sqs mask"))</pre>
 *
 * <p>The file alone reveals nothing, and neither does the key alone. Together they reveal the token, so keys must not
 * be logged.
 */
public final class AccessKey {
    private static final String PREFIX = "RQ";
    private static final int NAME_BYTES = 8;
    private static final int NAME_END = PREFIX.length() + 2 * NAME_BYTES;
    private static final int LENGTH = NAME_END + 2 * Token.RANDOM_BYTES;
    private static final Pattern IN_TEXT = Pattern.compile(PREFIX + "[0-9A-F]{" + (2 * NAME_BYTES + 1) + ",}");
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final String ALGORITHM = "HmacSHA256";

    private AccessKey() {}

    /** Returns the key of a token that {@link Token#create} made. */
    public static String of(String token) {
        String hash = Token.hash(token);
        return nameOfHash(hash) + HEX.formatHex(masked(Token.randomBytes(token), hash));
    }

    /** Returns the start of the key of the token with this hash. It identifies the token without revealing it. */
    static String nameOfHash(String hash) {
        return PREFIX + HEX.formatHex(hmac(hash, "sqs name"), 0, NAME_BYTES);
    }

    /** Returns the start of a key, as {@link #nameOfHash} does, or null if the key is malformed. */
    static @Nullable String nameOfKey(String key) {
        return key.length() == LENGTH && key.chars().skip(PREFIX.length()).allMatch(HexFormat::isHexDigit)
                ? key.substring(0, NAME_END)
                : null;
    }

    /** Returns the token in a well-formed key. The caller must check that it has this hash. */
    static String unmask(String key, String hash) {
        return Token.of(masked(HEX.parseHex(key, NAME_END, LENGTH), hash));
    }

    static String redact(String text) {
        return IN_TEXT.matcher(text).replaceAll(PREFIX + "...");
    }

    private static byte[] masked(byte[] bytes, String hash) {
        byte[] result = hmac(hash, "sqs mask");
        for (int i = 0; i < result.length; i++) {
            result[i] ^= bytes[i];
        }
        return result;
    }

    private static byte[] hmac(String hash, String text) {
        return hmac(HEX.parseHex(hash), text);
    }

    /** Returns the HMAC-SHA-256 of the text. */
    public static byte[] hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(key, ALGORITHM));
            return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(
                    "this JVM has no " + ALGORITHM + ", which every Java platform must have", e);
        }
    }
}
