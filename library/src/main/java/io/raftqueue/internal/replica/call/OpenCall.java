package io.raftqueue.internal.replica.call;

import io.raftqueue.NoLeaderException;
import io.raftqueue.internal.text.TimeText;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A caller's request. The raft thread begins it, unless its deadline passes first: then it never begins, and its caller
 * can be told that it was surely not applied.
 *
 * <p>An admitted call holds a share of the limits of {@link OpenCalls}, and releases it when it leaves its queue: by
 * {@link #begin}, {@link #refuse} or {@link #discardIfOver}. A passed deadline releases nothing, because the call stays
 * in memory until then; otherwise a stalled thread would collect calls without limit.
 */
public class OpenCall<T> extends AtomicReference<OpenCall.Stage> {
    public enum Stage {
        /** The raft thread has not seen it yet. */
        HANDED_IN,
        /** The raft thread keeps it until it can begin. */
        WAITING,
        /** It began, and may be applied. */
        UNDER_WAY,
        /** It ended before it began. */
        OVER
    }

    private static final long serialVersionUID = 1L;
    private static final Logger LOG = LoggerFactory.getLogger(OpenCall.class);

    public final transient CompletableFuture<T> caller;
    /** Receives the result, or null, when the caller has gone or was told that the outcome is unknown. */
    private final transient Consumer<@Nullable T> late;

    public final int size;
    /** What it takes of the heap while it waits; 0 if that is little. */
    final long heap;

    final boolean changes;
    public final long since;
    public final long deadline;

    // Confined to the thread that has the call in its queue.
    private transient @Nullable OpenCalls owner;
    private boolean holdsShare;

    /** A call that takes little of the heap. */
    public OpenCall(
            CompletableFuture<T> caller,
            Consumer<@Nullable T> late,
            int size,
            boolean changes,
            long deadline,
            long since) {
        this(caller, late, size, 0, changes, deadline, since);
    }

    /**
     * @param size bytes that it occupies while it waits
     * @param heap what it takes of the heap while it waits; 0 if that is little
     * @param changes whether it may change anything once it has begun
     */
    protected OpenCall(
            CompletableFuture<T> caller,
            Consumer<@Nullable T> late,
            int size,
            long heap,
            boolean changes,
            long deadline,
            long since) {
        super(Stage.HANDED_IN);
        this.caller = caller;
        this.late = late;
        this.size = size;
        this.heap = heap;
        this.changes = changes;
        this.deadline = deadline;
        this.since = since;
    }

    /** Called by {@link OpenCalls}, which has counted this call. */
    void admittedBy(OpenCalls calls) {
        owner = calls;
        holdsShare = true;
    }

    private void releaseShare() {
        if (holdsShare && owner != null) {
            holdsShare = false;
            owner.release(this);
        }
    }

    /** Notes that the call is in the queue from which it will begin; false when it has ended. */
    public boolean enqueue() {
        return compareAndSet(Stage.HANDED_IN, Stage.WAITING);
    }

    /** Lets a call wait again that began but was surely not applied; false when it has ended. */
    public boolean requeue() {
        if (!compareAndSet(Stage.UNDER_WAY, Stage.WAITING)) {
            return false;
        }
        if (owner != null) {
            owner.reacquire(this);
            holdsShare = true;
        }
        return true;
    }

    /** Fails a call that leaves its queue without having begun. */
    public void refuse(RuntimeException why) {
        releaseShare();
        enqueue();
        end(Stage.WAITING, why);
    }

    /** Whether nobody waits for this queued call any more. If so, the caller must remove it from its queue. */
    public boolean discardIfOver() {
        return isOver() && !begin();
    }

    /** Fails the call if it is still in stage {@code from}. */
    boolean end(Stage from, RuntimeException why) {
        if (!compareAndSet(from, Stage.OVER)) {
            return false;
        }
        fail(why);
        return true;
    }

    /** Fails a call that was not applied and never will be. */
    public void fail(RuntimeException why) {
        if (!caller.completeExceptionally(why)) {
            completeLate(null);
        }
    }

    /** Passes on the result of a call whose caller no longer waits. An exception there is no failure of this node. */
    public void completeLate(@Nullable T result) {
        try {
            late.accept(result);
        } catch (RuntimeException | Error e) {
            LOG.error("the callback for a late answer failed", e);
        }
    }

    /** Begins the call; false when its deadline has passed or its caller has gone. */
    public boolean begin() {
        releaseShare();
        enqueue();
        if (!caller.isDone()) {
            // From here on its deadline reports an unknown outcome, so the call must be sent.
            return compareAndSet(Stage.WAITING, Stage.UNDER_WAY);
        }
        if (compareAndSet(Stage.WAITING, Stage.OVER)) {
            completeLate(null);
        }
        return false;
    }

    /** Whether nobody waits for it any more. */
    public boolean isOver() {
        return caller.isDone() || get() == Stage.OVER;
    }

    /** A call that changes nothing. */
    public static <T> OpenCall<T> read(CompletableFuture<T> caller, long deadline, long since) {
        return new OpenCall<>(caller, ignored -> {}, 0, false, deadline, since);
    }

    /** The exception for a call whose deadline passed while it was queued. */
    RuntimeException timedOutInQueue(long now, String situation) {
        return new NoLeaderException(
                "not applied: no leader took it within " + elapsed(now) + "; retry is safe (" + situation + ")");
    }

    String elapsed(long now) {
        return TimeText.about(TimeUnit.NANOSECONDS.toMillis(now - since));
    }
}
