package io.raftqueue.internal.queue;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A message as it is sent and stored, with value equality. The payload is not copied and must not be modified.
 *
 * @param headers sorted by name
 * @param sentAtMillis the wall clock time of the member that accepted the send; informational only
 * @param key the caller's idempotency key
 */
@SuppressWarnings("ArrayRecordComponent")
public record MessageBody(
        byte[] payload,
        String contentType,
        Map<String, String> headers,
        long sentAtMillis,
        @Nullable String key) {
    public MessageBody {
        headers = headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
        requireUnicode("content type", contentType);
        headers.forEach((name, value) -> {
            requireUnicode("header name", name);
            requireUnicode("header value", value);
        });
        if (key != null) {
            requireUnicode("key", key);
        }
    }

    /** The reserved header that holds the message's group. Users cannot set a header with this name. */
    public static final String GROUP = ":group";

    /** The group of the message, or null. */
    public @Nullable String group() {
        return headers.get(GROUP);
    }

    /** Whether this is a W3C trace context or baggage header, which may differ when a send is retried. */
    public static boolean isTraceHeader(String header) {
        return switch (header) {
            case "traceparent", "tracestate", "baggage" -> true;
            default -> false;
        };
    }

    /**
     * Returns a 64-bit FNV-1a hash of the content, excluding the send time and the idempotency key.
     *
     * @param seed the hash of the preceding contents, or 0 for the first
     * @param includeTraceHeaders whether trace headers are included
     */
    long fingerprint(long seed, boolean includeTraceHeaders) {
        long fingerprint = fingerprint(seed ^ 0xcbf29ce484222325L, payload);
        fingerprint = fingerprint(fingerprint, contentType.getBytes(StandardCharsets.UTF_8));
        for (Map.Entry<String, String> header : headers.entrySet()) {
            if (includeTraceHeaders || !isTraceHeader(header.getKey())) {
                fingerprint = fingerprint(fingerprint, header.getKey().getBytes(StandardCharsets.UTF_8));
                fingerprint = fingerprint(fingerprint, header.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
        return fingerprint;
    }

    /** Includes the length, so that moving bytes from one field to the next changes the hash. */
    private static long fingerprint(long seed, byte[] bytes) {
        long fingerprint = (seed ^ bytes.length) * 0x100000001b3L;
        for (byte b : bytes) {
            fingerprint = (fingerprint ^ (b & 0xFF)) * 0x100000001b3L;
        }
        return fingerprint;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MessageBody that
                && sentAtMillis == that.sentAtMillis
                && contentType.equals(that.contentType)
                && headers.equals(that.headers)
                && Objects.equals(key, that.key)
                && Arrays.equals(payload, that.payload);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(payload) + Objects.hash(contentType, headers, sentAtMillis, key);
    }

    @Override
    public String toString() {
        return "MessageBody[" + payload.length + " bytes of " + contentType + ", headers " + headers + ", sentAt "
                + sentAtMillis + ", key " + key + "]";
    }

    /** Rejects unpaired surrogates, which UTF-8 encoding would silently replace. */
    private static void requireUnicode(String field, String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c)) {
                if (Character.isLowSurrogate(c)
                        || i + 1 == text.length()
                        || !Character.isLowSurrogate(text.charAt(i + 1))) {
                    throw new IllegalArgumentException(
                            field + " is not Unicode text: unpaired surrogate at character " + i);
                }
                i++;
            }
        }
    }
}
