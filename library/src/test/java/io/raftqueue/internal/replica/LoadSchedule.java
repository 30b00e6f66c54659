package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.ConsensusOptions;
import io.raftqueue.internal.log.LogOptions;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.QueueFigures;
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
    private static final int LARGEST = 1 << 20;
    private static final int MOST_BYTES = 24 << 20;
    private static final int MOST_WAITING_BYTES = 8 << 20;
    /** A message travels to the leader, and from there to each follower. */
    private static final int BYTES_PER_STORED = 3;

    private static final int PATIENCE_MILLIS = 30_000;
    private static final int HANGS_MILLIS = 3_000;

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
    record Scene(
            Kind kind,
            long bytesPerSecond,
            int roundTripMillis,
            int forceMicros,
            int hangMillis,
            double share,
            int largest,
            int queues,
            double taken) {
        static Scene draw(Kind kind, RandomGenerator random) {
            if (kind
                    == Kind
                            .HANGING_DISK) { // write less than a segment during the stall, because creating a segment
                                             // blocks on the disk
                return new Scene(kind, 12_500_000L, random.nextInt(100), 100, 0, 0.02, 1 << 12, 4, 0.5);
            }
            boolean documents = kind == Kind.NOTES || kind == Kind.SATURATED || kind == Kind.ABSENCE;
            return new Scene(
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
    final Scene scene;
    final LoadClients clients;
    private final NodeRandom random;
    private final NodeDelivery delivery;
    private long term;

    LoadSchedule(long seed, Kind kind) {
        this(seed, Scene.draw(kind, new NodeRandom(seed)));
    }

    LoadSchedule(long seed, Scene scene) {
        this.seed = seed;
        this.scene = scene;
        nodes = new SimulatedNodes(seed);
        nodes.options = ConsensusOptions.defaults();
        nodes.logOptions = LogOptions.defaults()
                .withSegmentBytes(1 << 20)
                .withTailCacheBytes(2 << 20)
                .withWatermark(0, 0);
        random = nodes.random;
        delivery = new NodeDelivery(nodes, random);
        clients = new LoadClients(nodes, PATIENCE_MILLIS);
    }

    /** Runs the schedule and returns the violations, if any. */
    List<String> run() {
        nodes.found(3);
        passes(5_000, 50);
        nodes.network.bytesPerSecond = scene.bytesPerSecond;
        nodes.network.oneWayNanos = scene.roundTripMillis * SimulatedNodes.MILLI / 2;
        nodes.members.forEach(m -> m.disk.forcesTake(this::force));
        passes(2_000, STEP_MILLIS);
        if (nodes.serving() == null) {
            nodes.wrong(NodeSchedule.STUCK + "no leader at the beginning");
            return nodes.verdicts;
        }
        term = nodes.serving().core.consensus.term();
        List<Runnable> phases = new ArrayList<>(List.of(this::work, this::finish));
        if (scene.kind == Kind.LARGE_BATCH) {
            phases.addAll(List.of(this::largeBatch, this::finish));
        } else if (scene.kind == Kind.ABSENCE) {
            phases.add(this::absence);
        } else if (scene.kind == Kind.HANGING_DISK) {
            phases.add(0, () -> nodes.serving().disk.forcesTake(() -> HANGS_MILLIS * SimulatedNodes.MILLI));
            phases.add(() -> nodes.members.forEach(m -> m.disk.forcesTake(this::force)));
        }
        phases.addAll(
                List.of(() -> rest("with a backlog"), this::drain, clients::requireNothingLost, () -> rest("drained")));
        for (Runnable phase : phases) {
            if (nodes.verdicts.isEmpty()) {
                phase.run();
            }
        }
        return nodes.verdicts;
    }

    private void largeBatch() {
        clients.send(any(), queue(), IntStream.generate(() -> LARGEST).limit(15).toArray());
    }

    private long force() {
        boolean hangs = scene.hangMillis > 0 && random.nextInt(400) == 0;
        return hangs ? scene.hangMillis * SimulatedNodes.MILLI : scene.forceMicros * 1_000L;
    }

    private SimulatedMember any() {
        return nodes.members.get(random.nextInt(nodes.members.size()));
    }

    private String queue() {
        return "queue" + random.nextInt(scene.queues);
    }

    /** Returns a random size, with each size class equally likely. */
    private int size() {
        int most = random.nextInt(scene.largest) + 1;
        return random.nextInt(Math.min(most, 1 << random.nextInt(21)) + 1);
    }

    /** Offers the load. The leader's link carries each message once per follower. */
    private void work() {
        double perStep = scene.share * scene.bytesPerSecond / 2 * STEP_MILLIS / 1_000;
        double due = 0;
        for (int i = 0; i < SECONDS * 1_000 / STEP_MILLIS && clients.offeredBytes < MOST_BYTES; i++) {
            due = Math.min(due + perStep, LARGEST);
            for (int n = 0; n < 8 && due > 0 && clients.waitingBytes() < MOST_WAITING_BYTES; n++) {
                long before = clients.offeredBytes;
                call();
                due -= clients.offeredBytes - before + 100;
            }
            pass(STEP_MILLIS);
        }
    }

    /** Checks that a restarted follower receives only what it missed, not the whole backlog. */
    private void absence() {
        SimulatedMember leader = nodes.serving();
        SimulatedMember away = nodes.members.get((leader.slot + 1) % nodes.members.size());
        nodes.crash(away, false);
        long missed = clients.storedBytes;
        for (int i = 0; i < 3_000; i++) {
            SimulatedMember at = nodes.members.get((leader.slot + 2 * random.nextInt(2)) % nodes.members.size());
            clients.send(at, "passing", random.nextInt(2_000));
            clients.take(at, "passing", 2);
            pass(STEP_MILLIS);
        }
        finish();
        missed = clients.storedBytes - missed;
        long before = nodes.network.sentBytes();
        nodes.start(away);
        passes(10_000, STEP_MILLIS);
        long sent = nodes.network.sentBytes() - before;
        long due = 2 * missed + (2 << 20);
        if (sent > due) {
            nodes.wrong("resources: " + away.name + " missed " + missed + " bytes and was sent " + sent + ", at most "
                    + due + " are allowed");
        }
    }

    private void call() {
        if (scene.kind == Kind.NOTES) {
            clients.send(any(), "notes", random.nextInt(20));
        }
        int dice = random.nextInt(1_000);
        String queue = queue();
        if (dice < 2) {
            clients.submit(any(), new Command.DeleteQueue(queue));
        } else if (dice < 6) {
            clients.submit(any(), new Command.Purge(queue));
        } else if (dice < 10) {
            clients.submit(any(), new Command.Configure(queue, 0, 0));
        } else if (dice < 100) {
            clients.send(
                    any(),
                    queue,
                    random.ints(2 + random.nextInt(6), 0, 1 + size()).toArray());
        } else {
            clients.send(any(), queue, size());
        }
        if (random.nextDouble() < scene.taken) {
            clients.take(any(), queue, 1 + random.nextInt(3));
        }
    }

    private void finish() {
        for (int i = 0; i < PATIENCE_MILLIS / 10 && clients.waiting() > 0; i++) {
            pass(10);
        }
        if (clients.waiting() + clients.failed > 0) {
            nodes.wrong("not stored: " + clients.failed + " calls failed and " + clients.waiting()
                    + " have no response, although the links can carry them; first failure: " + clients.firstFailure);
        }
        long sent = nodes.network.sentBytes();
        // The oldest batch is resent after a long wait for a response, which happens once for a batch that takes
        // seconds.
        long again = scene.kind == Kind.LARGE_BATCH ? 16 << 20 : 1 << 20;
        long due = BYTES_PER_STORED * clients.offeredBytes + 1_000L * clients.answered + again;
        if (sent > due) {
            nodes.wrong("resources: members sent " + sent + " bytes for calls with " + clients.offeredBytes
                    + ", at most " + due + " are allowed");
        }
        requireNoElection();
    }

    private void requireNoElection() {
        SimulatedMember leader = nodes.serving();
        if (leader == null || leader.core.consensus.term() != term) {
            nodes.wrong("election: all members are up and responding, but term " + term + " ended; now there "
                    + (leader == null ? "is no leader" : "is term " + leader.core.consensus.term()));
        }
    }

    private void drain() {
        SimulatedMember leader = nodes.serving();
        for (int round = 0; leader != null && round < 2_000; round++) {
            List<String> waiting = new ArrayList<>();
            for (QueueFigures q : leader.core.stored.all()) {
                if (q.depth() > 0) {
                    waiting.add(q.name());
                }
            }
            if (waiting.isEmpty()) {
                return;
            }
            waiting.forEach(queue -> clients.take(any(), queue, 200));
            for (int i = 0; i < 3_000 && clients.waiting() > 0; i++) {
                pass(10);
            }
        }
        nodes.wrong(NodeSchedule.STUCK + "the queues cannot be emptied");
    }

    /** Idles long enough for space to be reclaimed, then checks the resource bounds. */
    private void rest(String when) {
        passes(30_000, 50);
        long[] written =
                nodes.members.stream().mapToLong(m -> m.disk.operations()).toArray();
        passes(20_000, 50);
        for (SimulatedMember m : nodes.members) {
            for (String excess : LoadFigures.of(m).excesses(scene.kind == Kind.LARGE_BATCH ? 16 << 20 : 0)) {
                nodes.wrong(excess + " (" + when + ")");
            }
            long operations = m.disk.operations() - written[m.slot];
            if (operations > 20) {
                nodes.wrong(String.format(
                        Locale.ROOT,
                        "resources: %s is idle and changed its disk %d times in 20 s (%s)",
                        m.name,
                        operations,
                        when));
            }
        }
        requireNoElection();
    }

    private void passes(int millis, int step) {
        for (int i = 0; i < millis / step && nodes.verdicts.isEmpty(); i++) {
            pass(step);
        }
    }

    private void pass(int millis) {
        nodes.advance(millis);
        delivery.all();
        clients.settle();
    }
}
