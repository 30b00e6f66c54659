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

    /**
     * Serializes a payload; see {@link #of}.
     *
     * @since 0.3.0
     */
    @FunctionalInterface
    interface Encoder<T> {
        byte[] encode(T value) throws Exception;
    }

    /**
     * Deserializes a payload; see {@link #of}.
     *
     * @since 0.3.0
     */
    @FunctionalInterface
    interface Decoder<T> {
        T decode(byte[] bytes) throws Exception;
    }

    /**
     * Returns a codec of two functions, for a serializer such as Jackson 3, Gson or Protocol Buffers:
     * {@code PayloadCodec.of("application/x-protobuf", Order::toByteArray, Order::parseFrom)}. It sends the given content
     * type and decodes any.
     *
     * @since 0.3.0
     */
    static <T> PayloadCodec<T> of(String contentType, Encoder<? super T> encoder, Decoder<? extends T> decoder) {
        return new FunctionCodec<>(contentType, encoder, decoder);
    }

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
     * adapters. A message that is sent again has a priority or a name only if the options of that send give it one.
     */
    static PayloadCodec<EncodedMessage> raw() {
        return RawCodec.INSTANCE;
    }
}
