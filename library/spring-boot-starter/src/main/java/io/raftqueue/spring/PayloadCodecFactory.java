package io.raftqueue.spring;

import io.raftqueue.codec.PayloadCodec;
import java.lang.reflect.Type;

/**
 * Chooses the codec for the payloads and results of {@link QueueTemplate} and {@link QueueListener}. By default a {@code String} is
 * text, a {@code byte[]} is sent as it is, and everything else is JSON by the application's Jackson 3 or Jackson 2
 * mapper. Define a bean of this type to use another format.
 *
 * @since 0.3.0
 */
@FunctionalInterface
public interface PayloadCodecFactory {
    /**
     * Returns a codec for values of this type.
     *
     * @param type the class of a result or of a payload that is sent, or the payload type of a listener, which may be generic
     */
    PayloadCodec<?> codecFor(Type type);
}
