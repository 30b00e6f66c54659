package io.raftqueue.internal.spi;

import io.raftqueue.RaftNode;
import io.raftqueue.RedriveStatus;
import io.raftqueue.internal.command.OutcomeStats;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.command.Setting;
import io.raftqueue.internal.command.SubscriberReport;
import io.raftqueue.internal.command.TenantStats;
import io.raftqueue.internal.command.TopicStats;
import io.raftqueue.internal.tls.NodeTls;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The components of a node that servers need and that {@link RaftNode} does not expose. The defaults describe a node
 * that has none of them, such as an application's own implementation or wrapper.
 */
public interface NodeInternals {
    /** Returns the internals of the node, or the defaults if it is not one of this library's. */
    static NodeInternals of(RaftNode node) {
        return node instanceof NodeInternals internals ? internals : new NodeInternals() {};
    }

    /** Returns the number of the node's queues, if possible without listing them. */
    static int queueCount(RaftNode node) {
        int count = of(node).queueCount();
        return count >= 0 ? count : node.queues().size();
    }

    /** Returns the number of queues, or -1 if only a list can tell. */
    default int queueCount() {
        return -1;
    }

    /** See {@link QueueChanges#since}. Returns null if the node does not track changes. */
    default @Nullable QueueChanges queueChanges(long version) {
        return null;
    }

    /** Whether the node refuses sends to the queue that need heap, because the queue has used up its share. */
    default boolean refusesSends(String queue) {
        return false;
    }

    /** Whether the queue is not full, but has {@code tenantMaxMessages}, which then explains a refused send best. */
    default boolean hasRoomButLimitsTenants(String queue) {
        RawQueues raw = rawQueues();
        ReplicatedQueueStats stats = raw == null ? null : raw.stats(queue);
        return stats != null && !stats.isFull() && stats.settings().get(Setting.TENANT_MAX_MESSAGES) > 0;
    }

    /** Returns the subscriptions and counts of a queue from local state. Never blocks. */
    default TopicStats topic(String queue) {
        RawQueues raw = rawQueues();
        ReplicatedQueueStats stats = raw == null ? null : raw.stats(queue);
        return stats == null ? TopicStats.NONE : stats.topic();
    }

    /** Returns the counts of a queue's outcomes from local state, or null unless it has {@code keepOutcomes}. Never blocks. */
    default @Nullable OutcomeStats outcomeStats(String queue) {
        RawQueues raw = rawQueues();
        ReplicatedQueueStats stats = raw == null ? null : raw.stats(queue);
        return stats == null || !stats.keepsOutcomes() ? null : stats.outcomes();
    }

    default long outcomesKept(String queue) {
        OutcomeStats stats = outcomeStats(queue);
        return stats == null ? 0 : stats.kept();
    }

    default long outcomesForgotten(String queue) {
        OutcomeStats stats = outcomeStats(queue);
        return stats == null ? 0 : stats.forgotten();
    }

    /** Whether the queue has subscriptions, by local state. */
    default boolean isTopic(String queue) {
        return !topic(queue).subscribers().isEmpty();
    }

    /** Like {@link #topic}, with the state of each subscriber. */
    default List<SubscriberReport> subscribers(String queue) {
        RawQueues raw = rawQueues();
        return raw == null ? List.of() : SubscriberReport.of(queue, raw::stats, this::refusesSends);
    }

    /** Returns the few largest tenants of a queue from local state, to name those that have reached a limit. */
    default CompletableFuture<List<TenantStats>> largestTenants(String queue) {
        return CompletableFuture.completedFuture(List.of());
    }

    /** Returns their number, and keeps it current in the background from now on; -1 if the node cannot. Never blocks. */
    default long countMoved(MovedDeadLetters moved) {
        return -1;
    }

    /** Returns the queue's redrives that have not ended, from local state. Never blocks. */
    default List<RedriveStatus> runningRedrives(String queue) {
        return List.of();
    }

    /** Returns the node's certificates, or null if it does not use TLS. */
    default @Nullable NodeTls tls() {
        return null;
    }

    /** Returns the node's queues for adapters of other protocols, or null if it does not offer them. */
    default @Nullable RawQueues rawQueues() {
        return null;
    }

    /** Returns the service for Java clients, or null if the node has none. */
    default @Nullable ClientEndpoint clientService() {
        return null;
    }

    /** Returns an MBean for each JGroups protocol that carries the node's messages, by the protocol's name. */
    default Map<String, Object> protocolBeans() {
        return Map.of();
    }
}
