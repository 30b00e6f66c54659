package io.raftqueue.internal.engine.replica;

import java.util.List;
import java.util.function.BooleanSupplier;

/** Lets time pass in a {@link NodeSchedule} while all messages arrive, and no new fault is injected. */
final class NodeTraffic {
    private static final long PROBE_INTERVAL_NANOS = 1_000 * SimulatedNodes.MILLI;

    final NodeDelivery delivery;
    final NodeQueues queues;
    private final SimulatedNodes nodes;
    private long probedAt;

    /** When a probe was last confirmed. */
    private long servedAt = -1;

    NodeTraffic(SimulatedNodes nodes) {
        this.nodes = nodes;
        this.delivery = new NodeDelivery(nodes, nodes.random);
        this.queues = new NodeQueues(nodes, nodes.random);
    }

    /** Advances the time by no more than lets heartbeats arrive in between. */
    void step() {
        step(nodes.network.oneWayNanos > 0 ? 100 : 200);
    }

    void step(long millis) {
        nodes.advance(millis);
        delivery.deliverAll();
        nodes.processResults();
    }

    /** Sends a small message once a second, through one of these members. */
    void probe(List<SimulatedMember> members) {
        if (nodes.now - probedAt >= PROBE_INTERVAL_NANOS && !members.isEmpty()) {
            probedAt = nodes.now;
            SimulatedMember at = members.get(nodes.random.nextInt(members.size()));
            if (acceptsCalls(at)) {
                var unused = queues.probe(at).thenRun(() -> servedAt = nodes.now);
            }
        }
    }

    long servedAt() {
        return servedAt;
    }

    static boolean acceptsCalls(SimulatedMember m) {
        return SimulatedNodes.isRunning(m) && m.core.membership.cluster().id() != null;
    }

    /** Runs under probes until the condition holds, and returns whether it did in time. */
    boolean within(long millis, BooleanSupplier condition) {
        long end = nodes.now + millis * SimulatedNodes.MILLI;
        while (!condition.getAsBoolean()) {
            if (nodes.now >= end || !nodes.violations.isEmpty()) {
                return false;
            }
            probe(nodes.members);
            step();
        }
        return true;
    }

    void pass(long millis) {
        var unused = within(millis, () -> false);
    }
}
