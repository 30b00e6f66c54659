package io.raftqueue.internal.spi;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.internal.remote.server.ClientService;
import io.raftqueue.internal.tls.NodeTls;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The features of a node that servers need and that {@link RaftNode} does not expose. The defaults describe a node
 * that has none of them, such as an application's own implementation or wrapper.
 */
public interface NodeInternals {
    /** Returns the internals of the node, or the defaults if it is not one of this library's. */
    static NodeInternals of(RaftNode node) {
        return node instanceof NodeInternals internals ? internals : new NodeInternals() {};
    }

    /** Returns the node's certificates, or null if it does not use TLS. */
    default @Nullable NodeTls tls() {
        return null;
    }

    /**
     * Passes the messages in these states to the visitor, in id order, until it returns false. Holds one payload at a
     * time, and may read local state without a read barrier.
     *
     * @return true if the visitor saw all messages
     */
    default <T> boolean scan(
            RaftQueue<T> queue, Set<MessageState> states, long fromId, Predicate<MessageStatus<T>> visitor) {
        List<MessageStatus<T>> next = queue.inspect(states, fromId, 1);
        while (!next.isEmpty() && visitor.test(next.get(0))) {
            next = queue.inspect(states, next.get(0).message().id() + 1, 1);
        }
        return next.isEmpty();
    }

    /** Returns an id that is higher than those of all messages now in the queue. Never blocks. */
    default long nextMessageId(String queue) {
        return Long.MAX_VALUE;
    }

    /** Requeues those of the messages that are dead letters, and returns their number. Not atomic. */
    default long requeueDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return ids.stream().filter(queue.deadLetters()::requeue).count();
    }

    /** Deletes those of the messages that are dead letters, and returns their number. Not atomic. */
    default long deleteDeadLetters(RaftQueue<?> queue, List<Long> ids) {
        return ids.stream().filter(queue.deadLetters()::delete).count();
    }

    /** Returns the node's queues for adapters of other protocols, or null if it does not offer them. */
    default @Nullable RawQueues rawQueues() {
        return null;
    }

    /** Returns the service for Java clients, or null if the node has none. */
    default @Nullable ClientService clientService() {
        return null;
    }

    /**
     * Returns a view of one of this node's queues that completes the futures of sends inline, which saves two thread
     * switches per send. Callbacks on these futures must not block: they run on the node's own threads.
     */
    default <T> RaftQueue<T> withInlineCallbacks(RaftQueue<T> queue) {
        return queue;
    }

    /** Returns a view of one of this node's queues whose workers lease for this duration instead of the queue's. */
    default <T> RaftQueue<T> withWorkerLease(RaftQueue<T> queue, Duration lease) {
        throw new UnsupportedOperationException("withWorkerLease");
    }

    /**
     * Makes a client wait for a message first and lease it then, at the cost of a round trip. Otherwise an idle worker
     * always has a lease request pending, so {@link #isFetching} is always true.
     */
    default void disableLeaseOnArrival() {}

    /** Whether messages of this queue may be on their way to this node's callers, or back. Never blocks. */
    default boolean isFetching(String queue) {
        return false;
    }

    /** Returns a view of one of this node's queues whose leases carry this name, or none, instead of the process's. */
    default <T> RaftQueue<T> withConsumer(RaftQueue<T> queue, @Nullable String name) {
        return queue;
    }

    /**
     * Returns a view of one of this node's queues for a single idempotent request: its commands are applied once, even
     * if the request is retried. Returns null if the node cannot deduplicate requests.
     */
    default <T> @Nullable RaftQueue<T> numbered(RaftQueue<T> queue, long session, long request) {
        return null;
    }

    /**
     * Sends to several queues in one step, with the timeout and the request number of a view of any of this node's
     * queues.
     */
    default CompletableFuture<List<SendResult>> sendAtomicallyAs(RaftQueue<?> view, Consumer<Sends> sends) {
        return view.node().sendAtomicallyAsync(sends);
    }
}
