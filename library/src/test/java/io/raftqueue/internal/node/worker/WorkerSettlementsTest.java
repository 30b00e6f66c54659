package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.LEASE;
import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every message that a worker holds is settled once, in commands that the queue accepts, however the worker ends. */
@Tag("deterministic")
class WorkerSettlementsTest {
    private static final int MAX = DeliveryCommand.MAX_DELIVERIES;

    private final ScriptedWorker worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(10), 1);

    @ParameterizedTest
    @CsvSource({"0, 2", "1, 1"})
    void aBatchHasFourMebibytesAtMost(int excess, int batchSize) {
        var batches = new ScriptedWorker(WorkerOptions.of(1), 10);
        List<Message> messages = batches.messages(1, 3);
        messages.get(0).size = 3 << 20;
        messages.get(1).size = (1 << 20) + excess;
        batches.receive(messages);

        assertThat(handled(batches.startTask())).hasSize(batchSize);
    }

    @Test
    void neitherABatchNorACommandSpansARecreatedQueue() {
        var batches = new ScriptedWorker(WorkerOptions.of(1), 10);
        List<Message> messages = batches.messages(1, 4);
        messages.get(2).queueUid = 2;
        messages.get(3).queueUid = 3;
        batches.receive(messages);

        assertThat(handled(batches.startTask())).containsExactly(1L, 2L);
        batches.report(batches.machine::pause);

        assertThat(batches.actions()).containsExactly("release 3", "release 4");
    }

    @Test
    void acksAreGatheredUpToTheLimitOfACommand() {
        var batches = new ScriptedWorker(WorkerOptions.of(1).prefetch(2 * MAX), MAX / 2);
        batches.receive(batches.messages(1, MAX));
        batches.receive(batches.messages(MAX + 1, 2 * MAX));
        Task<Message> task = batches.startTask();
        for (int i = 0; i < 4; i++) {
            batches.succeed(task);
        }

        assertThat(batches.settlements)
                .extracting(command -> command.messages.size())
                .startsWith(MAX / 2, MAX);
    }

    @Test
    void theLastAckOfATrickleIsSentAfterTenMilliseconds() {
        var trickle = new ScriptedWorker(WorkerOptions.of(4).prefetch(10), 1);
        for (int id = 1; id <= 2; id++) {
            trickle.receive(trickle.messages(id, id));
            trickle.succeed(trickle.startTask());
            trickle.confirm();
        }

        trickle.pass(ofMillis(9));
        assertThat(trickle.actions()).containsExactly("ack 1");
        trickle.pass(ofMillis(1));
        assertThat(trickle.actions()).containsExactly("ack 2");
    }

    @Test
    void aLargeReleaseIsSplitAtTheLimitOfACommand() {
        var hoarder = new ScriptedWorker(WorkerOptions.of(1).prefetch(2 * MAX), 1);
        hoarder.receive(hoarder.messages(1, MAX));
        hoarder.receive(hoarder.messages(MAX + 1, MAX + 1));

        hoarder.report(hoarder.machine::pause);

        assertThat(hoarder.settlements)
                .extracting(command -> command.messages.size())
                .containsExactly(MAX, 1);
    }

    @ParameterizedTest
    @CsvSource({
        "TRANSIENT, -1, true",
        "NOT_ALLOWED, 1, true",
        "NOT_ALLOWED, 0, false",
        "PERMANENT, 1, false",
        "FATAL, 1, false"
    })
    void aFailedSettlementIsRetriedWhileItMaySucceed(Failure failure, long leaseNanosLeft, boolean retried) {
        List<Message> messages = worker.messages(1, 1);
        worker.receive(messages);
        worker.fail(worker.startTask());
        assertThat(worker.actions()).containsExactly("nack 1");

        messages.get(0).leaseDeadline = worker.now + leaseNanosLeft;
        worker.failSettlement(failure);
        worker.pass(ofMillis(199));
        assertThat(worker.actions()).isEmpty();
        worker.pass(ofMillis(1));
        assertThat(worker.actions()).isEqualTo(retried ? List.of("nack 1") : List.of());

        worker.confirm();
        stop();
        assertThat(worker.machine.isQuiescent(task -> false)).isTrue();
    }

    private Task<Message> receiveAndStart(int messages) {
        worker.receive(worker.messages(1, messages));
        return worker.startTask();
    }

    /** Stops the worker, and ends its requests. */
    private void stop() {
        worker.report(now -> worker.machine.stop(false, now));
        while (!worker.requests.isEmpty()) {
            worker.failLease(Failure.PERMANENT);
        }
    }

    private void endDrain() {
        worker.report(now -> worker.machine.endDrain(task -> false, worker.maxDeliveries, now));
    }

    private void stopWaiting() {
        endDrain();
        worker.report(worker.machine::stopWaiting);
    }

    @Test
    void closingMakesOneLastAttemptAtEverySettlement() {
        Task<Message> task = receiveAndStart(3);
        worker.fail(task);
        worker.fail(task);
        worker.succeed(task);
        stop();
        worker.failSettlement(Failure.TRANSIENT);
        assertThat(worker.actions()).containsExactly("nack 1", "nack 2", "cancel", "ack 3");

        stopWaiting();
        assertThat(worker.actions()).containsExactly("nack 1", "drained");
        for (int i = 0; i < 3; i++) {
            worker.failSettlement(Failure.TRANSIENT);
        }

        assertThat(worker.actions()).containsExactly("terminated");
    }

    @Test
    void anAbandonedHandlerIsNeitherExtendedNorSettled() {
        Task<Message> task = receiveAndStart(1);
        stop();
        stopWaiting();
        assertThat(worker.actions()).containsExactly("cancel", "interrupt", "abandon", "drained");

        worker.pass(LEASE);
        worker.succeed(task);

        assertThat(worker.extensions).isEmpty();
        assertThat(worker.actions()).containsExactly("terminated");
    }

    @Test
    void anInterruptedHandlerKeepsItsLeaseUntilItEndsAndThenReleasesIt() {
        List<Message> messages = worker.messages(1, 1);
        worker.receive(messages);
        Task<Message> task = worker.startTask();
        stop();
        endDrain();

        worker.pass(LEASE);
        assertThat(worker.actions()).containsExactly("cancel", "interrupt");
        assertThat(messages.get(0).leaseDeadline).isGreaterThan(worker.now);

        worker.fail(task);
        assertThat(worker.actions()).containsExactly("release 1");
        assertThat(worker.machine.awaitsInterrupted()).isTrue();
        worker.confirm();
        assertThat(worker.machine.awaitsInterrupted()).isFalse();
    }

    @Test
    void anInterruptedHandlerReleasesNothingIfItsQueueAllowsOneDelivery() {
        Task<Message> task = receiveAndStart(1);
        worker.maxDeliveries = 1;
        stop();
        endDrain();

        worker.fail(task);

        assertThat(worker.actions()).containsExactly("cancel", "interrupt");
    }

    @Test
    void aHandlerThatClosesItsOwnWorkerIsStillSettled() {
        Task<Message> closing = receiveAndStart(1);
        stop();
        worker.report(now -> worker.machine.endDrain(task -> task == closing, 0, now));
        worker.report(worker.machine::stopWaiting);
        assertThat(worker.actions()).containsExactly("cancel");

        worker.succeed(closing);
        assertThat(worker.actions()).containsExactly("ack 1");
        worker.confirm();

        assertThat(worker.actions()).containsExactly("drained", "terminated");
    }

    @Test
    void closingAwaitsALeaseFromABacklogAndReleasesItsMessages() {
        worker.report(now -> worker.machine.stop(true, now));
        assertThat(worker.machine.isClosed()).isTrue();

        worker.receive(worker.messages(1, 2));

        assertThat(worker.actions()).containsExactly("release 1 2");
    }

    @Test
    void closingCancelsALeaseFromABacklogThatIsNotAnswered() {
        worker.report(now -> worker.machine.stop(true, now));

        worker.pass(ofMillis(249));
        assertThat(worker.actions()).isEmpty();
        worker.pass(ofMillis(1));

        assertThat(worker.actions()).containsExactly("cancel");
    }

    @Test
    void aDisconnectedWorkerReleasesWhatItHasNotStartedAndSettlesTheRest() {
        Task<Message> task = receiveAndStart(3);

        worker.failLease(Failure.FATAL);
        worker.succeed(task);
        worker.confirm();
        worker.pass(LEASE);

        assertThat(worker.actions()).containsExactly("release 2 3", "ack 1");
        assertThat(worker.requests).isEmpty();
    }

    @Test
    void aReplacementKeepsTheRunningHandlersAndReleasesTheOtherMessages() {
        List<Message> messages = worker.messages(1, 3);
        worker.receive(messages);
        Task<Message> task = worker.startTask();

        worker.replaceMachine(List.of(task));
        assertThat(worker.actions()).containsExactly("release 2 3");
        assertThat(worker.requests)
                .as("requests while the only slot is occupied")
                .isEmpty();
        worker.confirm();
        worker.pass(LEASE.multipliedBy(2));
        assertThat(messages.get(0).leaseDeadline).isGreaterThan(worker.now);

        worker.succeed(task);
        assertThat(worker.actions()).containsExactly("ack 1");
    }

    @ParameterizedTest
    @CsvSource({"PAUSED, PAUSED", "DISCONNECTED, ACTIVE", "DRAINING, DRAINING", "TERMINATED, TERMINATED"})
    void aReplacementContinuesInTheStateOfTheOldMachine(WorkerMachine.State old, WorkerMachine.State expected) {
        switch (old) {
            case PAUSED -> worker.report(worker.machine::pause);
            case DISCONNECTED -> worker.failLease(Failure.FATAL);
            default -> stop();
        }
        if (old == WorkerMachine.State.TERMINATED) {
            stopWaiting();
        }
        assertThat(worker.machine.state()).isEqualTo(old);
        worker.actions();

        worker.replaceMachine(List.of());

        assertThat(worker.machine.state()).isEqualTo(expected);
        assertThat(worker.actions()) // the effects of the old machine may have been lost
                .isEqualTo(old == WorkerMachine.State.TERMINATED ? List.of("drained", "terminated") : List.of());
    }

    @Test
    void aMessageThatIsKnownToBeCancelledIsReleasedInsteadOfStarted() {
        List<Message> messages = worker.messages(1, 3);
        worker.receive(messages);
        Task<Message> task = worker.startTask();
        messages.get(1).cancelled = true;

        worker.succeed(task);

        assertThat(handled(task)).containsExactly(3L);
        assertThat(worker.actions()).contains("release 2");
    }

    @Test
    void aBatchWithACancelledMessageIsReleasedWithTheRestOfItsRun() {
        var batches = new ScriptedWorker(WorkerOptions.of(1).prefetch(4), 2);
        List<Message> messages = batches.group(1, 4);
        batches.receive(messages);
        messages.get(1).cancelled = true;

        assertThat(handled(batches.startTask())).isEmpty();
        assertThat(batches.actions()).contains("release 1 2 3 4");
    }

    @Test
    void closingReleasesWhatHasNotStartedAndStartsNoQueuedTask() {
        worker.receive(worker.messages(1, 2));

        stop();

        assertThat(worker.actions()).containsExactly("cancel", "release 1 2");
        assertThat(handled(worker.startTask())).isEmpty();
    }

    @Test
    void theDrainTimeoutCancelsALeaseFromABacklog() {
        worker.report(now -> worker.machine.stop(true, now));

        stopWaiting();

        assertThat(worker.actions()).containsExactly("cancel", "drained");
    }

    @Test
    void aPausedWorkerHoldsBackNoAckAndStartsNoLateResponse() {
        Task<Message> task = receiveAndStart(2);
        worker.succeed(task);
        worker.succeed(task);
        assertThat(worker.actions()).containsExactly("ack 1");

        worker.report(worker.machine::pause);
        assertThat(worker.actions()).containsExactly("cancel", "ack 2");
        worker.receive(worker.messages(3, 3));

        assertThat(worker.actions()).containsExactly("release 3");
        assertThat(worker.queuedTasks).isEmpty();
    }

    @Test
    void aWorkerThatPausesWhenIdleLooksOnceMoreAfterItsLastAck() {
        worker.machine.pauseWhenIdle();
        worker.replaceMachine(List.of()); // which inherits the mode
        worker.receive(worker.group(1, 1));
        worker.succeed(worker.startTask());
        worker.confirm();

        worker.receive(); // requested before the ack, which may have unblocked the next message of the group
        assertThat(worker.machine.state()).isEqualTo(WorkerMachine.State.ACTIVE);
        worker.receive();

        assertThat(worker.machine.state()).isEqualTo(WorkerMachine.State.PAUSED);
        assertThat(worker.requests).isEmpty();
    }

    @Test
    void aReplacementSendsTheAcksThatWereStillGathered() {
        Task<Message> task = receiveAndStart(2);
        worker.succeed(task);
        worker.succeed(task);
        assertThat(worker.actions()).containsExactly("ack 1");

        worker.replaceMachine(List.of());
        worker.confirm();

        assertThat(worker.actions()).containsExactly("ack 1", "ack 2");
    }
}
