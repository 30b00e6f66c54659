package io.raftqueue.internal.model.spi;

import io.raftqueue.Handler;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.NodeListener;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RedriveOptions;
import io.raftqueue.RedriveStatus;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.Tracing;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.internal.model.command.TopicStats;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.settings.QueueSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node offers beyond the public API to the HTTP adapter, JMX, the metrics, the command line and the starter. Each of
 * them calls {@link #of} once, where it is given a node. Thread-safe. A handle that is passed to a method must come from
 * {@link #queue}. The default methods only derive values from the others.
 */
public interface InternalNode extends RaftNode {
    /** Returns the node itself if it is one of this library's, and otherwise a {@link WrappedNode}. */
    static InternalNode of(RaftNode node) {
        return node instanceof InternalNode own ? own : new WrappedNode(node, behind(node));
    }

    /** Returns this library's node behind a node, a client or a wrapper that forwards {@code unwrap}; otherwise null. */
    static @Nullable InternalNode behind(QueueProvider provider) {
        try {
            return provider.unwrap(InternalNode.class);
        } catch (RuntimeException notForwarded) { // a dynamic proxy may wrap the documented exceptions in others
            return null;
        }
    }

    /** Whether calls go through an application's wrapper, which a protocol that uses no handles would bypass. */
    boolean isWrapped();

    /** Whether the handle is known to be this node's own, and not an application's decorator. */
    boolean owns(RaftQueue<?> queue);

    /** Returns the node's certificates, or null if it does not use TLS. */
    @Nullable
    NodeTls tls();

    /** Returns the node's queues for adapters of other protocols, or null if it does not offer them. */
    @Nullable
    RawQueues rawQueues();

    /** Returns the service for Java clients, or null if the node has none. */
    @Nullable
    ClientEndpoint clientService();

    /** Returns an MBean for each JGroups protocol that carries the node's messages, by the protocol's name. */
    Map<String, Object> protocolBeans();

    /**
     * Runs {@code action} on a thread of its own after a queue was created or deleted. A member learns of that from the
     * notifications of its {@code ReplicatedStateMachine}. Returns what stops the watch.
     */
    default Runnable watchQueues(Runnable action) {
        var listener = new NodeListener() {
            @Override
            public void queuesChanged() {
                action.run();
            }
        };
        addListener(listener);
        return () -> removeListener(listener);
    }

    /** Propagates traces with these hooks from now on, unless the builder was given others. */
    void defaultTracing(Tracing tracing);

    /**
     * Limits how long {@link #close()} keeps this member running for others that are draining, to this time from now. Without
     * a limit, their drain times apply. It does not shorten the handover of a vote.
     */
    default void limitStay(Duration time) {}

    /**
     * Announces that {@link #close()} will follow, so that a standby takes this member's vote while its last work drains. It
     * cannot be undone, and does nothing without the {@code voters} option. Never blocks.
     */
    default void announceClosing() {}

    // Local state. These methods never block.

    /**
     * Returns who votes and who stands by. Listeners get {@link io.raftqueue.NodeListener#membersChanged} once it has a new
     * change.
     */
    default VoterStatus voterStatus() {
        return VoterStatus.NONE;
    }

    /** Whether all members are known to support the feature. */
    boolean supports(Feature feature);

    /** Returns the number of queues, if possible without listing them. */
    int queueCount();

    /**
     * Returns the topics on which this node or client has workers, sorted by name. Such a worker gets no new messages. A client
     * learns within about ten seconds that a queue has become a topic.
     */
    List<String> topicsWithWorkers();

    /** Whether a consumer waits on this node for a message of the queue, through any interface. */
    boolean hasWaitingConsumers(String queue);

    /**
     * Returns the changes after a version, or all queues if the node does not track changes.
     *
     * @param version that of the previous result, or 0 for all queues
     */
    QueueChanges queueChanges(long version);

    /** Returns what {@link #queueStats} has no components for, or null if the queue is not known. */
    @Nullable
    ReplicatedQueueStats replicatedStats(String queue);

    /** Whether the node refuses sends to the queue that need heap, because the queue has used up its share. */
    boolean refusesSends(String queue);

    /** Returns what the queues use of the heap, the disk and the waits. */
    NodeLoad load();

    /** Counts the current problems, in time proportional to the number of queues. Returns null unless the node is a member. */
    default @Nullable ProblemCounts countProblems() {
        return null;
    }

    /** Returns the few largest tenants of a queue, to name those that have reached a limit. */
    CompletableFuture<List<TenantStats>> largestTenants(String queue);

    /**
     * Estimates how many dead letters of a queue wait in its dead-letter queue. The stats give an upper bound for those
     * that were moved. A member also reads that queue in the background, and then counts removals and imports too.
     */
    default long countMoved(QueueStats source) {
        String name = source.settings().deadLetterQueue();
        QueueStats holder = name == null ? null : queueStats(name);
        return holder == null
                ? 0
                : Math.min(holder.depth() + holder.delayed(), Math.max(0, source.setAside() - source.dead()));
    }

    /** Returns the queue's redrives that have not ended. */
    List<RedriveStatus> runningRedrives(String queue);

    /** Returns an id that is higher than those of all messages now in the queue. */
    long nextMessageId(RaftQueue<?> queue);

    /** Returns everything that is configured for a queue. */
    default QueueDefinition definition(QueueStats queue) {
        ReplicatedQueueStats stats = replicatedStats(queue.name());
        return stats == null ? QueueDefinition.of(queue.settings()) : QueueDefinition.of(stats);
    }

    /** Whether the queue is not full, but has {@code tenantMaxMessages}, which then explains a refused send best. */
    default boolean hasRoomButLimitsTenants(String queue) {
        ReplicatedQueueStats stats = replicatedStats(queue);
        return stats != null && !stats.isFull() && stats.settings().get(Setting.TENANT_MAX_MESSAGES) > 0;
    }

    /** Returns the subscriptions and counts of a queue. */
    default TopicStats topic(String queue) {
        ReplicatedQueueStats stats = replicatedStats(queue);
        return stats == null ? TopicStats.NONE : stats.topic();
    }

    /** Returns the counts of a queue's outcomes, or null unless it has {@code keepOutcomes}. */
    default @Nullable OutcomeStats outcomeStats(String queue) {
        ReplicatedQueueStats stats = replicatedStats(queue);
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

    /** Whether the queue has subscriptions. */
    default boolean isTopic(String queue) {
        return topic(queue).isTopic();
    }

    /** Returns the names of the subscribers of a queue. A client knows none. */
    default List<String> subscriberNames(String queue) {
        return topic(queue).queues();
    }

    /** Like {@link #topic}, with the state of each subscriber. */
    default List<SubscriberReport> subscribers(String queue) {
        return SubscriberReport.of(queue, this::replicatedStats, this::refusesSends);
    }

    // Warnings about what is accepted, but lacks its usual effect: see Effects.

    /** Returns the warnings for settings that have just changed, with those of a new dead-letter queue. Never fails. */
    CompletableFuture<List<String>> settingWarnings(String queue, Predicate<QueueSetting> changed);

    /** Passes the logged warnings about calls to the listener too, for a tool without a log. Those about consumers are only logged. */
    void onCallWarning(Consumer<String> listener);

    /** Returns the warnings for subscriptions that have just been added, given the topic's earlier ones. It may block. */
    default List<String> subscriptionWarnings(String topic, List<SubscriptionStatus> before, List<Subscription> added) {
        List<String> warnings = new ArrayList<>();
        List<CompletableFuture<List<String>>> ofSettings = new ArrayList<>();
        for (Subscription subscription : added) {
            before.stream()
                    .map(SubscriptionStatus::subscription)
                    .filter(earlier -> earlier.queue().equals(subscription.queue()))
                    .flatMap(earlier -> Stream.ofNullable(Effects.ofReplacing(earlier, subscription)))
                    .forEach(warnings::add);
            ofSettings.add(settingWarnings(subscription.queue(), any -> true));
        }
        ofSettings.add(settingWarnings(topic, any -> true));
        ofSettings.forEach(lookup -> warnings.addAll(lookup.join()));
        return warnings;
    }

    // Views of a handle, for one request or command.

    /**
     * Returns a view that completes the futures of sends inline, which saves two thread switches per send. Callbacks on
     * these futures must not block: they run on the node's own threads.
     */
    <T> RaftQueue<T> withInlineCallbacks(RaftQueue<T> queue);

    /** Returns a view whose leases carry this name, or none, instead of the process's. */
    <T> RaftQueue<T> withConsumer(RaftQueue<T> queue, @Nullable String name);

    /** Returns a view for a single idempotent request: its commands are applied once, even if the request is retried. */
    <T> RaftQueue<T> numbered(RaftQueue<T> queue, long session, long request);

    /**
     * Returns a view for a tool that only prints or moves messages. The outcome of those that it acknowledges by receipt is
     * taken, not done. It may block unless this node {@link #owns} the handle.
     */
    <T> RaftQueue<T> withUnprocessedAcks(RaftQueue<T> queue);

    /** Returns a view whose workers lease for this duration instead of the queue's. */
    <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease);

    // Operations. Those that return no future may block.

    /**
     * Like {@link RaftQueue#changeSettings}.
     *
     * @param timeout null for that of the node
     */
    CompletableFuture<Void> changeSettings(String queue, Map<String, String> values, @Nullable Duration timeout);

    /** Like {@link #changeSettings}, with the effect of {@link RaftQueue#extendTimeToLive}. */
    CompletableFuture<Void> changeSettingsAndExtend(String queue, Map<String, String> values, Duration timeout);

    /** Sends to several queues in one step, with the timeout and the request number of a view. */
    CompletableFuture<List<SendResult>> sendAtomicallyAs(RaftQueue<?> view, Consumer<Sends> sends);

    /**
     * Starts a worker that {@linkplain Worker#isPaused pauses} when it is idle: all its messages are settled, and a
     * lease after that found nothing.
     */
    <T> Worker subscribeUntilIdle(RaftQueue<T> queue, WorkerOptions options, Handler<T> handler);

    /**
     * Passes the messages in these states to the visitor, in id order, until it returns false. Holds one payload at a
     * time, and may read local state without a read barrier.
     *
     * @return true if the visitor saw all messages
     */
    <T> boolean scan(RaftQueue<T> queue, Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor);

    /** Requeues those of the messages that are dead letters, and returns their number. Not atomic. */
    long requeueDeadLetters(RaftQueue<?> queue, List<Long> ids);

    /** Deletes those of the messages that are dead letters, and returns their number. Not atomic. */
    long deleteDeadLetters(RaftQueue<?> queue, List<Long> ids);

    /** Deletes those of the messages that are not leased, and returns their number. Not atomic. */
    long deleteMessages(RaftQueue<?> queue, List<Long> ids);

    /**
     * Like {@link io.raftqueue.DeadLetters#redrive}.
     *
     * @param authorize gets each queue that the redrive may change, and throws to prevent it
     */
    RedriveStatus startRedrive(RaftQueue<?> queue, RedriveOptions options, Consumer<String> authorize);

    /** Moves a message back from the dead-letter queue with another payload. Returns false if it does not wait there. */
    <T> boolean returnEdited(RaftQueue<T> queue, String holder, long id, T payload);

    /** Returns those of the messages that have progress or were cancelled, by id, from a member's local state. */
    Map<Long, JobState> jobStates(RaftQueue<?> queue, List<Long> ids);

    /** Returns the calls for long jobs whose holder has only a receipt. Never blocks. */
    JobReceipts jobs(RaftQueue<?> queue);
}
