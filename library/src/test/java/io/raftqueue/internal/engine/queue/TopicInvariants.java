package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.SendingCommand.TargetedSend;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.Unsubscribe;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The part of {@link StateInvariants} that follows the slots of the messages for topics: each is stored by all matching
 * subscribers or by none, by no other queue, at most once by each, and in order.
 */
final class TopicInvariants {
    private final Consumer<String> onViolation;
    private final Map<String, ReplicatedQueueStats> queues;

    /** The body queues that have stored each slot of the entry. */
    private final Map<Integer, List<Long>> holders = new HashMap<>();

    private final Map<Long, Integer> lastSlots = new HashMap<>();

    /** Follows one entry, given the queues before it. */
    TopicInvariants(List<ReplicatedQueueStats> before, Consumer<String> onViolation) {
        this.onViolation = onViolation;
        this.queues = before.stream().collect(Collectors.toMap(ReplicatedQueueStats::name, queue -> queue));
    }

    void onStored(long bodyQueue, int slot) {
        holders.computeIfAbsent(slot, none -> new ArrayList<>()).add(bodyQueue);
        Integer last = lastSlots.put(bodyQueue, slot);
        if (last != null && last > slot) {
            onViolation.accept("order: body queue " + bodyQueue + " stores slot " + slot + " after " + last);
        }
    }

    /** Returns the number of subscriptions that the messages of this command pass. */
    long copies(Command command) {
        return targets(command).stream()
                .mapToLong(name -> subscribers(name).size())
                .sum();
    }

    private List<SubscriberStats> subscribers(String name) {
        return queues.containsKey(name) ? queues.get(name).topic().subscribers() : List.of();
    }

    /** Returns the queue of each message that the command sends. */
    private static List<String> targets(Command command) {
        if (command instanceof SendingCommand.SendMany many) {
            return many.sends().stream().map(TargetedSend::queue).toList();
        } else if (command instanceof SendingCommand.AckAndSend ack) {
            return ack.sends().stream().map(TargetedSend::queue).toList();
        }
        boolean sends = command instanceof Command.Send
                || command instanceof Command.SendAll
                || command instanceof SendingCommand.SendEach;
        return sends ? Collections.nCopies(command.bodies(), command.queue()) : List.of();
    }

    /** Checks the commands up to the first that may change a subscription. */
    void after(List<Command> commands, List<Result> results) {
        int slot = 0;
        for (int i = 0; i < commands.size(); i++) {
            Command command = commands.get(i).unwrap();
            if (command instanceof Subscribe
                    || command instanceof Unsubscribe
                    || command instanceof Command.DeleteQueue) {
                return;
            }
            List<String> targets = targets(command);
            for (int position = 0; position < targets.size(); position++) {
                if (!subscribers(targets.get(position)).isEmpty()) {
                    check(
                            targets.get(position),
                            command.body(position),
                            holders.getOrDefault(slot + position, List.of()),
                            results.get(i));
                }
            }
            slot += commands.get(i).bodies(); // with the results of an ack
        }
    }

    /** A subscriber may miss a message if it drops, or if it keeps another of that name. */
    private void check(String topic, MessageBody message, List<Long> stored, Result result) {
        List<Long> unexpected = new ArrayList<>(stored);
        for (SubscriberStats each : subscribers(topic)) {
            boolean matches = each.subscriber().filter().matches(message.headers());
            Long uid = queues.get(each.queue()).uid();
            boolean required = !stored.isEmpty() && !each.subscriber().dropWhenFull() && message.name() == null;
            if (matches && !unexpected.remove(uid) && required) {
                onViolation.accept("partial publish: " + each.queue() + " missed a message of " + topic);
            }
        }
        if (!unexpected.isEmpty() || (result instanceof Result.Refused && !stored.isEmpty())) {
            onViolation.accept("publish: body queues " + stored + " stored a message of " + topic + ": " + result);
        }
    }
}
