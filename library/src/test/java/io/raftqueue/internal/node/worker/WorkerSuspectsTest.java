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
    }

    @Test
    void noSuspectStartsUntilTheSurplusIsBack() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.suspects(1, 8, 2));
        assertThat(worker.actions()).containsExactly("release 3 4 5 6 7 8");
        assertThat(worker.queuedTasks).isEmpty();

        worker.confirm();

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }

    @Test
    void theNextRoundBeginsWhenAllSuspectsAreSettled() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.suspects(1, 2, 2));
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
    void suspectsThatAreAlreadyHeldCountTowardsTheLimit() {
        ScriptedWorker worker = worker(8, 1);
        worker.receive(worker.messages(1, 1), worker.suspects(2, 2, 1));
        worker.startTask();

        worker.receive(worker.suspects(3, 5, 2));

        assertThat(worker.actions()).containsExactly("release 4 5");
    }

    @Test
    void aRepeatedSuspectOnItsLastAttemptStaysAloneHoweverLongItRuns() {
        ScriptedWorker worker = worker(8, 1);
        worker.maxDeliveries = 3;
        worker.receive(worker.suspects(1, 1, 2));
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
    void theWorkersOfAProcessTakeTurnsWithSuspectsThatMustBeAlone() {
        ScriptedWorker first = worker(8, 1);
        ScriptedWorker second = worker(8, 1);
        first.receive(first.suspects(1, 1, 4));
        Task<Message> task = first.startTask();

        second.receive(second.suspects(2, 2, 4));
        assertThat(second.actions()).containsExactly("release 2");
        second.confirm();
        second.pass(ofSeconds(1));
        assertThat(second.requests).isEmpty();

        first.succeed(task);
        first.confirm();
        second.pass(ofMillis(200));
        second.receive(second.suspects(2, 2, 4));
        assertThat(handled(second.startTask())).containsExactly(2L);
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

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }

    @Test
    void aSuspectDoesNotWaitForItsBatchToFill() {
        var worker = new ScriptedWorker(WorkerOptions.of(1), 64, ofSeconds(1), quarantine);

        worker.receive(worker.suspects(1, 1, 2));

        assertThat(handled(worker.startTask())).containsExactly(1L);
    }
}
