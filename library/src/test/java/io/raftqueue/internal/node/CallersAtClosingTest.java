package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeListener;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests callers and their messages when a handle or the node is closed, or the node fails. */
class CallersAtClosingTest extends CallersOfOneNode {
    @Test
    void closingLetsTakesUnderWayComeHome() throws Exception {
        queue.send("just in time");
        replica.hold();
        CompletableFuture<String> covered = waiting();
        CompletableFuture<String> uncovered = waiting();
        await().until(() -> replica.heldCommands() == 1);
        replica.release();
        lone.close();
        assertThat(covered.get(60, TimeUnit.SECONDS)).isEqualTo("just in time");
        assertThatThrownBy(uncovered::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void closingAHandleEndsItsWaitersAndNotTheOthers() {
        RaftQueue<String> other = lone.queue();
        CompletableFuture<String> mine = waiting();
        CompletableFuture<String> theirs = other.pollAsync(Duration.ofHours(1));
        queue.close();
        assertThatThrownBy(mine::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> queue.send("a")).isInstanceOf(ClosedException.class);
        other.send("b");
        assertThat(theirs.join()).isEqualTo("b");
    }

    @Test
    void closingAHandleLetsItsWaiterHaveTheMessageThatIsBeingRemoved() throws Exception {
        queue.send("just in time");
        replica.hold();
        CompletableFuture<String> covered = waiting();
        CompletableFuture<String> uncovered = waiting();
        await().until(() -> replica.heldCommands() == 1);
        queue.close();
        assertThatThrownBy(uncovered::join).hasCauseInstanceOf(ClosedException.class);
        assertThat(covered).isNotDone();
        replica.release();
        assertThat(covered.get(60, TimeUnit.SECONDS)).isEqualTo("just in time");
    }

    @Test
    void closingAHandleLetsATakingThreadHaveTheMessageThatIsBeingRemoved() throws Exception {
        queue.send("just in time");
        replica.hold();
        FutureTask<String> taker = LoneNode.onItsOwnThread(queue::take);
        await().until(() -> replica.heldCommands() == 1);
        queue.close();
        replica.release();
        assertThat(taker.get(60, TimeUnit.SECONDS)).isEqualTo("just in time");
    }

    @Test
    void closingAHandleFinishesAPollAndADrainUnderWay() throws Exception {
        queue.sendAll(List.of("polled", "drained", "also drained"));
        replica.hold();
        CompletableFuture<String> poll = queue.pollAsync();
        await().until(() -> replica.heldCommands() == 1);
        List<String> drained = new ArrayList<>();
        FutureTask<?> drain =
                LoneNode.onItsOwnThread(() -> queue.asBlockingQueue().drainTo(drained, 2));
        await().until(() -> replica.heldCommands() == 2);
        queue.close();
        replica.release();
        assertThat(poll.get(60, TimeUnit.SECONDS)).isEqualTo("polled");
        drain.get(60, TimeUnit.SECONDS);
        assertThat(drained).containsExactly("drained", "also drained");
    }

    @Test
    void aWaiterOfAClosedHandleWhoseTakeFindsNothingEnds() throws Exception {
        queue.send("purged");
        replica.hold();
        FutureTask<Long> purge = LoneNode.onItsOwnThread(lone.queue()::purge);
        await().until(() -> replica.heldCommands() == 1);
        CompletableFuture<String> mine = waiting();
        await().until(() -> replica.heldCommands() == 2);
        queue.close();
        replica.release();
        assertThat(purge.get(60, TimeUnit.SECONDS)).isEqualTo(1);
        assertThatThrownBy(mine::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void aWaiterOfAClosedHandleWhoseAnswerIsLostIsToldThatNobodyKnows() {
        queue.send("perhaps gone");
        replica.hold();
        CompletableFuture<String> waiter = waiting();
        await().until(() -> replica.heldCommands() == 1);
        queue.close();
        replica.loseHeld();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void aClosedHandleWaitsNoLongerForItsTakeThanOneCallMayLast() {
        RaftQueue<String> hasty = queue.withTimeout(Duration.ofMillis(50));
        queue.send("late");
        replica.hold();
        CompletableFuture<String> waiter = hasty.pollAsync(Duration.ofHours(1));
        await().until(() -> replica.heldCommands() == 1);
        hasty.close();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        replica.release();
        assertThat(lone.queue().poll()).isEqualTo("late");
    }

    @Test
    void closingTheNodeEndsEverybodyWhoWaits() {
        FutureTask<String> taker = LoneNode.onItsOwnThread(queue::take);
        CompletableFuture<String> waiter = waiting();
        await().during(Duration.ofMillis(100)).until(() -> !waiter.isDone());
        lone.close();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> taker.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(queue::poll).isInstanceOf(ClosedException.class);
    }

    @Test
    void whoComesWhenTheNodeIsClosedHearsThatItIs() {
        lone.close();
        assertThatThrownBy(waiting()::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void aFailureOfTheNodeEndsEverybodyWhoWaits() {
        CompletableFuture<String> waiter = waiting();
        replica.fail(new java.io.IOException("Input/output error"));
        assertThatThrownBy(waiter::join)
                .hasCauseInstanceOf(NodeFailedException.class)
                .hasMessageContaining("Input/output error");
    }

    /**
     * The Raft thread can fail, for example on data from another release, while the node is still being constructed.
     */
    @Test
    void aFailureInTheFirstMomentIsToldToo() {
        var told = new CompletableFuture<Throwable>();
        var cause = new java.io.IOException("written by another release");
        var options = replica.options().withListeners(List.of(new NodeListener() {
            @Override
            public void failed(Throwable why) {
                told.complete(why);
            }
        }));
        try (var node = ReplicatedNode.start(
                options,
                given -> {
                    var failing = new LoneReplica(given);
                    failing.fail(cause);
                    return failing;
                },
                1_000)) {
            assertThat(told.join()).isSameAs(cause);
            assertThatThrownBy(node.queue("orders", PayloadCodec.string()).pollAsync()::join)
                    .hasCauseInstanceOf(NodeFailedException.class);
        }
    }

    @Test
    void nothingIsTakenFromAnyQueueWhenTheNodeHasEnded() {
        RaftQueue<String> other = lone.node.queue("other", PayloadCodec.string());
        other.send("stays");
        CompletableFuture<String> waiter = waiting();
        replica.fail(new java.io.IOException("Input/output error"));
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(NodeFailedException.class);
        assertThatThrownBy(other.pollAsync()::join).hasCauseInstanceOf(NodeFailedException.class);
        assertThat(replica.takes).hasValue(0);
    }

    /** The callbacks occupy all threads, so the pool must still be able to grow. */
    @Test
    void whatHangsOnFuturesMayWaitForEachOtherWhileTheNodeCloses() throws Exception {
        int many = 4 * Runtime.getRuntime().availableProcessors() + 4;
        var here = new CountDownLatch(many);
        List<CompletableFuture<Boolean>> told = new ArrayList<>();
        for (int i = 0; i < many; i++) {
            told.add(waiting().handle((message, why) -> {
                here.countDown();
                return awaited(here);
            }));
        }
        lone.close();
        CompletableFuture.allOf(told.toArray(CompletableFuture[]::new)).get(20, TimeUnit.SECONDS);
    }

    private static boolean awaited(CountDownLatch latch) {
        try {
            return latch.await(1, TimeUnit.MINUTES);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
