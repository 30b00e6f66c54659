package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static io.raftqueue.internal.engine.replica.CommittedJobs.DEAD_LETTERS;
import static io.raftqueue.internal.engine.replica.CommittedJobs.QUEUE;

import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ConfigureOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Scheduling;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Senders and workers of a queue with priorities, names, delivery limits and a small dead-letter queue.
 * {@link CommittedJobs} checks the log.
 */
final class JobWorkers extends CommandWorkers {
    /** What the schedules must reach to prove anything. */
    enum Event {
        MOVED,
        REPLACED,
        REPEATED,
        OVERTAKEN
    }

    private record Held(long queueUid, Delivery delivery) {}

    private final CommittedJobs model;
    private final List<Held> held = new ArrayList<>();

    /** The sends with a retry id, which their sender may repeat on any member. */
    private final List<Command> repeatable = new ArrayList<>();

    private long nextValue = 1;

    JobWorkers(SimulatedNodes nodes) {
        super(nodes);
        model = new CommittedJobs(nodes::reportViolation);
        nodes.committed.listeners.add(model);
    }

    @Override
    public boolean owns(String queue) {
        return queue.equals(QUEUE) || queue.equals(DEAD_LETTERS);
    }

    @Override
    public void call(SimulatedMember at) {
        if (at.core.state().stats(QUEUE) == null) {
            configure(at);
        }
        for (int i = 0; i < 3; i++) {
            act(at, nodes.random.nextInt(100));
        }
    }

    private void act(SimulatedMember at, int roll) {
        if (roll < 32) {
            send(at);
        } else if (roll < 37 && !repeatable.isEmpty()) {
            submit(at, repeatable.get(nodes.random.nextInt(repeatable.size())));
        } else if (roll < 40) {
            submit(at, new SendingCommand.Cancel(QUEUE, "n" + nodes.random.nextInt(3)));
        } else if (roll < 65) {
            lease(at, 1 + nodes.random.nextInt(4));
        } else if (roll < 95) {
            settleOne(at);
        } else {
            readDeadLetters(at);
            submit(at, new Command.Take(DEAD_LETTERS, 2, 0, true));
        }
    }

    private void configure(SimulatedMember at) {
        submit(at, new Command.Configure(DEAD_LETTERS, CommittedJobs.DEAD_LETTER_CAPACITY, 0));
        submit(
                at,
                new Command.Configure(
                        QUEUE,
                        Map.of(
                                Setting.MAX_LEASED,
                                CommittedJobs.MAX_LEASED,
                                Setting.RATE_MESSAGES,
                                CommittedJobs.PER_SECOND,
                                Setting.MAX_DELIVERIES,
                                CommittedJobs.MAX_DELIVERIES),
                        new ConfigureOptions(
                                ConfigureOptions.Precondition.ABSENT, DEAD_LETTERS, Map.of(), Set.of(), 0)));
    }

    private void send(SimulatedMember at) {
        var scheduling = new Scheduling(
                4 * nodes.random.nextInt(3),
                Scheduling.OnName.values()[Math.max(0, nodes.random.nextInt(4) - 1)],
                false);
        Map<String, String> headers = new HashMap<>(Map.of(ReservedHeaders.PRIORITY, "" + scheduling.priority()));
        if (scheduling.isNamed()) {
            headers.put(ReservedHeaders.NAME, "n" + nodes.random.nextInt(3));
        }
        String retryId = scheduling.isNamed() ? null : "attempt-" + nextValue;
        MessageBody body = nodes.marked(numbered(8 + nodes.random.nextInt(200), nextValue++))
                .withHeaders(headers);
        Command send = new SendingCommand.SendEach(
                QUEUE,
                List.of(new SendingCommand.OutgoingMessage(body, -1, -1, scheduling)),
                new SendingCommand.SendMode(true, false, retryId));
        if (retryId != null) {
            repeatable.add(send);
        }
        submit(at, send);
    }

    private void lease(SimulatedMember at, int max) {
        var lease = new DeliveryCommand.Lease(QUEUE, max, 0, 1_000, 7, null, true, 0);
        submit(at, lease, result -> result.parts().forEach(this::hold));
    }

    private void settleOne(SimulatedMember at) {
        if (held.isEmpty()) {
            return;
        }
        Held one = held.remove(nodes.random.nextInt(held.size()));
        List<Delivery> deliveries = List.of(one.delivery());
        int roll = nodes.random.nextInt(10);
        if (roll < 3) {
            submit(at, new DeliveryCommand.Ack(QUEUE, one.queueUid(), deliveries));
        } else if (roll < 9) {
            NackType ending = roll < 6 ? NackType.RETRY : NackType.REJECT;
            var error = new MessageBody(
                    "failed".getBytes(StandardCharsets.UTF_8), "text/plain", Map.of(), nodes.newMarker(), null);
            submit(at, new DeliveryCommand.Nack(QUEUE, one.queueUid(), deliveries, ending, 0, error));
        } // otherwise the worker dies
    }

    private void readDeadLetters(SimulatedMember at) {
        if (isDown(at)) {
            return;
        }
        for (StoredMessage message :
                at.core.state().messages(DEAD_LETTERS, EnumSet.of(StoredState.READY), 0, Integer.MAX_VALUE)) {
            MessageBody body = at.readBody(message.bodyQueue(), message.body());
            if (body != null) {
                model.checkMoved(
                        message.id(), nodes.committed.stats(DEAD_LETTERS).nextId(), body);
            } else if (!at.mayLackBodies()) {
                nodes.reportViolation("body: " + at.name + " cannot read the dead letter " + message);
            }
        }
    }

    private void hold(Result part) {
        if (part instanceof Result.Leased leased) {
            for (int i = 0; i < leased.count(); i++) {
                held.add(new Held(leased.queueUid(), new Delivery(leased.firstId() + i, leased.entry())));
            }
        }
    }

    @Override
    public void abandonCalls(SimulatedMember gone) {
        processLastResults(gone);
        super.abandonCalls(gone);
    }

    /** No worker touches a dead letter, so the queue becomes empty only if the leader moves them all. */
    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        ReplicatedQueueStats stats = leader.core.state().stats(QUEUE);
        if (stats == null) {
            return true;
        }
        activeMembers.forEach(this::readDeadLetters);
        SimulatedMember at = activeMembers.get(nodes.random.nextInt(activeMembers.size()));
        while (!held.isEmpty()) {
            settleOne(at);
        }
        if (stats.available(true) > 0) {
            lease(at, 100);
        }
        long arrived = leader.core.state().stats(DEAD_LETTERS).depth();
        if (arrived > 0) {
            submit(at, new Command.Take(DEAD_LETTERS, 100, 0, true));
        }
        return stats.totalMessages() + arrived == 0;
    }

    /** Retry ids are kept for ten minutes, and the records of moved messages for twenty. */
    @Override
    public long recordBytes() {
        return 40L * repeatable.size() + 10L * model.moved();
    }

    @Override
    public void verify() {
        model.verify();
        note(Event.MOVED, model.moved() > 0);
        note(Event.REPLACED, model.replaced > 0);
        note(Event.REPEATED, model.repeated > 0);
        note(Event.OVERTAKEN, model.overtaken > 0);
    }
}
