package io.raftqueue.internal.node;

import io.raftqueue.CodecException;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.SettleCommand;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Encodes the results of handlers, and adds them to the acks of one node or client. Thread-safe. */
final class AckResults {
    private static final Logger LOG = LoggerFactory.getLogger(AckResults.class);

    private final ReplicatedNode node;
    private final LimitedWarnings discarded = new LimitedWarnings(1, LOG::warn);

    AckResults(ReplicatedNode node) {
        this.node = node;
    }

    <R> MessageBody encode(String queue, R result, PayloadCodec<R> codec) {
        Objects.requireNonNull(result, "result");
        MessageBody body = encode("a result in queue " + queue, "its message was not acknowledged", result, codec);
        SizeLimit exceeded = SizeLimit.exceededBy(body, node.limits.maxMessageBytes());
        if (exceeded == SizeLimit.PAYLOAD || exceeded == SizeLimit.METADATA) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    "a result in queue " + queue + " has "
                            + (exceeded == SizeLimit.PAYLOAD
                                    ? body.size() + " bytes, more than the limit of " + node.limits.maxMessageBytes()
                                            + " (maxMessageBytes)"
                                    : "more than " + MessageBody.MAX_METADATA_LENGTH + " characters of headers")
                            + "; its message was not acknowledged: store the result elsewhere, and return a reference");
        }
        return body;
    }

    /** Encodes a result or a progress value. The subject and the consequence are for the exception. */
    <R> MessageBody encode(String subject, String consequence, R value, PayloadCodec<R> codec) {
        Objects.requireNonNull(codec, "codec");
        try {
            EncodedPayload encoded = Objects.requireNonNull(codec.encode(value), "the codec returned null");
            return new MessageBody(
                    encoded.bytes(), encoded.contentType(), encoded.headers(), node.clock.currentTimeMillis(), null);
        } catch (Throwable e) {
            Payloads.restoreInterrupt(e);
            throw new CodecException(
                    subject + ", a " + value.getClass().getName() + ", cannot be encoded by "
                            + Causes.textOf(codec, codec::toString) + ": " + Causes.textOf(e, e::getMessage) + "; "
                            + consequence,
                    null,
                    e);
        }
    }

    /** Decodes what the noun names: a result or progress. */
    static <R> R decode(String noun, String queue, EncodedMessage result, PayloadCodec<R> codec) {
        try {
            return Objects.requireNonNull(codec.decode(result), "the codec returned null");
        } catch (Throwable e) {
            Payloads.restoreInterrupt(e);
            throw new CodecException(
                    "the " + noun + " of message " + result.id() + " of queue " + queue + " (" + result.contentType()
                            + ", "
                            + result.payload().length + " bytes) cannot be decoded by "
                            + Causes.textOf(codec, codec::toString) + ": " + Causes.textOf(e, e::getMessage)
                            + "; it is in this exception, see undecoded()",
                    result,
                    e);
        }
    }

    /** Marks an ack as one of messages that were not processed. Returns any other command as it is. */
    Command unprocessed(Command command) {
        boolean acks = command instanceof DeliveryCommand.Ack || command instanceof SendingCommand.AckAndSend;
        return acks && node.backend.assumesSupport(Feature.OUTCOMES)
                ? AckWithResults.ofUnprocessed((SettleCommand) command)
                : command;
    }

    /** Returns the ack of one delivery with its result, if it has one. */
    Command attach(SettleCommand ack, @Nullable MessageBody result) {
        return result == null ? ack : attach(ack, List.of(0), List.of(result));
    }

    /**
     * Whether the queue keeps results is decided when the ack is applied, because the local settings may be outdated. Below
     * level 9 no queue does, and the ack must not wait for an upgrade.
     */
    private Command attach(SettleCommand ack, List<Integer> positions, List<MessageBody> results) {
        if (results.isEmpty()) {
            return ack;
        }
        ReplicatedQueueStats stats = node.backend.recentQueueStats(ack.queue());
        if (stats != null && stats.settings().get(Setting.KEEP_OUTCOMES) == 0) {
            discarded.add(
                    "queue " + ack.queue()
                            + " discards the results of its messages: set its keepOutcomes to a duration, such as 1h",
                    node.clock.nanoTime());
        }
        return !node.backend.assumesSupport(Feature.OUTCOMES) ? ack : new AckWithResults(ack, positions, results);
    }

    /**
     * Acknowledges deliveries with their results: in one command or, if those are large, in several in order. Completes with one
     * {@link Result.Settled} for all.
     *
     * @param ack builds the plain command for some of the deliveries
     */
    <T> CompletableFuture<Result> submit(
            ReplicatedQueue<T> queue,
            List<LeasedMessage<T>> batch,
            Function<List<DeliveryCommand.Delivery>, SettleCommand> ack) {
        CompletableFuture<Result> all = null;
        int next = 0;
        do {
            int from = next;
            List<DeliveryCommand.Delivery> deliveries = new ArrayList<>(batch.size() - from);
            List<Integer> positions = new ArrayList<>();
            List<MessageBody> results = new ArrayList<>();
            for (long bytes = 0; next < batch.size(); next++) {
                LeasedMessage<T> message = batch.get(next);
                bytes += message.resultBytes();
                if (bytes > AckWithResults.PREFERRED_BYTES && next > from) {
                    break;
                }
                MessageBody result = message.result;
                if (result != null) {
                    positions.add(deliveries.size());
                    results.add(result);
                }
                deliveries.add(message.deliveryId());
            }
            CompletableFuture<Result> part = queue.propose(attach(ack.apply(deliveries), positions, results));
            all = all == null
                    ? part
                    : all.thenCombine(part, (before, own) -> join(before, from, own, deliveries.size()));
        } while (next < batch.size());
        return all;
    }

    private static Result join(Result before, int beforeSize, Result next, int nextSize) {
        List<Integer> stale = new ArrayList<>(Leases.stale(before, beforeSize));
        Leases.stale(next, nextSize).forEach(position -> stale.add(beforeSize + position));
        return new Result.Settled(stale);
    }
}
