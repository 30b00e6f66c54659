package io.raftqueue.internal.node;

import io.raftqueue.CodecException;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.LinkedHashMap;
import java.util.Objects;

/** Converts users' payloads to stored messages and back, and checks the limits. */
final class Payloads<T> {
    private final String queue;
    private final PayloadCodec<T> codec;
    final MessageLimits limits;
    private final Traces traces;
    private final Clock clock;

    Payloads(String queue, PayloadCodec<T> codec, CallLimits callLimits, Traces traces, Clock clock) {
        this.queue = queue;
        this.codec = codec;
        this.limits = new MessageLimits(queue, callLimits);
        this.traces = traces;
        this.clock = clock;
    }

    DefaultResultCodecs resultCodecs() {
        return new DefaultResultCodecs(codec);
    }

    MessageBody encode(T payload, SendOptions options) {
        return encode(payload, options, 0);
    }

    /** Names a message in an error: by its 1-based number in a batch, or as {@code only} if the number is 0. */
    static String describe(int number, String only) {
        return number == 0 ? only : "message " + number + " of the batch";
    }

    /**
     * @param number see {@link #describe}
     */
    MessageBody encode(T payload, SendOptions options, int number) {
        Objects.requireNonNull(payload, "payload");
        EncodedPayload encoded;
        try {
            encoded = Objects.requireNonNull(codec.encode(payload), "the codec returned null");
        } catch (Throwable e) {
            restoreInterrupt(e);
            throw new CodecException(
                    describe(number, "a " + payload.getClass().getName())
                            + (number == 0 ? "" : ", a " + payload.getClass().getName() + ",")
                            + " cannot be encoded for queue " + queue + " by "
                            + Causes.textOf(codec, codec::toString) + ": " + Causes.textOf(e, e::getMessage)
                            + "; nothing was sent",
                    null,
                    e);
        }
        var headers = new LinkedHashMap<>(encoded.headers());
        // Only the options schedule a message. A forwarded copy must not replace others or show what it does not have.
        // It keeps its group, as in every release.
        if (!headers.isEmpty()) {
            headers.keySet()
                    .removeIf(name -> ReservedHeaders.OPTIONS.contains(name) && !name.equals(ReservedHeaders.GROUP));
        }
        headers.putAll(options.headers());
        boolean traced = traces.addTo(headers, options.key() != null);
        if (options.group() != null) {
            headers.put(ReservedHeaders.GROUP, options.group());
        }
        if (options.priority() > 0) {
            headers.put(ReservedHeaders.PRIORITY, Integer.toString(options.priority()));
        }
        if (options.name() != null) {
            headers.put(ReservedHeaders.NAME, options.name());
        }
        var message = new MessageBody(
                encoded.bytes(), encoded.contentType(), headers, clock.currentTimeMillis(), options.key());
        if (traced && message.exceedsMetadataLimit()) { // tracing must not fail a send
            headers.keySet().removeIf(MessageBody::isTraceHeader);
            message = message.withHeaders(headers);
        }
        limits.check(message, number);
        return message;
    }

    /** Returns the message with another payload and its content type. Headers that the codec sets replace the old ones. */
    MessageBody withPayload(MessageBody original, T payload) {
        MessageBody encoded = encode(payload, SendOptions.none());
        var headers = new LinkedHashMap<>(original.headers());
        encoded.headers().forEach((name, value) -> {
            if (!MessageBody.isTraceHeader(name)
                    && !ReservedHeaders.isReserved(name)
                    && !ReservedHeaders.OPTIONS.contains(name)) {
                headers.put(name, value);
            }
        });
        return new MessageBody(
                encoded.payload(), encoded.contentType(), headers, original.sentAtMillis(), original.key());
    }

    /**
     * Decodes a message. On failure the exception contains the message, and {@code where} describes where else it
     * exists.
     */
    T decode(EncodedMessage message, String where) {
        try {
            return Objects.requireNonNull(codec.decode(message), "the codec returned null");
        } catch (Throwable e) {
            // Catch everything, because this is the only copy of a removed message.
            restoreInterrupt(e);
            throw new CodecException(
                    "message " + message.id() + " of queue " + queue + " (" + message.contentType() + ", "
                            + message.payload().length + " bytes) cannot be decoded by "
                            + Causes.textOf(codec, codec::toString) + ": " + Causes.textOf(e, e::getMessage) + "; "
                            + where
                            + " is in this exception, see undecoded()",
                    message,
                    e);
        }
    }

    /**
     * Restores the interrupt flag, which the thrower cleared, because the caller does not see the InterruptedException.
     */
    static void restoreInterrupt(Throwable failure) {
        if (failure instanceof InterruptedException) {
            Thread.currentThread().interrupt();
        }
    }
}
