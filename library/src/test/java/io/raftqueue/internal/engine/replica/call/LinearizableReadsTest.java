package io.raftqueue.internal.engine.replica.call;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.internal.model.backend.OpenCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests reads that wait for all previously acknowledged writes. */
@Tag("deterministic")
class LinearizableReadsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final List<Long> requested = new ArrayList<>();
    private final List<Long> cancelled = new ArrayList<>();
    private final OpenCalls calls = new OpenCalls("node01", new HeapBudget(1L << 40).share(), () -> {});
    private final LinearizableReads reads =
            new LinearizableReads(requested::add, cancelled::add, () -> false, Runnable::run);

    private CompletableFuture<Void> read() {
        CompletableFuture<Void> caller = new CompletableFuture<>();
        OpenCall<Void> call = OpenCall.read(caller, SECOND, 0);
        calls.admit(call);
        reads.add(call);
        return caller;
    }

    @Test
    void concurrentReadsShareRequestAndWaitForApply() {
        CompletableFuture<Void> first = read();
        CompletableFuture<Void> second = read();
        reads.pump();
        assertThat(requested).containsExactly(1L);
        reads.onReadIndex(1, 10, 9);
        reads.onApplied(9);
        assertThat(first).isNotDone();
        reads.onApplied(10);
        assertThat(first).isCompleted();
        assertThat(second).isCompleted();
    }

    @Test
    void laterReadIsNotServedByEarlierRequest() {
        read();
        reads.pump();
        CompletableFuture<Void> later = read();
        reads.onReadIndex(1, 10, 10);
        assertThat(later).isNotDone();
        reads.pump();
        assertThat(requested).containsExactly(1L, 2L);
        reads.onReadIndex(2, 10, 10);
        assertThat(later).isCompleted();
    }

    @Test
    void withoutLeaderRequestsAreBoundedAndReadsTimeOut() {
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            all.add(read());
            reads.pump();
        }
        assertThat(requested).hasSize(4);
        calls.tick(SECOND, () -> "the state");
        reads.tick();
        assertThat(all)
                .allSatisfy(f -> assertThat(failureOf(f))
                        .isInstanceOf(NoLeaderException.class)
                        .hasMessageContaining("within 1s"));
        assertThat(cancelled).containsExactlyElementsOf(requested);
        reads.onReadIndex(1, 10, 10); // a late response with no waiting reads
    }

    @Test
    void cancelledReadDoesNotAffectOthers() {
        CompletableFuture<Void> abandoned = read();
        CompletableFuture<Void> remaining = read();
        reads.pump();
        abandoned.cancel(false);
        reads.tick();
        assertThat(cancelled).isEmpty();
        reads.onReadIndex(1, 3, 3);
        assertThat(remaining).isCompleted();
    }

    @Test
    void requestsAreResentAndCloseFailsAllReads() {
        CompletableFuture<Void> inFlight = read();
        reads.pump();
        CompletableFuture<Void> queued = read();
        reads.retryPending();
        assertThat(requested).containsExactly(1L, 1L);
        reads.close(() -> new ClosedException("closed"));
        assertThat(failureOf(inFlight)).isInstanceOf(ClosedException.class);
        assertThat(failureOf(queued)).isInstanceOf(ClosedException.class);
    }

    @Test
    void pendingReadsAreBounded() {
        for (int i = 0; i < 4; i++) {
            read();
            reads.pump();
        }
        List<CompletableFuture<Void>> waiting = new ArrayList<>();
        for (int i = 0; i < OpenCalls.MAX_WAITING / 8 * 9; i++) {
            waiting.add(read());
        }
        assertThat(failureOf(read())).isInstanceOf(OverloadedException.class);
        assertThat(waiting).noneMatch(CompletableFuture::isDone);
    }
}
