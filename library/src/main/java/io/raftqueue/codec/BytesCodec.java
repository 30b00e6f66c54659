package io.raftqueue.codec;

/** Accepts any content type. Makes defensive copies of the arrays. */
enum BytesCodec implements PayloadCodec<byte[]> {
    INSTANCE;

    @Override
    public EncodedPayload encode(byte[] value) {
        return new EncodedPayload(value.clone(), "application/octet-stream");
    }

    @Override
    public byte[] decode(EncodedMessage message) {
        return message.payload().clone();
    }
}
