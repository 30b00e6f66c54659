package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * A seeded load simulation: messages from empty to the maximum size, short-lived queues, links with limited bandwidth
 * and latency, and slow disks that sometimes hang. No faults are injected, so nothing may fail: any load that the links
 * can carry is stored in time, the leader never changes, and an idle cluster holds little more than its backlog.
 */
final class LoadSchedule {
    private static final int STEP_MILLIS = 5;
    private static final int SECONDS = 4;
    private static final int MAX_MESSAGE_BYTES = 1 << 20;
    private static final int MAX_OFFERED_BYTES = 24 << 20;
    private static final int MAX_IN_FLIGHT_BYTES = 8 << 20;
    /** A message travels to the leader, and from there to each follower. */
    private static final int BYTES_PER_STORED = 3;

    private static final int TIMEOUT_MILLIS = 30_000;
    private static final int STALL_MILLIS = 3_000;

    /** The workload. */
    public enum Kind {
        /** Messages of all sizes in short-lived queues. */
        MIXED,
        /** Large documents that are taken immediately, each with a small note that stays queued. */
        NOTES,
        /** The offered load exceeds the bandwidth, which may only increase latency. */
        SATURATED,
        /** One batch of the maximum size. */
        LARGE_BATCH,
        /** Only the leader's disk stalls, repeatedly and for seconds. */
        HANGING_DISK,
        /** A follower is down for a few seconds while there is a backlog. */
        ABSENCE
    }

    /**
     * The parameters of a schedule.
     *
     * @param bytesPerSecond the bandwidth of each member
     * @param share the offered load as a fraction of the leader's bandwidth
     * @param maxMessageBytes the maximum message size
     * @param queues the number of distinct queue names
     * @param takeRatio the fraction of sends that are followed by a take
     */
    record Parameters(
            Kind kind,
            long bytesPerSecond,
            int roundTripMillis,
            int forceMicros,
            int hangMillis,
            double share,
            int maxMessageBytes,
            int queues,
            double takeRatio) {
        static Parameters draw(Kind kind, RandomGenerator random) {
            // Write less than a segment during the stall, because creating a segment blocks on the disk.
            if (kind == Kind.HANGING_DISK) {
                return new Parameters(kind, 12_500_000L, random.nextInt(100), 100, 0, 0.02, 1 << 12, 4, 0.5);
            }
            boolean documents = kind == Kind.NOTES || kind == Kind.SATURATED || kind == Kind.ABSENCE;
            return new Parameters(
                    kind,
                    12_500_000L << (kind == Kind.SATURATED || kind == Kind.LARGE_BATCH ? 0 : random.nextInt(4)),
                    random.nextInt(3) == 0 ? random.nextInt(300) : random.nextInt(10),
                    100 + random.nextInt(5_000),
                    random.nextInt(3) == 0 ? random.nextInt(400) : 0,
                    kind == Kind.SATURATED ? 3 : 0.02 + 0.5 * random.nextDouble(),
                    1 << (documents ? 12 + random.nextInt(8) : random.nextInt(21)),
                    1 << random.nextInt(6),
                    kind == Kind.NOTES ? 1 : kind == Kind.ABSENCE ? 0 : random.nextInt(3) / 2.0);
        }
    }

    final long seed;
    final SimulatedNodes nodes;
    final Parameters parameters;
    final LoadClients clients;
    private final NodeRandom random;
    private final NodeDelivery delivery;
    private long term;

    /** A follower resends its newest batch after 400 ms without a response, which a commit on a long link exceeds. */
    private long resendAllowance = 1 << 20;

    LoadSchedule(long seed, Kind kind) {
        this(seed, Parameters.draw(kind, new NodeRandom(seed)));
    }

    LoadSchedule(long seed, Parameters parameters) {
        this.seed = seed;
        this.parameters = parameters;
        nodes = new SimulatedNodes(seed);
        nodes.options = ConsensusOptions.defaults();
        nodes.logOptions = LogOptions.defaults()
                .withSegmentBytes(1 << 20)
                .withTailCacheBytes(2 << 20)
                .withWatermark(0, 0);
        random = nodes.random;
        delivery = new NodeDelivery(nodes, random);
        clients = new LoadClients(nodes, TIMEOUT_MILLIS);
    }

    /** Runs the schedule and returns the violations, if any. */
    List<String> run() {
        nodes.bootstrap(3);
        advanceInSteps(5_000, 50);
        nodes.network.bytesPerSecond = parameters.bytesPerSecond;
        nodes.network.oneWayNanos = parameters.roundTripMillis * SimulatedNodes.MILLI / 2;
        nodes.members.forEach(m -> m.disk.fsyncLatency(this::force));
        advanceInSteps(2_000, STEP_MILLIS);
        if (nodes.servingLeader() == null) {
            nodes.reportViolation(NodeSchedule.STUCK + "no leader at the beginning");
            return nodes.violations;
        }
        term = nodes.servingLeader().core.consensus.term();
        List<Runnable> phases = new ArrayList<>(List.of(this::offerLoad, this::finish));
        if (parameters.kind == Kind.LARGE_BATCH) {
            phases.addAll(List.of(this::largeBatch, this::finish));
        } else if (parameters.kind == Kind.ABSENCE) {
            phases.add(this::restartFollower);
        } else if (parameters.kind == Kind.HANGING_DISK) {
            phases.add(0, () -> nodes.servingLeader().disk.fsyncLatency(() -> STALL_MILLIS * SimulatedNodes.MILLI));
            phases.add(() -> nodes.members.forEach(m -> m.disk.fsyncLatency(this::force)));
        }
        phases.addAll(List.of(
                () -> checkIdle("with a backlog"),
                this::drain,
                clients::requireNothingLost,
                () -> checkIdle("drained")));
        for (Runnable phase : phases) {
            if (nodes.violations.isEmpty()) {
                phase.run();
            }
        }
        return nodes.violations;
    }

    private void largeBatch() {
        resendAllowance += 16 << 20; // it takes seconds, so it may be resent, but only once
        clients.send(
                nodes.any(),
                queue(),
                IntStream.generate(() -> MAX_MESSAGE_BYTES).limit(15).toArray());
    }

    private long force() {
        boolean hangs = parameters.hangMillis > 0 && random.nextInt(400) == 0;
        return hangs ? parameters.hangMillis * SimulatedNodes.MILLI : parameters.forceMicros * 1_000L;
    }

    private String queue() {
        return "queue" + random.nextInt(parameters.queues);
    }

    /** Returns a random size, with each size class equally likely. */
    private int size() {
        int max = random.nextInt(parameters.maxMessageBytes) + 1;
        return random.nextInt(Math.min(max, 1 << random.nextInt(21)) + 1);
    }

    /** Offers the load. The leader's link carries each message once per follower. */
    private void offerLoad() {
        double perStep = parameters.share * parameters.bytesPerSecond / 2 * STEP_MILLIS / 1_000;
        double due = 0;
        for (int i = 0; i < SECONDS * 1_000 / STEP_MILLIS && clients.offeredBytes < MAX_OFFERED_BYTES; i++) {
            due = Math.min(due + perStep, MAX_MESSAGE_BYTES);
            for (int n = 0; n < 8 && due > 0 && clients.waitingBytes() < MAX_IN_FLIGHT_BYTES; n++) {
                long before = clients.offeredBytes;
                call();
                due -= clients.offeredBytes - before + 100;
            }
            advance(STEP_MILLIS);
        }
    }

    /** Checks that a restarted follower receives only what it missed, not the whole backlog. */
    private void restartFollower() {
        SimulatedMember leader = nodes.servingLeader();
        SimulatedMember follower = nodes.members.get((leader.slot + 1) % nodes.members.size());
        nodes.crash(follower, false);
        long missed = clients.storedBytes;
        for (int i = 0; i < 3_000; i++) {
            SimulatedMember at = nodes.members.get((leader.slot + 2 * random.nextInt(2)) % nodes.members.size());
            clients.send(at, "passing", random.nextInt(2_000));
            clients.take(at, "passing", 2);
            advance(STEP_MILLIS);
        }
        finish();
        missed = clients.storedBytes - missed;
        long before = nodes.network.sentBytes();
        nodes.start(follower);
        advanceInSteps(10_000, STEP_MILLIS);
        long sent = nodes.network.sentBytes() - before;
        long due = 2 * missed + (2 << 20);
        if (sent > due) {
            nodes.reportViolation("resources: " + follower.name + " missed " + missed + " bytes and was sent " + sent
                    + ", at most " + due + " are allowed");
        }
    }

    private void call() {
        if (parameters.kind == Kind.NOTES) {
            clients.send(nodes.any(), "notes", random.nextInt(20));
        }
        int roll = random.nextInt(1_000);
        String queue = queue();
        if (roll < 2) {
            clients.submit(nodes.any(), new Command.DeleteQueue(queue));
        } else if (roll < 6) {
            clients.submit(nodes.any(), new Command.Purge(queue));
        } else if (roll < 10) {
            clients.submit(nodes.any(), new Command.Configure(queue, 0, 0));
        } else if (roll < 100) {
            clients.send(
                    nodes.any(),
                    queue,
                    random.ints(2 + random.nextInt(6), 0, 1 + size()).toArray());
        } else {
            clients.send(nodes.any(), queue, size());
        }
        if (random.nextDouble() < parameters.takeRatio) {
            clients.take(nodes.any(), queue, 1 + random.nextInt(3));
        }
    }

    private void finish() {
        for (int i = 0; i < TIMEOUT_MILLIS / 10 && clients.waiting() > 0; i++) {
            advance(10);
        }
        if (clients.waiting() + clients.failed > 0) {
            nodes.reportViolation("not stored: " + clients.failed + " calls failed and " + clients.waiting()
                    + " have no response, although the links can carry them; first failure: " + clients.firstFailure);
        }
        long sent = nodes.network.sentBytes();
        long due = BYTES_PER_STORED * clients.offeredBytes + 1_000L * clients.succeeded + resendAllowance;
        if (sent > due) {
            nodes.reportViolation("resources: members sent " + sent + " bytes for calls with " + clients.offeredBytes
                    + ", at most " + due + " are allowed");
        }
        requireNoElection();
    }

    private void requireNoElection() {
        SimulatedMember leader = nodes.servingLeader();
        if (leader == null || leader.core.consensus.term() != term) {
            nodes.reportViolation("election: all members are up and responding, but term " + term + " ended; now there "
                    + (leader == null ? "is no leader" : "is term " + leader.core.consensus.term()));
        }
    }

    private void drain() {
        SimulatedMember leader = nodes.servingLeader();
        for (int round = 0; leader != null && round < 2_000; round++) {
            List<String> waiting = new ArrayList<>();
            for (ReplicatedQueueStats q : leader.core.stateWatcher.all()) {
                if (q.depth() > 0) {
                    waiting.add(q.name());
                }
            }
            if (waiting.isEmpty()) {
                return;
            }
            waiting.forEach(queue -> clients.take(nodes.any(), queue, 200));
            for (int i = 0; i < 3_000 && clients.waiting() > 0; i++) {
                advance(10);
            }
        }
        nodes.reportViolation(NodeSchedule.STUCK + "the queues cannot be emptied");
    }

    /** Idles long enough for space to be reclaimed, then checks the resource bounds. */
    private void checkIdle(String when) {
        advanceInSteps(30_000, 50);
        long[] written =
                nodes.members.stream().mapToLong(m -> m.disk.operations()).toArray();
        advanceInSteps(20_000, 50);
        for (SimulatedMember m : nodes.members) {
            for (String excess : ResourceUsage.of(m).excesses(parameters.kind == Kind.LARGE_BATCH ? 16 << 20 : 0)) {
                nodes.reportViolation(excess + " (" + when + ")");
            }
            long operations = m.disk.operations() - written[m.slot];
            if (operations > 20) {
                nodes.reportViolation(String.format(
                        Locale.ROOT,
                        "resources: %s is idle and changed its disk %d times in 20 s (%s)",
                        m.name,
                        operations,
                        when));
            }
        }
        requireNoElection();
    }

    private void advanceInSteps(int millis, int step) {
        for (int i = 0; i < millis / step && nodes.violations.isEmpty(); i++) {
            advance(step);
        }
    }

    private void advance(int millis) {
        nodes.advance(millis);
        delivery.deliverAll();
        clients.processResults();
    }
}
