package io.raftqueue.internal.model.health;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.ProblemCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The health of one node, which all of its adapters show. Reports combine the node's published state with what the sampler has
 * cached, so no method blocks. Thread-safe.
 */
public final class HealthMonitor {
    /** Just under the interval of the ticks, so that those of a second adapter add no rounds. */
    private static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

    /** A node that has a monitor. */
    public interface Owner {
        HealthMonitor health();

        /** Whether {@code status()} would name a leader, without the cost of that call. */
        boolean hasLeader();

        /** Lists the first messages in a state, from the local state and without their bodies. Waits for the Raft thread. */
        List<StoredMessage> firstMessages(String queue, StoredState state, int limit);
    }

    final InternalNode node;
    final QueueDiagnostics diagnostics;
    private final Clock clock;
    private final ObservedTime time;
    private final Executor blocking;
    private volatile long dueNanos;
    private volatile boolean wasReady;

    /** @param blocking runs one task at a time for this monitor, which may wait for the disk */
    public HealthMonitor(InternalNode node, Clock clock, Executor blocking) {
        this.node = node;
        this.clock = clock;
        this.blocking = blocking;
        this.time = new ObservedTime(clock);
        this.diagnostics = new QueueDiagnostics(node, time::nanoTime, clock::instant);
        this.dueNanos = clock.leaseNanoTime();
    }

    /** Returns the node's monitor. An application's wrapper gets a new one, because it may hide queues or messages. */
    public static HealthMonitor of(InternalNode node) {
        return node instanceof Owner owner
                ? owner.health()
                : new HealthMonitor(
                        node,
                        Clock.SYSTEM,
                        round -> DaemonThreads.named("raftqueue-health")
                                .newThread(round)
                                .start());
    }

    /** Starts a round of the sampler. Adapters call it every second from the timers that they have, so it wakes no idle node. */
    public void tick() {
        long now = clock.leaseNanoTime();
        if (now - dueNanos >= 0) {
            dueNanos = now + MIN_INTERVAL_NANOS;
            time.tick(
                    node instanceof Owner owner
                            ? owner.hasLeader()
                            : node.status().leaderId() != null);
            if (hasBeenReady()) {
                diagnostics.examine(blocking);
            }
        }
    }

    /** Until then the node replays its log, whose old failures would count as those of the last minute. */
    private boolean hasBeenReady() {
        if (!wasReady && node.status().ready()) {
            wasReady = true;
        }
        return wasReady;
    }

    /** Returns every problem, the worst first. */
    public List<HealthIssue> all() {
        NodeStatus status = node.status();
        List<QueueStats> queues = node.queues();
        QueueReport report = ofQueues(status, queues, any -> true);
        return HealthIssue.worstFirst(
                ofNode(status, queues),
                queues.stream()
                        .flatMap(queue -> report.issuesOf(queue).stream())
                        .toList());
    }

    /** Counts the problems that {@link #all} returns. */
    public ProblemCounts count() {
        List<HealthIssue> all = all();
        return new ProblemCounts(
                all.size(), (int) all.stream().filter(HealthIssue::critical).count());
    }

    /** Like {@link #all}, but short however many queues there are: see {@link QueueReport#summary}. */
    public List<HealthIssue> summary() {
        NodeStatus status = node.status();
        List<QueueStats> queues = node.queues();
        return HealthIssue.worstFirst(
                ofNode(status, queues), ofQueues(status, queues, any -> true).summary());
    }

    /** Returns the problems of the node and its cluster, given all queues. They may name any queue. */
    public List<HealthIssue> ofNode(NodeStatus status, List<QueueStats> all) {
        return ofNode(status, all.stream().mapToLong(QueueStats::bytes).sum());
    }

    List<HealthIssue> ofNode(NodeStatus status, long backlogBytes) {
        var issues = new ArrayList<>(NodeHealth.of(status, backlogBytes));
        for (var problem : node.voterStatus().problems()) {
            issues.add(HealthIssue.ofNode(problem.kind(), false, problem.description(), problem.remedy()));
        }
        node.load().shortages().forEach(shortage -> issues.add(HealthIssue.of(shortage)));
        return issues;
    }

    /**
     * Returns the report about some queues.
     *
     * @param visible whether the caller may browse a dead-letter queue
     */
    public QueueReport ofQueues(NodeStatus status, List<QueueStats> queues, Predicate<String> visible) {
        return new QueueReport(node, diagnostics, followsCluster(status), queues, visible);
    }

    /** Whether the node's view is current. A node that has failed still names its last leader. */
    static boolean followsCluster(NodeStatus status) {
        return status.leaderId() != null && !status.failed();
    }

    /** Returns why the messages of a queue do not move. Of the node, it tells only what a refused call would. */
    public List<HealthIssue> ofQueue(QueueStats queue, Predicate<String> visible) {
        NodeStatus status = node.status();
        String remedy = "The node's own problems give the remedy.";
        var causes = new ArrayList<HealthIssue>();
        if (!status.ready()) {
            causes.add(HealthIssue.ofNode(
                    "not-ready", true, status.id() + " is not ready: " + String.join("; ", status.notReady()), remedy));
        }
        if (!status.sendsRefused().isEmpty() || node.load().of(queue.name()).diskRefused()) {
            causes.add(HealthIssue.ofNode("sends-refused", true, "Sends are rejected for lack of disk space", remedy));
        }
        if (NodeHealth.missingBodies(status) > 0 && queue.depth() > 0) {
            causes.add(HealthIssue.ofNode(
                    NodeHealth.DAMAGED_FILES, false, "Receives may wait for the repair of a damaged file", remedy));
        }
        return HealthIssue.worstFirst(
                causes, ofQueues(status, List.of(queue), visible).summary());
    }

    /** Returns the limit that keeps ready messages waiting, such as {@code rateLimit=10/s}, or null. */
    public @Nullable String heldBackBy(QueueStats queue) {
        return diagnostics.of(queue).heldBackBy();
    }

    /** Whether the queue has tenants, or limits for them. */
    public boolean usesTenants(QueueStats queue) {
        return diagnostics.usesTenants(queue);
    }

    /** Names those of the largest tenants whose sends are refused now, each with its limit. Bypasses the cache, and reads no bodies. */
    public CompletableFuture<List<String>> refusedTenants(String queue) {
        ReplicatedQueueStats stats = node.replicatedStats(queue);
        if (stats == null) {
            return CompletableFuture.completedFuture(List.of());
        }
        return node.largestTenants(queue)
                .thenApply(largest -> TenantLimits.of(stats, largest, false).refused().stream()
                        .map(refused -> refused.tenant() + " of queue " + queue + ", by " + refused.limit().text)
                        .toList());
    }
}
