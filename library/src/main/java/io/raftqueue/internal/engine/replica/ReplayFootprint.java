package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.heap.JvmHeap;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.QueueState;

/**
 * Tracks the heap that the stored state takes while a starting member rebuilds it, so that an {@link OutOfMemoryError}
 * can be reported with the heap that is needed. It uses the state's own accounting, because a measurement needs a full
 * collection, which the JVM may skip. Owned by the Raft thread.
 */
final class ReplayFootprint {
    /** A state below this fraction of the heap is not the reason why the heap is full. */
    private static final int MIN_BLAMED_DIVISOR = 8;

    private final CurrentState current;

    /** The last entry that was stored before this start. */
    private final long lastStored;

    private final long maxHeap = JvmHeap.max();
    private final HeapForecast forecast;
    /** Replaces a state that has filled the heap, when nothing can be allocated. */
    private final QueueState emptyState = new QueueState();

    private long appliedIndex;
    /** The heap bytes of the state at {@link #appliedIndex}; 0 once that is beyond the stored entries. */
    private long stateBytes;

    // The state from which the replay began.
    private long baseIndex;
    private long baseBytes;

    ReplayFootprint(SegmentedLog log, CurrentState current) {
        this.current = current;
        this.lastStored = log.lastIndex();
        this.forecast = new HeapForecast("the log", log.snapshotIndex(), lastStored);
    }

    void onStateReplaced() {
        measure();
        baseIndex = appliedIndex;
        baseBytes = stateBytes;
    }

    void onEntryApplied() {
        measure();
        forecast.onProgress(appliedIndex);
    }

    private void measure() {
        QueueState state = current.get();
        appliedIndex = state.appliedIndex();
        stateBytes = appliedIndex > lastStored
                ? 0
                : state.heapUsage().total() + state.outcomeBudget().heapBytes();
    }

    /**
     * Returns the cause to report for a fatal error. If the stored state has filled the heap, every restart with this
     * heap would fail too: then the state is discarded, and the cause says how much heap it needs.
     */
    Throwable explain(Throwable failure) {
        if (failure instanceof VirtualMachineError
                && !current.hasReplayedLog()
                && stateBytes > maxHeap / MIN_BLAMED_DIVISOR) {
            // The JDK wraps the error in an InternalError if it strikes while a message digest is created.
            for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
                if (cause instanceof OutOfMemoryError full) {
                    current.replace(emptyState);
                    return forecast.failure(appliedIndex, expectedBytes(), Math.max(0, maxHeap - stateBytes), full);
                }
            }
        }
        return failure;
    }

    /** Assumes that the remaining entries add as much as those that were replayed. */
    private long expectedBytes() {
        long replayed = Math.max(1, appliedIndex - baseIndex);
        return stateBytes + HeapForecast.furtherGrowth(stateBytes - baseBytes, replayed, lastStored - appliedIndex);
    }
}
