package io.raftqueue.codec;

import java.util.Objects;

/** A codec of two functions and a fixed content type. */
record FunctionCodec<T>(
        String contentType, PayloadCodec.Encoder<? super T> encoder, PayloadCodec.Decoder<? extends T> decoder)
        implements PayloadCodec<T> {
    FunctionCodec {
        Objects.requireNonNull(contentType, "contentType");
        Objects.requireNonNull(encoder, "encoder");
        Objects.requireNonNull(decoder, "decoder");
    }

    @Override
    public EncodedPayload encode(T value) throws Exception {
        return new EncodedPayload(encoder.encode(value), contentType);
    }

    @Override
    public T decode(EncodedMessage message) throws Exception {
        return decoder.decode(message.payload().clone());
    }

    @Override
    public String toString() {
        return "the codec for " + contentType;
    }
}
