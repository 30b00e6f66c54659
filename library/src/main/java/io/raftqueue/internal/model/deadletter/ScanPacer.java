package io.raftqueue.internal.model.deadletter;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Limits the scans on one executor to a fifth of one thread's time, so that they leave the processors, the disk and the
 * Raft thread to producers and consumers. Slices run one at a time, and each is followed by a pause in proportion to its
 * duration. However many scans there are, they hold one thread. A slice gets a condition that is true while it has time
 * left. Thread-safe.
 */
public final class ScanPacer {
    private static final int PAUSE_FACTOR = 4;

    /** A slice that took longer was waiting, as for a leader, rather than working. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Clock clock;
    private final Executor blocking;
    private final long sliceNanos;
    private final Semaphore idle = new Semaphore(1);

    /** Completes when the last submitted slice has ended. Never fails. */
    @GuardedBy("this")
    private CompletableFuture<?> turn = CompletableFuture.completedFuture(true);

    private volatile long dueNanos;

    public ScanPacer(Clock clock, Executor blocking, Duration slice) {
        this.clock = clock;
        this.blocking = blocking;
        this.sliceNanos = slice.toNanos();
        this.dueNanos = clock.nanoTime();
    }

    /** Runs a slice after those that were submitted before it. */
    public synchronized <T> CompletableFuture<T> submit(Function<BooleanSupplier, T> slice) {
        CompletableFuture<T> result = turn.thenApplyAsync(
                unused -> {
                    idle.acquireUninterruptibly();
                    return runAndRelease(slice);
                },
                blocking);
        turn = result.handle((value, failure) -> true);
        return result;
    }

    /** Runs a slice unless it would have to wait, so that periodic work does not pile up behind a slow disk. */
    void offer(Consumer<BooleanSupplier> slice) {
        Function<BooleanSupplier, Boolean> withResult = hasTime -> {
            slice.accept(hasTime);
            return true;
        };
        if (idle.availablePermits() > 0) {
            blocking.execute(() -> {
                if (!isPausing() && idle.tryAcquire()) {
                    var unused = runAndRelease(withResult);
                }
            });
        }
    }

    private boolean isPausing() {
        return dueNanos - clock.nanoTime() > 0;
    }

    private <T> T runAndRelease(Function<BooleanSupplier, T> slice) {
        while (isPausing() && !Thread.currentThread().isInterrupted()) {
            clock.parkUntil(dueNanos);
        }
        long start = clock.nanoTime();
        try {
            return slice.apply(() -> clock.nanoTime() - start < sliceNanos);
        } finally {
            long end = clock.nanoTime();
            dueNanos = end + Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * (end - start));
            idle.release();
        }
    }
}
