package io.raftqueue.internal.model.backend;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.engine.replica.capacity.Growth;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SendingCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how calls fail at their deadline, and the limits on waiting calls. */
@Tag("deterministic")
class OpenCallsTest {
    private static final long DEADLINE = 1_000_000_000L;
    private static final MessageBody RESULT = new MessageBody(new byte[60_000], "text/plain", Map.of(), 1, null);

    private final OpenCalls calls = new OpenCalls("node01", new HeapBudget(1L << 40).share(), () -> {});
    private final HeapBudget budget = new HeapBudget(128 << 20);
    private final OpenCalls ofSmallHeap = new OpenCalls("node01", budget.share(), () -> {});
    private final List<String> lateResults = new ArrayList<>();

    private OpenCall<String> call(boolean mutates) {
        return entered(new OpenCall<>(new CompletableFuture<>(), lateResults::add, 0, mutates, DEADLINE, 0));
    }

    private OpenCall<String> entered(OpenCall<String> call) {
        assertThat(calls.admit(call)).isTrue();
        return call;
    }

    private OpenCall<String> large(int bytes) {
        return new OpenCall<>(new CompletableFuture<>(), lateResults::add, bytes, true, DEADLINE, 0);
    }

    private OpenCall<String> send(int bytes) {
        return new OpenCall<>(new CompletableFuture<>(), lateResults::add, bytes, bytes, true, DEADLINE, 0);
    }

    /** Returns how many fit into the small heap. */
    private long admitAcksWithResults() {
        var plain = new DeliveryCommand.Ack("q", 1, List.of(new DeliveryCommand.Delivery(1, 1)));
        var ack = new AckWithResults(plain, List.of(0), List.of(RESULT));
        return Stream.generate(() -> new Submission(ack, new CompletableFuture<>(), late -> {}, DEADLINE, 0))
                .takeWhile(ofSmallHeap::admit)
                .count();
    }

    private static Throwable failure(OpenCall<?> call) {
        return call.caller.handle((value, failure) -> failure).join();
    }

    @Test
    void callThatTimesOutUnprocessedNeverStarts() {
        OpenCall<String> change = call(true);
        calls.tick(DEADLINE - 1, () -> "the state");
        assertThat(change.caller).isNotDone();
        calls.tick(DEADLINE, () -> "the state");
        assertThat(failure(change))
                .isInstanceOf(NoLeaderException.class)
                .hasMessageStartingWith("not applied: node01 did not get to this request within 1s");
        assertThat(change.enqueue()).isFalse();
        assertThat(lateResults).isEmpty();
    }

    @Test
    void acksAreChargedToTheHeapAndHaveAReserveInAFullOne() {
        budget.share().add(budget.free());
        List<OpenCall<String>> admitted =
                Stream.generate(() -> large(10)).takeWhile(ofSmallHeap::admit).toList();

        assertThat(admitted.size()).isBetween(10_000, 11_000);
        assertThat(budget.free()).isLessThanOrEqualTo(-4 << 20);

        admitted.forEach(ofSmallHeap::release);
        assertThat(budget.free()).isZero();
    }

    /** Without a leader, nothing leaves the queue until its deadline. */
    @Test
    void waitingAcksWithResultsFitIntoTheHeap() {
        long admitted = admitAcksWithResults();

        assertThat(admitted * RESULT.size()).isLessThan(budget.heap());
        assertThat(ofSmallHeap.admit(large(10))).as("a plain ack").isTrue();
    }

    @Test
    void resultsOfWaitingAcksThatSendFitIntoTheHeap() {
        var next = new SendingCommand.TargetedSend("next", new MessageBody(new byte[8], "", Map.of(), 1, null));
        var ack = new AckWithResults(
                new SendingCommand.AckAndSend("q", 1, new DeliveryCommand.Delivery(1, 1), List.of(next)),
                List.of(0),
                List.of(RESULT));

        long admitted = Stream.generate(() -> new Submission(
                        ack, Growth.of(ack, queue -> null), new CompletableFuture<>(), late -> {}, DEADLINE, 0))
                .takeWhile(ofSmallHeap::admit)
                .count();

        assertThat(admitted * RESULT.size()).isLessThan(budget.heap());
    }

    @Test
    void waitingResultsLeaveTheReserveToAPlainAckOfManyMessages() {
        var plain = new DeliveryCommand.Ack(
                "other",
                2,
                LongStream.rangeClosed(1, 500)
                        .mapToObj(id -> new DeliveryCommand.Delivery(id, 1))
                        .toList());
        admitAcksWithResults();

        var call = new Submission(plain, new CompletableFuture<>(), late -> {}, DEADLINE, 0);

        assertThat(ofSmallHeap.admit(call))
                .as("a plain ack of %d bytes", call.size)
                .isTrue();
    }

    @Test
    void startedWriteHasUnknownOutcome() {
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
    void callCancelledBeforeStartReportsNoResult() {
        OpenCall<String> change = call(true);
        change.enqueue();
        change.caller.cancel(false);
        calls.tick(DEADLINE, () -> "the state");
        assertThat(change.begin()).isFalse();
        assertThat(lateResults).containsExactly((String) null);
    }

    /** A call that is dropped must never be reported as possibly applied. */
    @Test
    void timeoutRacingWithStartReportsConsistentOutcome() {
        var starting = new AtomicBoolean();
        var caller = new CompletableFuture<String>() {
            @Override
            public boolean isDone() {
                if (starting.compareAndSet(true, false)) {
                    calls.tick(DEADLINE, () -> "the state");
                }
                return super.isDone();
            }
        };
        OpenCall<String> call = entered(new OpenCall<>(caller, lateResults::add, 0, true, DEADLINE, 0));
        call.enqueue();
        starting.set(true);
        boolean started = call.begin();
        assertThat(failure(call)).isInstanceOf(started ? OutcomeUnknownException.class : NoLeaderException.class);
    }

    @Test
    void timeoutRacingWithRejectionIsNotApplied() {
        var caller = new CompletableFuture<String>() {
            @Override
            public boolean completeExceptionally(Throwable failure) {
                if (failure instanceof OverloadedException) {
                    calls.tick(DEADLINE, () -> "the state");
                }
                return super.completeExceptionally(failure);
            }
        };
        OpenCall<String> call = entered(new OpenCall<>(caller, lateResults::add, 0, true, DEADLINE, 0));
        call.reject(new OverloadedException("not applied"));
        assertThat(failure(call)).isInstanceOf(OverloadedException.class);
    }

    @Test
    void sendsLeaveRoomForTheCallsThatDrainAQueue() {
        for (int i = 0; i < OpenCalls.MAX_WAITING; i++) {
            entered(send(1));
        }

        assertThat(calls.admit(send(1))).isFalse();
        assertThat(calls.admit(large(30))).isTrue();
    }

    @Test
    void largeSendsLeaveRoomForTheCallsThatDrainAQueue() {
        entered(send((int) OpenCalls.MAX_WAITING_BYTES));

        assertThat(calls.admit(send(1))).isFalse();
        assertThat(calls.admit(large(30))).isTrue();
    }

    @Test
    void waitingBytesAreBounded() {
        int half = (int) (OpenCalls.MAX_WAITING_BYTES / 2);
        OpenCall<String> first = entered(large(half));
        entered(large(half));
        OpenCall<String> rejected = large(half);
        assertThat(calls.admit(rejected)).isFalse();
        assertThat(failure(rejected)).isInstanceOf(OverloadedException.class);
        first.begin();
        entered(large(half));
    }

    @Test
    void aCallReleasesItsShareOnceAndOnlyWhenItLeavesItsQueue() {
        int half = (int) (OpenCalls.MAX_WAITING_BYTES / 2);
        OpenCall<String> first = entered(large(half));
        entered(large(half));
        calls.tick(DEADLINE, () -> "the state");
        assertThat(calls.admit(large(half)))
                .as("timed out, but still in memory")
                .isFalse();

        assertThat(first.discardIfDone()).isTrue();
        first.reject(new OverloadedException("not applied"));

        OpenCall<String> third = entered(large(half));
        assertThat(calls.admit(large(half))).isFalse();
        assertThat(third.begin() && third.requeue()).isTrue();
        assertThat(calls.admit(large(half))).as("it is queued again").isFalse();
    }
}
