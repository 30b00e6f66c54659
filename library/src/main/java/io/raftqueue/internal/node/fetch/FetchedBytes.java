package io.raftqueue.internal.node.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.heap.HeapShare;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that a node uses for fetched messages that have not yet reached their callers. Memory is reserved
 * before each fetch, so slow callers cause backpressure and the messages stay in their queue.
 *
 * <p>The {@link UnsettledMessages} of workers count too, but only against a worker's fetch of large messages. So neither small
 * messages nor a handler's own {@code poll} wait for a handler. Such a fetch also leaves as much free as its queue already
 * holds, up to a quarter of the limit or one message, whichever is more. Otherwise long jobs would stop the other queues,
 * including those whose jobs they await.
 */
public final class FetchedBytes {
    /** A message is large from this payload size on. */
    static final int LARGE_BYTES = 64 << 10;

    /** A wait queue that was denied this many bytes, for large messages or for small ones. */
    private record Denied(WaitingCallers callers, long bytes, boolean large, long sequence) {}

    private final WakeLoop wakeLoop = new WakeLoop(this::wakeWhileMemoryIsFree);
    private final long limit;
    private final HeapShare heap;

    @GuardedBy("this")
    private final Map<WaitingCallers, Denied> waiters = new LinkedHashMap<>();

    @GuardedBy("this")
    private final TreeSet<Denied> smallestFirst = new TreeSet<>(
            Comparator.comparing(Denied::large).thenComparingLong(Denied::bytes).thenComparingLong(Denied::sequence));

    @GuardedBy("this")
    private long denials;

    @GuardedBy("this")
    private long used;

    /** The bytes of the {@link UnsettledMessages}. */
    @GuardedBy("this")
    private long held;

    public FetchedBytes(long limit, HeapShare heap) {
        this.limit = limit;
        this.heap = heap;
    }

    /**
     * Reserves between {@code min} and {@code max} bytes, leaving half of the free memory to others if possible. If
     * nothing is in use, {@code min} is always granted.
     *
     * @param large whether a worker expects large messages from the fetch
     * @param ownBytes if so, the bytes that its queue holds or is fetching; otherwise 0
     * @return the reserved bytes, or 0 if too little is free; {@code callers} is then notified when memory is released
     */
    synchronized long reserve(long min, long max, boolean large, long ownBytes, WaitingCallers callers) {
        long forOthers = Math.min(ownBytes, Math.max(limit / 4, min));
        if (!fits(min + forOthers, large)) {
            var denied = new Denied(callers, min + forOthers, large, ++denials);
            Denied earlier = waiters.put(callers, denied);
            if (earlier != null) {
                smallestFirst.remove(earlier);
            }
            smallestFirst.add(denied);
            return 0;
        }
        long reserved = Math.min(max, Math.max(min, (free(large) - forOthers) / 2));
        used += reserved;
        heap.add(reserved);
        return reserved;
    }

    @GuardedBy("this")
    private long free(boolean large) {
        return Math.min(limit - used - (large ? held : 0), heap.budget().free());
    }

    @GuardedBy("this")
    private boolean fits(long bytes, boolean large) {
        return used + (large ? held : 0) <= 0 || free(large) >= bytes;
    }

    /** Whether so much is free that a fetch may also reserve memory for messages that are not known to exist. */
    synchronized boolean isPlentiful() {
        return used + held <= free(true);
    }

    /**
     * Whether fetches may wait at a server, which they do without a reservation. Large messages leave half of the limit
     * for those that still arrive while the waits are withdrawn. Reservations do not, because they are mostly unused.
     */
    synchronized boolean hasRoomForWaits() {
        return held < limit / 2 && used + held < limit;
    }

    /** Counts a message that a worker has received. */
    synchronized void hold(long bytes) {
        held += bytes;
    }

    /** Ends a {@link #hold}. Like {@link #release}, it must be called outside the locks of {@link WaitingCallers}. */
    void releaseHeld(long bytes) {
        synchronized (this) {
            held -= bytes;
        }
        wakeLoop.run();
    }

    /** Accounts for messages that are already in memory. */
    synchronized void add(long bytes) {
        used += bytes;
        heap.add(bytes);
    }

    /** Must be called outside the locks of {@link WaitingCallers}, because it resumes those that were denied memory. */
    void release(long bytes) {
        synchronized (this) {
            long released = Math.min(bytes, used); // it may have been reserved before a reset
            used -= released;
            heap.add(-released);
            if (waiters.isEmpty()) {
                return;
            }
        }
        wakeLoop.run();
    }

    private void wakeWhileMemoryIsFree() {
        for (Denied next = pollFitting(); next != null; next = pollFitting()) {
            next.callers.reevaluate();
        }
    }

    /** Prefers the oldest waiter, but a large fetch does not hold up small ones. */
    private synchronized @Nullable Denied pollFitting() {
        if (smallestFirst.isEmpty() || !fits(smallestFirst.first().bytes, smallestFirst.first().large)) {
            return null;
        }
        Denied oldest = waiters.values().iterator().next();
        Denied next = fits(oldest.bytes, oldest.large) ? oldest : smallestFirst.first();
        waiters.remove(next.callers);
        smallestFirst.remove(next);
        return next;
    }

    /** Forgets all reservations, because their owners were discarded. */
    synchronized void reset() {
        heap.add(-used);
        used = 0;
        waiters.clear();
        smallestFirst.clear();
    }

    synchronized long used() {
        return used;
    }
}
