package io.raftqueue.codec;

/**
 * Serializes payloads to bytes and back. Implementations must be thread-safe and may block. An exception or a null
 * result is reported as a {@link io.raftqueue.CodecException}.
 *
 * @param <T> the payload type
 */
public interface PayloadCodec<T> {
    /**
     * Encodes a value. Must be deterministic, because the queue compares the bytes to check that a retry with an
     * idempotency key has the same content.
     */
    EncodedPayload encode(T value) throws Exception;

    T decode(EncodedMessage message) throws Exception;

    /** Returns a codec for JSON ({@code application/json}), using Jackson. See {@link JsonCodec}. */
    static <T> PayloadCodec<T> json(Class<T> type) {
        return JsonCodec.of(type);
    }

    /** Returns a codec for UTF-8 text ({@code text/plain; charset=utf-8}). */
    static PayloadCodec<String> string() {
        return StringCodec.INSTANCE;
    }

    /** Returns a codec for raw bytes ({@code application/octet-stream}). It decodes any content type. */
    static PayloadCodec<byte[]> bytes() {
        return BytesCodec.INSTANCE;
    }

    /**
     * Returns a pass-through codec that exposes the stored message with its content type and headers. Intended for
     * adapters.
     */
    static PayloadCodec<EncodedMessage> raw() {
        return RawCodec.INSTANCE;
    }
}
