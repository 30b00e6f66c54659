package io.raftqueue.internal.node.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two callers each have a committed take in flight. Neither may be told that nothing was removed if it is lost. */
@Tag("deterministic")
class LostTakesTest {
    private final ManualClock clock = new ManualClock(0);
    private final SteppedReplica replica = new SteppedReplica(clock);
    private final LocalConsumers consumers = new LocalConsumers(
            replica,
            clock.newSteppedScheduler(),
            Runnable::run,
            100,
            new FetchedBytes(1_000_000, new HeapBudget(1L << 40).share()));
    private final Caller<Integer> first = caller();
    private final Caller<Integer> second = caller();

    private static Caller<Integer> caller() {
        return new Caller<>(new Lifecycle(), 1, TimeUnit.MINUTES.toNanos(1), Runnable::run, List::size);
    }

    private static MessageBody message(int number) {
        return new MessageBody(new byte[1], "", Map.of(), number, null);
    }

    private static Object outcome(Caller<Integer> caller) {
        return caller.<Object>handle((count, failure) -> failure != null ? failure : count + " messages")
                .getNow("pending");
    }

    @BeforeEach
    void commitBothTakes() {
        replica.commitRemote(new Command.SendAll("orders", List.of(message(1), message(2))));
        replica.applyNext();
        replica.respond(0);
        for (Caller<Integer> caller : List.of(first, second)) {
            consumers.enter("orders", FetchMode.TAKE, caller, 0);
            replica.commit();
        }
    }

    @Test
    void everyCallerLearnsThatItsResponseWasLost() {
        replica.loseResponses();
        while (replica.canConfirm()) {
            replica.confirm();
        }

        assertThat(replica.gone).containsExactlyInAnyOrder(1L, 2L);
        assertThat(outcome(first)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(outcome(second)).isInstanceOf(OutcomeUnknownException.class);
    }

    /** The HTTP server cancels its takes before the node closes. */
    @Test
    void closeWithoutMajorityIsUnknownAfterAnEarlierCallerCancelled() {
        first.cancel(false);
        closeWithoutMajority();

        assertThat(replica.gone).containsExactlyInAnyOrder(1L, 2L);
        assertThat(outcome(second)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void longPollLearnsThatItsResponseWasLost() {
        replica.commitRemote(new Command.SendAll("orders", List.of(message(3), message(4))));
        while (replica.canApply()) {
            replica.applyNext();
            replica.respond(0);
        }
        Caller<Integer> longPoll = caller();
        consumers.enter("orders", FetchMode.TAKE, caller(), 0);
        consumers.enter("orders", FetchMode.TAKE, longPoll, TimeUnit.SECONDS.toNanos(1));
        replica.commit();
        replica.commit();
        replica.loseResponses();
        while (clock.runNextTask(TimeUnit.SECONDS.toNanos(2))) {
            if (replica.canConfirm()) {
                replica.confirm();
            }
        }

        assertThat(replica.gone).containsExactlyInAnyOrder(3L, 4L);
        assertThat(outcome(longPoll)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void recoveryPutsBackMessagesThatWaitedForAnEarlierResponse() {
        replica.applyNext();
        replica.applyNext();
        replica.respond(1);

        consumers.restart();
        consumers.restart();
        replica.respond(0);
        while (replica.canCommit()) {
            replica.commit();
            replica.applyNext();
            replica.respond(0);
        }

        assertThat(outcome(second)).isInstanceOf(OutcomeUnknownException.class);
        assertThat(replica.history.get(replica.history.size() - 1)).containsExactlyInAnyOrder(1L, 2L);
        assertThat(replica.queueStats("orders").available(false)).isEqualTo(2);
    }

    private void closeWithoutMajority() {
        consumers.stop(() -> new ClosedException("closed"));
        replica.loseResponses();
        consumers.abandon(() -> new ClosedException("closed"));
    }
}
