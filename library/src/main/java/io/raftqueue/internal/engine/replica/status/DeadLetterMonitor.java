package io.raftqueue.internal.engine.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs on the leader when a queue has new dead letters, whatever the cause: a worker on any node, an expired lease, or
 * a TTL. Writes at most one line per minute and queue. Not thread-safe.
 */
public final class DeadLetterMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterMonitor.class);
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /**
     * @param logged the cumulative number of dead letters at the last log line
     */
    private record Seen(long uid, long logged, long quietUntil) {}

    /** The queues that have ever had a dead letter. */
    private final Map<String, Seen> seen = new HashMap<>();

    /** The queues with dead letters that are yet to be logged. They are checked again even if they do not change. */
    private final Map<String, ReplicatedQueueStats> unlogged = new HashMap<>();

    private boolean isLeader;

    /**
     * Reports new dead letters.
     *
     * @param changed at least the queues that changed since the previous call
     */
    public void check(NodeStatus status, List<ReplicatedQueueStats> changed, long now) {
        // A new leader does not report dead letters from before its term.
        boolean wasLeader = isLeader;
        isLeader = status.ready() && status.role() == Role.LEADER;
        Map<String, ReplicatedQueueStats> due = new TreeMap<>(unlogged);
        unlogged.clear();
        for (ReplicatedQueueStats queue : changed) {
            if (queue.deliveries().deadLettered() > 0 || seen.containsKey(queue.name())) {
                due.put(queue.name(), queue);
            }
        }
        due.values().forEach(queue -> check(queue, wasLeader, now));
    }

    private void check(ReplicatedQueueStats queue, boolean wasLeader, long now) {
        long total = queue.deliveries().deadLettered();
        Seen before = seen.get(queue.name());
        if (before == null || before.uid() != queue.uid() || !wasLeader) {
            before = new Seen(queue.uid(), wasLeader ? 0 : total, now);
        }
        long added = total - before.logged();
        if (isLeader && added > 0 && now - before.quietUntil() >= 0) {
            LOG.warn(
                    "queue {} has {} new dead letter{}{}",
                    queue.name(),
                    added,
                    added == 1 ? "" : "s",
                    whereToLook(queue));
            before = new Seen(queue.uid(), total, now + MINUTE_NANOS);
        } else if (added > 0) {
            unlogged.put(queue.name(), queue);
        }
        seen.put(queue.name(), before);
    }

    public void forget(Predicate<String> deleted) {
        seen.keySet().removeIf(deleted);
        unlogged.keySet().removeIf(deleted);
    }

    private static String whereToLook(ReplicatedQueueStats queue) {
        String target = queue.settings().deadLetterQueue();
        return target != null
                ? "; failed and rejected ones are moved to queue " + target
                        + ", where the header :error shows why, and so does deadLetters().browseMoved"
                : ", and " + queue.deliveries().dead() + " in all: GET /queues/" + queue.name()
                        + "/messages?state=dead shows why, and so does deadLetters()";
    }
}
