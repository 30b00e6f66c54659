package io.raftqueue.internal.http.routes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits all scans of a server together to a fifth of one thread's time, so that they leave the processors, the disk
 * and the Raft thread to producers and consumers. Slices run one at a time, in order, and each is followed by a pause
 * in proportion to its duration. No thread is held during a pause. Thread-safe.
 */
final class ScanThrottle {
    private static final int PAUSE_FACTOR = 4;

    /** A slice that took longer was waiting, as for a leader, rather than working. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Executor blocking;

    /** Completes when the next slice may start. Never fails. */
    @GuardedBy("this")
    private CompletableFuture<?> turn = CompletableFuture.completedFuture(true);

    ScanThrottle(Executor blocking) {
        this.blocking = blocking;
    }

    synchronized <T> CompletableFuture<T> run(Supplier<T> slice) {
        CompletableFuture<Long> started = turn.thenApplyAsync(unused -> System.nanoTime(), blocking);
        CompletableFuture<T> result = started.thenApplyAsync(unused -> slice.get(), blocking);
        turn = result.handle((value, failure) -> System.nanoTime())
                .thenCombine(started, (end, start) -> Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (end - start)))
                .thenCompose(
                        pause -> new CompletableFuture<Boolean>().completeOnTimeout(true, pause, TimeUnit.NANOSECONDS))
                .exceptionally(closed -> true);
        return result;
    }
}
