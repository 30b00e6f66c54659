package io.raftqueue.internal.replica.status;

import io.raftqueue.NodeStatus;
import io.raftqueue.Role;
import io.raftqueue.internal.queue.QueueFigures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs on the leader when a queue has new dead letters, whatever made them: a worker anywhere, a lease that ran out, or a
 * time to live. It is one line a minute for a queue, however many there are. For one thread.
 */
public final class DeadLetterNews {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterNews.class);
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** @param told how many there had been, ever, when that was logged last */
    private record Seen(long uid, long told, long quietUntil) {}

    private final Map<String, Seen> seen = new HashMap<>();
    private boolean leads;

    public void look(NodeStatus status, List<QueueFigures> queues, long now) {
        // A new leader does not tell of what was before it.
        boolean led = leads;
        leads = status.ready() && status.role() == Role.LEADER;
        seen.keySet().retainAll(queues.stream().map(QueueFigures::name).collect(Collectors.toSet()));
        for (QueueFigures queue : queues) {
            long all = queue.deliveries().setAside();
            Seen before = seen.get(queue.name());
            if (before == null || before.uid() != queue.uid() || !led) {
                before = new Seen(queue.uid(), led ? 0 : all, now);
            }
            long more = all - before.told();
            if (leads && more > 0 && now - before.quietUntil() >= 0) {
                LOG.warn(
                        "queue {} has {} new dead letter{}, and {} in all: GET /queues/{}/messages?state=dead shows why,"
                                + " and so does deadLetters()",
                        queue.name(),
                        more,
                        more == 1 ? "" : "s",
                        queue.deliveries().dead(),
                        queue.name());
                before = new Seen(queue.uid(), all, now + MINUTE_NANOS);
            }
            seen.put(queue.name(), before);
        }
    }
}
