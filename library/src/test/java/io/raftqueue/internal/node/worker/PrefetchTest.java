package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedWorker.Ending;
import io.raftqueue.internal.node.worker.SimulatedWorker.Executing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how much a worker leases, and when. Time is simulated, so rates do not depend on the machine. */
@Tag("deterministic")
@Tag("heavy")
class PrefetchTest {
    private static final WorkerOptions EIGHT = WorkerOptions.of(8);
    private static final Duration QUICK = Duration.ofNanos(20_000);
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SimulatedQueue queue = new SimulatedQueue();

    private SimulatedWorker worker(WorkerOptions options, int roundTripMillis, Duration handling) {
        return worker(options, 1, roundTripMillis, handling);
    }

    private SimulatedWorker worker(WorkerOptions options, int batchSize, int roundTripMillis, Duration handling) {
        var worker = new SimulatedWorker(queue, options, batchSize, Duration.ZERO);
        worker.latency = () -> roundTripMillis * 500_000L;
        worker.handlingNanos = message -> handling.toNanos();
        return worker;
    }

    @ParameterizedTest
    @CsvSource({"20, 20, 60000", "2, 5000, 1560", "20, 5000, 1450"})
    void handlersDoNotWaitForTheNetwork(int roundTripMillis, int handlingMicros, int minPerSecond) {
        queue.send(minPerSecond, 100);
        SimulatedWorker worker = worker(EIGHT, roundTripMillis, Duration.ofNanos(handlingMicros * 1_000L));
        queue.runUntil(queue::isEmpty);
        assertThat(queue.elapsed()).isLessThan(SECOND);
        assertThat(worker.maxUnstarted).isLessThanOrEqualTo(8 + Prefetch.MAX_MESSAGES);
        assertThat(worker.released + worker.cancellations).isZero();
    }

    @Test
    @Tag("slow")
    void theQuickestHandlersDoNotWaitForAFastNetwork() {
        handlersDoNotWaitForTheNetwork(2, 20, 200_000);
    }

    @Test
    void quickHandlersCostFewCommands() {
        queue.send(50_000, 100);
        SimulatedWorker worker = worker(EIGHT, 20, QUICK);
        queue.runUntil(queue::isEmpty);
        assertThat(worker.leaseRequests + worker.ackCommands).isLessThan(500);
    }

    @ParameterizedTest
    @CsvSource({"3, -1", "10, 0"})
    void quickHandlersThatDoNotPrefetchShareOneAckAndOneLease(int maxDeliveries, int prefetch) {
        queue.maxDeliveries = maxDeliveries;
        queue.send(5_000, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(16).prefetch(prefetch), 2, QUICK);
        worker.handlingNanos = message -> message.id() % 16 * QUICK.toNanos();

        queue.runUntil(() -> queue.acked >= 1_000);
        int commandsBefore = worker.leaseRequests + worker.ackCommands;
        long ackedBefore = queue.acked;

        queue.runUntil(() -> queue.acked >= ackedBefore + 100 * 16);

        assertThat(worker.leaseRequests + worker.ackCommands - commandsBefore).isEqualTo(2 * 100);
        assertThat(worker.maxUnstarted).isLessThanOrEqualTo(16);
    }

    /** Several requests are open at the end of a backlog, and on a long link. */
    @ParameterizedTest
    @CsvSource({"2", "20"})
    void busyWorkerLeavesNoRequestOfItsFixedPrefetchWaiting(int roundTripMillis) {
        queue.send(604, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(4).prefetch(50), roundTripMillis, QUICK);
        worker.handlingNanos = message -> (message.id() <= 600 ? QUICK : Duration.ofMinutes(1)).toNanos();
        queue.runUntil(() -> queue.acked == 600);

        queue.runFor(Duration.ofMillis(300));

        assertThat(worker.running()).isEqualTo(4);
        assertThat(queue.waitingRequests()).isZero();
    }

    @Test
    void busyWorkerDoesNotPrefetchAgainWhatItHasReleased() {
        queue.send(604, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(4), 20, QUICK);
        worker.handlingNanos = message -> (message.id() <= 600 ? QUICK : Duration.ofMinutes(1)).toNanos();
        queue.runFor(SECOND);

        queue.send(1, 100);
        queue.runFor(Duration.ofSeconds(5));

        assertThat(worker.released).isEqualTo(1);
    }

    @Test
    void busyWorkerDoesNotWaitForAMessageThatAnotherWorkerHasLeased() {
        queue.send(1, 100);
        SimulatedWorker busy = worker(WorkerOptions.of(1).prefetch(50), 20, Duration.ofMinutes(1));
        queue.runFor(SECOND);
        queue.send(1, 100);
        busy.report(busy.machine::tick);
        worker(WorkerOptions.of(1), 2, Duration.ofMinutes(1));

        queue.runFor(Duration.ofMillis(30));

        assertThat(busy.leaseRequests).isEqualTo(2);
        assertThat(queue.waitingRequests()).isZero();
    }

    @Test
    void acksOfATrickleShareCommands() {
        SimulatedWorker worker = worker(WorkerOptions.of(64), 0, QUICK);
        for (int i = 0; i < 700; i++) {
            queue.send(1, 100);
            queue.runFor(Duration.ofMillis(1));
        }
        queue.runFor(Duration.ofMillis(11));

        assertThat(queue.acked).isEqualTo(700);
        assertThat(worker.ackCommands)
                .as("one for each urgent ack, and few more")
                .isBetween(100, 200);
    }

    @Test
    void batchHandlersPrefetchWholeBatches() {
        queue.send(30_000, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(2), 100, 20, Duration.ofMillis(1));
        queue.runUntil(queue::isEmpty);
        assertThat(queue.elapsed()).isLessThan(SECOND);
        assertThat(worker.maxUnstarted).isLessThanOrEqualTo(200 + Prefetch.MAX_MESSAGES);
    }

    @Test
    void twoWorkersShareSlowMessagesEvenly() {
        queue.send(100, 100);
        List<SimulatedWorker> workers =
                List.of(worker(WorkerOptions.of(5), 2, SECOND), worker(WorkerOptions.of(5), 20, SECOND));
        queue.runUntil(queue::isEmpty);
        assertThat(workers).allSatisfy(worker -> {
            assertThat(worker.startedIds).hasSize(50);
            assertThat(worker.maxUnstarted).isEqualTo(5);
        });
    }

    @Test
    void oneHandlerKeepsTheOrderWhenAMessageFails() {
        queue.send(300, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(1), 20, QUICK);
        worker.ending =
                message -> message.id() % 50 == 0 && message.deliveryCount() == 1 ? Ending.THROWS : Ending.RETURNS;
        queue.runUntil(queue::isEmpty);
        assertThat(worker.startedIds).hasSize(306).isSorted();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void nothingIsPrefetchedWithALowDeliveryLimit(int maxDeliveries) {
        queue.maxDeliveries = maxDeliveries;
        queue.send(1_000, 100);
        SimulatedWorker worker = worker(EIGHT, 20, QUICK);
        queue.runUntil(queue::isEmpty);
        assertThat(worker.maxUnstarted).isLessThanOrEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"0, 20", "0, 1000000", "5, 20", "5, 1000000"})
    void aFixedPrefetchIgnoresTheHandlingTime(int prefetch, int handlingMicros) {
        queue.send(200, 100);
        SimulatedWorker worker = worker(EIGHT.prefetch(prefetch), 20, Duration.ofNanos(handlingMicros * 1_000L));
        queue.runUntil(queue::isEmpty);
        assertThat(worker.maxUnstarted).isEqualTo(8 + prefetch);
        assertThat(worker.released).isZero();
    }

    @Test
    void prefetchIsLimitedInBytes() {
        queue.send(1_000, 1 << 20);
        SimulatedWorker worker = worker(EIGHT, 20, Duration.ofMillis(1));
        queue.runUntil(queue::isEmpty);
        assertThat(worker.maxUnstarted).isLessThanOrEqualTo(8 + (int) (SimulatedWorker.MAX_PREFETCH_BYTES >> 20));
    }

    @Test
    void prefetchedMessagesAreReleasedWhenHandlersBecomeSlow() {
        queue.send(10_000, 100);
        SimulatedWorker worker = worker(EIGHT, 2, QUICK);
        worker.handlingNanos = message -> (message.id() <= 5_000 ? QUICK : Duration.ofSeconds(10)).toNanos();
        queue.runUntil(() -> queue.acked == 5_000);
        assertThat(queue.leased()).isGreaterThan(100);
        queue.runFor(SECOND);
        assertThat(queue.leased()).isEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "8, 10", "8, 100", "8, 1000", "8, 5000"})
    void closeLeavesNothingLeased(int concurrency, int closeAfter) {
        queue.send(10_000, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(concurrency), 20, QUICK);
        queue.runUntil(() -> queue.acked >= closeAfter);
        worker.close();
        queue.runUntil(() -> worker.drained);
        assertThat(queue.leased()).isZero();
        assertThat(worker.cancellations)
                .as("requests that return their messages later")
                .isZero();
        assertThat(queue.acked).isEqualTo(worker.startedIds.size());
    }

    /** Each new process is idle with a large request when the leases of its predecessor expire. */
    @ParameterizedTest
    @CsvSource({
        "1, 8, 1, 4, -1",
        "3, 8, 1, 4, -1",
        "1, 2, 100, 4, -1",
        "3, 2, 100, 5, -1",
        "3, 8, 1, 20, -1",
        "3, 8, 1, 4, 50"
    })
    void aCrashLoopMakesOneDeadLetter(int processes, int concurrency, int batchSize, int maxDeliveries, int prefetch) {
        queue.maxDeliveries = maxDeliveries;
        queue.send(5_000, 100);
        long poison = 3_010;
        List<SimulatedWorker> workers = new ArrayList<>();
        while (!queue.isEmpty()) {
            workers.removeIf(worker -> worker.crashed);
            while (workers.size() < processes) {
                SimulatedWorker worker = worker(WorkerOptions.of(concurrency).prefetch(prefetch), batchSize, 20, QUICK);
                worker.crashes = message -> message.id() == poison;
                workers.add(worker);
            }
            queue.send(1_000, 100);
            queue.runUntil(() -> workers.stream().anyMatch(worker -> worker.crashed) || queue.isEmpty());
        }

        assertThat(queue.dead).containsExactly(poison);
    }

    @Test
    void aBacklogOfReportedFailuresDrainsAsFastAsANewOne() {
        queue.send(20_000, 100);
        queue.lease(new LeaseRequest(20_000, 0, false, 1, false, 0), all -> queue.settle(all, Settlement.Kind.NACK));
        SimulatedWorker worker = worker(EIGHT, 20, QUICK);

        queue.runUntil(queue::isEmpty);

        assertThat(queue.elapsed()).isLessThan(Duration.ofMillis(500));
        assertThat(worker.released).isZero();
    }

    @ParameterizedTest
    @CsvSource({"2000, 20, 1000", "16, 60000000, 121000"})
    void oneCrashDoesNotSlowTheQueueForLong(int held, int handlingMicros, int maxMillis) {
        queue.send(held, 100);
        queue.lease(new LeaseRequest(held, 0, false, 1, false, 0), lost -> {});
        worker(EIGHT, 20, Duration.ofNanos(handlingMicros * 1_000L));

        queue.runUntil(queue::isEmpty);

        assertThat(queue.elapsed()).isLessThan(queue.lease.plusMillis(maxMillis));
    }

    @ParameterizedTest
    @CsvSource({"1, 8, 1", "2, 8, 4", "20, 8, 4", "20, 1, 1"})
    void aDistantWorkerKeepsSeveralRequestsWaiting(int roundTripMillis, int concurrency, int requests) {
        SimulatedWorker worker = worker(WorkerOptions.of(concurrency), roundTripMillis, QUICK);
        for (int i = 0; i < 100; i++) {
            queue.send(1, 100);
            queue.runFor(Duration.ofMillis(50));
        }
        assertThat(queue.waitingRequests()).isEqualTo(requests);
        assertThat(worker.cancellations).isZero();
    }

    @Test
    void aTrickleReachesADistantHandlerInLittleMoreThanHalfARoundTrip() {
        SimulatedWorker worker = worker(EIGHT, 20, QUICK);
        Map<Long, Long> sentAt = new HashMap<>();
        LongStream.Builder delays = LongStream.builder();
        worker.ending = message -> {
            delays.add(queue.now() - sentAt.get(message.id()));
            return Ending.RETURNS;
        };
        for (long id = 1; id <= 1_000; id++) {
            sentAt.put(id, queue.now());
            queue.send(1, 100);
            queue.runFor(Duration.ofMillis(2));
        }
        assertThat(Duration.ofNanos(delays.build().sorted().toArray()[500])).isLessThan(Duration.ofMillis(16));
    }

    /** A pool without a queue rejects a task that is submitted before the thread of the previous one is idle. */
    @Test
    void aBrieflyBusyExecutorCausesNoRelease() {
        queue.send(5_000, 100);
        SimulatedWorker worker = worker(EIGHT.executor(Runnable::run), 2, QUICK);
        int[] tasks = {0};
        worker.executing = () -> ++tasks[0] % 100 == 0 ? Executing.REJECTS : Executing.RUNS;
        queue.runUntil(queue::isEmpty);
        assertThat(worker.released).isZero();
    }

    @Test
    void handlersStartThoughResponsesTakeLongerThanTheLease() {
        queue.lease = SECOND;
        queue.send(1, 100);
        worker(WorkerOptions.of(1), 3_000, QUICK);
        queue.runUntil(() -> queue.acked == 1 || !queue.dead.isEmpty());
        assertThat(queue.dead).isEmpty();
    }

    /** The queue is empty while the last failure travels, and only a lease that follows it finds the message again. */
    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void aWorkerPausesOnlyWhenItHasFoundNothingAfterItsLastSettlement(int concurrency) {
        queue.send(20, 100);
        SimulatedWorker worker = worker(WorkerOptions.of(concurrency), 20, QUICK);
        worker.machine.pauseWhenIdle();
        worker.ending = message -> message.id() == 20 && message.deliveryCount() < 4 ? Ending.THROWS : Ending.RETURNS;
        int[] commands = {0};
        worker.failure = () -> ++commands[0] % 3 == 0 ? Failure.TRANSIENT : null;

        queue.runUntil(() -> worker.machine.state() == WorkerMachine.State.PAUSED);

        assertThat(queue.acked).isEqualTo(20);
        assertThat(queue.waitingRequests()).isZero();
    }

    @Test
    void theWorkersOfAProcessRunOneLastAttemptAtATime() {
        queue.maxDeliveries = 2;
        queue.send(10, 100);
        queue.lease(new LeaseRequest(10, 0, false, 1, false, 0), lost -> {});
        var host = new SimulatedWorker.Host();
        var one = new SimulatedWorker(queue, EIGHT, 1, Duration.ZERO, host);
        var other = new SimulatedWorker(queue, EIGHT, 1, Duration.ZERO, host);
        one.handlingNanos = message -> SECOND.toNanos();
        other.handlingNanos = one.handlingNanos;

        queue.runUntil(() -> {
            assertThat(one.running() + other.running()).isLessThanOrEqualTo(1);
            return queue.isEmpty();
        });

        assertThat(queue.acked).isEqualTo(10);
    }

    @Test
    void aSlowSuspectIdlesTheOtherSlotsForOneLeaseAtMost() {
        queue.maxDeliveries = 2;
        queue.send(8, 100);
        queue.lease(new LeaseRequest(1, 0, false, 1, false, 0), lost -> {});
        queue.runFor(queue.lease.plus(SECOND));
        SimulatedWorker worker = worker(EIGHT, 20, Duration.ofMinutes(10));

        queue.runFor(queue.lease.plusSeconds(3));

        assertThat(worker.running()).isEqualTo(8);
    }
}
