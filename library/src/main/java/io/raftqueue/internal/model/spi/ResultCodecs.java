package io.raftqueue.internal.model.spi;

import io.raftqueue.codec.PayloadCodec;

/**
 * Implemented by a payload codec that also chooses the codecs of results, in the queue handles that use it. The Spring Boot
 * starter thus applies the application's mapper wherever a result is set or read without a codec. Thread-safe.
 */
public interface ResultCodecs {
    /** Returns the codec for results of this class. */
    <R> PayloadCodec<R> forResult(Class<R> type);
}
