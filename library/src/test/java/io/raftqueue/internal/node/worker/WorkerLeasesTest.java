package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.LEASE;
import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import io.raftqueue.internal.node.worker.SimulatedQueue.Leased;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which leases a worker keeps alive, and what it does with a message whose lease it has let expire. */
@Tag("deterministic")
class WorkerLeasesTest {
    private static final WorkerOptions TWO = WorkerOptions.of(2).prefetch(10);
    private static final Duration MAX_RUN = ofSeconds(6);
    private static final int HANDLERS = 10;

    @Test
    void leasesLastWhileMessagesRunOrWaitOrAwaitTheirAck() {
        var worker = new ScriptedWorker(TWO, 1);
        List<Message> started = worker.group(1, 4);
        List<Message> alone = worker.messages(5, 5);
        List<Message> waiting = worker.group(6, 7);
        worker.receive(started, alone, waiting);
        Task<Message> task = worker.startTask();
        worker.startTask();
        worker.succeed(task); // its ack is in flight
        worker.succeed(task); // its ack waits for the first

        worker.pass(LEASE.multipliedBy(3));

        for (List<Message> messages : List.of(started, alone, waiting)) {
            assertThat(messages).allMatch(message -> message.leaseDeadline > worker.now);
        }
    }

    @Test
    void aLeaseIsExtendedAfterAThirdOfItsLength() {
        var worker = new ScriptedWorker(TWO, 1);
        worker.receive(worker.messages(1, 1));
        worker.startTask();

        worker.pass(LEASE.dividedBy(3));
        assertThat(worker.extensions).isEmpty();
        worker.pass(LEASE.dividedBy(4));
        assertThat(worker.extensions).extracting(Effect.Extend::nanos).containsExactly(LEASE.toNanos());
    }

    @Test
    void aMessageWhoseLeaseMayHaveExpiredStartsOnlyAfterARenewal() {
        var worker = new ScriptedWorker(TWO, 2);
        worker.extendsLeases = false;
        List<Message> batch = worker.messages(1, 2);
        batch.get(1).leaseDeadline = worker.now;
        worker.receive(batch);
        worker.report(worker.machine::tick);
        assertThat(worker.queuedTasks).isEmpty();
        assertThat(worker.extensions).hasSize(1);

        batch.get(1).leaseDeadline = worker.now + 1;
        worker.report(now -> worker.machine.extended(true, now, now));

        assertThat(handled(worker.startTask())).containsExactly(1L, 2L);
    }

    @Test
    void aRenewalOutlastsTheRoundTripOfASlowCluster() {
        var worker = new ScriptedWorker(TWO, 1);
        worker.extendsLeases = false;
        List<Message> late = worker.messages(1, 1);
        late.get(0).leaseDeadline = worker.now;
        worker.receive(late);

        worker.report(now -> worker.machine.extended(true, now - ofSeconds(5).toNanos(), now));

        assertThat(worker.extensions)
                .extracting(Effect.Extend::nanos)
                .containsExactly(LEASE.toNanos(), ofSeconds(10).toNanos());
    }

    private final ScriptedWorker worker = new ScriptedWorker(TWO.maxRun(MAX_RUN), 1);

    /** Starts a handler of message 1, and waits until its lease has expired. */
    private Task<Message> overdueHandler() {
        List<Message> original = worker.messages(1, 1);
        worker.receive(original);
        Task<Message> task = worker.startTask();
        worker.pass(MAX_RUN.minusNanos(1));
        assertThat(worker.actions()).isEmpty();
        worker.pass(Duration.ofNanos(1));
        assertThat(worker.actions()).containsExactly("overdue");
        worker.pass(LEASE);
        assertThat(original.get(0).leaseDeadline).isLessThan(worker.now);
        return task;
    }

    @Test
    void anOverdueHandlerThatSucceedsAcksTheRedelivery() {
        Task<Message> task = overdueHandler();
        List<Message> redelivery = worker.messages(1, 1);
        worker.receive(redelivery);
        assertThat(worker.queuedTasks).isEmpty();

        worker.succeed(task);

        assertThat(worker.actions()).containsExactly("ack 1");
        assertThat(worker.settlements.element().messages).isEqualTo(redelivery);
        assertThat(handled(task)).isEmpty();
    }

    @Test
    void anOverdueHandlerThatFailsReleasesTheRedelivery() {
        Task<Message> task = overdueHandler();
        List<Message> redelivery = worker.messages(1, 1);
        worker.receive(redelivery);

        worker.fail(task);

        assertThat(worker.actions()).containsExactly("nack 1", "release 1");
        assertThat(worker.settlements.getLast().messages).isEqualTo(redelivery);
    }

    @Test
    void aRedeliveryIsHeldBackForMaxRunAtMost() {
        overdueHandler();
        List<Message> redelivery = worker.messages(1, 1);
        worker.receive(redelivery);

        worker.pass(MAX_RUN);
        assertThat(redelivery.get(0).leaseDeadline).isGreaterThan(worker.now);
        worker.pass(LEASE.dividedBy(2));
        assertThat(redelivery.get(0).leaseDeadline).isLessThanOrEqualTo(worker.now);
    }

    @Test
    void aPauseReleasesARedeliveryThatIsHeldBack() {
        Task<Message> task = overdueHandler();
        List<Message> redelivery = worker.messages(1, 1);
        worker.receive(redelivery);

        worker.report(worker.machine::pause);
        assertThat(worker.actions()).endsWith("release 1");
        worker.confirm();
        worker.succeed(task);

        assertThat(worker.settlements.element().messages).isNotEqualTo(redelivery);
    }

    @Test
    void theSameIdInARecreatedQueueIsNoRedelivery() {
        overdueHandler();
        List<Message> other = worker.messages(1, 1);
        other.get(0).queueUid = 2;
        worker.receive(other);

        assertThat(worker.startTask().invocation().messages).isEqualTo(other);
    }

    @Test
    void aMessageThatGetsNoThreadIsReleasedAfterMaxRun() {
        worker.receive(worker.messages(1, 1));

        worker.pass(MAX_RUN.minusNanos(1));
        assertThat(worker.actions()).isEmpty();
        worker.pass(Duration.ofNanos(1));

        assertThat(worker.actions()).containsExactly("release 1", "starved");
    }

    @Test
    void aMessageThatWaitsForBusyHandlersIsReleasedAfterMaxRunWithoutAWarning() {
        worker.receive(worker.messages(1, 3));
        worker.startTask();
        worker.startTask();

        worker.pass(MAX_RUN);

        assertThat(worker.actions()).containsExactly("overdue", "overdue", "release 3");
    }

    @Test
    void aMessageThatTheExecutorRejectsIsReleasedAndLeasedAgainOnlyAfterADelay() {
        var single = new ScriptedWorker(WorkerOptions.of(1).prefetch(0).executor(Runnable::run), 1);
        single.receive(single.messages(1, 1));

        single.report(now -> single.machine.taskRejected(single.queuedTasks.remove(), now));
        assertThat(single.actions()).containsExactly("release 1");
        single.confirm();

        single.pass(ofMillis(199));
        assertThat(single.requests).isEmpty();
        single.pass(ofMillis(1));
        assertThat(single.requests).hasSize(1);
    }

    /** A worker extends its leases before they expire. Time is simulated, so no stall can delay it. */
    @ParameterizedTest
    @CsvSource({"1, 0", "1, 3", "150, 0"})
    @Tag("heavy")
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
