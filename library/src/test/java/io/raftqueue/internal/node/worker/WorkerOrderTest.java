package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.worker.ScriptedWorker.Message;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a worker does so that no message overtakes an earlier one of its run. */
@Tag("deterministic")
class WorkerOrderTest {
    private static final WorkerOptions ONE = WorkerOptions.of(1).prefetch(10);
    private static final WorkerOptions TWO = WorkerOptions.of(2).prefetch(10);

    @ParameterizedTest
    @CsvSource({"1, release 4 5 6", "2, release 3 4 5 6"})
    void nothingBehindANackedMessageIsAckedOrStarted(int followingInBatch, String released) {
        var worker = new ScriptedWorker(TWO, 3);
        List<Message> run = worker.group(1, 6);
        worker.receive(run);
        Task<Message> task = worker.startTask();

        worker.succeedAfter(task, Settlement.nack("failed"), run.get(3 - followingInBatch));
        worker.confirm();

        assertThat(worker.actions()).containsExactly(released, followingInBatch == 1 ? "ack 1 2" : "ack 1");
        assertThat(handled(task)).isEmpty();
        assertThat(worker.queuedTasks).isEmpty();
    }

    @Test
    void aNackLeavesTheOtherGroupsOfItsBatchAlone() {
        var worker = new ScriptedWorker(TWO, 4);
        List<Message> first = worker.group(1, 2);
        worker.receive(first, worker.group(3, 4));

        worker.succeedAfter(worker.startTask(), Settlement.release(), first.get(0));
        worker.confirm();

        assertThat(worker.actions()).containsExactly("release 2", "ack 3 4");
    }

    @Test
    void aNackLeavesUnorderedMessagesAlone() {
        var worker = new ScriptedWorker(TWO, 3);
        List<Message> messages = worker.messages(1, 3);
        worker.receive(messages);

        worker.succeedAfter(worker.startTask(), Settlement.nack("failed"), messages.get(0));
        worker.confirm();

        assertThat(worker.actions()).containsExactly("ack 2 3");
    }

    @Test
    void theRunsWithoutAGroupThatFilledOneBatchCountAsOne() {
        var worker = new ScriptedWorker(ONE, 4, ofSeconds(1), new Quarantine());
        List<Message> first = worker.run(1, 2);
        worker.receive(first);
        worker.receive(worker.run(3, 4));

        worker.succeedAfter(worker.startTask(), Settlement.nack("failed"), first.get(1));
        worker.confirm();

        assertThat(worker.actions()).contains("release 3 4", "ack 1");
    }

    @Test
    void aSingleHandlerGetsNothingUntilItsFailedMessageIsBack() {
        var worker = new ScriptedWorker(ONE, 1);
        worker.receive(worker.run(1, 2));
        worker.receive(worker.run(3, 4));
        Task<Message> task = worker.startTask();

        worker.fail(task);
        assertThat(worker.actions()).containsExactly("cancel", "nack 1", "release 2 3 4");
        worker.receive(worker.run(5, 6));
        assertThat(worker.actions()).containsExactly("release 5 6");
        assertThat(worker.requests).isEmpty();
        assertThat(worker.queuedTasks).isEmpty();

        worker.confirm();
        assertThat(worker.requests).hasSize(1);
    }

    @Test
    void aStaleMessageTakesTheRestOfItsRunWithIt() {
        var worker = new ScriptedWorker(TWO, 1);
        List<Message> broken = worker.group(1, 2);
        worker.receive(broken, worker.group(3, 4));
        broken.get(0).ended = true;

        assertThat(handled(worker.startTask())).containsExactly(3L);
        assertThat(worker.actions()).containsExactly("release 1 2");
    }

    @Test
    void aStaleMessageTakesAllLaterRunsFromASingleHandler() {
        var worker = new ScriptedWorker(ONE, 1);
        List<Message> broken = worker.run(1, 2);
        worker.receive(broken);
        worker.receive(worker.run(3, 4));
        broken.get(0).ended = true;

        assertThat(handled(worker.startTask())).isEmpty();
        assertThat(worker.actions()).containsExactly("cancel", "release 1 2 3 4");
    }

    @Test
    void aStaleMessageOutsideARunIsSkipped() {
        var worker = new ScriptedWorker(TWO, 1);
        List<Message> messages = worker.messages(1, 2);
        worker.receive(messages);
        messages.get(0).ended = true;

        assertThat(handled(worker.startTask())).containsExactly(2L);
        assertThat(worker.actions()).isEmpty();
    }

    /** Two runs of one group may wait for a single handler, and a second handler would start the later one. */
    @Test
    void aSecondHandlerDoesNotInheritTheRunsOfASingleOne() {
        var worker = new ScriptedWorker(ONE, 1);
        worker.receive(worker.run(1, 2));
        worker.receive(worker.run(3, 4));
        worker.startTask();

        worker.report(now -> worker.machine.resize(1, now));
        assertThat(worker.actions()).isEmpty();
        worker.report(now -> worker.machine.resize(2, now));

        assertThat(worker.actions()).containsExactly("cancel", "release 2 3 4");
        assertThat(worker.queuedTasks).isEmpty();
    }

    @Test
    void aSmallerConcurrencyHoldsFromTheNextStart() {
        var worker = new ScriptedWorker(TWO, 1);
        worker.receive(worker.messages(1, 3));
        Task<Message> first = worker.startTask();
        Task<Message> second = worker.startTask();
        int requests = worker.requests.size();

        worker.report(now -> worker.machine.resize(1, now));
        assertThat(worker.actions()).hasSize(requests + 1).endsWith("release 3");
        for (int i = 0; i < requests; i++) {
            worker.failLease(Failure.PERMANENT);
        }
        worker.receive(worker.messages(4, 5));

        worker.succeed(first);
        assertThat(handled(first)).isEmpty();
        worker.succeed(second);
        assertThat(handled(second)).containsExactly(4L);
    }

    @Test
    void aRunDoesNotOvertakeTheOverdueHandlerOfItsFirstMessage() {
        var worker = new ScriptedWorker(TWO.maxRun(ofSeconds(2)), 1);
        worker.receive(worker.group(1, 1));
        Task<Message> overdue = worker.startTask();
        worker.pass(ofSeconds(6));
        assertThat(worker.actions()).containsExactly("overdue");

        worker.receive(worker.group(1, 3), worker.group(4, 4));
        assertThat(worker.actions()).containsExactly("release 2 3");
        assertThat(handled(worker.startTask())).containsExactly(4L);

        worker.fail(overdue);
        assertThat(worker.actions()).containsExactly("nack 1", "release 1");
        assertThat(handled(overdue)).isEmpty();
    }

    @Test
    void eachMessageOfARunStartsWhenTheOneBeforeItHasSucceeded() {
        var worker = new ScriptedWorker(TWO, 1);
        worker.receive(worker.group(1, 3));
        Task<Message> task = worker.startTask();

        for (long id = 1; id <= 3; id++) {
            assertThat(handled(task)).containsExactly(id);
            assertThat(worker.queuedTasks).isEmpty();
            worker.succeed(task);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, false"})
    void onlyASingleHandlerAsksForARunOfMessagesWithoutAGroup(int concurrency, boolean sequential) {
        var worker = new ScriptedWorker(WorkerOptions.of(concurrency), 1);

        assertThat(worker.requests.element().sequential).isEqualTo(sequential);
    }

    /**
     * Returns a pipelined worker with one handler that has got the interleaved runs of several tenants.
     *
     * @param tenants one letter for each message, whose ids start at 1
     */
    private static ScriptedWorker receivingRuns(int batchSize, String tenants) {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(20), batchSize);
        List<Message> messages = worker.messages(1, tenants.length());
        for (Message message : messages) {
            message.tenant = tenants.substring((int) message.id - 1, (int) message.id);
            message.runEnd = tenants.lastIndexOf(message.tenant) + 1L;
        }
        worker.receive(messages);
        return worker;
    }

    @Test
    void aFailureReturnsOnlyTheRunOfItsTenant() {
        ScriptedWorker worker = receivingRuns(1, "aabbab");

        worker.fail(worker.startTask());

        assertThat(worker.actions()).containsExactly("cancel", "nack 1", "release 2 5");
    }

    /** The batch 3 4 returns for tenant a, so message 6 of tenant c must not overtake message 4. */
    @Test
    void aReturnedBatchTakesTheRunsOfAllItsTenantsWithIt() {
        ScriptedWorker worker = receivingRuns(2, "abacdcef");

        worker.fail(worker.startTask());

        assertThat(worker.actions()).containsExactly("cancel", "nack 1 2", "release 3 4 5 6");
    }

    @Test
    void aSlowHandlerWaitsForItsAckAlthoughAnotherTenantIsNext() {
        ScriptedWorker worker = receivingRuns(1, "abab");
        Task<Message> task = worker.startTask();
        worker.pass(Duration.ofMillis(100));

        worker.succeed(task);
        assertThat(handled(task)).isEmpty();

        worker.confirm();
        assertThat(handled(worker.startTask())).containsExactly(2L);
    }
}
