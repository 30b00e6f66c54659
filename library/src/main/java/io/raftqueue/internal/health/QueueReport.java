package io.raftqueue.internal.health;

import io.raftqueue.QueueStats;
import io.raftqueue.internal.spi.InternalNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The problems of some queues at one moment, given which of them are topics, subscribers or dead-letter queues of the others. */
public final class QueueReport {
    private final InternalNode node;
    private final QueueDiagnostics diagnostics;
    private final boolean hasLeader;
    private final List<QueueStats> queues;
    private final TopicHealth topics;
    private final Map<String, Long> moved = new HashMap<>();
    private final Set<String> holders = new HashSet<>();

    QueueReport(
            InternalNode node,
            QueueDiagnostics diagnostics,
            boolean hasLeader,
            List<QueueStats> queues,
            Predicate<String> visible) {
        this.node = node;
        this.diagnostics = diagnostics;
        this.hasLeader = hasLeader;
        this.queues = queues;
        this.topics = TopicHealth.of(node, queues);
        for (QueueStats queue : queues) {
            String holder = queue.settings().deadLetterQueue();
            long count = holder == null ? 0 : node.countMoved(queue);
            if (holder != null && count > 0) {
                holders.add(holder);
                moved.put(queue.name(), visible.test(holder) ? count : 0);
            }
        }
    }

    public TopicHealth topics() {
        return topics;
    }

    /** Returns how many dead letters of a queue wait in its dead-letter queue, or 0 if the caller may not browse that. */
    public long moved(QueueStats queue) {
        return moved.getOrDefault(queue.name(), 0L);
    }

    /** Returns a few issues: queues with the same problem share one, and only the largest are named. */
    public List<HealthIssue> summary() {
        return issues(queues, topics);
    }

    List<HealthIssue> issuesOf(QueueStats queue) {
        return issues(List.of(queue), topics.only(queue));
    }

    private List<HealthIssue> issues(List<QueueStats> selected, TopicHealth theirTopics) {
        // Without a leader nothing can be consumed or acknowledged, and a dead-letter queue needs no consumers.
        var issues = new ArrayList<>(QueueHealth.of(
                selected,
                queue -> !hasLeader || holders.contains(queue.name()) ? Duration.ZERO : diagnostics.idleTime(queue),
                diagnostics::of,
                queue -> node.refusesSends(queue.name()),
                node.load()::usage,
                theirTopics));
        issues.removeIf(issue -> !hasLeader && issue.kind().equals(QueueHealth.HANDLER_HANGS));
        issues.addAll(QueueHealth.ofDeadLetterQueues(selected, this::moved, node::queueStats));
        return issues;
    }
}
