package io.raftqueue.internal.model.health;

import io.raftqueue.QueueStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The problems of some queues at one moment, given which of them are topics, subscribers or dead-letter queues of the others. */
public final class QueueReport {
    private final InternalNode node;
    private final QueueDiagnostics diagnostics;
    private final boolean hasLeader;
    private final List<QueueStats> queues;
    private final TopicHealth topics;
    private final Map<String, Long> moved = new HashMap<>();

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
            // The first count starts periodic work, which an empty dead-letter queue does not need.
            QueueStats held = holder == null || !visible.test(holder) ? null : node.queueStats(holder);
            if (held != null && held.depth() + held.delayed() + held.leased() > 0) {
                moved.put(queue.name(), node.countMoved(queue));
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

    /** Without a leader nothing can be consumed, and a dead-letter queue needs no consumers. */
    private Duration idleTime(QueueStats queue) {
        Duration idle = diagnostics.idleTime(queue);
        return hasLeader && QueueHealth.isOverdue(queue, idle) && !diagnostics.holdsDeadLetters(queue)
                ? idle
                : Duration.ZERO;
    }

    private List<HealthIssue> issues(List<QueueStats> selected, TopicHealth theirTopics) {
        var issues = new ArrayList<>(QueueHealth.of(
                selected,
                this::idleTime,
                diagnostics::of,
                queue -> node.refusesSends(queue.name()),
                node.load()::usage,
                theirTopics));
        issues.removeIf(issue -> !hasLeader && issue.kind().equals(QueueHealth.HANDLER_HANGS));
        issues.addAll(QueueHealth.ofDeadLetterQueues(selected, this::moved, node::queueStats));
        return issues;
    }
}
