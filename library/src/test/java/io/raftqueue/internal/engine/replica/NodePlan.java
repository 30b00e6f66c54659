package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * What a seed draws before its first step: a cluster, some workloads and some kinds of faults, independently of each other. A
 * schedule that omits most features drives the others further than one that has them all (Groce et al.: swarm testing, 2012).
 *
 * @param members how many members start
 * @param voters the {@code voters} option, or 0 for none
 * @param listed whether {@code members} lists the first voters. If not, one instance bootstraps, and the others join a DNS name
 * @param mixedEngines whether some members run the consensus engine of the older releases
 * @param allocatesInFsync whether a full disk fails the fsync, and not the write
 * @param freesDisks whether anybody deletes the files of other programs before the end
 * @param settlesOneIn after one in this many steps, time passes and all messages arrive; 0 for never. Work that takes many round
 *     trips then happens among the faults, and not only after them
 * @param reckless whether faults may destroy the last copy of a message or a majority: see {@link FaultBudget}
 */
record NodePlan(
        int members,
        int voters,
        boolean listed,
        boolean mixedEngines,
        int segmentBytes,
        boolean watermark,
        Disks disks,
        boolean allocatesInFsync,
        boolean freesDisks,
        int latencyMillis,
        int settlesOneIn,
        List<Workload> workloads,
        List<NodeFault> faults,
        boolean reckless) {
    /** The workloads that may run beside the senders and takers of {@link NodeClients} and {@link NodeQueues}. */
    enum Workload {
        LEASES(NodeWorkers::new),
        JOBS(JobWorkers::new),
        TOPICS(TopicWorkers::new),
        OUTCOMES(OutcomeWorkers::new),
        LONG_JOBS(LongJobWorkers::new),
        REDRIVES(RedriveWorkers::new);

        @SuppressWarnings("ImmutableEnumChecker") // a constructor
        final Function<SimulatedNodes, SimulatedWorkers> factory;

        Workload(Function<SimulatedNodes, SimulatedWorkers> factory) {
            this.factory = factory;
        }

        /** Returns what its schedules must reach to prove anything. */
        Object[] events() {
            return switch (this) {
                case LEASES -> NodeWorkers.Event.values();
                case JOBS -> JobWorkers.Event.values();
                case TOPICS -> TopicWorkers.Event.values();
                case OUTCOMES -> OutcomeWorkers.Event.values();
                case LONG_JOBS -> LongJobWorkers.Event.values();
                case REDRIVES ->
                    Stream.concat(Stream.of(RedriveWorkers.Event.values()), Stream.of(RedriveWorkers.Shape.values()))
                            .toArray();
            };
        }
    }

    enum Disks {
        LARGE,
        /** A backlog can fill them, and they have the same size. */
        SMALL,
        /** Most are small, in various sizes. */
        MIXED
    }

    /** The log's margin does not shrink with its segments, so only these have the proportions of production. */
    private static final int LARGE_SEGMENT = 512 << 10;

    private static final int MARGIN = 64 << 10;
    private static final int WATERMARK = 4 * MARGIN;
    private static final int MAX_LATENCY_MILLIS = 150;

    static NodePlan of(long seed) {
        var random = new SplittableRandom(NodeRandom.mix(seed));
        int members = oneOf(random, 1, 2, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 5, 6, 7);
        int voters = members < 3 || random.nextBoolean() ? 0 : members >= 5 && random.nextInt(4) == 0 ? 5 : 3;
        Disks disks = Disks.values()[oneOf(random, 0, 0, 0, 1, 2, 2)];
        int faultOneIn = oneOf(random, 2, 4, 6, 12);
        return new NodePlan(
                members,
                voters,
                voters == 0 || random.nextInt(3) == 0,
                members > 1 && random.nextInt(4) == 0,
                oneOf(random, 4096, 16 << 10, LARGE_SEGMENT),
                disks != Disks.LARGE || random.nextInt(4) > 0,
                disks,
                random.nextInt(6) == 0,
                random.nextInt(3) > 0,
                random.nextInt(8) == 0 ? random.nextInt(MAX_LATENCY_MILLIS) : 0,
                oneOf(random, 0, 4, 4, 10),
                Stream.of(Workload.values())
                        .filter(any -> random.nextInt(5) == 0)
                        .toList(),
                Stream.of(NodeFault.values())
                        .filter(fault -> random.nextInt(fault.isFrequent() ? 2 : faultOneIn) == 0)
                        .toList(),
                random.nextInt(6) == 0);
    }

    private static int oneOf(RandomGenerator random, int... values) {
        return values[random.nextInt(values.length)];
    }

    LogOptions logOptions() {
        return SimulatedMember.SMALL_LOG
                .withSegmentBytes(segmentBytes)
                .withRetainedBytes(2L * segmentBytes)
                .withWatermark(watermarkBytes(), watermark ? 0.99 : 0);
    }

    long watermarkBytes() {
        return watermark ? WATERMARK : 0;
    }

    long marginBytes() {
        return MARGIN;
    }

    long reserveBytes() {
        return (long) segmentBytes + MARGIN;
    }

    /** The size of a message of the backlog. A few dozen of them fill a small disk. */
    int backlogMessageBytes() {
        return Math.max(MARGIN, segmentBytes) / 6;
    }

    /** Returns a new disk. */
    SimulatedDisk newDisk(RandomGenerator random) {
        var disk = new SimulatedDisk();
        if (disks == Disks.SMALL || (disks == Disks.MIXED && random.nextInt(5) < 3)) {
            disk.capacity(WATERMARK + (disks == Disks.SMALL ? 10 : 8 + random.nextInt(5)) * reserveBytes());
        }
        if (allocatesInFsync) {
            disk.allocateInFsync();
        }
        return disk;
    }
}
