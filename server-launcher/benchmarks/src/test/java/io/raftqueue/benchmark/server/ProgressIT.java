package io.raftqueue.benchmark.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.internal.model.command.StoreProgress;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.simulation.FaultProxy;
import io.raftqueue.simulation.StubServer;
import io.raftqueue.system.harness.ProcessCluster;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * 2,000 jobs each report progress 100 times a second to three processes with 256 MB each. {@code -Dbenchmark.seconds} sets the
 * duration. One thread reports for all jobs, because 2,000 sleeping handlers would measure the scheduler. A proxy counts the values
 * that the client writes.
 */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.DAYS)
final class ProgressIT {
    private static final int SECONDS = Integer.getInteger("benchmark.seconds", 600);
    private static final int SAMPLES = Math.max(2, SECONDS / 30);
    private static final int JOBS = 2_000;
    private static final int REPORTS_PER_SECOND = 100;

    /** With this cursor, the values of ten minutes are twice the bound for the disk. */
    private static final String CURSOR = "x".repeat(400);

    /** What the sizing guide allows for space that is not reclaimed yet. */
    private static final long MAX_DISK_BYTES = 256 << 20;

    private static final long MAX_HEAP_BYTES = 64 << 20;

    private final AtomicLong reports = new AtomicLong();
    private final AtomicLong written = new AtomicLong();

    record Step(long done, String cursor) {}

    @Test
    void eachJobWritesOneValueASecondWithinBoundedHeapAndDisk(@TempDir Path directory) throws Exception {
        ScheduledExecutorService reporter = Executors.newSingleThreadScheduledExecutor();
        try (var cluster = new ShippedCluster(directory, ShippedCluster.SMALL_HEAP);
                StubServer proxy = countingProxy(cluster.leader().toString());
                RaftQueueClient client = ProcessCluster.connect(Duration.ofMinutes(1), proxy.address())) {
            RaftQueue<String> queue = client.queue("jobs", String.class);
            queue.changeSettings(Map.of("lease", "12h"));
            queue.sendAll(Collections.nCopies(JOBS, "export"));
            List<Delivery<String>> jobs = new ArrayList<>();
            while (jobs.size() < JOBS) {
                jobs.addAll(queue.lease(1_000, Duration.ofSeconds(1)).all());
            }

            long start = System.nanoTime();
            Future<?> reporting = reporter.scheduleAtFixedRate(
                    () -> jobs.forEach(job -> job.progress(new Step(reports.incrementAndGet(), CURSOR))),
                    0,
                    1_000 / REPORTS_PER_SECOND,
                    TimeUnit.MILLISECONDS);
            for (int sample = 1; sample <= SAMPLES; sample++) {
                FaultProxy.parkUntil(start + TimeUnit.SECONDS.toNanos(SECONDS) * sample / SAMPLES);
                if (reporting.isDone()) {
                    reporting.get(); // throws what has ended it
                }
                sample(cluster, start);
            }
            reporting.cancel(false);
            long cpuNanos = reporter.submit(ManagementFactory.getThreadMXBean()::getCurrentThreadCpuTime)
                    .get();
            System.out.println("a report took " + cpuNanos / reports.get() + " ns of CPU time");
            await().until(() -> queue.progress(JOBS, Step.class).done() == reports.get());

            assertThat(reports.get())
                    .as("reports, which need an idle machine")
                    .isGreaterThan(9L * JOBS * REPORTS_PER_SECOND * SECONDS / 10);
            assertThat(written.get()).as("values written").isGreaterThan((long) JOBS * SECONDS / 2);
        } finally {
            reporter.shutdownNow();
        }
    }

    private StubServer countingProxy(String leader) {
        return StubServer.withRule((connection, request) -> {
            if (ClientRequest.decode(StubServer.bodyOf(request)).request() instanceof ClientRequest.Apply apply) {
                written.addAndGet(apply.batch().commands().stream()
                        .filter(StoreProgress.class::isInstance)
                        .count());
            }
            return StubServer.forward(leader, request);
        });
    }

    private void sample(ShippedCluster cluster, long start) throws IOException {
        long heap = cluster.liveHeap();
        long disk = cluster.diskBytes();
        long paced = written.get() - JOBS; // the first value of a job is written at once
        double seconds = (System.nanoTime() - start) / 1e9;
        double values = paced / seconds / JOBS;
        System.out.printf(
                Locale.ROOT,
                "%4.0f s: %.1f reports and %.3f values written for each job and second; the leader has %.1f MB of heap and %.0f MB of log%n",
                seconds,
                reports.get() / seconds / JOBS,
                values,
                heap / 1e6,
                disk / 1e6);
        assertThat(values).as("values for each job and second").isLessThanOrEqualTo(1);
        assertThat(heap).as("heap").isLessThan(MAX_HEAP_BYTES);
        assertThat(disk).as("disk").isLessThan(MAX_DISK_BYTES);
    }
}
