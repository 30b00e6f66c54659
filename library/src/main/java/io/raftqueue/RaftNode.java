package io.raftqueue;

import io.raftqueue.codec.PayloadCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An embedded cluster member, with its lifecycle, status, membership operations and any number of named queues. Each
 * node owns one data directory.
 *
 * <pre>{@code
 * try (RaftNode node = RaftNode.builder()
 *         .id("node01").raftAddress("app1:3001").bootstrap()
 *         .directory(Path.of("data/node01")).start()) {
 *     RaftQueue<Order> orders = node.queue("orders", Order.class);
 *     RaftQueue<String> mails = node.queue("mails", PayloadCodec.string());
 *     node.join("node02", "app2:3001", Duration.ofSeconds(30)).join();
 * }
 * }</pre>
 *
 * <p>Thread-safe. Futures fail with {@link RaftQueueException}s. Their dependent stages may block, because they never
 * run on the node's internal threads.
 *
 * <p>The library never exits the JVM. After an I/O error or on a corrupt log, the node stops permanently: its calls
 * fail with {@link NodeFailedException}, it is no longer ready, and it notifies JMX and its {@link NodeListener}s. It
 * should then be closed.
 */
public interface RaftNode extends QueueProvider, AutoCloseable {

    /** Returns a new builder. */
    static RaftNodeBuilder builder() {
        return new RaftNodeBuilder();
    }

    /**
     * Starts a single node for tests, with a temporary directory and a free loopback port. {@link #close()} deletes the
     * directory. {@link io.raftqueue.testing.TestClock} advances its time.
     */
    static RaftNode temporary() {
        return RaftNodeBuilder.temporary(Path.of(System.getProperty("java.io.tmpdir")), Transport.DIRECT);
    }

    /** Returns the unique id of this node. */
    String id();

    /**
     * Returns a handle on a queue. The first send creates the queue if it does not exist.
     *
     * @param name {@code [A-Za-z0-9._-]{1,128}}
     */
    @Override
    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec);

    /** Like {@link #queue(String, PayloadCodec)}, with payloads encoded as JSON by Jackson. */
    @Override
    default <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /** Returns the stats of all queues from this node's local state, sorted by name. Never blocks. */
    @Override
    List<QueueStats> queues();

    /** Returns the stats of a queue from this node's local state, or null if the queue does not exist. Never blocks. */
    @Nullable
    QueueStats queueStats(String name);

    /**
     * Replaces a queue's settings on all members, creating the queue if necessary. Settings created from the two limits
     * alone, such as {@code new QueueSettings(1000, 0)}, change only those limits. Safe to retry.
     */
    default CompletableFuture<Void> configureQueue(String name, QueueSettings settings) {
        return configureQueue(name, settings::applyTo);
    }

    /**
     * Updates a queue's settings on all members, creating the queue if necessary: {@code now -> now.maxMessages(100)}.
     * Only the changed settings are sent, so concurrent changes to other settings are preserved.
     */
    default CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change) {
        throw new UnsupportedOperationException("configureQueue");
    }

    /** Like {@link #configureQueue(String, UnaryOperator)}, with the given timeout instead of the node's. */
    default CompletableFuture<Void> configureQueue(
            String name, UnaryOperator<QueueSettings> change, Duration deadline) {
        throw new UnsupportedOperationException("configureQueue");
    }

    /** Deletes a queue and its messages on all members. Completes with false if the queue did not exist. */
    CompletableFuture<Boolean> deleteQueue(String name);

    /** Like {@link #deleteQueue(String)}, with the given timeout instead of the node's. */
    default CompletableFuture<Boolean> deleteQueue(String name, Duration deadline) {
        throw new UnsupportedOperationException("deleteQueue");
    }

    /** Returns this node's state and its view of the other members. Reads local state only and never blocks. */
    NodeStatus status();

    /**
     * Adds the node that has this id and listens at {@code raftAddress} to the cluster. Can be called on any member,
     * and is safe to retry.
     *
     * <p>The future fails with {@link MembershipException}, and nothing is changed, if no node responds at that address
     * (UNREACHABLE) or if the id, address or cluster conflicts (CONFLICT). It fails with
     * {@link OutcomeUnknownException} if the leader does not respond before the deadline.
     */
    CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline);

    /**
     * Removes a member, which may be the leader. Can be called on any member, and is safe to retry.
     *
     * <p>The future fails with {@link MembershipException}, and nothing is changed, if the member is unknown. Unless
     * {@code force} is true, it also fails if the cluster would lose its quorum. It waits until the deadline, and then
     * fails in the same way, while the quorum would need a voter that stores nothing, as with a full disk, or while the
     * member is a reachable voter without damaged files and every other voter has some, lags or is unreachable. It fails
     * with {@link OutcomeUnknownException} if the leader does not respond before the deadline.
     */
    CompletableFuture<Void> remove(String id, boolean force, Duration deadline);

    /**
     * Transfers leadership to the given member, for example before maintenance on the leader. Requests wait during the
     * transfer, typically for a few milliseconds. Safe to retry, and does nothing if the member is already the leader.
     *
     * <p>The future fails with {@link MembershipException}, and nothing is changed, if this node is not the leader, or
     * if the member is unknown, not a voter or unreachable. It fails with {@link OutcomeUnknownException} if the member
     * has not become the leader by the deadline.
     */
    default CompletableFuture<Void> lead(String id, Duration deadline) {
        throw new UnsupportedOperationException("lead");
    }

    /** Takes a snapshot on this node now, and deletes the log segments that are no longer needed (log compaction). */
    CompletableFuture<Void> snapshot();

    /**
     * Writes an online backup of all queues. It includes every write that any member acknowledged before this call, and
     * the cluster keeps serving requests. The backup is complete only if this method returns normally. {@code queue
     * restore} creates the first node of a new cluster from it. It can also contain payloads that were already acknowledged.
     *
     * <p>Blocks until everything is written to {@code to}, which is neither buffered nor closed. Until then the node
     * retains the backup's messages on disk. Safe to retry with a new stream.
     *
     * @throws IOException if {@code to} throws it
     * @throws StorageFullException if this node's disk is full
     * @throws OverloadedException if this node could not retain the messages until they were written
     * @throws NoLeaderException if no leader responds within the node's timeout
     */
    default void backup(OutputStream to) throws IOException, InterruptedException {
        throw new UnsupportedOperationException("backup");
    }

    /**
     * Waits until the node is ready to serve requests: there is a leader, and this member has caught up.
     *
     * @throws NoLeaderException with the reasons, if the node is still not ready after {@code timeout}
     */
    @Override
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * Returns a handle on the node's jgroups-raft protocols: {@code node.unwrap(RaftHandle.class)}. The handle reports
     * their leader, term, commit index and counters, and supports role listeners. Its {@code setAsync} takes only
     * RaftQueue's own command format. Unsupported methods throw an {@link UnsupportedOperationException} that names the
     * alternative. A wrapper should forward this method: see {@link QueueProvider#unwrap}.
     *
     * <p>{@code node.unwrap(ReplicatedStateMachine.class)} returns the node's state machine, a thread-safe
     * {@code ReplicatedStateMachine<String, Map<String, String>>} from the name of each queue to its settings. Its
     * {@code put} creates a queue or replaces all of its settings, and its {@code remove} deletes a queue with its messages.
     * They fail with this library's exceptions, and a retry is safe unless another caller changes the same queue.
     *
     * @throws IllegalArgumentException if this node does not support the type
     */
    @Override
    default <T> T unwrap(Class<T> type) {
        throw new UnsupportedOperationException("unwrap");
    }

    /** Adds a listener for all subsequent events. */
    void addListener(NodeListener listener);

    /** Removes a listener. */
    void removeListener(NodeListener listener);

    /**
     * Shuts the node down gracefully: transfers leadership if it is the leader, completes in-flight requests, and
     * releases the directory. Callers that are waiting for a message get {@link ClosedException}. Idempotent.
     *
     * <p>With {@link RaftNodeBuilder#voters}, an unlisted voter keeps running while a standby may still take its vote, for up to
     * 20 seconds from the start of this call. Its workers drain during that time.
     *
     * <p>If the majority needs this member while the workers of others are closing, it keeps running until they have
     * finished, for at most their {@linkplain WorkerOptions#drain() drain} time and three seconds.
     *
     * <p>After that, this method waits up to 30 seconds for a hung disk. It then logs a warning and
     * returns; the directory and the Raft port are released when the disk responds.
     */
    @Override
    void close();
}
