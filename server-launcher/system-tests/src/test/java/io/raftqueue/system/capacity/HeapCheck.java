package io.raftqueue.system.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.capacity.Violations.Invariant;
import io.raftqueue.system.capacity.probe.Probe;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Compares the growth of each server's live heap with that of its accounts. */
record HeapCheck(Shape shape, Cluster cluster, Violations violations) {
    /** For classes and buffers that are set up at their first use. */
    private static final long TOLERANCE_BYTES = 1 << 20;

    /** A member reuses the array of the largest frame up to this size. */
    private static final long REUSED_FRAME_BYTES = 1_344 << 10;

    /** The write buffers of the two connections to a peer, which may be opened late. TLS doubles them. */
    private static final long BYTES_OF_PEER = 2 * (272 << 10);

    /** The fixed account of a queue includes what its monitoring and its snapshots allocate later. */
    private static final long TOLERANCE_OF_QUEUE = 400;

    /** What sizing.md allows a drained node beyond its start, apart from its caches. */
    private static final long DRAINED_BYTES = 8_000_000;

    private static final long DRAINED_BYTES_OF_QUEUE = 2_000;

    /** A snapshot or a compaction in the background holds memory for a moment. */
    private static final Duration PATIENCE = Duration.ofSeconds(6);

    Map<Server, HeapSample> measure() throws IOException {
        var samples = new HashMap<Server, HeapSample>();
        for (Server server : cluster.servers) {
            samples.put(server, measure(server));
        }
        return samples;
    }

    private HeapSample measure(Server server) throws IOException {
        return new HeapSample(server.ask(Probe.Action.MEASURE_HEAP, shape.get(Setup.PLANTED_BYTES)));
    }

    /** Checks the growth since the earlier samples, and returns the new ones. */
    Map<Server, HeapSample> checkGrowth(String subject, Map<Server, HeapSample> earlier) {
        return compare(
                Invariant.HEAP,
                subject,
                earlier,
                HeapSample::uncounted,
                TOLERANCE_BYTES + TOLERANCE_OF_QUEUE * shape.get(Size.QUEUES) + networkBuffers());
    }

    /** These have a fixed size, and lie outside the budget. */
    private long networkBuffers() {
        int peers = shape.get(Setup.NODES) - 1;
        return peers == 0 ? 0 : REUSED_FRAME_BYTES + peers * BYTES_OF_PEER * (shape.has(Setup.TLS) ? 2 : 1);
    }

    void checkDrained(Map<Server, HeapSample> start) {
        compare(
                Invariant.DISK,
                "the heap after the drain",
                start,
                HeapSample::outsideCaches,
                DRAINED_BYTES + DRAINED_BYTES_OF_QUEUE * shape.get(Size.QUEUES));
    }

    private Duration patience() {
        return shape.has(Setup.PLANTED_BYTES) ? Duration.ZERO : PATIENCE;
    }

    private Map<Server, HeapSample> compare(
            Invariant invariant,
            String subject,
            Map<Server, HeapSample> earlier,
            ToLongFunction<HeapSample> figure,
            long limit) {
        var samples = new HashMap<>(earlier);
        earlier.forEach((server, before) ->
                violations.eventually(invariant, subject + " on " + server.id, patience(), () -> {
                    HeapSample now = measure(server);
                    samples.put(server, now);
                    long excess = figure.applyAsLong(now) - figure.applyAsLong(before);
                    String report = (excess >> 10) + " KiB unexplained; " + now.since(before);
                    System.out.println("heap of " + server.id + ", " + subject + ": " + report);
                    assertThat(excess).withFailMessage(report).isLessThanOrEqualTo(limit);
                }));
        return samples;
    }
}
