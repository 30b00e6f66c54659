package io.raftqueue.internal.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.internal.queue.QueueFigures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs, based on the queue stats, when a full queue starts to reject sends and when it has capacity again: two lines,
 * however many sends are rejected. Not thread-safe.
 */
public final class FullQueues {
    private static final Logger LOG = LoggerFactory.getLogger(FullQueues.class);
    /** Debounces reports: a queue may hover at its limit, accepting a message now and then. */
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);

    private record Seen(long uid, long refused, long refusedAt, boolean told) {}

    private final Map<String, Seen> seen = new HashMap<>();
    private boolean follows;

    public void look(NodeStatus status, List<QueueFigures> queues, long now) {
        // A node that is catching up replays old rejections.
        boolean live = follows && status.ready();
        follows = status.ready();
        seen.keySet().retainAll(queues.stream().map(QueueFigures::name).collect(Collectors.toSet()));
        for (QueueFigures queue : queues) {
            Seen before = seen.get(queue.name());
            if (before == null || before.uid() != queue.uid()) {
                before = new Seen(queue.uid(), live ? 0 : queue.refused(), now, false);
            }
            boolean refuses = live && queue.refused() > before.refused();
            long refusedAt = refuses ? now : before.refusedAt();
            boolean told = before.told();
            if (refuses && !told) {
                told = true;
                LOG.warn(
                        "queue {} is full, and refuses sends: {}; receive or purge some, or raise the limit",
                        queue.name(),
                        queue.load());
            } else if (told && !queue.full() && now - refusedAt >= QUIET_NANOS) {
                told = false;
                LOG.warn("queue {} has capacity again: {}", queue.name(), queue.load());
            }
            seen.put(queue.name(), new Seen(queue.uid(), queue.refused(), refusedAt, told));
        }
    }
}
