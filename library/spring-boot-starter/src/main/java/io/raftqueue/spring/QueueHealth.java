package io.raftqueue.spring;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.health.HealthIssue;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.QueueMetric;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.outbox.JdbcOutbox;
import io.raftqueue.spring.internal.support.Futures;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Checks the client or node, independently of the health API, which differs between Spring Boot 3 and 4. */
final class QueueHealth {
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);
    private static final long TENANTS_TIMEOUT_MILLIS = 1_000;
    private static final int MAX_NAMED_QUEUES = 10;

    private final QueueProvider provider;
    private final @Nullable InternalNode internal;
    private final QueueConfigurer configurer;

    /** Null for a client, which would need requests, and the role browse. */
    private final @Nullable InternalNode node;

    private final @Nullable HealthMonitor health;

    /** Named as the health statuses of Spring Boot. */
    enum Status {
        UP,
        OUT_OF_SERVICE,
        DOWN
    }

    record Report(Status status, Map<String, Object> details) {}

    QueueHealth(QueueProvider provider, QueueConfigurer configurer) {
        this.provider = provider instanceof RaftNode member ? InternalNode.of(member) : provider;
        this.internal = InternalNode.behind(provider);
        this.configurer = configurer;
        this.node = this.provider instanceof InternalNode own ? own : internal instanceof MemberNode ? internal : null;
        this.health = node == null ? null : HealthMonitor.of(node);
    }

    /** Whether the node has stopped after a fatal error, which only a restart can repair. */
    boolean hasFailed() {
        return provider instanceof RaftNode member && member.status().failed();
    }

    /** Whether this instance would still miss events, because it has not yet asked the cluster for its subscriptions. */
    boolean isSubscribing() {
        return configurer.isSubscribing();
    }

    /** Keeps the diagnoses of a node current, even if it has neither MBeans nor HTTP. Never blocks. */
    void sample() {
        if (health != null) {
            health.tick();
        }
    }

    /** Reads a node's local state, or makes one request for a client. */
    Report check() {
        sample();
        Map<String, Object> details = new LinkedHashMap<>();
        Status status =
                provider instanceof RaftNode member ? checkNode(member.status(), details) : checkClient(details);
        Map<String, String> settings = configurer.refusedSettings();
        if (!settings.isEmpty()) {
            details.put("refusedSettings", settings);
            status = Status.DOWN;
        }
        Map<String, String> subscriptions = configurer.refusedSubscriptions();
        if (!subscriptions.isEmpty()) {
            details.put("refusedSubscriptions", subscriptions);
            status = Status.DOWN;
        }
        List<String> pending = configurer.pendingSubscriptions();
        if (!pending.isEmpty()) { // the status stays, or the rolling upgrade that they wait for would wait for them
            details.put("pendingSubscriptions", pending);
        }
        List<String> differences = configurer.differences();
        if (!differences
                .isEmpty()) { // the status stays, because every rolling update that changes a declaration has some
            details.put("differences", differences);
        }
        List<String> topics = internal == null ? List.of() : internal.topicsWithWorkers();
        if (!topics.isEmpty()) { // the status stays, because they may be draining a queue that was converted
            details.put(
                    "listenersOnTopics",
                    "the listeners of the topics " + topics
                            + " get no new messages: give each a queue of its own, and name the topic in its attribute topic");
        }
        return new Report(status, details);
    }

    /**
     * Adds the node's problems and the outbox, which readiness does not follow: they concern all instances. The
     * problems of the outbox change the status only once they affect a message, because many applications have an outbox that they never use.
     */
    Report check(@Nullable Outbox outbox) {
        Report report = withProblems(check());
        if (!(outbox instanceof JdbcOutbox jdbc)) {
            return report;
        }
        Map<String, Object> details = new LinkedHashMap<>(report.details());
        String problem = jdbc.problem();
        if (problem != null) {
            details.put("outbox", problem);
        }
        Map<String, String> waiting = jdbc.waiting();
        if (!waiting.isEmpty()) {
            details.put("outboxWaiting", waiting);
        }
        return new Report(jdbc.isFailing() ? Status.DOWN : report.status(), details);
    }

    /** The status stays: other queues keep working, and the consumers of this instance may be what drains the queue. */
    private Report withProblems(Report report) {
        InternalNode member = node;
        if (member == null || health == null) {
            return report;
        }

        List<QueueStats> queues = member.queues();
        Map<String, Object> details = new LinkedHashMap<>(report.details());
        List<HealthIssue> summary = health.summary();
        List<String> problems = summary.stream()
                .map(issue -> issue.description() + ". " + issue.remedy())
                .toList();
        if (!problems.isEmpty()) {
            details.put("problems", problems);
        }
        // The summary names only three queues of each problem.
        List<HealthIssue> all = summary.stream().anyMatch(HealthIssue::critical) ? health.all() : List.of();
        addRefusal(details, "refusedLeases", "new leases", queues, affected(all, "leases-refused"));
        addRefusal(
                details,
                "refusedSends",
                "sends with a delay, group, priority, name, tenant or key",
                queues,
                affected(all, "queue-sends-refused"));
        List<String> tenants = refusedTenants(health, queues);
        if (!tenants.isEmpty()) {
            details.put("refusedTenants", tenants);
        }
        return new Report(report.status(), details);
    }

    /** Looks at the longest queues that have tenants. A node that does not answer in time shows that in its status. */
    private static List<String> refusedTenants(HealthMonitor health, List<QueueStats> queues) {
        var lookups = queues.stream()
                .filter(health::usesTenants)
                .sorted(Comparator.comparingLong(queue -> -queue.depth() - queue.delayed()))
                .limit(MAX_NAMED_QUEUES)
                .map(queue -> health.refusedTenants(queue.name()).exceptionally(stopped -> List.of()))
                .toList();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TENANTS_TIMEOUT_MILLIS);
        return lookups.stream()
                .flatMap(lookup -> Futures.getOrElse(lookup, deadline - System.nanoTime(), List.of()).stream())
                .toList();
    }

    private static Set<String> affected(List<HealthIssue> issues, String kind) {
        return issues.stream()
                .filter(issue -> issue.kind().equals(kind))
                .flatMap(issue -> issue.queues().stream())
                .collect(Collectors.toSet());
    }

    private static void addRefusal(
            Map<String, Object> details, String key, String requests, List<QueueStats> queues, Set<String> refused) {
        List<String> names = queues.stream()
                .filter(queue -> refused.contains(queue.name()))
                .sorted(Comparator.comparingLong(
                        queue -> -(queue.depth() + queue.leased() + queue.delayed() + queue.dead())))
                .map(QueueStats::name)
                .toList();
        if (!names.isEmpty()) {
            int named = Math.min(MAX_NAMED_QUEUES, names.size());
            details.put(
                    key,
                    requests + " are refused for lack of heap on " + String.join(", ", names.subList(0, named))
                            + (named < names.size() ? " and " + (names.size() - named) + " more" : "") + ": "
                            + QueueMetric.HEAP_REMEDY);
        }
    }

    private static Status checkNode(NodeStatus node, Map<String, Object> details) {
        details.put("id", node.id());
        details.put("members", node.summary());
        if (!node.ready()) {
            details.put("notReady", node.notReady());
        }
        return node.failed() ? Status.DOWN : node.ready() ? Status.UP : Status.OUT_OF_SERVICE;
    }

    private Status checkClient(Map<String, Object> details) {
        try {
            provider.awaitReady(CLIENT_TIMEOUT);
            return Status.UP;
        } catch (RaftQueueException e) {
            details.put("error", String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            details.put("error", "the check was interrupted");
        }
        return Status.DOWN;
    }
}
