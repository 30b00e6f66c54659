package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.OverloadedException;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.EncodedMessages;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.Scheduling.OnName;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.SendMode;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.SettingValues;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the commands that send to one queue. Each is in the oldest format that can express it, so that sends without
 * newer options work during a rolling upgrade.
 *
 * @param <T> the payload type
 */
final class SendCommands<T> {
    private final ReplicatedNode node;
    private final String queue;
    private final Payloads<T> payloads;

    /** The options of a send that began before the settings of the queue were known. */
    private volatile @Nullable SendOptions unchecked;

    SendCommands(ReplicatedNode node, String queue, Payloads<T> payloads) {
        this.node = node;
        this.queue = queue;
        this.payloads = payloads;
    }

    /**
     * @param mode non-null if the result must identify duplicates
     */
    Command one(T payload, SendOptions options, @Nullable SendMode mode) {
        OutgoingMessage sending = outgoing(payload, options, 0, false);
        return sending.isPlain()
                ? new Command.Send(queue, sending.message())
                : new SendingCommand.SendEach(queue, List.of(sending), mode);
    }

    /** Like {@link #one}. Returns null if there are no payloads. */
    @Nullable
    Command all(
            Collection<? extends T> batch,
            Function<? super T, SendOptions> optionsFor,
            @Nullable SendMode mode,
            LargeBatches.Batch memory) {
        var all = new EncodedMessages.Collector();
        long bytes = 0;
        long withHeaders = 0;
        LargeBatches batches = node.backend.largeBatches();
        for (T payload : batch) {
            int number = all.size() + 1;
            OutgoingMessage sending = outgoing(payload, optionsFor.apply(payload), number, false);
            bytes += sending.message().size();
            payloads.limits.checkBatch(number, bytes);
            withHeaders += sending.message().size() + sending.message().metadataLength();
            if (batches.isTooLarge(withHeaders) && node.backend.storesBatches()) {
                throw new MessageTooLargeException(
                        ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                        "the batch for queue " + queue + " is too large from message " + number + " on: "
                                + batches.tooLarge());
            } else if (!memory.growTo(withHeaders)) {
                throw new OverloadedException(
                        "the batch for queue " + queue + " cannot be sent now: " + batches.refusal());
            }
            all.add(sending);
        }
        return all.size() == 0 ? null : all.toCommand(queue, mode);
    }

    /** Encodes a message that is sent atomically with an ack, or with messages to other queues. */
    SendingCommand.TargetedSend targeted(T payload, SendOptions options, boolean withAck) {
        if (withAck && options.key() != null) {
            throw new IllegalArgumentException(
                    "a message sent with an ack has no key: the ack is applied only once, and so are its sends");
        }
        return new SendingCommand.TargetedSend(queue, outgoing(payload, options, 0, withAck));
    }

    /**
     * @param number see {@link Payloads#describe}
     * @param withAck whether a retry is compared with the first attempt including its delay
     */
    private OutgoingMessage outgoing(T payload, SendOptions options, int number, boolean withAck) {
        if (options.keepExisting() && options.name() == null) {
            throw new IllegalArgumentException("keepExisting needs a name: it keeps the waiting message of that name");
        }
        if (Effects.dependOnSettings(options) && !node.warnings.onSending(queue, options)) {
            unchecked = options;
        }
        MessageBody body = payloads.encode(payload, options, number);
        boolean ttlFromQueue = false;
        if (body.headers().containsKey(ReservedHeaders.TTL_FROM_QUEUE)) {
            var headers = new LinkedHashMap<>(body.headers());
            headers.remove(ReservedHeaders.TTL_FROM_QUEUE);
            body = body.withHeaders(headers);
            ttlFromQueue = node.backend.supports(Feature.TTL_FROM_QUEUE);
        }
        Duration wait = options.at() == null ? options.delay() : until(options.at());
        long delay = wait == null ? -1 : SettingValues.millis(wait);
        long timeToLive = options.timeToLive() == null ? -1 : SettingValues.millis(options.timeToLive());
        boolean timed = delay >= 0 || timeToLive >= 0 || options.key() != null || options.group() != null;
        if (timed
                && !node.stateMachineValidates()
                && node.settingValues(queue).expiresBeforeDelivery(options.group() != null, delay, timeToLive)) {
            throw node.refusals.expiresBeforeDelivery(queue, number);
        }
        OnName onName = options.name() == null ? OnName.UNNAMED : options.keepExisting() ? OnName.KEEP : OnName.REPLACE;
        return new OutgoingMessage(
                body,
                delay,
                timeToLive,
                new Scheduling(
                        options.priority(),
                        onName,
                        withAck && options.at() != null,
                        ttlFromQueue,
                        options.tenant() != null));
    }

    /** Checks the options of a client's first send, whose response has brought the settings. */
    void onResponse() {
        SendOptions options = unchecked;
        if (options != null && node.warnings.onSending(queue, options)) {
            unchecked = null;
        }
    }

    private Duration until(Instant at) {
        Duration wait = Duration.between(node.clock.instant(), at);
        if (wait.compareTo(TimeLimits.MAX_DELAY) > 0) {
            throw new IllegalArgumentException(
                    "at is " + at + ": it must be at most " + TimeText.of(TimeLimits.MAX_DELAY) + " from now");
        }
        return wait.isNegative() ? Duration.ZERO : wait;
    }
}
