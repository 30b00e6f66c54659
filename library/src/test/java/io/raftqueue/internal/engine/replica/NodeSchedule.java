package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.EngineAssignment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;

/**
 * One seeded random run of a cluster of real cores. Unlike the consensus schedules, which use small models, it runs the
 * production log, state machine, sessions, forwarding, membership and snapshot transfer.
 */
final class NodeSchedule {
    /**
     * The result of a schedule.
     *
     * @param stops the internal invariant failures that made members stop
     */
    public record Outcome(
            long seed,
            List<String> violations,
            List<String> stops,
            int steps,
            int completedCalls,
            Set<CoverageEvent> coverage,
            long fingerprint) {
        /** Returns whether a safety check failed. A stopped member or a stuck cluster does not count. */
        boolean unsafe() {
            return violations.stream().anyMatch(v -> !v.startsWith(STUCK) && !v.startsWith(STOPPED));
        }
    }

    static final String STUCK = "stuck: ";
    static final String STOPPED = "a member stopped: ";
    static final int STEPS = 420;
    private static final int CLIENTS = 4;
    /** One in this many schedules has intercontinental latency. */
    private static final int HIGH_LATENCY_ONE_IN = 8;

    private static final int MAX_LATENCY_MILLIS = 150;

    final SimulatedNodes nodes;
    /** The steps to skip: see {@link NodeShrinker}. */
    final BitSet skippedSteps = new BitSet();

    /**
     * After one in this many steps, time passes and all messages arrive; 0 for never. Work that takes many round trips then
     * happens among the faults, and not only after them.
     */
    int settlesOneIn;

    private final long seed;
    private final int voters;
    private final NodeRandom random;
    private final NodeDelivery delivery;
    private final NodeFaults faults;
    private final NodeQueues queues;
    private int steps;

    NodeSchedule(long seed, int voters) {
        this.seed = seed;
        this.voters = voters;
        this.nodes = new SimulatedNodes(seed);
        nodes.committed.checkInvariants();
        this.random = nodes.random;
        this.delivery = new NodeDelivery(nodes, random);
        nodes.network.oneWayNanos = random.nextInt(HIGH_LATENCY_ONE_IN) == 0
                ? random.nextInt(MAX_LATENCY_MILLIS) * SimulatedNodes.MILLI
                : 0;
        this.faults = new NodeFaults(nodes, random, delivery);
        this.queues = new NodeQueues(nodes, random);
    }

    Outcome run() {
        try {
            nodes.bootstrap(voters);
            nodes.members.forEach(m -> m.clockRate = 0.9 + random.nextInt(21) / 100.0);
            awaitLeader();
            if (nodes.damage != null) {
                nodes.damage.prepare(delivery);
            }
            int configurations = nodes.committed.configurations;
            for (int i = 0; i < STEPS && nodes.violations.isEmpty(); i++) {
                random.step(i);
                if (!skippedSteps.get(i)) {
                    steps++;
                    step(i);
                    if (settlesOneIn > 0 && random.nextInt(settlesOneIn) == 0) {
                        nodes.advance(100);
                        delivery.deliverAll();
                    }
                    nodes.processResults();
                }
            }
            random.step(STEPS);
            if (nodes.committed.configurations > configurations) {
                nodes.coverage.add(CoverageEvent.MEMBERSHIP_CHANGE);
            }
            if (nodes.violations.isEmpty()) {
                new NodeRecovery(nodes, delivery, random, queues).run();
            }
        } catch (RuntimeException e) {
            nodes.reportViolation(STOPPED + e);
            nodes.log(() -> Arrays.toString(e.getStackTrace()));
        }
        if (nodes.violations.isEmpty()) {
            nodes.clients.verify();
            queues.verify();
        }
        return new Outcome(
                seed,
                List.copyOf(nodes.violations),
                List.copyOf(nodes.stops),
                steps,
                nodes.clients.completed,
                Set.copyOf(nodes.coverage),
                fingerprint());
    }

    private long fingerprint() {
        long fingerprint = nodes.committed.size();
        for (SimulatedMember m : nodes.members) {
            if (m.up) {
                fingerprint = fingerprint * 31 + m.core.state().hash() + m.core.log.term();
            }
        }
        return fingerprint;
    }

    /** Runs until a leader is serving. */
    private void awaitLeader() {
        for (int i = 0; i < 200; i++) {
            nodes.advance(200);
            delivery.deliverAll();
            if (nodes.servingLeader() != null) {
                return;
            }
        }
        nodes.reportViolation(STUCK + "no leader at the beginning");
    }

    private void step(int number) {
        nodes.log(() -> "-- step " + number);
        if (nodes.damage != null) {
            nodes.damage.step();
        }
        int roll = random.nextInt(1000);
        if (nodes.workers != null && roll >= 720 && roll < 920) {
            SimulatedMember m = nodes.any();
            if (SimulatedNodes.isRunning(m) && m.core.membership.cluster().id() != null) {
                nodes.workers.call(m);
            }
        } else if (roll < 560) {
            delivery.deliverOne();
        } else if (roll < 640) {
            SimulatedMember m = nodes.any();
            if (SimulatedNodes.isRunning(m)) {
                nodes.run(
                        m,
                        (m.diskTasks.isEmpty() && m.encodings.isEmpty()) || random.nextBoolean()
                                ? m::flush
                                : m::diskWork);
            }
        } else if (roll < 720) {
            nodes.advance(random.nextInt(8) == 0 ? 200 + random.nextInt(2000) : 5 + random.nextInt(120));
        } else if (roll < 880) {
            client();
        } else if (roll < 920) {
            SimulatedMember m = nodes.any();
            if (SimulatedNodes.isRunning(m) && m.core.membership.cluster().id() != null) {
                queues.call(m);
            }
        } else if (roll < 925) {
            nodes.clients.cancelOne();
        } else if (roll < 940) {
            SimulatedMember m = nodes.any();
            if (SimulatedNodes.isRunning(m)) {
                nodes.clients.read(m);
            }
        } else {
            faults.inject(random.nextInt(100));
        }
    }

    private void client() {
        int client = random.nextInt(CLIENTS);
        boolean busy = nodes.clients.calls.stream().anyMatch(c -> c.client() == client);
        SimulatedMember m = nodes.any();
        if ((busy && client > 0)
                || !SimulatedNodes.isRunning(m)
                || m.core.membership.cluster().id() == null) {
            return; // client 0 does not wait for responses
        }
        if (random.nextInt(5) < 3) {
            nodes.clients.send(client, m);
        } else {
            nodes.clients.take(client, m);
        }
        if (random.nextBoolean()) {
            nodes.run(m, m::flush);
        }
    }

    NodeSchedule on(EngineAssignment engines) {
        nodes.engines = engines;
        return this;
    }
}
