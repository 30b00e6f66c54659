package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which caller receives which message, and what happens to the messages of cancelled callers. */
class WaitingCallersTest extends SingleNodeTestBase {
    @Test
    void anEmptyPollWritesNothingToTheLog() {
        assertThat(queue.poll()).isNull();
        assertThat(replica.takes).hasValue(0);
    }

    /** One entry expires a limited number of messages, so a single take may not reach the message behind them. */
    @Test
    void aPollGetsTheMessageBehindAllThatExpireTogether() {
        var brief = new SendingCommand.OutgoingMessage(
                new MessageBody(new byte[1], "text/plain", Map.of(), 0, null), -1, 1);
        var all = new SendingCommand.SendEach("orders", Collections.nCopies(45_000, brief));
        replica.submit(all, Long.MAX_VALUE, late -> {}).join();
        queue.send("lasts");
        assertThat(queue.poll()).isEqualTo("lasts");
        assertThat(queue.poll()).isNull();
    }

    @Test
    void localWaitersAreServedInTheirOrder() {
        var waiters = Stream.generate(this::longPoll).limit(20).toList();
        messages(20).forEach(queue::send);
        assertThat(waiters).map(CompletableFuture::join).isEqualTo(messages(20));
    }

    @Test
    void oneMessageWakesOneOfManyWaiters() {
        var waiters = Stream.generate(this::longPoll).limit(100).toList();
        queue.send("only");
        assertThat(waiters.get(0).join()).isEqualTo("only");
        assertThat(replica.takes).hasValue(1);
        assertThat(waiters).filteredOn(CompletableFuture::isDone).hasSize(1);
    }

    /** An entry in the log costs far more than a message. */
    @Test
    void concurrentPollsAreBatched() {
        messages(64).forEach(queue::send);
        replica.hold();
        var callers = Stream.generate(() -> queue.pollAsync()).limit(64).toList();
        replica.release();
        assertThat(callers).map(CompletableFuture::join).isEqualTo(messages(64));
        assertThat(replica.takes).hasValueLessThan(10);
    }

    @Test
    void aPollWithAWaitEndsWithNullWhenNothingCame() throws Exception {
        long start = System.nanoTime();
        assertThat(queue.poll(Duration.ofMillis(60))).isNull();
        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(60_000_000);
        assertThat(replica.takes).hasValue(0);
    }

    @Test
    void inFlightTakeOutlivesTheWait() throws Exception {
        queue.send("slow");
        FutureTask<String> poll = inFlight(() -> Threads.runOnNewThread(() -> queue.poll(Duration.ofMillis(20))));
        await().pollDelay(Duration.ofMillis(100)).until(() -> !poll.isDone());
        replica.release();
        assertThat(poll.get(60, TimeUnit.SECONDS)).isEqualTo("slow");
    }

    /** A member may lag behind sends that others have acknowledged. */
    @Test
    void batchIncludesMessagesNotYetAppliedLocally() {
        queue.send("known");
        replica.hold();
        String large = "large ".repeat(10);
        var unused = queue.sendAllAsync(List.of(large, large));
        await().until(() -> replica.heldCommands() == 1);
        var batch = queue.pollAsync(10, Duration.ZERO);
        await().until(() -> replica.heldCommands() == 2);
        replica.release();
        assertThat(batch.join().messages()).extracting(Message::payload).containsExactly("known", large, large);
        assertThat(replica.takes).hasValue(1);
    }

    /** A batch may return more messages than this member knows of, and reserves memory for them. */
    @Test
    void aBatchLeavesMemoryToTheCallersOfOtherQueues() {
        RaftQueue<String> other = fixture.node.queue("other", PayloadCodec.string());
        queue.send("a");
        other.send("b");
        replica.hold();
        var batch = queue.pollAsync(1_000, Duration.ZERO);
        var another = other.pollAsync(1_000, Duration.ZERO);
        await().until(() -> replica.heldCommands() == 2);
        replica.release();
        assertThat(batch.join().messages()).hasSize(1);
        assertThat(another.join().messages()).hasSize(1);
    }

    /** An earlier empty take does not prove that the queue is empty when the wait expires. */
    @Test
    void expiredWaitRechecksTheQueue() {
        queue.send("for another member");
        replica.hold();
        var unused = replica.submit(new Command.Take("orders", 1, 0), Long.MAX_VALUE);
        CompletableFuture<String> poll = queue.pollAsync(Duration.ofMillis(300));
        await().until(() -> replica.heldCommands() == 2);
        replica.holdResponses();
        replica.release();
        var sent = queue.sendAsync("in time");
        await().pollDelay(Duration.ofMillis(400)).until(() -> queue.size() == 1 && !poll.isDone());
        replica.simulateRestart(); // so this member does not know of it yet
        replica.releaseResponses();
        assertThat(poll.join()).isEqualTo("in time");
        assertThat(sent.join()).isEqualTo(2);
    }

    @Test
    void anInterruptBeforeATakeIsProposedCostsNothing() throws Exception {
        var taker = new FutureTask<>(queue::take);
        Thread thread = Threads.startDaemon(taker);
        await().until(() -> thread.getState() == Thread.State.WAITING);
        thread.interrupt();
        assertThatThrownBy(() -> taker.get(60, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(InterruptedException.class);
        queue.send("kept");
        assertThat(replica.takes).hasValue(0);
        assertThat(queue.poll()).isEqualTo("kept");
    }

    @Test
    void messageOfCancelledPollGoesToAWaiter() {
        queue.send("first");
        replica.hold();
        CompletableFuture<String> impatient = queue.pollAsync();
        CompletableFuture<String> patient = longPoll();
        await().until(() -> replica.heldCommands() == 1);
        impatient.cancel(false);
        replica.release();
        assertThat(patient.join()).isEqualTo("first");
    }

    @Test
    void aMessageRemovedAfterTheDeadlineIsNotLost() {
        queue.send("late");
        CompletableFuture<String> poll = inFlight(queue::pollAsync);
        replica.timeOutHeld();
        assertThatThrownBy(poll::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        replica.release();
        assertThat(queue.poll()).isEqualTo("late");
    }

    /** A removed node rejects new commands immediately, and can no longer return messages. */
    @Test
    void rejectedTakeDoesNotFailCallersOfAnInFlightTake() {
        queue.send("first");
        queue.send("second");
        CompletableFuture<String> first = inFlight(queue::pollAsync);
        replica.leaderless(true);
        CompletableFuture<String> second = queue.pollAsync();
        assertThatThrownBy(second::join).hasCauseInstanceOf(NoLeaderException.class);
        replica.release();
        assertThat(first.join()).isEqualTo("first");
    }

    @Test
    void aWaiterOutlivesATakeOfUnknownOutcome() {
        queue.send("late");
        CompletableFuture<String> waiter = inFlight(this::longPoll);
        replica.timeOutHeld();
        assertThat(replica.heldCommands()).isEqualTo(1);
        replica.release();
        assertThat(waiter.join()).isEqualTo("late");
        assertThat(replica.takes).hasValue(1);
    }

    @Test
    void lostResponseFailsOnlyItsWaiter() {
        queue.send("perhaps gone");
        replica.hold();
        CompletableFuture<String> first = longPoll();
        CompletableFuture<String> second = longPoll();
        await().until(() -> replica.heldCommands() == 1);
        replica.loseHeld();
        assertThatThrownBy(first::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        replica.release();
        assertThat(second.join()).isEqualTo("perhaps gone");
    }

    @Test
    void laterWaiterSurvivesTheLostTakeOfACancelledOne() {
        queue.send("first");
        replica.hold();
        CompletableFuture<String> early = longPoll();
        CompletableFuture<String> late = longPoll();
        await().until(() -> replica.heldCommands() == 1);
        early.cancel(false);
        replica.loseHeld();
        replica.release();
        assertThat(late.join()).isEqualTo("first");
    }

    @Test
    void waitersOutliveATimeWithoutALeader() {
        queue.send("patience");
        replica.leaderless(true);
        CompletableFuture<String> waiter = longPoll();
        await().pollDelay(Duration.ofMillis(150)).until(() -> !waiter.isDone());
        replica.leaderless(false);
        assertThat(waiter.join()).isEqualTo("patience");
    }

    @Test
    void withoutALeaderAPollFailsAndNothingIsLost() {
        replica.leaderless(true);
        assertThatThrownBy(queue::poll)
                .isInstanceOf(NoLeaderException.class)
                .satisfies(e ->
                        assertThat(((NoLeaderException) e).retry()).isEqualTo(NoLeaderException.Retry.NOT_APPLIED));
        replica.leaderless(false);
        queue.send("a");
        replica.leaderless(true);
        assertThatThrownBy(queue::poll).isInstanceOf(NoLeaderException.class);
        replica.leaderless(false);
        assertThat(queue.poll()).isEqualTo("a");
    }

    @Test
    void stackTraceIncludesTheCaller() {
        replica.leaderless(true);
        assertThatThrownBy(queue::poll)
                .satisfies(e -> assertThat(e.getSuppressed()[0].getStackTrace())
                        .anyMatch(frame -> frame.getClassName().equals(WaitingCallersTest.class.getName())));
    }

    enum Moment {
        WAITING,
        IN_FLIGHT,
        COMPLETED
    }

    /** What the manual's {@code awaitLease} does when it is cancelled. */
    private static void cancel(CompletableFuture<Delivery<String>> lease) {
        lease.cancel(false);
        var unused = lease.thenAcceptAsync(Delivery::release);
    }

    /**
     * A Kotlin coroutine that is cancelled in {@code await} cancels the future, ignores whether that succeeded, and drops
     * any result. This test does the same, at each moment of a request.
     */
    @ParameterizedTest
    @EnumSource
    void aCancelledLeaseReturnsItsMessageUncounted(Moment moment) throws Exception {
        queue.configure(settings -> settings.lease(LONG).maxDeliveries(1));
        if (moment == Moment.WAITING) {
            cancel(queue.leaseAsync(LONG));
            queue.send("order");
        } else {
            queue.send("order");
            CompletableFuture<Delivery<String>> lease = inFlight(() -> queue.leaseAsync(LONG));
            if (moment == Moment.COMPLETED) {
                replica.release();
                lease.join();
                cancel(lease);
            } else {
                cancel(lease);
                replica.release();
            }
            assertThat(lease.isCancelled()).isEqualTo(moment == Moment.IN_FLIGHT);
        }
        Delivery<String> next = queue.lease();
        assertThat(next.payload()).isEqualTo("order");
        assertThat(next.deliveryCount()).isEqualTo(1);
    }

    /** A cancel in a {@code finally} block looks like that of a coroutine, and must not repeat a processed message. */
    @Test
    void aCompletedPollKeepsItsMessageWhenItIsCancelled() {
        queue.send("order");
        CompletableFuture<String> poll = longPoll();
        assertThat(poll.handle((message, failure) -> message).join()).isEqualTo("order");
        assertThat(poll.cancel(false)).isFalse();
        assertThat(poll.join()).isEqualTo("order");
        assertThat(queue.poll()).isNull();
    }
}
