package io.raftqueue.internal.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs, based on the queue stats, when a full queue starts to reject sends and when it has capacity again: two lines,
 * however many sends are rejected. Not thread-safe.
 */
public final class FullQueueMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(FullQueueMonitor.class);
    /** Debounces reports: a queue may hover at its limit, accepting a message now and then. */
    private static final long DEBOUNCE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Seen(long uid, long rejected, long rejectedAt, boolean logged) {}

    /** The queues that have ever rejected a send. */
    private final Map<String, Seen> seen = new HashMap<>();

    /** The queues whose free capacity is yet to be logged. They are checked again even if they do not change. */
    private final Map<String, ReplicatedQueueStats> recovering = new HashMap<>();

    private boolean wasReady;

    /**
     * Reports the queues that have become full.
     *
     * @param changed at least the queues that changed since the previous call
     */
    public void check(NodeStatus status, List<ReplicatedQueueStats> changed, long now) {
        // A node that is catching up replays old rejections.
        boolean live = wasReady && status.ready();
        wasReady = status.ready();
        Map<String, ReplicatedQueueStats> due = new TreeMap<>(recovering);
        recovering.clear();
        for (ReplicatedQueueStats queue : changed) {
            if (queue.refused() > 0 || seen.containsKey(queue.name())) {
                due.put(queue.name(), queue);
            }
        }
        due.values().forEach(queue -> check(queue, live, now));
    }

    private void check(ReplicatedQueueStats queue, boolean live, long now) {
        Seen before = seen.get(queue.name());
        if (before == null || before.uid() != queue.uid()) {
            before = new Seen(queue.uid(), live ? 0 : queue.refused(), now, false);
        }
        boolean rejecting = live && queue.refused() > before.rejected();
        long rejectedAt = rejecting ? now : before.rejectedAt();
        boolean logged = before.logged();
        if (rejecting && !logged) {
            logged = true;
            LOG.warn(
                    "queue {} is full, and refuses sends: {}; receive or purge some, or raise the limit",
                    queue.name(),
                    queue.describeUsage());
        } else if (logged && !queue.isFull() && now - rejectedAt >= DEBOUNCE_NANOS) {
            logged = false;
            LOG.warn("queue {} has capacity again: {}", queue.name(), queue.describeUsage());
        }
        seen.put(queue.name(), new Seen(queue.uid(), queue.refused(), rejectedAt, logged));
        if (logged && !queue.isFull()) {
            recovering.put(queue.name(), queue);
        }
    }

    public void forget(Predicate<String> deleted) {
        seen.keySet().removeIf(deleted);
        recovering.keySet().removeIf(deleted);
    }
}
