package io.raftqueue.spring;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.command.TenantStats;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.spi.InternalNode;
import io.raftqueue.internal.spi.QueueMetric;
import io.raftqueue.internal.spi.RawQueues;
import io.raftqueue.internal.spi.VoterStatus;
import io.raftqueue.spring.internal.declaration.QueueConfigurer;
import io.raftqueue.spring.internal.outbox.JdbcOutbox;
import io.raftqueue.spring.internal.support.Futures;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Checks the client or node, independently of the health API, which differs between Spring Boot 3 and 4. */
final class QueueHealth {
    private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(2);
    private static final long TENANTS_TIMEOUT_MILLIS = 1_000;
    private static final int MAX_NAMED_QUEUES = 10;

    private final QueueProvider provider;
    private final @Nullable InternalNode internal;
    private final QueueConfigurer configurer;

    /** Named as the health statuses of Spring Boot. */
    enum Status {
        UP,
        OUT_OF_SERVICE,
        DOWN
    }

    record Report(Status status, Map<String, Object> details) {}

    QueueHealth(QueueProvider provider, QueueConfigurer configurer) {
        this.provider = provider instanceof RaftNode node ? InternalNode.of(node) : provider;
        this.internal = InternalNode.behind(provider);
        this.configurer = configurer;
    }

    /** Whether the node has stopped after a fatal error, which only a restart can repair. */
    boolean hasFailed() {
        return provider instanceof RaftNode node && node.status().failed();
    }

    /** Whether this instance would still miss events, because it has not yet asked the cluster for its subscriptions. */
    boolean isSubscribing() {
        return configurer.isSubscribing();
    }

    /** Reads a node's local state, or makes one request for a client. */
    Report check() {
        Map<String, Object> details = new LinkedHashMap<>();
        Status status = provider instanceof RaftNode node ? checkNode(node.status(), details) : checkClient(details);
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
        List<VoterStatus.Problem> problems =
                internal == null ? List.of() : internal.voterStatus().problems();
        if (!problems.isEmpty()) { // the status stays, because the instance serves, and a restart would not help
            details.put("membership", problems.stream().map(Object::toString).toList());
        }
        return new Report(status, details);
    }

    /**
     * Adds refusals for lack of heap, refused tenants and the outbox, which readiness does not follow: they concern all instances. The
     * problems of the outbox change the status only once they affect a message, because many applications have an outbox that they never use.
     */
    Report check(@Nullable Outbox outbox) {
        Report report = withHeapRefusals(check());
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
    private Report withHeapRefusals(Report report) {
        InternalNode node =
                provider instanceof InternalNode own ? own : internal instanceof MemberNode ? internal : null;
        if (node == null) { // a client would need requests, and the role browse
            return report;
        }

        List<QueueStats> queues = node.queues();
        Map<String, Object> details = new LinkedHashMap<>(report.details());
        addRefusal(details, "refusedLeases", "new leases", queues, QueueStats::leasesRefused);
        addRefusal(
                details,
                "refusedSends",
                "sends with a delay, group, priority, name, tenant or key",
                queues,
                queue -> node.refusesSends(queue.name()));
        List<String> tenants = refusedTenants(node);
        if (!tenants.isEmpty()) {
            details.put("refusedTenants", tenants);
        }
        return new Report(report.status(), details);
    }

    /** Looks at the longest queues that have tenants. A node that does not answer in time shows that in its status. */
    private static List<String> refusedTenants(InternalNode node) {
        RawQueues raw = node.rawQueues();
        List<CompletableFuture<List<String>>> lookups = (raw == null ? List.<ReplicatedQueueStats>of() : raw.allStats())
                .stream()
                        .filter(queue -> queue.deliveries().tenants() > 0)
                        .sorted(Comparator.comparingLong(
                                queue -> -queue.depth() - queue.deliveries().delayed()))
                        .limit(MAX_NAMED_QUEUES)
                        .map(queue -> node.largestTenants(queue.name())
                                .thenApply(largest -> describeRefused(queue.name(), largest))
                                .exceptionally(stopped -> List.of()))
                        .toList();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TENANTS_TIMEOUT_MILLIS);
        return lookups.stream()
                .flatMap(lookup -> Futures.getOrElse(lookup, deadline - System.nanoTime(), List.of()).stream())
                .toList();
    }

    private static List<String> describeRefused(String queue, List<TenantStats> largest) {
        return largest.stream()
                .filter(tenant -> tenant.isAt(
                        TenantStats.AT_MAX_MESSAGES | TenantStats.AT_HEAP_LIMIT | TenantStats.AT_DISK_LIMIT))
                .map(tenant -> tenant.name() + " of queue " + queue + ", by "
                        + (tenant.isAt(TenantStats.AT_MAX_MESSAGES)
                                ? "tenantMaxMessages"
                                : tenant.isAt(TenantStats.AT_HEAP_LIMIT)
                                        ? "its share of the heap"
                                        : "its share of the disk"))
                .toList();
    }

    private static void addRefusal(
            Map<String, Object> details,
            String key,
            String requests,
            List<QueueStats> queues,
            Predicate<QueueStats> refused) {
        List<String> names = queues.stream()
                .filter(refused)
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
