package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.model.backend.CallFuture;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** An OutOfMemoryError can drop the task that passes a call's result to its caller, who must not wait forever. */
class LostCompletionTest {
    private final OpenCalls calls = new OpenCalls("node01", new HeapBudget(1L << 40).share(), () -> {});
    private final AtomicBoolean dropped = new AtomicBoolean();

    private CompletableFuture<?> loseCompletion(CompletableFuture<?> call) {
        CompletableFuture<?> caller = Calls.completeOn(call, task -> {
            if (dropped.getAndSet(true)) {
                task.run();
            }
        });
        await().untilTrue(dropped);
        return caller;
    }

    private CompletableFuture<String> completedCall() {
        var call = new CallFuture<String>();
        calls.admit(OpenCall.read(call, 1, 0));
        call.complete("stored");
        return call;
    }

    private static void assertOutcomeUnknown(CompletableFuture<?> caller) {
        assertThat(caller)
                .failsWithin(Duration.ofSeconds(10))
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(OutcomeUnknownException.class)
                .withMessageContaining("ran out of memory");
    }

    @Test
    void callerFailsIfTheNodeStopsBeforeTheRecovery() {
        CompletableFuture<?> caller = loseCompletion(completedCall());

        calls.close(() -> new ClosedException("closed"));
        calls.failLostCompletions("ran out of memory");

        assertOutcomeUnknown(caller);
    }

    @Test
    void callerFailsIfItsCallHadCompletedBeforeItWasAwaited() {
        CompletableFuture<String> call = completedCall();
        calls.tick(0, () -> "leader");
        CompletableFuture<?> caller = loseCompletion(call);

        calls.failLostCompletions("ran out of memory");

        assertOutcomeUnknown(caller);
    }

    @Test
    void callerFailsIfTheNodeIsClosedInsteadOfRecovered() {
        try (RaftNode node = RaftNode.temporary()) {
            closeAfterError(node, node::close);
        }
    }

    @Test
    void callerFailsIfTheClientIsClosedInsteadOfRecovered() {
        try (RaftNode node = RaftNode.temporary();
                var http = Loopback.serve(node);
                var client = Loopback.connect(http.address())) {
            closeAfterError(client.queue("orders", PayloadCodec.string()).node(), client::close);
        }
    }

    private void closeAfterError(RaftNode node, Runnable close) {
        var backend = ((ReplicatedNode) node).backend;
        CompletableFuture<?> caller =
                loseCompletion(backend.readBarrier(backend.clock().nanoTime() + TimeUnit.MINUTES.toNanos(1)));

        backend.supervisor().report(new OutOfMemoryError("injected"));
        close.run();

        assertOutcomeUnknown(caller);
    }
}
