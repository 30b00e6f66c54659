package io.raftqueue.spring.internal.support;

import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.spi.ResultCodecs;
import io.raftqueue.spring.PayloadCodecFactory;

/** A payload codec that makes its queue handle encode and decode results with the application's codecs. */
public record CodecWithResults<T>(PayloadCodec<T> payloads, PayloadCodecFactory results)
        implements PayloadCodec<T>, ResultCodecs {
    @Override
    public EncodedPayload encode(T value) throws Exception {
        return payloads.encode(value);
    }

    @Override
    public T decode(EncodedMessage message) throws Exception {
        return payloads.decode(message);
    }

    @Override
    @SuppressWarnings("unchecked") // the factory's contract
    public <R> PayloadCodec<R> forResult(Class<R> type) {
        return (PayloadCodec<R>) results.codecFor(type);
    }

    /** Error messages name the codec. */
    @Override
    public String toString() {
        return payloads.toString();
    }
}
