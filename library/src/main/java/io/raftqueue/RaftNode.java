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
 * A member of a cluster: lifecycle, status, membership, and any number of named queues. One node owns one directory.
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
 * <p>All methods may be called from any thread. Futures fail with {@link RaftQueueException}s, and their dependent
 * stages may wait: they never run on the node's own threads. The library never ends the JVM. After an I/O error, or
 * with a damaged log, a node stops for good: its calls fail with {@link NodeFailedException}, it is not ready, and it
 * tells JMX and its {@link NodeListener}s. Then close it.
 */
public interface RaftNode extends QueueProvider, AutoCloseable {

    /** A builder without any setting. */
    static RaftNodeBuilder builder() {
        return new RaftNodeBuilder();
    }

    /**
     * For tests: one node with a temporary directory and a free loopback port. {@link #close()} removes the directory.
     */
    static RaftNode temporary() {
        return RaftNodeBuilder.temporary(Path.of(System.getProperty("java.io.tmpdir")));
    }

    /** The unique name of this node. */
    String id();

    /**
     * A queue of the cluster. The first send creates it if there is none.
     *
     * @param name {@code [A-Za-z0-9._-]{1,128}}
     */
    @Override
    <T> RaftQueue<T> queue(String name, PayloadCodec<T> codec);

    /** As {@link #queue(String, PayloadCodec)}, with JSON by Jackson as payloads. */
    @Override
    default <T> RaftQueue<T> queue(String name, Class<T> type) {
        return queue(name, PayloadCodec.json(type));
    }

    /** The figures of all queues, sorted by name, as this node knows them. Never blocks. */
    @Override
    List<QueueStats> queues();

    /** The figures of one queue, as this node knows them, or null when there is no such queue. Never blocks. */
    @Nullable
    QueueStats queueStats(String name);

    /**
     * Creates the queue if there is none, and gives it these settings on all members. If they are made of two limits, {@code
     * new QueueSettings(1000, 0)}, it keeps its other ones. A retry is safe.
     */
    default CompletableFuture<Void> configureQueue(String name, QueueSettings settings) {
        return configureQueue(name, settings::replacing);
    }

    /**
     * Creates the queue if there is none, and changes some of its settings on all members: {@code now ->
     * now.maxMessages(100)}. Only changed settings are sent, so concurrent changes of other settings stay.
     */
    default CompletableFuture<Void> configureQueue(String name, UnaryOperator<QueueSettings> change) {
        throw new UnsupportedOperationException("configureQueue");
    }

    /** As {@link #configureQueue(String, UnaryOperator)}, with another deadline than that of the node. */
    default CompletableFuture<Void> configureQueue(
            String name, UnaryOperator<QueueSettings> change, Duration deadline) {
        throw new UnsupportedOperationException("configureQueue");
    }

    /** Deletes a queue with its messages, on all members. Completes with false when there was none. */
    CompletableFuture<Boolean> deleteQueue(String name);

    /** As {@link #deleteQueue(String)}, with another deadline than that of the node. */
    default CompletableFuture<Boolean> deleteQueue(String name, Duration deadline) {
        throw new UnsupportedOperationException("deleteQueue");
    }

    /** The state of this node and its view of the others. Asks no other node and never blocks. */
    NodeStatus status();

    /**
     * Adds the node with this id, which listens at {@code raftAddress}, to the cluster. Works on any member, and a
     * retry is safe. The future fails with {@link MembershipException}, and nothing changed, when nothing answers there
     * (UNREACHABLE) or when the id, the address or the cluster conflicts (CONFLICT); with
     * {@link OutcomeUnknownException} when the leader did not answer before the deadline.
     */
    CompletableFuture<JoinOutcome> join(String id, String raftAddress, Duration deadline);

    /**
     * Removes a member, which may be the leader. Works on any member, and a retry is safe. The future fails with
     * {@link MembershipException}, and nothing changed, when there is no such member, or when the cluster would lose
     * its majority and {@code force} is false; with {@link OutcomeUnknownException} when the leader did not answer
     * before the deadline.
     */
    CompletableFuture<Void> remove(String id, boolean force, Duration deadline);

    /**
     * Hands leadership over to this member, as before maintenance of the leader. Requests wait meanwhile, mostly for some
     * milliseconds. A retry is safe, and does nothing when the member leads. The future fails with {@link MembershipException},
     * and nothing changed, when this node does not lead, or the member is unknown, has no vote or is not reached; with
     * {@link OutcomeUnknownException} when the member does not lead before the deadline.
     */
    default CompletableFuture<Void> lead(String id, Duration deadline) {
        throw new UnsupportedOperationException("lead");
    }

    /** Writes a snapshot on this node now, and deletes the log files that nobody needs any more. */
    CompletableFuture<Void> snapshot();

    /**
     * Writes a backup of all queues, with everything that was acknowledged before this call, on whatever member. The cluster
     * goes on meanwhile. Only a backup that this method has written to its end is whole; {@code queue restore} makes the first
     * node of a new cluster of it.
     *
     * <p>This blocks until {@code to} has taken everything. Until then, the node keeps the messages of the backup on its disk.
     * It neither buffers nor closes {@code to}. A retry is safe, with another stream.
     *
     * @throws IOException that {@code to} threw
     * @throws StorageFullException if this node's disk is full
     * @throws OverloadedException if this node could not keep the messages until {@code to} had them
     * @throws NoLeaderException if no leader answers within the deadline of the node
     */
    default void backup(OutputStream to) throws IOException, InterruptedException {
        throw new UnsupportedOperationException("backup");
    }

    /**
     * Waits until the node can serve: there is a leader, and this member has caught up.
     *
     * @throws NoLeaderException with the reasons, when the node still cannot serve after {@code timeout}
     */
    @Override
    void awaitReady(Duration timeout) throws InterruptedException;

    /**
     * What programs know that were written for jgroups-raft: {@code node.unwrap(RaftHandle.class)}. The handle shows the
     * true leader, term and commit index, and has role listeners. What it does not support throws
     * {@link UnsupportedOperationException}, with what to use instead.
     *
     * @throws IllegalArgumentException when this node has nothing of that type
     */
    default <T> T unwrap(Class<T> type) {
        throw new UnsupportedOperationException("unwrap");
    }

    /** Adds a listener for all later events. */
    void addListener(NodeListener listener);

    /** Removes a listener. */
    void removeListener(NodeListener listener);

    /**
     * Hands over leadership if this node leads, finishes requests in flight, and releases the directory. Callers that
     * wait for a message get {@link ClosedException}. Further calls do nothing. After its workers, it waits 30 seconds
     * for a disk that hangs; then it returns with a warning in the log, and directory and raft port are free when the disk answers.
     */
    @Override
    void close();
}
