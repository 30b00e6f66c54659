package io.raftqueue.internal.http.sqs;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The hashes of the protocol. SDKs use MD5 as a checksum only. */
final class Digests {
    // Cloning a digest is much cheaper than looking up its provider.
    private static final MessageDigest MD5 = named("MD5");
    private static final MessageDigest SHA_256 = named("SHA-256");

    private Digests() {}

    static MessageDigest md5() {
        return copy(MD5);
    }

    static MessageDigest sha256() {
        return copy(SHA_256);
    }

    static String md5Hex(byte[] bytes) {
        return hex(md5().digest(bytes));
    }

    static String sha256Hex(byte[] bytes) {
        return hex(sha256().digest(bytes));
    }

    static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }

    /** Adds the bytes after their length, so that consecutive values cannot be confused. */
    static void update(MessageDigest digest, byte[] bytes) {
        digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
        digest.update(bytes);
    }

    static void update(MessageDigest digest, String text) {
        update(digest, text.getBytes(StandardCharsets.UTF_8));
    }

    private static MessageDigest copy(MessageDigest blank) {
        try {
            return (MessageDigest) blank.clone();
        } catch (CloneNotSupportedException e) {
            return named(blank.getAlgorithm());
        }
    }

    private static MessageDigest named(String algorithm) {
        try {
            return MessageDigest.getInstance(algorithm);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no " + algorithm + ", which the SQS protocol needs", e);
        }
    }
}
