package io.raftqueue.internal.model.backend;

import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.LargeBatches;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.RedriveProgress;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Selection;
import io.raftqueue.internal.model.command.StoredMessage;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TenantStats;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queue calls that the API is built on, served by a local {@code Replica} or by remote servers. What only one of
 * them has is in {@code ClusterMember} and {@link ClientBackend}.
 * Futures fail with {@link io.raftqueue.RaftQueueException}s
 * only. Callbacks run on the backend's threads: do not block in them. Deadlines are values of
 * {@link #clock}.
 */
public interface QueueBackend extends AutoCloseable {

    /** The id of this member, or the name of this client. */
    String id();

    /** The clock of this backend and of its deadlines. */
    Clock clock();

    /** The heap budget of this backend and of its callers. */
    default HeapBudget heap() {
        return HeapBudget.ofThisProcess();
    }

    /** The part of the {@link #heap} that large batches of sends share. */
    default LargeBatches largeBatches() {
        return heap().largeBatches();
    }

    /** Whether a batch must fit the limit of {@link #largeBatches} by itself, because this process has to store it. */
    default boolean storesBatches() {
        return true;
    }

    /** Recovers this backend and its callers when the JVM has run out of memory. It ends when this backend closes. */
    Supervisor supervisor();

    /**
     * Applies the command exactly once on every member, in the order of submission to this replica. A command above
     * {@link #formatLevel} waits for members whose level is unknown, and fails with a
     * {@link io.raftqueue.NoLeaderException} if one cannot read it: see {@code VersionGate}.
     */
    default CompletableFuture<Result> submit(Command command, long deadlineNanos) {
        return submit(command, deadlineNanos, ignored -> {});
    }

    /**
     * Like {@link #submit(Command, long)}. If the future completes before the result arrives (cancelled, or failed with
     * an {@link io.raftqueue.OutcomeUnknownException}), {@code late} is called once: with the result when it becomes
     * known here, or with null if the command was not applied or its result will never be known. This lets a message
     * taken for a caller that gave up be delivered to the next one.
     */
    CompletableFuture<Result> submit(Command command, long deadlineNanos, Consumer<@Nullable Result> late);

    /**
     * Submits each command separately, like {@link #submit(Command, long)}, but at the same moment so that they are
     * batched.
     *
     * @return the results, in the same order
     */
    default List<CompletableFuture<Result>> submitTogether(List<Command> commands, long deadlineNanos) {
        return commands.stream().map(command -> submit(command, deadlineNanos)).toList();
    }

    /**
     * Runs code that submits acks and then a lease on this thread, so that they share a request and a log entry. The code must
     * not block.
     */
    default void joinAcks(Runnable submissions) {
        submissions.run();
    }

    /**
     * Returns whether a command that another thread submits now could overtake one that the current thread has
     * submitted. If so, a command that must follow the current thread's, such as a handler's acknowledgement, has to
     * be submitted on this thread.
     */
    boolean hasPendingCallsOnThisThread();

    /**
     * The highest level of commands that every member can read, 1 while that of one is unknown. Callers use it only
     * to choose between a command and its older equivalent. Never blocks.
     */
    default int formatLevel() {
        return CommandCodec.LEVEL;
    }

    /**
     * Like {@link #formatLevel}, but a member that is still replaying its log assumes the best. It is for options whose loss
     * would break a promise: a command that has them waits until the level is known. Never blocks.
     */
    default int assumedFormatLevel() {
        return formatLevel();
    }

    /** Whether every member is known to support the feature. Never blocks. */
    default boolean supports(Feature feature) {
        return feature.isIn(formatLevel());
    }

    /** Like {@link #supports}, by the {@link #assumedFormatLevel}. */
    default boolean assumesSupport(Feature feature) {
        return feature.isIn(assumedFormatLevel());
    }

    /** Whether a take or lease may have the parts that {@link Command#withoutOptionalParts} removes. Never blocks. */
    default boolean acceptsOptionalParts() {
        return supports(Feature.OPTIONAL_PARTS);
    }

    /** Completes when everything acknowledged anywhere before this call has been applied here (read index). */
    CompletableFuture<Void> readBarrier(long deadlineNanos);

    /**
     * Like {@link #readBarrier(long)}, for callers that need only this queue's stats. A client then fetches no others.
     */
    default CompletableFuture<Void> readBarrier(String queue, long deadlineNanos) {
        return readBarrier(deadlineNanos);
    }

    /** Returns the stats of one queue as applied here, or null if there is no such queue. Never blocks. */
    @Nullable
    ReplicatedQueueStats queueStats(String queue);

    /** Like {@link #queueStats}, for diagnostics: a client's may be seconds old, and rarely cost a request. */
    default @Nullable ReplicatedQueueStats recentQueueStats(String queue) {
        return queueStats(queue);
    }

    /** Like {@link #queueStats}, but a client's may have any age, and never cost a request. */
    default @Nullable ReplicatedQueueStats cachedQueueStats(String queue) {
        return queueStats(queue);
    }

    /** Like {@link #queueStats}, but they include every change that has completed through this backend. */
    default CompletableFuture<@Nullable ReplicatedQueueStats> queueStatsAfterOwnChanges(
            String queue, long deadlineNanos) {
        return CompletableFuture.completedFuture(queueStats(queue));
    }

    /** The queues that {@linkplain ReplicatedQueueStats#feeds feed} this one, as applied here. A client gets those that it may browse. */
    default CompletableFuture<List<ReplicatedQueueStats>> sources(String queue, long deadlineNanos) {
        return CompletableFuture.completedFuture(
                allQueueStats().stream().filter(other -> other.feeds(queue)).toList());
    }

    /** Returns the stats of all queues as applied here. Never blocks. */
    List<ReplicatedQueueStats> allQueueStats();

    /** The redrives of a queue, the newest first. The read is linearizable. */
    default CompletableFuture<List<RedriveProgress>> redrives(String queue, long deadlineNanos) {
        return readBarrier(queue, deadlineNanos).thenApply(upToDate -> {
            ReplicatedQueueStats stats = queueStats(queue);
            return stats == null ? List.of() : stats.redrives();
        });
    }

    /** The subscriptions of a queue, sorted by subscriber. The read is linearizable. */
    default CompletableFuture<List<SubscriberReport>> subscribers(String queue, long deadlineNanos) {
        return readBarrier(queue, deadlineNanos)
                .thenApply(upToDate -> SubscriberReport.of(queue, this::queueStats, subscriber -> false));
    }

    /** Up to {@code limit} tenants of a queue, the largest first. The read is linearizable. */
    CompletableFuture<List<TenantStats>> tenants(String queue, int limit, long deadlineNanos);

    /** Up to {@code limit} messages in these states, with ids from {@code fromId} on, in order, as applied here. */
    CompletableFuture<Messages> messages(String queue, Set<StoredState> states, long fromId, int limit);

    /** The selected messages, as applied here. */
    CompletableFuture<Messages> select(String queue, Selection selection);

    /**
     * Messages of a queue, in order.
     *
     * @param clusterTime the cluster wall clock, as known to this member
     * @param members the names of the members that leased messages
     */
    record Messages(long queueUid, List<StoredMessage> messages, long clusterTime, Map<UUID, String> members) {}

    /**
     * The secret that makes receipts hard to guess, the same on all members; 0 if nothing was ever leased. Never
     * blocks.
     */
    long secret();

    /** Whether the {@link #secret} may be 0 after a read barrier only because this process may not know it. */
    default boolean mayLackSecret() {
        return false;
    }

    /**
     * Converts the queue uid of a take or lease to the one that its cluster uses, for receipts. They differ only on a
     * client: see {@code ClusterEpochs}.
     */
    default long clusterUid(long queueUid) {
        return queueUid;
    }

    /**
     * Returns the body of a message that is in a queue or was recently taken. {@link Result.Taken} and
     * {@link StoredMessage} provide the arguments. May block on the disk.
     *
     * @throws RuntimeException if it cannot be read, or is no longer stored
     */
    MessageBody body(long bodyQueue, long body);

    /** Like {@link #body}, but returns null instead of blocking. */
    @Nullable
    MessageBody cachedBody(long bodyQueue, long body);

    /** Whether the bodies of a take or lease arrive with its result, so that leaving some unread saves no memory. */
    default boolean prefetchesBodies() {
        return false;
    }

    /** What this backend knows about large headers. */
    default HeaderSizes headerSizes() {
        return HeaderSizes.NONE;
    }

    /** Allows the log to delete the bodies of these messages: the caller has read them or does not want them. */
    default void releaseBodies(Result.Taken taken) {}

    /**
     * Calls {@code listener} with the name of a queue whenever more of its messages become available (as applied here).
     */
    void onArrival(Consumer<String> listener);

    /** Lets these consumers submit their leases behind the sends through this member: see {@link EarlyLeases}. */
    default void offerEarlyLeases(Waiters waiters) {}

    /**
     * Starts a graceful shutdown, and returns the deadline for all of it: for fetches in flight, for the return of their
     * messages, and for {@link #close}. Calls are accepted until then.
     */
    default long beginShutdown() {
        return clock().nanoTime() + TimeUnit.SECONDS.toNanos(3);
    }

    /** Describes the state of this backend in one line, for exception messages. */
    String describeState();

    /** Returns why a call that began at this time has timed out without being applied. */
    default ErrorCode timeoutCode(long sinceNanos) {
        return ErrorCode.NO_LEADER;
    }

    /** Whether a leader is known. Cheap, and never blocks. */
    boolean hasLeader();

    /** Stops abruptly, without finishing calls or notifying other members. For tests. */
    default void crash() {
        close();
    }

    /**
     * Shuts down gracefully: finishes in-flight calls, transfers leadership and releases the directory. Calls that take
     * too long fail. Idempotent.
     */
    @Override
    void close();
}
