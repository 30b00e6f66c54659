package io.raftqueue.internal.http.routes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Limits all scans of a server together to a fifth of one thread's time, so that they leave the processors, the disk
 * and the Raft thread to producers and consumers. Slices run one at a time, in order, and each is followed by a pause
 * in proportion to its duration. However many scans there are, they hold one thread. Thread-safe.
 */
final class ScanThrottle {
    private static final int PAUSE_FACTOR = 4;

    /** A slice that took longer was waiting, as for a leader, rather than working. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Executor blocking;

    /** Completes when the last slice has ended. Never fails. */
    @GuardedBy("this")
    private CompletableFuture<?> turn = CompletableFuture.completedFuture(true);

    private volatile long dueNanos = System.nanoTime();

    ScanThrottle(Executor blocking) {
        this.blocking = blocking;
    }

    synchronized <T> CompletableFuture<T> run(Supplier<T> slice) {
        CompletableFuture<T> result = turn.thenApplyAsync(unused -> runWhenDue(slice), blocking);
        turn = result.handle((value, failure) -> true);
        return result;
    }

    private <T> T runWhenDue(Supplier<T> slice) {
        while (dueNanos - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(dueNanos - System.nanoTime());
        }
        long start = System.nanoTime();
        try {
            return slice.get();
        } finally {
            long end = System.nanoTime();
            dueNanos = end + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (end - start));
        }
    }
}
