package io.raftqueue.internal.base.heap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.time.Clock;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the large batches in this JVM, from when they are collected until they are applied. Each exists in two copies
 * at times and bypasses the limits of the buffers, so the budget alone would admit too many. A batch that is alone is
 * admitted unless it {@linkplain #isTooLarge is too large} for a node. Thread-safe.
 *
 * <p>{@code sendAll} waits up to its timeout for its turn. Asynchronous sends fail with {@code OverloadedException} instead,
 * and HTTP responds with 429.
 */
public final class LargeBatches {
    /** A batch is large if it exceeds this fraction of the heap. */
    private static final int LARGE_DIVISOR = 32;

    private final MemoryLimits limits;

    @GuardedBy("this")
    private final Set<Batch> inFlight = new HashSet<>();

    LargeBatches(MemoryLimits limits) {
        this.limits = limits;
    }

    private boolean isLarge(long bytes) {
        return bytes > limits.heap() / LARGE_DIVISOR;
    }

    /** Whether a new batch of this size would be admitted now. */
    public boolean admits(long bytes) {
        return !isLarge(bytes) || fits(null, bytes);
    }

    /** Looks for completed batches itself, because a caller may send its next one before a callback has run. */
    private synchronized boolean fits(@Nullable Batch growing, long bytes) {
        inFlight.removeIf(Batch::isDone);
        long used = 0;
        for (Batch batch : inFlight) {
            used += batch.equals(growing) ? 0 : batch.bytes;
        }
        return used == 0 || used + bytes <= limits.largeBatches();
    }

    private synchronized boolean resize(Batch batch, long bytes) {
        inFlight.add(batch);
        boolean interrupted = false;
        try {
            while (!fits(batch, bytes)) {
                Clock clock = batch.clock;
                if (clock == null || batch.deadline - clock.nanoTime() <= 0) {
                    release(batch);
                    return false;
                }
                batch.waits = true;
                if (inFlight.stream().allMatch(other -> other.waits)) {
                    break; // none would ever make room
                }
                try {
                    clock.waitUntil(this, batch.deadline);
                } catch (InterruptedException e) {
                    interrupted = true; // sends are not interruptible
                }
            }
            batch.bytes = bytes;
            return true;
        } finally {
            batch.waits = false;
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private synchronized void release(Batch batch) {
        inFlight.remove(batch);
        notifyAll();
    }

    /** Returns the cause and the remedy for a batch that was not admitted. */
    public String refusal() {
        return "other large batches are in flight, and a heap of " + (limits.heap() >> 20) + " MiB holds only "
                + (limits.largeBatches() >> 20) + " MiB of them at a time; nothing was stored: retry, send batches of"
                + " less than " + ((limits.heap() / LARGE_DIVISOR) >> 10) + " KiB, or give the JVM more heap";
    }

    /** Whether a node in this JVM could not store a batch of this size even if it were alone. */
    public boolean isTooLarge(long bytes) {
        return bytes > limits.largestBatch();
    }

    /** Returns the cause and the remedy for a batch that is too large. */
    public String tooLarge() {
        return "a node with a heap of " + (limits.heap() >> 20) + " MiB accepts at most " + limits.largestBatch()
                + " bytes at once; nothing was stored: split the batch, or give the node more heap";
    }

    /** Starts a batch that never waits. Once it has grown, {@link Batch#holdDuring} must release it. */
    public Batch begin() {
        return new Batch(null, 0);
    }

    /** Starts a batch that waits for room until the deadline. */
    public Batch begin(Clock clock, long deadline) {
        return new Batch(clock, deadline);
    }

    /** One batch. Only one thread grows it. */
    public final class Batch {
        /** Null if the batch never waits. */
        private final @Nullable Clock clock;

        private final long deadline;
        private volatile long bytes;
        private volatile boolean waits;
        private volatile @Nullable CompletableFuture<?> result;

        private Batch(@Nullable Clock clock, long deadline) {
            this.clock = clock;
            this.deadline = deadline;
        }

        /** Returns false if there is no room in time. The batch is then released, so that others succeed. */
        public boolean growTo(long size) {
            return !isLarge(size) || resize(this, size);
        }

        /** Starts the work and returns its future. Releases this batch when the work has completed or thrown. */
        public <T> CompletableFuture<T> holdDuring(Supplier<CompletableFuture<T>> work) {
            CompletableFuture<T> started = null;
            try {
                started = work.get();
                return started;
            } finally {
                result = started;
                if (bytes > 0 && started == null) {
                    release(this);
                } else if (bytes > 0 && started != null) {
                    var unused = started.whenComplete((value, failure) -> release(this));
                }
            }
        }

        private boolean isDone() {
            CompletableFuture<?> started = result;
            return started != null && started.isDone();
        }
    }
}
