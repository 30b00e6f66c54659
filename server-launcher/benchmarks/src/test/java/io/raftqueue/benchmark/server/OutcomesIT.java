package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.Worker;
import io.raftqueue.benchmark.InterleavedComparison;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.system.harness.ProcessCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares a worker's rate with and without outcomes, on three processes with 256 MB each, with fsync. */
@Tag("benchmark")
@Timeout(900)
final class OutcomesIT {
    private static final int CHUNK = 10_000;
    private static final PayloadCodec<String> TEXT = PayloadCodec.string();

    @TempDir
    Path directory;

    private static RaftQueue<String> queue(RaftQueueClient client, String name, String keepOutcomes) {
        RaftQueue<String> queue = client.queue(name, TEXT);
        queue.changeSettings(Map.of("keepOutcomes", keepOutcomes, "lease", "10m"));
        return queue;
    }

    @Test
    void workerBesideOneWithoutOutcomes() throws Exception {
        try (var cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
                RaftQueueClient client = ProcessCluster.connect(Duration.ofMinutes(2), cluster.addresses())) {
            RaftQueue<String> off = queue(client, "off", "0");
            RaftQueue<String> on = queue(client, "on", "1h");
            InterleavedComparison.Round round = turns -> {
                double plain = rate(on, false);
                double baseline = rate(off, false);
                turns.addSample("jobs/s with outcomes", plain, baseline);
                turns.addSample("jobs/s with results of 100 B", rate(on, true), baseline);
            };
            InterleavedComparison.warmUp(round);
            InterleavedComparison.compareWith("without outcomes", round);
        }
    }

    private static double rate(RaftQueue<String> queue, boolean withResults) throws InterruptedException {
        int count = 5 * CHUNK;
        for (int sent = 0; sent < count; sent += CHUNK) {
            queue.sendAll(Collections.nCopies(CHUNK, "x".repeat(100)));
        }
        var handled = new Semaphore(0);
        long start = System.nanoTime();
        try (Worker unused = queue.subscribe(8, job -> {
            if (withResults) {
                job.setResult(job.payload(), TEXT);
            }
            handled.release();
        })) {
            assertThat(handled.tryAcquire(count, 2, TimeUnit.MINUTES)).isTrue();
        }
        return count * 1e9 / (System.nanoTime() - start);
    }
}
