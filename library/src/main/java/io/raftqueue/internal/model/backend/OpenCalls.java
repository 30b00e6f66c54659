package io.raftqueue.internal.model.backend;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.model.backend.OpenCall.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/**
 * The pending calls of this node. Their number is limited, because asynchronous callers could otherwise exhaust the
 * heap. Each call times out at its deadline, even if the Raft thread is blocked. Thread-safe.
 */
public final class OpenCalls {
    /** The number of queued calls from which sends are rejected. */
    public static final int MAX_WAITING = 100_000;

    /** The calls that add nothing to the state, such as acks and takes, may exceed both limits by this part. */
    private static final int RESERVE_DIVISOR = 8;

    /** The heap that one of those calls takes while it waits, besides its encoded size. */
    private static final long SMALL_CALL_BYTES = 400;

    static final long MAX_WAITING_BYTES = MemoryLimits.WAITING_CALLS;
    private static final long ONE_CALL = 1L << 40;

    /** A completed call is kept this long after its deadline for its derived futures, whose threads may be blocked. */
    private static final long KEEP_COMPLETED_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The thread that aborts a call completes it well within this time, unless it runs out of memory. */
    private static final long ABORT_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final String node;
    private final HeapShare heap;
    private final Runnable needsTicks;
    private final LongFunction<ErrorCode> timeoutCode;
    private final Queue<OpenCall<?>> open = new ConcurrentLinkedQueue<>();
    /** The waiting calls: {@link #ONE_CALL} for each, plus its bytes, so that both change in one step. */
    private final AtomicLong waiting = new AtomicLong();

    /** The heap of the waiting calls that add nothing to the state. */
    private final AtomicLong smallCallBytes = new AtomicLong();

    /** Likewise of those with bodies, such as results. They have their own reserve, so that plain acks are still admitted. */
    private final AtomicLong resultCallBytes = new AtomicLong();

    /**
     * @param heap accounts for the heap usage of queued calls
     * @param needsTicks called after each change that {@link #tick} has to follow up
     */
    public OpenCalls(String node, HeapShare heap, Runnable needsTicks) {
        this(node, heap, needsTicks, since -> ErrorCode.NO_LEADER);
    }

    /**
     * @param needsTicks called after each change that {@link #tick} has to follow up
     * @param timeoutCode see {@link QueueBackend#timeoutCode}
     */
    public OpenCalls(String node, HeapShare heap, Runnable needsTicks, LongFunction<ErrorCode> timeoutCode) {
        this.timeoutCode = timeoutCode;
        this.needsTicks = needsTicks;
        this.node = node;
        this.heap = heap;
    }

    /**
     * Admits the call and counts it until it leaves its queue. Fails it and returns false if too much is queued or the
     * heap has no capacity for it.
     */
    public boolean admit(OpenCall<?> call) {
        if (!(call.heap > 0 ? heap.tryReserve(call.heap) : tryReserveSmallCall(call))) {
            call.caller.completeExceptionally(new OverloadedException(
                    "not applied: requests in flight and messages that wait take three quarters of the "
                            + "heap of node " + node
                            + ", and this one would take "
                            + (Math.max(call.heap, call.size) >> 10)
                            + " KiB; retry later, in smaller parts, or give the node more heap"));
            return false;
        }
        long all = waiting.addAndGet(ONE_CALL + call.size);
        long calls = all / ONE_CALL;
        long bytes = all % ONE_CALL;
        if (calls > limitFor(call, MAX_WAITING) || bytes > limitFor(call, MAX_WAITING_BYTES)) {
            release(call);
            call.caller.completeExceptionally(new OverloadedException("not applied: " + calls + " requests with "
                    + bytes + " bytes already wait on node " + node + "; retry later"));
            return false;
        }
        call.admittedBy(this);
        list(call);
        return true;
    }

    private boolean tryReserveSmallCall(OpenCall<?> call) {
        MemoryLimits limits = heap.budget().limits();
        long reserve = call.hasBodies() ? limits.callsWithBodiesInFullHeap() : limits.callsInFullHeap();
        if (accountOf(call).get() >= reserve && heap.budget().free() <= 0) {
            return false;
        }
        charge(call, 1);
        return true;
    }

    private AtomicLong accountOf(OpenCall<?> call) {
        return call.hasBodies() ? resultCallBytes : smallCallBytes;
    }

    private void charge(OpenCall<?> call, int sign) {
        if (call.heap > 0) {
            heap.add(sign * call.heap);
        } else {
            long bytes = sign * (SMALL_CALL_BYTES + (long) call.size);
            accountOf(call).addAndGet(bytes);
            heap.add(bytes);
        }
    }

    /** Queues must drain while sends fill the limit. */
    private static long limitFor(OpenCall<?> call, long limit) {
        return call.heap > 0 ? limit : limit + limit / RESERVE_DIVISOR;
    }

    void list(OpenCall<?> call) {
        open.add(call);
        needsTicks.run();
    }

    /** Whether {@link #tick} has nothing to do. */
    public boolean isEmpty() {
        return open.isEmpty();
    }

    private static boolean tryUnlist(OpenCall<?> call) {
        return call.caller.isDone() && (!(call.caller instanceof CallFuture<?> future) || future.tryUnlist(call));
    }

    void reacquire(OpenCall<?> call) {
        waiting.addAndGet(ONE_CALL + call.size);
        charge(call, 1);
    }

    void release(OpenCall<?> call) {
        waiting.addAndGet(-ONE_CALL - call.size);
        charge(call, -1);
    }

    /**
     * Fails the calls whose deadline has passed.
     *
     * @param state describes this node, for error messages
     */
    public void tick(long now, Supplier<String> state) {
        List<OpenCall<?>> overdue = new ArrayList<>();
        open.removeIf(call -> {
            if (call.caller.isDone()) {
                return tryUnlist(call) || now - call.deadline >= KEEP_COMPLETED_NANOS;
            } else if (now - call.deadline >= 0) {
                overdue.add(call); // and stays, in case failing it runs out of memory
            }
            return false;
        });
        if (!overdue.isEmpty()) {
            String text = state.get();
            overdue.forEach(call -> timeOut(call, now, text));
        }
    }

    /** Fails the futures that the outcome of a completed call has not reached: see {@link CallFuture}. */
    public void failLostCompletions(String incident) {
        for (OpenCall<?> call : open) {
            if (call.caller instanceof CallFuture<?> future && future.isDone()) {
                future.failDerived(() -> new OutcomeUnknownException("outcome unknown: the JVM of " + node + " "
                        + incident + " while the result was delivered; it may have been applied"));
            }
        }
    }

    /** Fails all remaining calls at shutdown, such as the one whose task terminated the Raft thread. */
    public void close(Supplier<? extends RuntimeException> notApplied) {
        failAll(notApplied, "stopped");
        open.removeIf(OpenCalls::tryUnlist);
    }

    /**
     * Fails all calls that are not done.
     *
     * @param event what happened to the node, for calls that may have been applied
     */
    public void failAll(Supplier<? extends RuntimeException> notApplied, String event) {
        for (OpenCall<?> call : open) {
            if (!call.caller.isDone()) {
                fail(call, notApplied.get(), event);
            }
        }
    }

    private void fail(OpenCall<?> call, RuntimeException notApplied, String event) {
        // The Raft thread may still be running, and must not start a call that failed as "not applied".
        if (call.abort(Stage.SUBMITTED, notApplied) || call.abort(Stage.WAITING, notApplied)) {
            return;
        }
        Stage stage = call.get();
        if (stage == Stage.WAITING) { // a client has just requeued it
            fail(call, notApplied, event);
        } else {
            call.caller.completeExceptionally(
                    call.mutates && stage == Stage.IN_FLIGHT
                            ? new OutcomeUnknownException("outcome unknown: " + node + " " + event
                                    + " before it was confirmed; it may have been applied, or may still be")
                            : notApplied);
        }
    }

    private void timeOut(OpenCall<?> call, long now, String state) {
        String within = " within " + call.elapsed(now);
        ErrorCause cause = ErrorCause.of(timeoutCode.apply(call.since));
        boolean aborted = call.abort(
                        Stage.SUBMITTED,
                        new NoLeaderException(
                                ErrorCause.of(ErrorCode.STALLED),
                                "not applied: " + node + " did not get to this request" + within
                                        + ": its disk is not responding, or the machine is overloaded; try another "
                                        + "node, retry is safe"))
                || (call.get() == Stage.WAITING && call.abort(Stage.WAITING, call.timedOutInQueue(cause, now, state)));
        Stage stage = aborted ? Stage.ABORTED : call.get();
        if (stage == Stage.WAITING) { // a client has just requeued it
            timeOut(call, now, state);
        } else if (stage == Stage.ABORTED && !aborted && now - call.deadline >= ABORT_GRACE_NANOS) {
            call.caller.completeExceptionally(call.timedOutInQueue(cause, now, state));
        } else if (stage == Stage.IN_FLIGHT) {
            call.caller.completeExceptionally(
                    call.mutates
                            ? new OutcomeUnknownException(
                                    "outcome unknown: it was submitted, but no majority confirmed it" + within
                                            + "; it may have been applied, or may still be (" + state + ")")
                            : new NoLeaderException(
                                    cause,
                                    "no leader confirmed by a majority answered this read" + within
                                            + "; nothing was changed, retry is safe (" + state + ")"));
        }
    }
}
