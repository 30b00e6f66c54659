package io.raftqueue.internal.node.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.SimulatedWorker.Ending;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the speed and order of pipelined workers, in simulated time. {@link SimulatedWorker} checks the order of groups. */
@Tag("deterministic")
@Tag("heavy")
class RunsTest {
    private final SimulatedQueue queue = new SimulatedQueue();

    @BeforeEach
    void pipeline() {
        queue.pipelined = true;
    }

    /** Returns a worker with a round trip of 2 ms. */
    private SimulatedWorker worker(int concurrency, int batchSize, int handlingMicros) {
        var worker = new SimulatedWorker(queue, WorkerOptions.of(concurrency), batchSize, Duration.ZERO);
        worker.latency = () -> 1_000_000;
        worker.handlingNanos = message -> handlingMicros * 1_000L;
        return worker;
    }

    @ParameterizedTest
    @CsvSource({
        "0, 1, 1, 20, 30000",
        "0, 1, 1, 1000, 950",
        "1, 1, 1, 20, 20000",
        "4, 8, 1, 20, 50000",
        "4, 8, 1, 1000, 2500",
        "1, 1, 100, 100, 50000"
    })
    @Tag("gate")
    void orderedHandlersDoNotWaitForTheNetwork(
            int groups, int concurrency, int batchSize, int handlingMicros, int minPerSecond) {
        queue.groups = groups;
        queue.send(minPerSecond, 100);
        SimulatedWorker worker = worker(concurrency, batchSize, handlingMicros);

        queue.runUntil(queue::isEmpty);

        assertThat(queue.elapsed()).isLessThan(Duration.ofSeconds(1));
        assertThat(worker.released).isZero();
    }

    @Test
    void oneHandlerKeepsTheOrderThroughFailuresPausesAndSlowMessages() {
        queue.send(5_000, 100);
        SimulatedWorker worker = worker(1, 1, 20);
        worker.ending =
                message -> message.id() % 500 == 0 && message.deliveryCount() == 1 ? Ending.THROWS : Ending.RETURNS;
        worker.handlingNanos = message -> message.id() % 1_700 == 0 ? 400_000_000 : 20_000;

        queue.runUntil(() -> queue.acked > 300);
        worker.report(worker.machine::pause);
        worker.report(worker.machine::resume);
        queue.runUntil(queue::isEmpty);

        assertThat(worker.startedIds).hasSize(5_010).isSorted();
    }

    /** The message is the last of its run, so no release of later ones holds the worker back. */
    @ParameterizedTest
    @CsvSource({"THROWS, false", "SETTLES, false", "SETTLES, true"})
    void oneHandlerGetsNothingNewWhileTheReturnOfAMessageIsRetried(Ending ending, boolean releases) {
        queue.send(3, 100);
        var worker = new SimulatedWorker(queue, WorkerOptions.of(1).prefetch(0), 1, Duration.ZERO);
        worker.latency = () -> 1_000_000;
        Queue<Failure> failures = new ArrayDeque<>();
        worker.failure = failures::poll;
        worker.ownSettlement = message -> releases ? Settlement.release() : Settlement.nack("failed");
        worker.ending = message -> {
            if (worker.startedIds.size() > 1) {
                return Ending.RETURNS;
            }
            failures.add(Failure.TRANSIENT);
            return ending;
        };

        queue.runUntil(queue::isEmpty);

        assertThat(worker.startedIds).containsExactly(1L, 1L, 2L, 3L);
    }

    /** A quick handler goes on for a round trip, until the ack comes back stale. */
    @ParameterizedTest
    @CsvSource({"1, 1, 3000000, 0", "1, 4, 50000, 0", "0, 1, 50000, 0", "1, 1, 1200, 2", "1, 4, 5000, 1"})
    void aReleaseFromElsewhereStopsTheRun(int groups, int concurrency, int handlingMicros, int maxOvertaking) {
        queue.groups = groups;
        queue.send(50, 100);
        var worker = new SimulatedWorker(queue, WorkerOptions.of(concurrency).prefetch(200), 1, Duration.ZERO);
        worker.latency = () -> 1_000_000;
        worker.handlingNanos = message -> handlingMicros * 1_000L;
        queue.runUntil(() -> worker.running() == 1);

        queue.revoke(0);
        queue.runUntil(queue::isEmpty);

        assertThat(worker.startedIds.lastIndexOf(1L) - 1).isLessThanOrEqualTo(maxOvertaking);
        assertThat(queue.acked).isEqualTo(50);
    }

    @Test
    void aHotGroupKeepsNoOtherGroupWaiting() {
        queue.groups = 1;
        queue.send(20_000, 100);
        SimulatedWorker worker = worker(4, 1, 1_000);
        queue.runUntil(() -> queue.acked > 500);

        queue.groups = 1_000_000;
        queue.send(3, 100);
        queue.runFor(Duration.ofMillis(20));

        assertThat(worker.startedIds).contains(20_001L, 20_002L, 20_003L);
    }

    @Test
    void workersWithOneHandlerShareTheGroups() {
        queue.groups = 2;
        queue.send(2_000, 100);
        SimulatedWorker one = worker(1, 1, 1_000);
        SimulatedWorker other = worker(1, 1, 1_000);

        queue.runUntil(queue::isEmpty);

        assertThat(one.startedIds.size()).isBetween(700, 1_300);
        assertThat(other.startedIds.size()).isBetween(700, 1_300);
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 1", "1, 1, 100", "4, 8, 1"})
    void aPoisonMessageInARunDiesAlone(int groups, int concurrency, int batchSize) {
        queue.groups = groups;
        queue.maxDeliveries = 4;
        queue.send(5_000, 100);
        while (!queue.isEmpty()) {
            SimulatedWorker worker = worker(concurrency, batchSize, 20);
            worker.crashes = message -> message.id() == 3_010;
            queue.runUntil(() -> worker.crashed || queue.isEmpty());
        }

        assertThat(queue.dead).containsExactly(3_010L);
    }

    /** The worker's own waiting request receives the first of the expired messages, behind those that it can still extend. */
    @Test
    void oneHandlerKeepsTheOrderThroughAFreeze() {
        queue.lease = Duration.ofSeconds(1);
        queue.send(200, 100);
        var worker = new SimulatedWorker(queue, WorkerOptions.of(1).prefetch(100), 1, Duration.ZERO);
        worker.latency = () -> 1_000_000;
        worker.handlingNanos = message -> 1_000_000;
        queue.runUntil(() -> queue.waitingRequests() > 0);

        worker.freeze(Duration.ofMillis(1_500));
        queue.runUntil(queue::isEmpty);

        assertThat(worker.startedIds.stream().distinct()).hasSize(200).isSorted();
    }

    @Test
    void aLastAttemptDoesNotWaitInARunWhileHandlersAreFree() {
        queue.groups = 1;
        queue.maxDeliveries = 4;
        queue.send(10, 100);
        while (!queue.isEmpty()) {
            SimulatedWorker worker = worker(4, 10, 20);
            worker.ending = message -> message.deliveryCount() < 4 ? Ending.THROWS : Ending.RETURNS;
            worker.crashes = message -> message.id() == 1 && message.deliveryCount() == 4;
            queue.runUntil(() -> worker.crashed || queue.isEmpty());
        }

        assertThat(queue.dead).containsExactly(1L);
    }

    @Test
    void withoutRunsTheAcksOfGroupsTravelTogether() {
        queue.pipelined = false;
        queue.groups = 4;
        queue.send(2_000, 100);
        SimulatedWorker worker = worker(8, 1, 20);
        worker.handlingNanos = message -> 20_000 + message.id() % 4 * 50_000;

        queue.runUntil(queue::isEmpty);

        assertThat(worker.ackCommands).isLessThan(550);
    }

    @Test
    void withoutRunsASlowHandlerHoldsBackNoAckForLong() {
        queue.pipelined = false;
        queue.groups = 4;
        queue.send(400, 100);
        SimulatedWorker worker = worker(8, 1, 20);
        worker.handlingNanos = message -> message.id() == 40 ? 10_000_000_000L : 20_000;

        queue.runFor(Duration.ofMillis(400));

        assertThat(queue.acked).isEqualTo(309);
    }

    @ParameterizedTest
    @CsvSource({"4, 8, 2", "4, 8, 20", "1, 1, 2"})
    void withoutRunsOneLeaseFollowsTheAcksOfEachRound(int groups, int concurrency, int roundTripMillis) {
        queue.pipelined = false;
        queue.groups = groups;
        queue.send(500 * groups, 100);
        SimulatedWorker worker = worker(concurrency, 1, 20);
        worker.latency = () -> roundTripMillis * 500_000L;

        queue.runUntil(queue::isEmpty);

        assertThat(worker.leasesBehindAcks).isGreaterThan(475);
        assertThat(worker.leaseRequests).isLessThan(525);
        assertThat(queue.elapsed()).isLessThan(Duration.ofMillis(550L * roundTripMillis));
    }
}
