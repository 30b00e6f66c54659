package io.raftqueue.internal.replica;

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
            List<String> verdicts,
            List<String> stops,
            int steps,
            int answered,
            Set<Happening> happened,
            long fingerprint) {
        /** Returns whether a safety check failed. A stopped member or a stuck cluster does not count. */
        boolean unsafe() {
            return verdicts.stream().anyMatch(v -> !v.startsWith(STUCK) && !v.startsWith(STOPPED));
        }
    }

    static final String STUCK = "stuck: ";
    static final String STOPPED = "a member stopped: ";
    static final int STEPS = 420;
    private static final int CLIENTS = 4;
    /** One in this many schedules has intercontinental latency. */
    private static final int FAR_APART = 8;

    private static final int MOST_MILLIS_APART = 150;

    final SimulatedNodes nodes;
    /** The steps to skip: see {@link NodeShrinker}. */
    final BitSet leftOut = new BitSet();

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
        this.random = nodes.random;
        this.delivery = new NodeDelivery(nodes, random);
        nodes.network.oneWayNanos =
                random.nextInt(FAR_APART) == 0 ? random.nextInt(MOST_MILLIS_APART) * SimulatedNodes.MILLI : 0;
        this.faults = new NodeFaults(nodes, random, delivery);
        this.queues = new NodeQueues(nodes, random);
    }

    Outcome run() {
        try {
            nodes.found(voters);
            nodes.members.forEach(m -> m.clockRate = 0.9 + random.nextInt(21) / 100.0);
            begin();
            int configurations = nodes.committed.configurations;
            for (int i = 0; i < STEPS && nodes.verdicts.isEmpty(); i++) {
                random.step(i);
                if (!leftOut.get(i)) {
                    steps++;
                    step(i);
                    nodes.settle();
                }
            }
            random.step(STEPS);
            if (nodes.committed.configurations > configurations) {
                nodes.happened.add(Happening.MEMBERSHIP_CHANGE);
            }
            if (nodes.verdicts.isEmpty()) {
                new NodeRecovery(nodes, delivery, random, queues).run();
            }
        } catch (RuntimeException e) {
            nodes.wrong(STOPPED + e);
            nodes.log(() -> Arrays.toString(e.getStackTrace()));
        }
        if (nodes.verdicts.isEmpty()) {
            nodes.clients.judge();
            queues.judge();
        }
        return new Outcome(
                seed,
                List.copyOf(nodes.verdicts),
                List.copyOf(nodes.stops),
                steps,
                nodes.clients.answered,
                Set.copyOf(nodes.happened),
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
    private void begin() {
        for (int i = 0; i < 200; i++) {
            nodes.advance(200);
            delivery.all();
            if (nodes.serving() != null) {
                return;
            }
        }
        nodes.wrong(STUCK + "no leader at the beginning");
    }

    private SimulatedMember any() {
        return nodes.members.get(random.nextInt(nodes.members.size()));
    }

    private void step(int number) {
        nodes.log(() -> "-- step " + number);
        int dice = random.nextInt(1000);
        if (nodes.workers != null && dice >= 720 && dice < 920) {
            SimulatedMember m = any();
            if (SimulatedNodes.runs(m) && m.core.membership.cluster().id() != null) {
                nodes.workers.call(m);
            }
        } else if (dice < 560) {
            delivery.one();
        } else if (dice < 640) {
            SimulatedMember m = any();
            if (SimulatedNodes.runs(m)) {
                nodes.run(
                        m,
                        (m.diskTasks.isEmpty() && m.encodings.isEmpty()) || random.nextBoolean()
                                ? m::flush
                                : m::diskWork);
            }
        } else if (dice < 720) {
            nodes.advance(random.nextInt(8) == 0 ? 200 + random.nextInt(2000) : 5 + random.nextInt(120));
        } else if (dice < 880) {
            client();
        } else if (dice < 920) {
            SimulatedMember m = any();
            if (SimulatedNodes.runs(m) && m.core.membership.cluster().id() != null) {
                queues.call(m);
            }
        } else if (dice < 925) {
            nodes.clients.cancelOne();
        } else if (dice < 940) {
            SimulatedMember m = any();
            if (SimulatedNodes.runs(m)) {
                nodes.clients.read(m);
            }
        } else {
            faults.happen(random.nextInt(100));
        }
    }

    private void client() {
        int client = random.nextInt(CLIENTS);
        boolean busy = nodes.clients.calls.stream().anyMatch(c -> c.client() == client);
        SimulatedMember m = any();
        if (busy && client > 0
                || !SimulatedNodes.runs(m)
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
}
