package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;

import io.raftqueue.internal.engine.replica.CommittedDeliveries.Job;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import io.raftqueue.internal.model.command.DeliveryCommand.NackType;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The workers of a {@link SimulatedNodes} cluster. They lease messages on any member, settle them there or elsewhere,
 * extend leases, or die holding them. This class checks what workers observe, and {@link CommittedDeliveries} checks
 * the log.
 */
final class NodeWorkers extends CommandWorkers {
    static final String QUEUE = "tasks";
    private static final int MAX_DELIVERIES = 4;
    private static final int SIZES = 13;
    /** The maximum clock rate of any member. */
    private static final double MAX_CLOCK_RATE = 1.1;
    /** The leader expires due leases within this time. */
    private static final long MAX_EXPIRY_DELAY_MILLIS = 2_000;

    /** What the schedules must reach to prove anything. */
    enum Event {
        /** A lease expired without an ack or nack, and its message was redelivered. */
        EXPIRED,
        REWRITTEN
    }

    /** A delivery that a worker holds. */
    private record Held(long queueUid, Delivery delivery) {}

    /** A redelivery of a message whose holder sent no ack or nack. */
    private record Redelivery(Delivery expired, long at) {}

    private final CommittedDeliveries model;
    private final List<Held> held = new ArrayList<>();
    /** The IDs of messages whose ack succeeded. */
    private final Set<Long> done = new HashSet<>();
    /** The simulated time until which a worker may rely on its lease. */
    private final Map<Delivery, Double> guaranteedUntil = new HashMap<>();

    private final List<Redelivery> redeliveries = new ArrayList<>();
    private boolean configured;
    private boolean draining;
    private long nextValue = 1;
    private long drainStartedAt;

    NodeWorkers(SimulatedNodes nodes) {
        super(nodes);
        model = new CommittedDeliveries(
                QUEUE,
                nodes::reportViolation,
                (job, expired) -> redeliveries.add(new Redelivery(new Delivery(job.id, expired), nodes.now)));
        nodes.committed.listeners.add(model);
    }

    static long value(MessageBody body) {
        return ByteBuffer.wrap(body.payload()).getLong();
    }

    @Override
    public boolean owns(String queue) {
        return queue.equals(QUEUE);
    }

    @Override
    public void call(SimulatedMember at) {
        int roll = nodes.random.nextInt(100);
        if (!configured) {
            configured = true;
            submit(
                    at,
                    new Command.Configure(
                            QUEUE,
                            Map.of(
                                    Setting.MAX_DELIVERIES,
                                    (long) MAX_DELIVERIES,
                                    Setting.RETRY_DELAY,
                                    200L,
                                    Setting.MAX_RETRY_DELAY,
                                    1_000L)));
        } else if (roll < 30) {
            List<MessageBody> bodies = new ArrayList<>();
            for (int i = nodes.random.nextInt(3); i >= 0; i--) {
                bodies.add(body(8 + nodes.random.nextInt(1 << nodes.random.nextInt(SIZES))));
            }
            submit(at, new Command.SendAll(QUEUE, bodies));
        } else if (roll < 60) {
            lease(at, 1 + nodes.random.nextInt(4), nodes.random.nextInt(3) * 1_000L);
        } else if (roll < 92) {
            if (!held.isEmpty()) {
                settleOne(at, held.remove(nodes.random.nextInt(held.size())));
            }
        } else if (roll < 94) {
            submit(at, new DeliveryCommand.Requeue(QUEUE, 0, 2));
        } else if (roll < 96) {
            submit(at, new Command.Take(QUEUE, 1 + nodes.random.nextInt(3)));
        } else {
            readAll(at);
            repair(at, roll % 2 == 0);
        }
    }

    /** Edits a dead letter, or ends a lease or delay, as this member sees them. The edit changes only the size. */
    private void repair(SimulatedMember at, boolean edit) {
        if (isDown(at)) {
            return;
        }
        Set<StoredState> states = edit ? StoredState.DEAD : EnumSet.of(StoredState.LEASED, StoredState.DELAYED);
        for (StoredMessage message : at.core.state().messages(QUEUE, states, 0, 1)) {
            Job job = model.job(message.id());
            if (edit && job != null) {
                submit(
                        at,
                        new DeliveryCommand.RequeueEdited(QUEUE, message.id(), nodes.marked(numbered(64, job.value))));
            } else if (!edit) {
                submit(at, new DeliveryCommand.MakeReady(QUEUE, message.id()));
            }
        }
    }

    private MessageBody body(int bytes) {
        return nodes.marked(numbered(bytes, nextValue++));
    }

    private void lease(SimulatedMember at, int max, long millis) {
        long leaseMillis = millis == 0 ? 1_500 : millis;
        long secret = at.core.stateWatcher.secret() == 0 ? 7 : 0;
        var lease = new DeliveryCommand.Lease(QUEUE, max, 0, leaseMillis, secret, max == 1 ? null : "batch-worker");
        long calledAt = nodes.now;
        Set<Long> doneBefore = Set.copyOf(done);
        submit(at, lease, result -> {
            if (result instanceof Result.Leased leased) {
                for (int i = 0; i < leased.count(); i++) {
                    leased(at, calledAt, doneBefore, leased, i);
                }
            }
        });
    }

    private void settleOne(SimulatedMember at, Held one) {
        List<Delivery> deliveries = List.of(one.delivery());
        int roll = nodes.random.nextInt(100);
        if (roll < 55) {
            ack(at, one);
        } else if (roll < 65) {
            extend(at, one, 1_000 + nodes.random.nextInt(3_000));
            held.add(one);
        } else if (roll < 85) {
            NackType ending = roll < 75 ? NackType.RETRY : roll < 80 ? NackType.RELEASE : NackType.REJECT;
            long delay = ending == NackType.RETRY ? nodes.random.nextInt(3) * 100L - 1 : -1;
            MessageBody error = nodes.random.nextBoolean() ? body(8 + nodes.random.nextInt(100)) : null;
            submit(at, new DeliveryCommand.Nack(QUEUE, one.queueUid(), deliveries, ending, delay, error));
        } // otherwise the worker dies
    }

    private void leased(SimulatedMember at, long calledAt, Set<Long> doneBefore, Result.Leased leased, int i) {
        long id = leased.firstId() + i;
        Delivery delivery = new Delivery(id, leased.entry());
        if (doneBefore.contains(id)) {
            nodes.reportViolation("delivery: message " + id + " was reported as acknowledged before a lease request to "
                    + at.name + ", which delivered it again");
        }
        guarantee(delivery, calledAt, leased.leaseMillis());
        held.add(new Held(leased.queueUid(), delivery));
        if (!at.isOff()) {
            read(at, id, leased.bodyQueue(), leased.firstBody() + i);
        }
    }

    private void guarantee(Delivery delivery, long calledAt, long millis) {
        guaranteedUntil.merge(delivery, calledAt + millis * SimulatedNodes.MILLI / MAX_CLOCK_RATE, Math::max);
    }

    private static boolean isAccepted(Result result) {
        return result instanceof Result.Settled settled && settled.stale().isEmpty();
    }

    private void extend(SimulatedMember at, Held one, long millis) {
        long calledAt = nodes.now;
        submit(at, new DeliveryCommand.Extend(QUEUE, one.queueUid(), List.of(one.delivery()), millis), result -> {
            if (isAccepted(result)) {
                guarantee(one.delivery(), calledAt, millis);
            }
        });
    }

    private void ack(SimulatedMember at, Held one) {
        long id = one.delivery().id();
        submit(at, new DeliveryCommand.Ack(QUEUE, one.queueUid(), List.of(one.delivery())), result -> {
            if (isAccepted(result)) {
                done.add(id);
                Job job = model.job(id);
                if (job == null || !job.acked) {
                    nodes.reportViolation(
                            "acknowledged: reported to the worker of message " + id + ", but no member committed it");
                }
            }
        });
    }

    /** The whole command would print the bodies. */
    @Override
    String describe(Command command) {
        return command.tag() + (command instanceof DeliveryCommand.Ack ack ? " " + ack.deliveries() : "");
    }

    /** Checks that the member can read every message that is still in the queue. */
    private void readAll(SimulatedMember at) {
        if (isDown(at)) {
            return;
        }
        for (StoredMessage m :
                at.core.state().messages(QUEUE, EnumSet.allOf(StoredState.class), 0, Integer.MAX_VALUE)) {
            read(at, m.id(), m.bodyQueue(), m.body());
            if (m.errorQueue() > 0 && !readsCommittedBody(at, m.errorQueue(), m.errorBody())) {
                nodes.reportViolation("body: " + at.name + " cannot read the error of " + m);
            }
        }
    }

    private void read(SimulatedMember at, long id, long bodyQueue, long body) {
        Job job = model.job(id);
        MessageBody stored = at.readBody(bodyQueue, body);
        if (job == null || (stored == null && (job.gone || at.mayLackBodies()))) {
            return; // settled in the meantime, or hit by a fault
        }
        if (stored == null) {
            nodes.reportViolation("body: " + at.name + " cannot read " + job);
        } else if (value(stored) != job.value) {
            nodes.reportViolation("body: " + at.name + " reads the wrong body for " + job);
        }
    }

    @Override
    public void abandonCalls(SimulatedMember gone) {
        processLastResults(gone);
        super.abandonCalls(gone);
    }

    /** Returns whether the queue is empty. If not, leases and acks messages and requeues dead letters. */
    @Override
    public boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        ReplicatedQueueStats stats = leader.core.state().stats(QUEUE);
        if (stats == null) {
            return true;
        }
        if (!draining) {
            draining = true;
            held.clear(); // all workers die, so their messages are redelivered
            drainStartedAt = nodes.now;
        }
        activeMembers.forEach(this::readAll);
        model.compare(stats);
        requireLeasesExpired(leader);
        SimulatedMember at = activeMembers.get(nodes.random.nextInt(activeMembers.size()));
        held.forEach(one -> ack(at, one));
        held.clear();
        if (stats.depth() > 0) {
            lease(at, 100, 5_000);
        } else if (stats.deliveries().dead() > 0) {
            submit(at, new DeliveryCommand.Requeue(QUEUE, 0, 100));
        }
        return stats.totalMessages() == 0;
    }

    /** Checks that, with a live leader, no lease lasts much longer than it should. */
    private void requireLeasesExpired(SimulatedMember leader) {
        long time = leader.core.wallClock.millis();
        for (StoredMessage m : leader.core
                .state()
                .messages(QUEUE, EnumSet.of(StoredState.LEASED, StoredState.DELAYED), 0, Integer.MAX_VALUE)) {
            if (time - m.until() > MAX_EXPIRY_DELAY_MILLIS
                    && nodes.now - drainStartedAt > 2 * MAX_EXPIRY_DELAY_MILLIS * SimulatedNodes.MILLI) {
                nodes.reportViolation(
                        "lease: expired at " + m.until() + ", now it is " + time + " and it is still pending: " + m);
            }
        }
    }

    @Override
    public void verify() {
        note(Event.EXPIRED, !redeliveries.isEmpty());
        note(Event.REWRITTEN, model.rewritten > 0);
        for (Redelivery redelivery : redeliveries) {
            @Nullable Double until = guaranteedUntil.get(redelivery.expired());
            if (until != null && redelivery.at() < until - SimulatedNodes.MILLI) {
                nodes.reportViolation("lease: " + redelivery.expired() + " was to last until " + until / 1e6
                        + ", but the message was redelivered by " + redelivery.at() / 1e6);
            }
        }
    }
}
