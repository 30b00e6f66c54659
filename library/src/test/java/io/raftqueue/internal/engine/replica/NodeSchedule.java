package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.MixedEngines;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * One seeded random run of a cluster of real cores, with the production log, state machine, sessions, admission, membership,
 * repair and shutdown. It follows the {@link NodePlan} of its seed, {@link NodeFaults} interrupts it, and {@link NodeOracle}
 * judges it: always, in each {@link QuietPeriod}, and in the {@link NodeRecovery} at the end.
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
            Set<Object> coverage,
            long fingerprint) {
        /** Returns whether a safety check failed. A stopped member or a stuck cluster does not count. */
        boolean unsafe() {
            return violations.stream().anyMatch(v -> !v.startsWith(STUCK) && !v.startsWith(STOPPED));
        }

        /** Returns whether it has ended under all demands. */
        boolean metAllDemands() {
            return violations.isEmpty() && coverage.stream().noneMatch(Excuse.class::isInstance);
        }
    }

    static final String STUCK = "stuck: ";
    static final String STOPPED = "a member stopped: ";
    static final int STEPS = 420;
    private static final int CLIENTS = 4;
    /** How many members can ever be created, which is as many as a cluster can have. */
    static final int SLOTS = 16;

    /** Some outlast the product's timers of 30 and 60 s. */
    private static final int[] QUIET_SECONDS = {2, 2, 5, 5, 5, 15, 40, 70};

    final SimulatedNodes nodes;
    final NodePlan plan;

    /** The steps to skip: see {@link NodeShrinker}. */
    final BitSet skippedSteps = new BitSet();

    private final long seed;
    private final NodeRandom random;
    private final NodeOracle oracle;
    private final NodeTraffic traffic;
    private final NodeFaults faults;
    private final ReadinessCheck readiness;
    private int steps;

    NodeSchedule(long seed) {
        this(seed, MixedEngines::new);
    }

    /** @param mixes returns what records the elections of a cluster with mixed engines, for its number of members */
    NodeSchedule(long seed, IntFunction<MixedEngines> mixes) {
        this.seed = seed;
        this.plan = NodePlan.of(seed);
        this.nodes = new SimulatedNodes(seed, SLOTS);
        this.random = nodes.random;
        this.oracle = new NodeOracle(nodes, plan);
        nodes.oracle = oracle;
        nodes.promises = new Promises(nodes);
        nodes.admission = true;
        nodes.logOptions = plan.logOptions();
        nodes.newDisk = () -> plan.newDisk(random);
        nodes.network.oneWayNanos = plan.latencyMillis() * SimulatedNodes.MILLI;
        if (plan.mixedEngines()) {
            nodes.engines = mixes.apply(plan.members()).of(seed);
        }
        plan.workloads().forEach(workload -> nodes.workers.add(workload.factory.apply(nodes)));
        this.traffic = new NodeTraffic(nodes);
        this.faults = new NodeFaults(nodes, traffic);
        this.readiness = new ReadinessCheck(nodes);
        nodes.onTick = readiness::onTick;
    }

    Outcome run() {
        nodes.log(plan::toString);
        boolean drained = false;
        try {
            if (start()) {
                runSteps();
            }
            drained = nodes.violations.isEmpty() && new NodeRecovery(nodes, traffic, faults).run();
        } catch (RuntimeException e) {
            nodes.reportViolation(STOPPED + e);
            nodes.log(() -> Arrays.toString(e.getStackTrace()));
        }
        if (drained && nodes.violations.isEmpty()) {
            nodes.clients.verify();
            traffic.queues.verify();
        } else if (nodes.violations.isEmpty()) {
            nodes.clients.verifySends();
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

    /** Forms the cluster, and gives most clusters sealed files and a snapshot before the first step. */
    private boolean start() {
        faults.membership.bootstrap();
        if (!traffic.within(40_000, () -> nodes.members.stream().allMatch(NodeHealthCheck::isReady))) {
            nodes.reportViolation(STUCK + "the cluster does not form: " + nodes.describeMembers());
            return false;
        }
        for (int i = 12 * random.nextInt(4); i > 0; i--) {
            var unused = traffic.queues.sendToBacklog(nodes.any(), traffic.queues.backlogSize());
            traffic.step(100);
        }
        for (SimulatedMember m : nodes.members) {
            if (m.up && random.nextInt(4) > 0) {
                nodes.run(m, () -> m.core.snapshots.take());
            }
        }
        return true;
    }

    private void runSteps() {
        int configurations = nodes.committed.configurations;
        for (int i = 0; i < STEPS && nodes.violations.isEmpty(); i++) {
            random.step(i);
            if (!skippedSteps.get(i)) {
                steps++;
                step(i);
                if (plan.settlesOneIn() > 0 && random.nextInt(plan.settlesOneIn()) == 0) {
                    nodes.advance(100);
                    traffic.delivery.deliverUntil(() -> oracle.busy != null);
                }
                nodes.processResults();
                interruptActivity();
            }
        }
        random.step(STEPS);
        if (nodes.violations.isEmpty()) {
            faults.injectSeveral(nodes.any());
            pause();
        }
        if (nodes.committed.configurations > configurations) {
            nodes.coverage.add(CoverageEvent.MEMBERSHIP_CHANGE);
        }
    }

    /** Most activities are too short for a fault or a take at a random step to hit them. */
    private void interruptActivity() {
        SimulatedMember busy = oracle.busy;
        int roll = random.nextInt(6);
        if (busy != null && roll < 2) {
            faults.interrupt(busy);
        } else if (busy != null && roll < 4 && oracle.hadDiskFault(busy) && NodeTraffic.acceptsCalls(busy)) {
            var unused = traffic.queues.takeFromBacklog(busy, 1 << random.nextInt(6));
            nodes.run(busy, busy::flush);
        }
        oracle.busy = null;
    }

    /** Stops injecting, and heals only some of the faults. A write error that waits for its operation may still hit. */
    private void pause() {
        faults.heal(2 + random.nextInt(3));
        new QuietPeriod(nodes, traffic).run(1_000L * QUIET_SECONDS[random.nextInt(QUIET_SECONDS.length)]);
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

    private void step(int number) {
        nodes.log(() -> "-- step " + number);
        int roll = random.nextInt(1000);
        if (!nodes.workers.isEmpty() && roll >= 720 && roll < 880 && random.nextInt(4) > 0) {
            for (SimulatedWorkers workers : nodes.workers) {
                SimulatedMember m = nodes.any();
                if (NodeTraffic.acceptsCalls(m)) {
                    workers.call(m);
                }
            }
        } else if (roll < 30) {
            faults.step();
        } else if (roll < 560) {
            traffic.delivery.deliverOne();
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
            if (NodeTraffic.acceptsCalls(m)) {
                traffic.queues.call(m);
            }
        } else if (roll < 925) {
            nodes.clients.cancelOne();
        } else if (roll < 940) {
            SimulatedMember m = nodes.any();
            if (SimulatedNodes.isRunning(m)) {
                nodes.clients.read(m);
            }
        } else if (roll < 944) {
            pause();
        } else {
            faults.step();
        }
    }

    private void client() {
        int client = random.nextInt(CLIENTS);
        boolean busy = nodes.clients.calls.stream().anyMatch(c -> c.client() == client);
        SimulatedMember m = nodes.any();
        if ((busy && client > 0) || !NodeTraffic.acceptsCalls(m)) {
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
