package io.raftqueue.spring;

import io.micrometer.observation.Observation;
import io.raftqueue.CodecException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueException;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.support.CodecWithResults;
import io.raftqueue.spring.internal.support.Observations;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

final class DefaultQueueTemplate implements QueueTemplate {
    private static final Duration MAX_DELAY = Duration.ofDays(366);

    private final QueueProvider provider;
    private final PayloadCodecFactory codecs;
    private final QueueConfigurer configurer;
    private final @Nullable Outbox outbox;
    private final Observations observations;
    private final long maxMessageBytes;

    DefaultQueueTemplate(
            QueueProvider provider,
            PayloadCodecFactory codecs,
            QueueConfigurer configurer,
            @Nullable Outbox outbox,
            Observations observations,
            long maxMessageBytes) {
        this.provider = provider;
        this.codecs = codecs;
        this.configurer = configurer;
        this.outbox = outbox;
        this.observations = observations;
        this.maxMessageBytes = maxMessageBytes;
    }

    @Override
    public long send(String queue, Object payload, SendOptions options) {
        RaftQueue<Object> target = provider.queue(queue, codecOf(payload));
        return sendNow(queue, options, traced -> target.send(payload, traced));
    }

    @Override
    public SendResult submit(String queue, Object payload, SendOptions options) {
        RaftQueue<Object> target = provider.queue(queue, codecOf(payload));
        return sendNow(queue, options, traced -> target.submit(payload, traced));
    }

    private <R> R sendNow(String queue, SendOptions options, Function<SendOptions, R> call) {
        return observe(observations.startSend(queue, options, false), traced -> {
            configurer.ensureApplied(queue);
            return call.apply(traced);
        });
    }

    @Override
    public CompletableFuture<Long> sendAsync(String queue, Object payload, SendOptions options) {
        RaftQueue<Object> target = provider.queue(queue, codecOf(payload));
        Observations.Send send = observations.startSend(queue, options, false);
        CompletableFuture<Long> sent;
        try {
            configurer.ensureApplied(queue);
            sent = target.sendAsync(payload, send.options());
        } catch (RaftQueueException e) {
            sent = CompletableFuture.failedFuture(e);
        } catch (RuntimeException e) {
            send.observation().error(e).stop();
            throw e;
        }
        var unused = sent.whenComplete((id, failure) ->
                (failure == null ? send.observation() : send.observation().error(failure)).stop());
        return sent;
    }

    @Override
    public String sendOnCommit(String queue, Object payload, SendOptions options) {
        Outbox store = outbox;
        if (store == null) {
            throw new IllegalStateException(
                    "sendOnCommit needs an outbox: add spring-boot-starter-jdbc with a single or"
                            + " primary DataSource and leave raftqueue.outbox.enabled on, or define an Outbox bean");
        }
        // What the cluster is known to refuse must fail now, while the transaction can still roll back.
        check(options);
        PayloadCodec<Object> codec = codecOf(payload);
        EncodedPayload encoded = encode(provider.queue(queue, codec).name(), codec, payload);
        String id = Objects.requireNonNullElseGet(
                options.key(), () -> UUID.randomUUID().toString());
        return observe(observations.startSend(queue, options, true), traced -> {
            SendOptions all = traced.key(id).header(OUTBOX_ID, id);
            for (Map.Entry<String, String> header : encoded.headers().entrySet()) {
                all = all.headers().containsKey(header.getKey()) ? all : all.header(header.getKey(), header.getValue());
            }
            store.add(queue, encoded, all);
            return id;
        });
    }

    @Override
    @SuppressWarnings("unchecked") // the factory's contract
    public <T> RaftQueue<T> queue(String name, Class<T> type) {
        return provider.queue(name, new CodecWithResults<>((PayloadCodec<T>) codecs.codecFor(type), codecs));
    }

    @SuppressWarnings("unchecked") // the factory's contract
    private PayloadCodec<Object> codecOf(Object payload) {
        return (PayloadCodec<Object>)
                codecs.codecFor(Objects.requireNonNull(payload, "payload").getClass());
    }

    /** Checks what {@link SendOptions} leaves to the send. */
    private static void check(SendOptions options) {
        if (options.keepExisting() && options.name() == null) {
            throw new IllegalArgumentException("keepExisting needs a name: it keeps the waiting message of that name");
        }
        Duration delay = options.at() == null ? options.delay() : Duration.between(Instant.now(), options.at());
        if (delay == null) {
            return;
        }
        if (delay.compareTo(MAX_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "at is " + options.at() + ": it must be within " + MAX_DELAY.toDays() + " days");
        }
        Duration timeToLive = options.timeToLive();
        if (timeToLive != null && !timeToLive.isZero() && timeToLive.compareTo(delay) <= 0) {
            throw new IllegalArgumentException(
                    "the message would expire before its delivery: timeToLive must be longer than the delay");
        }
    }

    private EncodedPayload encode(String queue, PayloadCodec<Object> codec, Object payload) {
        EncodedPayload encoded;
        try {
            encoded = codec.encode(payload);
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new CodecException(
                    "a " + payload.getClass().getName() + " cannot be encoded for queue " + queue + ": "
                            + e.getMessage() + "; nothing was sent",
                    null,
                    e);
        }
        if (encoded.bytes().length > maxMessageBytes) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    "the message for queue " + queue + " has " + encoded.bytes().length
                            + " bytes, more than the limit of " + maxMessageBytes
                            + " (raftqueue.max-message-size); it was not sent: send a reference, or raise the limit");
        }
        return encoded;
    }

    private static <R> R observe(Observations.Send send, Function<SendOptions, R> call) {
        try (Observation.Scope scope = send.observation().openScope()) {
            return call.apply(send.options());
        } catch (RuntimeException e) {
            send.observation().error(e);
            throw e;
        } finally {
            send.observation().stop();
        }
    }
}
