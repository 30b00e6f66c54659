package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.OutgoingMessage;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.SubscriberStats;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;
import java.util.function.Predicate;

/**
 * What sends that have not been applied yet will add to one queue. Both numbers are upper bounds.
 *
 * @param stats the queue before these sends
 */
public record Incoming(ReplicatedQueueStats stats, int messages, long bytes) {
    public String queue() {
        return stats.name();
    }

    /**
     * Whether a lease may be submitted before this queue has a message for it. With a pause or a limit it would often find
     * nothing. With a low delivery limit, a crash just after the send could dead-letter the message.
     */
    public static boolean allowsEarlyLease(ReplicatedQueueStats stats) {
        return stats.settings().get(Setting.PAUSED) == 0
                && !stats.settings().limitsDeliveries()
                && !Setting.isLowDeliveryLimit(stats.settings().get(Setting.MAX_DELIVERIES));
    }

    /** Whether the command adds new messages to queues. */
    public static boolean isSend(Command unwrapped) {
        return unwrapped instanceof Command.Send
                || unwrapped instanceof Command.SendAll
                || (unwrapped instanceof SendingCommand && unwrapped.bodies() > 0);
    }

    static boolean hasSeveralDestinations(Command send) {
        return send instanceof SendingCommand.SendMany || send instanceof SendingCommand.AckAndSend;
    }

    /** Finds the queues in which sends make a message available at once, and in which a lease may follow them. */
    static final class Collector {
        private record Target(ReplicatedQueueStats stats, HeaderFilter filter) {}

        private final Function<String, ReplicatedQueueStats> queues;
        private final Predicate<String> hasWaiters;
        private final Map<String, Incoming> byQueue = new LinkedHashMap<>();

        /** @param hasWaiters selects the queues of interest. No message is decoded for the others */
        Collector(Function<String, ReplicatedQueueStats> queues, Predicate<String> hasWaiters) {
            this.queues = queues;
            this.hasWaiters = hasWaiters;
        }

        /** @param send a command for which {@link #isSend} holds */
        void add(Command send) {
            if (send instanceof SendingCommand.SendMany many) {
                many.sends().forEach(this::add);
            } else if (send instanceof SendingCommand.AckAndSend ack) {
                ack.sends().forEach(this::add);
            } else {
                IntFunction<OutgoingMessage> messages = send instanceof SendingCommand.SendEach each
                        ? each.sendings()::get
                        : index -> new OutgoingMessage(send.body(index), -1, -1);
                add(send.queue(), send.bodies(), messages, () -> CommandCodec.encodedSize(send));
            }
        }

        private void add(TargetedSend send) {
            add(send.queue(), 1, index -> send.sending(), send.message()::size);
        }

        private void add(String destination, int count, IntFunction<OutgoingMessage> messages, IntSupplier size) {
            List<Target> unreached = targets(destination);
            int bytes = unreached.isEmpty() ? 0 : size.getAsInt();
            for (int i = 0; i < count && !unreached.isEmpty(); i++) {
                OutgoingMessage message = messages.apply(i);
                for (int at = unreached.size() - 1; at >= 0; at--) {
                    if (isAvailableAtOnce(message, unreached.get(at))) {
                        var incoming = new Incoming(unreached.remove(at).stats, count - i, bytes);
                        byQueue.merge(incoming.queue(), incoming, Incoming::plus);
                    }
                }
            }
        }

        private List<Target> targets(String destination) {
            List<Target> targets = new ArrayList<>(0);
            ReplicatedQueueStats stats = queues.apply(destination);
            if (stats.isTopic()) {
                for (SubscriberStats each : stats.topic().subscribers()) {
                    addTarget(each.queue(), each.subscriber().filter(), targets);
                }
            } else {
                addTarget(destination, HeaderFilter.ALL, targets);
            }
            return targets;
        }

        private void addTarget(String queue, HeaderFilter filter, List<Target> targets) {
            ReplicatedQueueStats stats = hasWaiters.test(queue) ? queues.apply(queue) : null;
            if (stats != null && allowsEarlyLease(stats)) {
                targets.add(new Target(stats, filter));
            }
        }

        private static boolean isAvailableAtOnce(OutgoingMessage sending, Target target) {
            MessageBody message = sending.message();
            return target.stats.settings().delay(message.group() != null, sending.delayMillis()) == 0
                    && target.filter.matches(message.headers());
        }

        Map<String, Incoming> byQueue() {
            return byQueue;
        }
    }

    private Incoming plus(Incoming more) {
        return new Incoming(stats, messages + more.messages, bytes + more.bytes);
    }
}
