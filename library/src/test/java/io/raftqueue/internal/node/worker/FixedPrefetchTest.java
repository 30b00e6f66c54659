package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A fixed prefetch fills from a backlog, and leaves new messages to free handlers. Time is simulated. */
@Tag("deterministic")
@Tag("heavy")
class FixedPrefetchTest {
    private static final Duration QUICK = Duration.ofMillis(1);
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SECOND = Duration.ofSeconds(1);

    private static SimulatedWorker worker(
            SimulatedQueue queue, WorkerOptions options, int batchSize, int roundTripMillis, Duration handling) {
        var worker = new SimulatedWorker(queue, options, batchSize, Duration.ZERO);
        worker.latency = () -> roundTripMillis * 500_000L;
        worker.handlingNanos = message -> handling.toNanos();
        return worker;
    }

    private static void assertThatAFreeHandlerGetsTheNextJob(SimulatedQueue queue, String situation) {
        queue.groups = 0;
        SimulatedWorker idle = worker(queue, WorkerOptions.of(1), 1, 0, LONG);
        queue.runFor(Duration.ofMillis(1));
        queue.send(1, 100);
        queue.runFor(Duration.ofMillis(1));
        assertThat(idle.running()).as(situation).isOne();
    }

    /** How many requests are open at the end of a backlog depends on its length. */
    @ParameterizedTest
    @CsvSource({
        "2, 20, 1, 2, false",
        "2, 20, 1, 40, false",
        "8, 20, 1, 40, false",
        "2, 20, 1, 2, true",
        "2, 20, 5, 2, false",
        "2, 5, 10, 2, false",
        "3, 8, 10, 40, false"
    })
    void aBusyWorkerLeavesANewJobToAFreeHandler(
            int concurrency, int prefetch, int batchSize, int roundTripMillis, boolean pipelined) {
        for (int backlog = 0; backlog < 80; backlog++) {
            var queue = new SimulatedQueue();
            queue.pipelined = pipelined;
            queue.groups = pipelined ? 3 : 0;
            queue.send(backlog, 100);
            SimulatedWorker busy =
                    worker(queue, WorkerOptions.of(concurrency).prefetch(prefetch), batchSize, roundTripMillis, QUICK);
            busy.handlingNanos = message -> QUICK.toNanos() * (1 + message.id() % 3);
            queue.runFor(SECOND);
            assertThat(queue.acked).isEqualTo(backlog);

            queue.groups = 0;
            busy.handlingNanos = message -> LONG.toNanos();
            while (busy.running() < concurrency) {
                int running = busy.running();
                queue.send(1, 100);
                queue.runUntil(() -> busy.running() > running);
            }
            queue.runFor(Duration.ofMillis(roundTripMillis));

            assertThatAFreeHandlerGetsTheNextJob(queue, "after a backlog of " + backlog);
        }
    }

    /** After a slow handler, the next message of a run waits for the ack. Its handler only looks free meanwhile. */
    @ParameterizedTest
    @CsvSource({"1", "10"})
    void aWorkerThatIsBusyWithARunLeavesANewJobToAFreeHandler(int batchSize) {
        var queue = new SimulatedQueue();
        queue.pipelined = true;
        queue.groups = 1;
        queue.send(2 * batchSize, 100);
        SimulatedWorker busy = worker(queue, WorkerOptions.of(1).prefetch(20), batchSize, 2, SECOND);

        queue.runUntil(() -> busy.startedIds.size() == 2 * batchSize);

        assertThatAFreeHandlerGetsTheNextJob(queue, "during the second part of the run");
    }

    /** Bursts and handling times vary, so that handlers become busy while any number of requests are open. */
    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "10, false", "10, true"})
    void noRequestWaitsWhileAllHandlersAreBusy(int batchSize, boolean pipelined) {
        for (int seed = 0; seed < 40; seed++) {
            var random = new Random(new Random(seed).nextLong());
            var queue = new SimulatedQueue();
            queue.pipelined = pipelined;
            queue.groups = random.nextInt(2) * 5;
            int concurrency = 1 + random.nextInt(8);
            WorkerOptions options = WorkerOptions.of(concurrency).prefetch(1 + random.nextInt(30));
            SimulatedWorker worker = worker(queue, options, batchSize, 1 + random.nextInt(10), QUICK);
            worker.handlingNanos = message -> random.nextInt(random.nextInt(4) == 0 ? 200_000_000 : 5_000_000);
            for (int burst = 0; burst < 10; burst++) {
                int messages = 1 + random.nextInt(2 * concurrency * batchSize);
                queue.after(random.nextInt(500_000_000), () -> queue.send(messages, 100));
            }
            BooleanSupplier keepsNextJob = () -> worker.running() == concurrency && queue.isAwaited();

            queue.after(SECOND.toNanos(), () -> {});
            queue.runUntil(
                    () -> keepsNextJob.getAsBoolean() || (queue.elapsed().compareTo(SECOND) >= 0 && queue.isEmpty()));

            assertThat(keepsNextJob.getAsBoolean()).as("seed " + seed).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 250, 1, 2", "8, 250, 1, 20", "8, 20, 1, 1", "2, 250, 10, 2"})
    void handlersDoNotWaitForTheNetworkDuringABacklog(
            int concurrency, int prefetch, int batchSize, int roundTripMillis) {
        var queue = new SimulatedQueue();
        queue.send(1_000 * concurrency * batchSize, 100);
        worker(queue, WorkerOptions.of(concurrency).prefetch(prefetch), batchSize, roundTripMillis, QUICK);

        queue.runUntil(queue::isEmpty);

        assertThat(queue.elapsed()).isLessThan(Duration.ofMillis(1_100));
    }

    @Test
    void anEmptyQueueIsNotPolled() {
        var queue = new SimulatedQueue();
        queue.send(100, 100);
        SimulatedWorker worker = worker(queue, WorkerOptions.of(2).prefetch(20), 1, 2, QUICK);
        for (int longJobs = 0; longJobs <= 2; longJobs++) {
            queue.runFor(SECOND);
            int requests = worker.leaseRequests;

            queue.runFor(Duration.ofSeconds(10));

            assertThat(worker.running()).isEqualTo(longJobs);
            assertThat(worker.leaseRequests).isEqualTo(requests);
            worker.handlingNanos = message -> LONG.toNanos();
            queue.send(1, 100);
        }
    }
}
