package io.raftqueue.internal.http.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.base.heap.ShareFactor;
import io.raftqueue.internal.http.Problem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Shares the long polls of one server among the queues, by their number and by their heap. Together they get seven eighths
 * of each limit, so that other requests still pass, and a lone queue gets three quarters. Thread-safe.
 */
final class WaitShares {
    private static final ShareFactor RULE = ConnectionUsage.WAIT_RULE;

    /** Waits are counted in eighths, so that small limits are divided without rounding. */
    private static final long EIGHTHS = 8;

    /** {@link #shed} keeps this part of the limit free, for the queues with few waits. */
    private static final int FREE_DIVISOR = 64;

    /** The waits over several queues share this name, which no queue can have. */
    static final String SEVERAL_QUEUES = "";

    /** One long poll. */
    static final class Wait {
        private final String queue;
        private final long bytes;
        private final Consumer<Problem.Rejection> end;

        /**
         * @param bytes what it holds of the {@link ConnectionMemory}, with its connection
         * @param end ends it early, after which it must still {@link WaitShares#leave}
         */
        Wait(String queue, long bytes, Consumer<Problem.Rejection> end) {
            this.queue = queue;
            this.bytes = bytes;
            this.end = end;
        }
    }

    /** The waits of one queue, the oldest first. */
    private static final class Share {
        final Set<Wait> waits = new LinkedHashSet<>(2);
        long bytes;
    }

    private final long maxEighths;
    private final ConnectionMemory memory;

    @GuardedBy("this")
    private final Map<String, Share> shares = new HashMap<>();

    @GuardedBy("this")
    private int count;

    /** Unlike {@link ConnectionMemory#usedByWaits}, this excludes the waits that were shed and have not left yet. */
    @GuardedBy("this")
    private long bytes;

    WaitShares(int maxRequests, ConnectionMemory memory) {
        this.maxEighths = 7L * maxRequests;
        this.memory = memory;
    }

    /** Adds a wait, or throws the rejection if its queue has used up its share. */
    synchronized void enter(Wait wait) {
        Share share = Objects.requireNonNullElseGet(shares.get(wait.queue), Share::new);
        if (!RULE.allows(EIGHTHS * share.waits.size(), EIGHTHS, maxEighths - EIGHTHS * count)) {
            throw rejection(wait.queue, share, "requests");
        } else if (!RULE.allows(share.bytes, wait.bytes, memory.limitOfWaits() - bytes)) {
            throw rejection(wait.queue, share, "heap");
        }
        shares.put(wait.queue, share);
        share.waits.add(wait);
        share.bytes += wait.bytes;
        count++;
        bytes += wait.bytes;
        memory.assignToWaits(wait.bytes);
    }

    /** Must be called once for each wait that has entered. */
    synchronized void leave(Wait wait) {
        remove(wait);
        memory.assignToWaits(-wait.bytes);
    }

    @GuardedBy("this")
    private void remove(Wait wait) {
        Share share = shares.get(wait.queue);
        if (share != null && share.waits.remove(wait)) {
            share.bytes -= wait.bytes;
            count--;
            bytes -= wait.bytes;
            if (share.waits.isEmpty()) {
                shares.remove(wait.queue);
            }
        }
    }

    /** Ends waits of the queues that hold the most, if the heap that they were given is now needed otherwise. */
    void shed() {
        removeExcess().forEach(Runnable::run);
    }

    private synchronized List<Runnable> removeExcess() {
        long target = memory.limitOfWaits() / FREE_DIVISOR * (FREE_DIVISOR - 1);
        if (bytes <= target) {
            return List.of();
        }
        var largest = new PriorityQueue<Share>(Comparator.comparingLong(share -> -share.bytes));
        largest.addAll(shares.values());
        var endings = new ArrayList<Runnable>();
        var rejections = new HashMap<String, Problem.Rejection>();
        while (bytes > target) {
            Share share = largest.remove();
            Wait oldest = share.waits.iterator().next();
            if (!rejections.containsKey(oldest.queue)) {
                rejections.put(oldest.queue, rejection(oldest.queue, share, "heap"));
            }
            Problem.Rejection rejection = rejections.get(oldest.queue);
            endings.add(() -> oldest.end.accept(rejection));
            remove(oldest);
            largest.add(share);
        }
        return endings;
    }

    @GuardedBy("this")
    private Problem.Rejection rejection(String queue, Share share, String resource) {
        boolean several = queue.equals(SEVERAL_QUEUES);
        return Problem.OVERLOADED.reject(
                ErrorCause.of(ErrorCode.TOO_MANY_WAITS, several ? null : queue),
                "too many requests are waiting for a message on this node: " + share.waits.size() + " of " + count
                        + " wait for " + (several ? "several queues at once" : "queue " + queue)
                        + ", and have used up their share of its " + resource + "; retry later, or use another node");
    }

    synchronized int count() {
        return count;
    }

    int maxCount() {
        return (int) (maxEighths / EIGHTHS);
    }

    synchronized Map<String, Integer> countByQueue() {
        var counts = new HashMap<String, Integer>();
        shares.forEach((queue, share) -> counts.put(queue, share.waits.size()));
        counts.remove(SEVERAL_QUEUES);
        return counts;
    }
}
