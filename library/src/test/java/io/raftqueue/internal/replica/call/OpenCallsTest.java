package io.raftqueue.internal.replica.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.heap.HeapBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests how calls fail at their deadline, and the limits on waiting calls. */
class OpenCallsTest {
    private static final long DEADLINE = 1_000_000_000L;

    private final OpenCalls calls = new OpenCalls("node01", new HeapBudget(1L << 40).share());
    private final List<String> late = new ArrayList<>();

    private OpenCall<String> call(boolean changes) {
        return entered(new OpenCall<>(new CompletableFuture<>(), late::add, 0, changes, DEADLINE, 0));
    }

    private OpenCall<String> entered(OpenCall<String> call) {
        assertThat(calls.enter(call)).isTrue();
        return call;
    }

    private OpenCall<String> large(int bytes) {
        return new OpenCall<>(new CompletableFuture<>(), late::add, bytes, true, DEADLINE, 0);
    }

    private static Throwable failure(OpenCall<?> call) {
        return call.caller.handle((value, why) -> why).join();
    }

    @Test
    void whatTheRaftThreadDidNotComeToNeverBegins() {
        OpenCall<String> change = call(true);
        calls.tick(DEADLINE - 1, () -> "the state");
        assertThat(change.caller).isNotDone();
        calls.tick(DEADLINE, () -> "the state");
        assertThat(failure(change))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageStartingWith("not applied: node01 did not get to this request within 1s");
        assertThat(change.enqueue()).isFalse();
        assertThat(late).isEmpty();
    }

    @Test
    void whatWasBegunMayStillBeApplied() {
        OpenCall<String> change = call(true);
        OpenCall<String> read = call(false);
        for (OpenCall<String> call : List.of(change, read)) {
            call.enqueue();
            assertThat(call.begin()).isTrue();
        }
        calls.tick(DEADLINE, () -> "the state");
        assertThat(failure(change)).isInstanceOf(OutcomeUnknownException.class).hasMessageContaining("the state");
        assertThat(failure(read)).isInstanceOf(NoLeaderException.class);
    }

    @Test
    void whoLeavesBeforeItBeginsIsToldThatNothingCameOfIt() {
        OpenCall<String> change = call(true);
        change.enqueue();
        change.caller.cancel(false);
        calls.tick(DEADLINE, () -> "the state");
        assertThat(change.begin()).isFalse();
        assertThat(late).containsExactly((String) null);
    }

    /** A call that is dropped must never be reported as possibly applied. */
    @Test
    void aCallWhoseTimeEndsJustWhenItBeginsGoesOnOrIsSurelyNotApplied() {
        var begins = new AtomicBoolean();
        var caller = new CompletableFuture<String>() {
            @Override
            public boolean isDone() {
                if (begins.compareAndSet(true, false)) {
                    calls.tick(DEADLINE, () -> "the state");
                }
                return super.isDone();
            }
        };
        OpenCall<String> call = entered(new OpenCall<>(caller, late::add, 0, true, DEADLINE, 0));
        call.enqueue();
        begins.set(true);
        boolean begun = call.begin();
        assertThat(failure(call)).isInstanceOf(begun ? OutcomeUnknownException.class : NoLeaderException.class);
    }

    @Test
    void aCallWhoseTimeEndsJustWhenItIsRefusedIsSurelyNotApplied() {
        var caller = new CompletableFuture<String>() {
            @Override
            public boolean completeExceptionally(Throwable failure) {
                if (failure instanceof OverloadedException) {
                    calls.tick(DEADLINE, () -> "the state");
                }
                return super.completeExceptionally(failure);
            }
        };
        OpenCall<String> call = entered(new OpenCall<>(caller, late::add, 0, true, DEADLINE, 0));
        call.refuse(new OverloadedException("not applied"));
        assertThat(failure(call)).isInstanceOf(OverloadedException.class);
    }

    @Test
    void soMuchMayWaitAndNoMore() {
        int half = (int) (OpenCalls.MAX_WAITING_BYTES / 2);
        OpenCall<String> first = entered(large(half));
        entered(large(half));
        OpenCall<String> refused = large(half);
        assertThat(calls.enter(refused)).isFalse();
        assertThat(failure(refused)).isInstanceOf(OverloadedException.class);
        first.begin();
        entered(large(half));
    }

    @Test
    void aCallReleasesItsShareOnceAndOnlyWhenItLeavesItsQueue() {
        int half = (int) (OpenCalls.MAX_WAITING_BYTES / 2);
        OpenCall<String> first = entered(large(half));
        entered(large(half));
        calls.tick(DEADLINE, () -> "the state");
        assertThat(calls.enter(large(half)))
                .as("timed out, but still in memory")
                .isFalse();

        assertThat(first.discardIfOver()).isTrue();
        first.refuse(new OverloadedException("not applied"));

        OpenCall<String> third = entered(large(half));
        assertThat(calls.enter(large(half))).isFalse();
        assertThat(third.begin() && third.requeue()).isTrue();
        assertThat(calls.enter(large(half))).as("it is queued again").isFalse();
    }
}
