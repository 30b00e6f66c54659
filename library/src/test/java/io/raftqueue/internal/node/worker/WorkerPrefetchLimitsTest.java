package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How much a worker leases beyond its free handlers, and when it gives that back. */
@Tag("deterministic")
class WorkerPrefetchLimitsTest {
    private static int requested(ScriptedWorker worker) {
        return worker.requests.stream().mapToInt(request -> request.max).sum();
    }

    /** Returns an idle worker with two handlers, which have been so quick that it prefetches. */
    private static ScriptedWorker prefetching() {
        var worker = new ScriptedWorker(WorkerOptions.of(2), 1);
        worker.maxDeliveries = 20;
        worker.receive(worker.messages(1, 2));
        List.of(worker.startTask(), worker.startTask()).forEach(worker::succeed);
        worker.confirm();
        worker.pass(ofMillis(125));
        worker.confirm();
        worker.actions();
        assertThat(worker.requests.element().max).isGreaterThanOrEqualTo(6);
        return worker;
    }

    /** A buffered message counts with 256 bytes beyond its size. */
    @ParameterizedTest
    @CsvSource({"4000, 3", "3999, 2", "744, 0"})
    void theWindowHoldsNoMoreBytesThanTheWorkerMayUse(long maxBytes, int requested) {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(100), 1);
        worker.maxPrefetchBytes = maxBytes;
        List<Message> messages = worker.messages(1, 2);
        messages.forEach(message -> message.size = 744);

        worker.receive(messages);

        assertThat(requested(worker)).isEqualTo(requested);
    }

    @Test
    void prefetchedLastAttemptsAreBackInTheQueueBeforeAHandlerStarts() {
        ScriptedWorker worker = prefetching();
        List<Message> messages = worker.messages(3, 8);
        messages.forEach(message -> message.deliveryCount = worker.maxDeliveries);

        worker.receive(messages);
        assertThat(worker.actions()).contains("release 5 6 7 8");
        while (!worker.requests.isEmpty()) {
            assertThat(worker.requests.element().state).isNotEqualTo(LeaseRequest.State.WANTED);
            worker.failLease(Failure.PERMANENT);
        }
        assertThat(worker.queuedTasks).isEmpty();
        worker.confirm();

        assertThat(handled(worker.startTask())).containsExactly(3L);
        assertThat(worker.requests).isEmpty();
    }

    @Test
    void messagesThatWaitBehindSlowHandlersAreReleasedAndNotPrefetchedAgain() {
        ScriptedWorker worker = prefetching();
        worker.receive(worker.messages(3, 8));
        worker.startTask();
        worker.startTask();

        worker.pass(ofMillis(249));
        assertThat(worker.actions()).isEmpty();
        worker.pass(ofMillis(1));
        assertThat(worker.actions()).containsExactly("cancel", "release 5 6 7 8");

        worker.confirm();
        while (!worker.requests.isEmpty()) {
            int open = worker.requests.size();
            worker.receive();
            assertThat(worker.requests).hasSize(open - 1);
        }
    }

    @Test
    void prefetchedMessagesOutlastFiveRejectionsByTheExecutor() {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(10).executor(Runnable::run), 1);
        worker.receive(worker.messages(1, 2));

        for (int rejections = 0; rejections <= 5; rejections++) {
            assertThat(worker.actions()).isEmpty();
            worker.report(now -> worker.machine.taskRejected(worker.queuedTasks.remove(), now));
            worker.pass(ofMillis(20));
        }

        assertThat(worker.actions()).containsExactly("release 1 2");
    }

    @Test
    void anExecutorGetsOneTaskAtATimeAndOneForEachMessage() {
        var worker = new ScriptedWorker(WorkerOptions.of(8).executor(Runnable::run), 1);
        worker.receive(worker.messages(1, 2));

        for (int tasks : new int[] {1, 2, 2}) {
            assertThat(worker.queuedTasks).hasSize(tasks);
            worker.report(now -> worker.machine.taskAccepted(worker.queuedTasks.getLast(), now));
        }
        Task<Message> task = worker.startTask();
        worker.succeed(task);
        assertThat(handled(task)).as("its thread returns to the executor").isEmpty();
    }

    @Test
    void aBatchThatIsFillingRequestsOnlyWhatItLacksAndStartsAtItsDeadline() {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(0), 10, ofMillis(100), new Quarantine());
        worker.receive(worker.messages(1, 3));
        assertThat(requested(worker)).isEqualTo(7);

        worker.pass(ofMillis(99));
        assertThat(worker.queuedTasks).isEmpty();
        worker.pass(ofMillis(1));

        assertThat(handled(worker.startTask())).containsExactly(1L, 2L, 3L);
    }
}
