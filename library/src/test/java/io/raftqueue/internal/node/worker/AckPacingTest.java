package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Handlers that do not prefetch wait for each other only if they can then share a commit. Time is simulated. */
@Tag("deterministic")
class AckPacingTest {
    private static final Duration ROUND_TRIP = Duration.ofMillis(2);
    private static final Duration QUICK = Duration.ofNanos(20_000);
    private static final int ROUNDS = 500;

    private final SimulatedQueue queue = new SimulatedQueue();

    private SimulatedWorker workerWithBacklog(int concurrency, int maxDeliveries, int prefetch) {
        queue.maxDeliveries = maxDeliveries;
        queue.send(20 * ROUNDS, 100);
        var worker = new SimulatedWorker(queue, WorkerOptions.of(concurrency).prefetch(prefetch), 1, Duration.ZERO);
        worker.latency = () -> ROUND_TRIP.toNanos() / 2;
        worker.handlingNanos = message -> QUICK.toNanos();
        return worker;
    }

    @ParameterizedTest
    @CsvSource({"2, 3, -1", "2, 10, 0", "16, 10, 0"})
    void quickHandlersDoNotWaitForALongJob(int concurrency, int maxDeliveries, int prefetch) {
        SimulatedWorker worker = workerWithBacklog(concurrency, maxDeliveries, prefetch);
        worker.handlingNanos = message -> (message.id() == 1 ? Duration.ofMinutes(1) : QUICK).toNanos();
        queue.runFor(Duration.ofMillis(100));
        long ackedBefore = queue.acked;
        int commandsBefore = worker.leaseRequests + worker.ackCommands;

        queue.runFor(ROUND_TRIP.multipliedBy(ROUNDS));

        assertThat(queue.acked - ackedBefore).isGreaterThan((concurrency - 1L) * ROUNDS * 8 / 10);
        assertThat(worker.leaseRequests + worker.ackCommands - commandsBefore)
                .as("they still share one ack and one lease")
                .isLessThanOrEqualTo(2 * ROUNDS);
    }

    @ParameterizedTest
    @CsvSource({"3, -1", "10, 0"})
    void singleHandlerNeedsNoTimerForEachMessage(int maxDeliveries, int prefetch) {
        SimulatedWorker worker = workerWithBacklog(1, maxDeliveries, prefetch);

        queue.runUntil(() -> queue.acked >= ROUNDS);

        assertThat(worker.wakeUps).isLessThan(10);
    }
}
