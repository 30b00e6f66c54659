package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedQueue.Leased;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a worker extends its leases before they expire. Time is simulated, so no stall can delay it. */
@Tag("deterministic")
@Tag("heavy")
class LeaseExtensionTest {
    private static final int HANDLERS = 10;

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 3", "150, 0"})
    void theShortestLeaseNeverLapses(int batchSize, int secondsWithoutThread) {
        var queue = new SimulatedQueue();
        queue.lease = Duration.ofSeconds(1);
        var worker = new SimulatedWorker(
                queue, WorkerOptions.of(HANDLERS).executor(Runnable::run), batchSize, Duration.ZERO);
        worker.latency = Duration.ofMillis(10)::toNanos;
        worker.threadDelay = Duration.ofSeconds(secondsWithoutThread)::toNanos;
        worker.handlingNanos = message -> Duration.ofSeconds(3).toNanos();
        for (int i = 0; i < HANDLERS; i++) { // at varying times between two of the worker's lease checks
            queue.after(Duration.ofMillis(110L * i).toNanos(), () -> queue.send(batchSize, 100));
        }

        Set<Leased> held = new HashSet<>();
        queue.runUntil(() -> {
            held.addAll(worker.unstarted);
            assertThat(held).noneMatch(each -> each.isCurrent() && each.leaseDeadline() - queue.now() <= 0);
            return queue.acked == HANDLERS * batchSize;
        });

        assertThat(held).hasSize(HANDLERS * batchSize);
    }
}
