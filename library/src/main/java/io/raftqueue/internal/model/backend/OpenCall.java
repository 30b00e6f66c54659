package io.raftqueue.internal.model.backend;

import io.raftqueue.ErrorCause;
import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.text.TimeText;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pending call. The Raft thread starts it, unless its deadline passes first: then it never starts, and can safely
 * fail as "not applied".
 *
 * <p>An admitted call holds a share of the limits of {@link OpenCalls}, and releases it when it leaves its queue: by
 * {@link #begin}, {@link #reject} or {@link #discardIfDone}. A timeout releases nothing, because the call stays in
 * memory until then; otherwise a stalled thread would accumulate calls without limit.
 */
public class OpenCall<T> extends AtomicReference<OpenCall.Stage> {
    public enum Stage {
        /** The Raft thread has not seen it yet. */
        SUBMITTED,
        /** Queued on the Raft thread until it can start. */
        WAITING,
        /** Started, and may be applied. */
        IN_FLIGHT,
        /** Failed or cancelled before it started. */
        ABORTED
    }

    private static final long serialVersionUID = 1L;
    private static final Logger LOG = LoggerFactory.getLogger(OpenCall.class);

    public final transient CompletableFuture<T> caller;
    /** Receives the result, or null, if the caller has cancelled or has been given an unknown outcome. */
    private final transient Consumer<@Nullable T> late;

    public final int size;
    /** The heap bytes that it uses while queued; 0 if negligible. */
    public final long heap;

    final boolean mutates;
    public final long since;
    public final long deadline;

    /** Whether it is part of an early lease that will still follow the sends that are submitted now: see {@link EarlyLeases}. */
    public volatile boolean trailsSends;

    // Confined to the thread that has the call in its queue.
    private transient @Nullable OpenCalls owner;
    private boolean holdsShare;

    /** Creates a call whose heap usage is negligible. */
    public OpenCall(
            CompletableFuture<T> caller,
            Consumer<@Nullable T> late,
            int size,
            boolean mutates,
            long deadline,
            long since) {
        this(caller, late, size, 0, mutates, deadline, since);
    }

    /**
     * @param size its size in bytes while queued
     * @param heap the heap bytes that it uses while queued; 0 if negligible
     * @param mutates whether it may change the state once started
     */
    protected OpenCall(
            CompletableFuture<T> caller,
            Consumer<@Nullable T> late,
            int size,
            long heap,
            boolean mutates,
            long deadline,
            long since) {
        super(Stage.SUBMITTED);
        this.caller = caller;
        this.late = late;
        this.size = size;
        this.heap = heap;
        this.mutates = mutates;
        this.deadline = deadline;
        this.since = since;
    }

    /** Whether it carries messages, results, progress or an error text. The answer never changes. */
    protected boolean hasBodies() {
        return false;
    }

    /** Called by {@link OpenCalls}, which has counted this call. */
    void admittedBy(OpenCalls calls) {
        owner = calls;
        holdsShare = true;
    }

    void listAgain() {
        if (owner != null) {
            owner.list(this);
        }
    }

    private void releaseShare() {
        if (holdsShare && owner != null) {
            holdsShare = false;
            owner.release(this);
        }
    }

    /** Marks the call as queued. Returns false if it has already failed. */
    public boolean enqueue() {
        return compareAndSet(Stage.SUBMITTED, Stage.WAITING);
    }

    /** Requeues a call that started but was certainly not applied. Returns false if it is no longer in flight. */
    public boolean requeue() {
        if (!compareAndSet(Stage.IN_FLIGHT, Stage.WAITING)) {
            return false;
        }
        if (owner != null) {
            owner.reacquire(this);
            holdsShare = true;
        }
        return true;
    }

    /** Fails a call that leaves its queue without having started. */
    public void reject(RuntimeException cause) {
        releaseShare();
        enqueue();
        abort(Stage.WAITING, cause);
    }

    /** Returns whether this queued call is already done. If so, the caller must remove it from its queue. */
    public boolean discardIfDone() {
        return isDone() && !begin();
    }

    /** Fails the call if it is still in stage {@code from}. */
    boolean abort(Stage from, RuntimeException cause) {
        if (!compareAndSet(from, Stage.ABORTED)) {
            return false;
        }
        fail(cause);
        return true;
    }

    /** Fails a call that was not applied and never will be. */
    public void fail(RuntimeException cause) {
        if (!caller.completeExceptionally(cause)) {
            completeLate(null);
        }
    }

    /**
     * Delivers the result of a call whose caller no longer waits. An exception from the callback does not fail the
     * node.
     */
    public void completeLate(@Nullable T result) {
        try {
            late.accept(result);
        } catch (RuntimeException | Error e) {
            if (!Supervisor.handlesOnThisThread(e)) {
                LOG.error("the callback for a late result failed", e);
            }
        }
    }

    /** Starts the call. Returns false if it has timed out or was cancelled. */
    public boolean begin() {
        releaseShare();
        enqueue();
        if (!caller.isDone()) {
            // From here on a timeout reports an unknown outcome, so the call must be sent.
            return compareAndSet(Stage.WAITING, Stage.IN_FLIGHT);
        }
        if (compareAndSet(Stage.WAITING, Stage.ABORTED)) {
            completeLate(null);
        }
        return false;
    }

    /**
     * Like {@link #begin}, but runs no callback, so it may be called under a lock. If it returns false, the call stays
     * queued until {@link #discardIfDone}.
     */
    public boolean tryBegin() {
        if (caller.isDone() || !compareAndSet(Stage.WAITING, Stage.IN_FLIGHT)) {
            return false;
        }
        releaseShare();
        return true;
    }

    /** Whether the call has completed, failed or been cancelled. */
    public boolean isDone() {
        return caller.isDone() || get() == Stage.ABORTED;
    }

    /** Creates a read-only call. */
    public static <T> OpenCall<T> read(CompletableFuture<T> caller, long deadline, long since) {
        return new OpenCall<>(caller, ignored -> {}, 0, false, deadline, since);
    }

    /** The exception for a call whose deadline passed while it was queued. */
    protected RuntimeException timedOutInQueue(ErrorCause cause, long now, String nodeState) {
        return new NoLeaderException(
                cause, "not applied: no leader took it within " + elapsed(now) + "; retry is safe (" + nodeState + ")");
    }

    public final String elapsed(long now) {
        return TimeText.rounded(TimeUnit.NANOSECONDS.toMillis(now - since));
    }
}
