package io.raftqueue.internal.node;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests callers and their messages when a handle or the node is closed, or the node fails. */
class CallersOnCloseTest extends SingleNodeTestBase {
    @Test
    void closeCompletesInFlightTakes() throws Exception {
        queue.send("just in time");
        replica.hold();
        CompletableFuture<String> covered = longPoll();
        CompletableFuture<String> uncovered = longPoll();
        await().until(() -> replica.heldCommands() == 1);
        replica.release();
        fixture.close();
        assertThat(covered.get(60, TimeUnit.SECONDS)).isEqualTo("just in time");
        assertThatThrownBy(uncovered::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void closingAHandleFailsOnlyItsOwnWaiters() {
        RaftQueue<String> other = fixture.queue();
        CompletableFuture<String> closedWaiter = longPoll();
        CompletableFuture<String> otherWaiter = other.pollAsync(Duration.ofHours(1));
        queue.close();
        assertThatThrownBy(closedWaiter::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> queue.send("a")).isInstanceOf(ClosedException.class);
        other.send("b");
        assertThat(otherWaiter.join()).isEqualTo("b");
    }

    @Test
    void closingAHandleLetsItsWaiterHaveTheMessageThatIsBeingRemoved() throws Exception {
        queue.send("just in time");
        replica.hold();
        CompletableFuture<String> covered = longPoll();
        CompletableFuture<String> uncovered = longPoll();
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
        FutureTask<String> taker = inFlight(() -> Threads.runOnNewThread(queue::take));
        queue.close();
        replica.release();
        assertThat(taker.get(60, TimeUnit.SECONDS)).isEqualTo("just in time");
    }

    @Test
    void closingAHandleCompletesInFlightPollAndDrain() throws Exception {
        queue.sendAll(List.of("polled", "drained", "also drained"));
        CompletableFuture<String> poll = inFlight(queue::pollAsync);
        List<String> drained = new ArrayList<>();
        FutureTask<?> drain =
                Threads.runOnNewThread(() -> queue.asBlockingQueue().drainTo(drained, 2));
        await().until(() -> replica.heldCommands() == 2);
        queue.close();
        replica.release();
        assertThat(poll.get(60, TimeUnit.SECONDS)).isEqualTo("polled");
        drain.get(60, TimeUnit.SECONDS);
        assertThat(drained).containsExactly("drained", "also drained");
    }

    @Test
    void waiterOfClosedHandleFailsAfterEmptyTake() throws Exception {
        queue.send("purged");
        FutureTask<Long> purge = inFlight(() -> Threads.runOnNewThread(fixture.queue()::purge));
        CompletableFuture<String> closedWaiter = longPoll();
        await().until(() -> replica.heldCommands() == 2);
        queue.close();
        replica.release();
        assertThat(purge.get(60, TimeUnit.SECONDS)).isEqualTo(1);
        assertThatThrownBy(closedWaiter::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void lostResponseAfterCloseIsOutcomeUnknown() {
        queue.send("perhaps gone");
        CompletableFuture<String> waiter = inFlight(this::longPoll);
        queue.close();
        replica.loseHeld();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    @Tag("gate")
    void closedHandleWaitsAtMostTheCallTimeout() {
        RaftQueue<String> shortTimeout = queue.withTimeout(Duration.ofMillis(50));
        queue.send("late");
        CompletableFuture<String> waiter = inFlight(() -> shortTimeout.pollAsync(Duration.ofHours(1)));
        shortTimeout.close();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(OutcomeUnknownException.class);
        replica.release();
        assertThat(fixture.queue().poll()).isEqualTo("late");
    }

    @Test
    void closingTheNodeFailsAllWaiters() {
        FutureTask<String> taker = Threads.runOnNewThread(queue::take);
        CompletableFuture<String> waiter = longPoll();
        await().during(Duration.ofMillis(100)).until(() -> !waiter.isDone());
        fixture.close();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> taker.get(60, TimeUnit.SECONDS)).hasCauseInstanceOf(ClosedException.class);
        assertThatThrownBy(queue::poll).isInstanceOf(ClosedException.class);
        assertThatThrownBy(() -> queue.send("a")).isInstanceOf(ClosedException.class);
    }

    @Test
    void pollOnClosedNodeFails() {
        fixture.close();
        assertThatThrownBy(longPoll()::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void nodeFailureFailsAllWaiters() {
        CompletableFuture<String> waiter = longPoll();
        replica.fail(new java.io.IOException("Input/output error"));
        assertThatThrownBy(waiter::join)
                .hasCauseInstanceOf(NodeFailedException.class)
                .hasMessageContaining("Input/output error");
    }

    /**
     * The Raft thread can fail, for example on data from another release, while the node is still being constructed.
     */
    @Test
    void failureDuringStartupIsReported() {
        var reported = new CompletableFuture<Throwable>();
        var cause = new java.io.IOException("written by another release");
        var options = replica.options().withListeners(List.of(onFailure(reported::complete)));
        try (var node = MemberNode.start(
                options,
                Clock.SYSTEM,
                nodeOptions -> {
                    var failing = new InMemoryReplica(nodeOptions);
                    failing.fail(cause);
                    return failing;
                },
                1_000)) {
            assertThat(reported.join()).isSameAs(cause);
            assertThatThrownBy(node.queue("orders", PayloadCodec.string()).pollAsync()::join)
                    .hasCauseInstanceOf(NodeFailedException.class);
        }
    }

    @Test
    void failedNodeTakesFromNoQueue() {
        RaftQueue<String> other = fixture.node.queue("other", PayloadCodec.string());
        other.send("stays");
        CompletableFuture<String> waiter = longPoll();
        replica.fail(new java.io.IOException("Input/output error"));
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(NodeFailedException.class);
        assertThatThrownBy(other.pollAsync()::join).hasCauseInstanceOf(NodeFailedException.class);
        assertThat(replica.takes).hasValue(0);
    }

    /** The callbacks occupy all threads, so the pool must still be able to grow. */
    @Test
    void callbacksMayAwaitEachOtherDuringClose() throws Exception {
        int many = 4 * Runtime.getRuntime().availableProcessors() + 4;
        var arrived = new CountDownLatch(many);
        List<CompletableFuture<Boolean>> reported = new ArrayList<>();
        for (int i = 0; i < many; i++) {
            reported.add(longPoll().handle((message, error) -> {
                arrived.countDown();
                Threads.waitFor(arrived);
                return true;
            }));
        }
        fixture.close();
        CompletableFuture.allOf(reported.toArray(CompletableFuture[]::new)).get(20, TimeUnit.SECONDS);
    }
}
