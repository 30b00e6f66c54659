package io.raftqueue.internal.base.access;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * Client tokens. Files store only their hashes. A token is long and random, so a plain SHA-256 is enough to rule out
 * brute force.
 */
public final class Token {
    private static final String PREFIX = "rq_";
    static final int RANDOM_BYTES = 32;
    private static final Pattern IN_TEXT = Pattern.compile(PREFIX + "[A-Za-z0-9_-]{30,}");

    private Token() {}

    /** Returns a new token, such as {@code rq_5cX…}. */
    public static String create() {
        var random = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(random);
        return of(random);
    }

    static String of(byte[] randomBytes) {
        return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(randomBytes);
    }

    static byte[] randomBytes(String token) {
        return Base64.getUrlDecoder().decode(token.substring(PREFIX.length()));
    }

    /** Redacts tokens, which users sometimes put into URLs and names. */
    static String redact(String text) {
        return IN_TEXT.matcher(text).replaceAll(PREFIX + "...");
    }

    /** Returns the SHA-256 of the token in hex, as printed by {@code printf %s TOKEN | sha256sum}. */
    public static String hash(String token) {
        return HexFormat.of().formatHex(sha256(token.getBytes(StandardCharsets.UTF_8)));
    }

    static byte[] sha256(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(bytes);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no SHA-256, which every Java platform must have", e);
        }
    }
}
