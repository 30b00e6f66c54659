package io.raftqueue.internal.node.worker;

import static io.raftqueue.internal.node.worker.ScriptedWorker.LEASE;
import static io.raftqueue.internal.node.worker.ScriptedWorker.handled;
import static java.time.Duration.ofMillis;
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

/** How few messages a worker holds while one of them may crash its process, which costs each of them a delivery. */
@Tag("deterministic")
class WorkerSuspectsTest {
    private static final Duration GRACE = Duration.ofNanos(Suspects.GRACE_NANOS);

    private final Quarantine quarantine = new Quarantine();

    private ScriptedWorker worker(int concurrency, int batchSize) {
        var worker = new ScriptedWorker(WorkerOptions.of(concurrency), batchSize, Duration.ZERO, quarantine);
        worker.maxDeliveries = 20;
        return worker;
    }

    private static int released(ScriptedWorker worker) {
        return worker.settlements.stream()
                .filter(command -> command.settlement.kind() == Settlement.Kind.RELEASE)
                .mapToInt(command -> command.messages.size())
                .sum();
    }

    @ParameterizedTest
    @CsvSource({"1, 64", "2, 16", "3, 4", "4, 1", "7, 1"})
    void eachFurtherExpiryLeavesAQuarterOfTheMessages(int expirations, int kept) {
        ScriptedWorker worker = worker(8, 8);

        worker.receive(worker.suspects(1, 64, expirations));

        assertThat(released(worker)).isEqualTo(64 - kept);
        assertThat(worker.heldBack).as("warnings").isEqualTo(kept == 64 ? List.of() : List.of(kept + 1L));
    }

    @Test
    void noSuspectStartsUntilTheSurplusIsBack() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.suspects(1, 8, 2));
        assertThat(worker.actions()).containsExactly("release 3 4 5 6 7 8");
        worker.pass(GRACE);
        assertThat(worker.queuedTasks).isEmpty();

        worker.confirm();

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }

    @Test
    void theNextRoundBeginsWhenAllSuspectsAreSettled() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.suspects(1, 2, 2));
        worker.pass(GRACE);
        Task<Message> first = worker.startTask();
        Task<Message> second = worker.startTask();

        worker.fail(first);
        worker.confirm();
        worker.fail(second);
        assertThat(worker.requests).isEmpty();
        worker.confirm();

        assertThat(worker.requests).extracting(request -> request.max).containsExactly(2);
    }

    @Test
    void onlyTheFirstRoundWaitsForOtherWorkersToDeferTheirSuspects() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.suspects(1, 1, 2));
        worker.pass(GRACE.minusNanos(1));
        assertThat(worker.queuedTasks).isEmpty();
        worker.pass(Duration.ofNanos(1));
        worker.succeed(worker.startTask());
        worker.confirm();

        worker.receive(worker.suspects(2, 2, 2));

        assertThat(handled(worker.startTask())).containsExactly(2L);
    }

    @Test
    void aSlowSuspectIsJoinedByOtherMessagesButNotBySuspects() {
        ScriptedWorker worker = worker(8, 1);
        worker.maxDeliveries = 3;
        worker.receive(worker.suspects(1, 1, 2));
        worker.pass(GRACE);
        worker.startTask();
        worker.pass(LEASE.minus(GRACE).minusNanos(1));
        assertThat(worker.requests).isEmpty();
        worker.pass(ofSeconds(1));

        worker.receive(worker.suspects(2, 2, 2));
        worker.receive(worker.messages(3, 3));

        assertThat(worker.actions()).containsExactly("release 2");
        assertThat(handled(worker.startTask())).containsExactly(3L);
    }

    /** The next suspect would be deferred, and later messages would overtake it. */
    @Test
    void aSingleHandlerPrefetchesNothingBesideASlowSuspect() {
        var worker = new ScriptedWorker(WorkerOptions.of(1).prefetch(10), 1);
        worker.receive(worker.suspects(1, 1, 2));
        worker.pass(GRACE);
        worker.startTask();

        worker.pass(LEASE.multipliedBy(2));

        assertThat(worker.requests).isEmpty();
    }

    @Test
    void aReplacedMachineLeavesTheQuarantine() {
        ScriptedWorker worker = worker(8, 1);
        ScriptedWorker other = worker(8, 1);
        worker.receive(worker.suspects(1, 1, 4));

        worker.replaceMachine(List.of());
        other.receive(other.suspects(2, 2, 4));
        other.pass(GRACE);

        assertThat(handled(other.startTask())).containsExactly(2L);
    }

    @Test
    void aLastAttemptSharesNoBatch() {
        ScriptedWorker worker = worker(1, 10);
        List<Message> messages = worker.messages(1, 3);
        messages.get(1).deliveryCount = worker.maxDeliveries;
        worker.receive(messages);
        Task<Message> task = worker.startTask();
        assertThat(handled(task)).containsExactly(1L);

        worker.succeed(task);

        assertThat(handled(task)).containsExactly(2L);
    }

    @Test
    void batchesAreFilledIfEveryDeliveryIsTheLast() {
        ScriptedWorker worker = worker(1, 10);
        worker.maxDeliveries = 1;
        worker.receive(worker.messages(1, 3));

        assertThat(handled(worker.startTask())).containsExactly(1L, 2L, 3L);
    }

    @Test
    void theWorkersOfAProcessTakeTurnsWithSuspects() {
        ScriptedWorker first = worker(8, 1);
        ScriptedWorker second = worker(8, 1);
        first.receive(first.suspects(1, 1, 2));
        first.pass(GRACE);
        Task<Message> task = first.startTask();

        second.receive(second.suspects(2, 2, 1), second.suspects(3, 3, 2), second.suspects(4, 4, 1));
        assertThat(second.actions()).containsExactly("release 3", "release 4");
        assertThat(second.settlements)
                .extracting(command -> command.settlement.time())
                .containsExactly(ofSeconds(1), null);
        second.confirm();
        assertThat(handled(second.startTask())).containsExactly(2L);

        first.succeed(task);
        first.confirm();
        second.receive(second.suspects(3, 3, 2));
        second.pass(GRACE);
        assertThat(handled(second.startTask())).containsExactly(3L);
    }

    @Test
    void theDelayOfDeferredSuspectsDoublesUpToOneLease() {
        ScriptedWorker first = worker(8, 1);
        ScriptedWorker second = worker(1, 1);
        first.receive(first.suspects(1, 1, 2));

        for (int seconds : new int[] {1, 1, 2, 3, 3}) {
            second.receive(second.suspects(2, 2, 2));
            assertThat(second.settlements.element().settlement.time()).isEqualTo(ofSeconds(seconds));
            second.confirm();
            second.pass(ofSeconds(seconds));
        }
    }

    @Test
    void aWorkerBacksOffIfItsClusterCannotDeferASuspect() {
        ScriptedWorker first = worker(8, 1);
        ScriptedWorker second = worker(8, 1);
        first.receive(first.suspects(1, 1, 2));
        List<Message> suspects = second.suspects(2, 2, 2);
        suspects.get(0).deferrable = false;

        second.receive(suspects);
        second.confirm();
        second.pass(ofMillis(199));
        assertThat(second.requests).isEmpty();
        second.pass(ofMillis(1));

        assertThat(second.requests).hasSize(1);
    }

    @Test
    void aSuspectWaitsForTheOtherRequestsAndGetsNoCompanyFromThem() {
        ScriptedWorker worker = worker(8, 1);
        worker.report(now -> worker.machine.resize(16, now));
        worker.receive(worker.suspects(1, 1, 4));
        assertThat(worker.queuedTasks).isEmpty();

        worker.receive(worker.messages(2, 2));
        assertThat(worker.actions()).containsExactly("release 2");
        worker.confirm();
        worker.pass(GRACE);

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }

    @Test
    void aSuspectDoesNotWaitForItsBatchToFill() {
        var worker = new ScriptedWorker(WorkerOptions.of(1), 64, ofSeconds(1), quarantine);

        worker.receive(worker.suspects(1, 1, 2));
        worker.pass(GRACE);

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }
}
