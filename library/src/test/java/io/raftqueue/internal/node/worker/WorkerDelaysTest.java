package io.raftqueue.internal.node.worker;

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

/** The exact delays of a worker's state machine, which the simulations bound only loosely. */
@Tag("deterministic")
class WorkerDelaysTest {
    private final WorkerMachine<Message> machine =
            new WorkerMachine<>(WorkerOptions.of(1).prefetch(0).maxRun(ofSeconds(3)), 1, 0, new Quarantine());

    private LeaseRequest start() {
        machine.start(0);
        return ((Effect.Lease<Message>) take(Effect.Lease.class)).request();
    }

    private Effect<Message> take(Class<?> type) {
        return machine.takeEffects().stream()
                .filter(type::isInstance)
                .findFirst()
                .orElseThrow();
    }

    private void assertFirstHappensAt(Duration time, Class<?> type) {
        for (long now = 0; now < time.toNanos(); now += ofMillis(1).toNanos()) {
            machine.tick(now);
            assertThat(machine.takeEffects()).noneMatch(type::isInstance);
        }
        machine.tick(time.toNanos());
        assertThat(machine.takeEffects()).anyMatch(type::isInstance);
    }

    @ParameterizedTest
    @CsvSource({"TRANSIENT, 200", "NOT_ALLOWED, 2000"})
    void failedLeaseIsRetried(Failure failure, long millis) {
        machine.leaseFailed(start(), failure, 0);

        assertFirstHappensAt(ofMillis(millis), Effect.Lease.class);
    }

    @Test
    void failedRenewalIsRetriedAfter200Milliseconds() {
        machine.leased(start(), List.of(new Message(1, 0)), 20, Long.MAX_VALUE, false, 0);
        assertThat(machine.takeEffects()).anyMatch(Effect.Extend.class::isInstance);

        machine.extended(false, 0, 0);

        assertFirstHappensAt(ofMillis(200), Effect.Extend.class);
    }

    @Test
    void maxRunExcludesTheWaitForAThread() {
        machine.leased(start(), List.of(new Message(1, ofSeconds(30).toNanos())), 20, Long.MAX_VALUE, false, 0);
        Task<Message> task = ((Effect.Start<Message>) take(Effect.Start.class)).task();
        assertThat(machine.taskStarted(task, ofSeconds(2).toNanos())).isNotNull();

        machine.tick(ofSeconds(4).toNanos());
        assertThat(machine.takeEffects()).noneMatch(Effect.Overdue.class::isInstance);
        machine.tick(ofSeconds(5).toNanos());
        assertThat(machine.takeEffects()).anyMatch(Effect.Overdue.class::isInstance);
    }

    /** A client's recovery fails the settlements in flight just before it replaces the machine. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void replacementSettlesAtOnceWhatWasUnconfirmed(boolean acked, boolean failed) {
        List<Message> handled = List.of(new Message(1, ofSeconds(30).toNanos()));
        Settlement settlement = acked ? Settlement.ack() : Settlement.nack("declined");
        machine.leased(start(), handled, 20, Long.MAX_VALUE, false, 0);
        Task<Message> task = ((Effect.Start<Message>) take(Effect.Start.class)).task();
        assertThat(machine.taskStarted(task, 0)).isNotNull();
        var outcome = new HandlerResult<Message>(settlement, handled, List.of(), false);
        assertThat(machine.handlerReturned(task, outcome, 0)).isNull();
        var command = ((Effect.Settle<Message>) take(Effect.Settle.class)).command();
        if (failed) {
            assertThat(machine.settleFailed(command, Failure.TRANSIENT, 0)).isTrue();
        }
        var replacement = new WorkerMachine<Message>(WorkerOptions.of(1), 1, 0, new Quarantine());

        replacement.takeOver(machine, List.of(), 0);

        assertThat(replacement.takeEffects())
                .filteredOn(Effect.Settle.class::isInstance)
                .map(effect -> ((Effect.Settle<Message>) effect).command())
                .singleElement()
                .satisfies(again -> {
                    assertThat(again.messages).isEqualTo(handled);
                    assertThat(again.settlement).isEqualTo(settlement);
                });
    }
}
