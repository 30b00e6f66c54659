package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.wire.WireWriter;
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
 * <p>A message that was decoded from a batch is a view of the batch's bytes, because applying or re-encoding it
 * needs no copy. Use {@link #size} for its length, and do not retain it.
 */
public final class MessageBody {
    /** The limit for the {@link #metadataLength} of a new message. */
    public static final int MAX_METADATA_LENGTH = 64 << 10;

    /** More than RaftQueue itself ever puts in the {@link ReservedHeaders#HISTORY} headers. */
    private static final int MAX_HISTORY_LENGTH = 2 << 10;

    private final byte[] bytes;
    private final int offset;
    private final int size;
    private final String contentType;
    private final Map<String, String> headers;
    private final long sentAtMillis;
    private final @Nullable String key;

    public MessageBody(
            byte[] payload, String contentType, Map<String, String> headers, long sentAtMillis, @Nullable String key) {
        this(payload, 0, payload.length, contentType, headers, sentAtMillis, key);
    }

    /** Creates a message whose payload is a range of {@code bytes}. */
    MessageBody(
            byte[] bytes,
            int offset,
            int size,
            String contentType,
            Map<String, String> headers,
            long sentAtMillis,
            @Nullable String key) {
        this.bytes = bytes;
        this.offset = offset;
        this.size = size;
        this.contentType = contentType;
        this.headers = sortedCopy(headers);
        this.sentAtMillis = sentAtMillis;
        this.key = key;
        requireUnicode("content type", contentType);
        this.headers.forEach((name, value) -> {
            requireUnicode("header name", name);
            requireUnicode("header value", value);
        });
        if (key != null) {
            requireUnicode("key", key);
        }
    }

    /** Most messages have no header or one, such as a group or a priority, which needs no tree. */
    private static Map<String, String> sortedCopy(Map<String, String> headers) {
        if (headers.size() == 1) {
            Map.Entry<String, String> only = headers.entrySet().iterator().next();
            return Collections.singletonMap(only.getKey(), only.getValue());
        }
        return headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
    }

    /** Returns the payload. A view copies it on each call. */
    public byte[] payload() {
        return size == bytes.length ? bytes : Arrays.copyOfRange(bytes, offset, offset + size);
    }

    /** Returns the length of the payload. */
    public int size() {
        return size;
    }

    void writePayload(WireWriter out) {
        out.putBytes(bytes, offset, size);
    }

    public String contentType() {
        return contentType;
    }

    /** Returns the headers, sorted by name. */
    public Map<String, String> headers() {
        return headers;
    }

    /** Returns the number of characters in the content type and the headers. */
    public long metadataLength() {
        long length = contentType.length();
        for (Map.Entry<String, String> header : headers.entrySet()) {
            length += header.getKey().length() + header.getValue().length();
        }
        return length;
    }

    /** Leaves out the history of a dead letter, whose copy must not be refused for headers that its sender did not set. */
    public boolean exceedsMetadataLimit() {
        long excess = metadataLength() - MAX_METADATA_LENGTH;
        return excess > 0 && excess > Math.min(historyLength(), MAX_HISTORY_LENGTH);
    }

    private long historyLength() {
        return headers.entrySet().stream()
                .filter(header -> ReservedHeaders.HISTORY.contains(header.getKey()))
                .mapToLong(header ->
                        (long) header.getKey().length() + header.getValue().length())
                .sum();
    }

    /** Returns the wall clock time of the member that accepted the send. It is informational only. */
    public long sentAtMillis() {
        return sentAtMillis;
    }

    /** Returns the caller's idempotency key. */
    public @Nullable String key() {
        return key;
    }

    /** The group of the message, or null. */
    public @Nullable String group() {
        return headers.get(ReservedHeaders.GROUP);
    }

    public static final int MAX_PRIORITY = 9;

    /** The priority of the message; 0 if its header is missing or malformed. */
    public int priority() {
        return ReservedHeaders.priority(headers.get(ReservedHeaders.PRIORITY));
    }

    /** The name of the message, or null. */
    public @Nullable String name() {
        return headers.get(ReservedHeaders.NAME);
    }

    /** The tenant of the message; null if its header is missing or malformed. */
    public @Nullable String tenant() {
        return ReservedHeaders.tenant(headers);
    }

    /** Returns a copy with other headers. */
    public MessageBody withHeaders(Map<String, String> other) {
        return new MessageBody(bytes, offset, size, contentType, other, sentAtMillis, key);
    }

    /** Whether this is a W3C trace context or baggage header, which may differ when a send is retried. */
    public static boolean isTraceHeader(String header) {
        return switch (header) {
            case "traceparent", "tracestate", "baggage" -> true;
            default -> false;
        };
    }

    /** Decides which headers count as content when a retried send is compared with the first. */
    public interface ContentHeaders {
        boolean fingerprints(String header);
    }

    /**
     * Returns a 64-bit FNV-1a hash of the content, excluding the send time and the idempotency key.
     *
     * @param seed the hash of the preceding contents, or 0 for the first
     */
    public long fingerprint(long seed, ContentHeaders included) {
        long fingerprint = fingerprint(seed ^ 0xcbf29ce484222325L, bytes, offset, size);
        fingerprint = fingerprint(fingerprint, contentType.getBytes(StandardCharsets.UTF_8));
        for (Map.Entry<String, String> header : headers.entrySet()) {
            String name = header.getKey();
            if (included.fingerprints(name)) {
                fingerprint = fingerprint(fingerprint, name.getBytes(StandardCharsets.UTF_8));
                fingerprint = fingerprint(fingerprint, header.getValue().getBytes(StandardCharsets.UTF_8));
            }
        }
        return fingerprint;
    }

    private static long fingerprint(long seed, byte[] bytes) {
        return fingerprint(seed, bytes, 0, bytes.length);
    }

    /** Includes the length, so that moving bytes from one field to the next changes the hash. */
    private static long fingerprint(long seed, byte[] bytes, int offset, int length) {
        long fingerprint = (seed ^ length) * 0x100000001b3L;
        for (int i = offset; i < offset + length; i++) {
            fingerprint = (fingerprint ^ (bytes[i] & 0xFF)) * 0x100000001b3L;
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
                && Arrays.equals(bytes, offset, offset + size, that.bytes, that.offset, that.offset + that.size);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(payload()) + Objects.hash(contentType, headers, sentAtMillis, key);
    }

    @Override
    public String toString() {
        return "MessageBody[" + size + " bytes of " + contentType + ", headers " + headers + ", sentAt " + sentAtMillis
                + ", key " + key + "]";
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
