package io.raftqueue.internal.spi;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Views of a node's queues that serve one HTTP request or command. The defaults describe an application's own implementation or
 * wrapper of {@link RaftNode}, which has no such views.
 */
public interface RequestViews {
    /** Returns the node's implementation, or the defaults if it is not one of this library's. */
    static RequestViews of(RaftNode node) {
        return node instanceof RequestViews views ? views : new RequestViews() {};
    }

    /**
     * Returns a view of one of this node's queues that completes the futures of sends inline, which saves two thread
     * switches per send. Callbacks on these futures must not block: they run on the node's own threads.
     */
    default <T> RaftQueue<T> withInlineCallbacks(RaftQueue<T> queue) {
        return queue;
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
     * Returns a view of one of this node's queues for a tool that only prints or moves messages. The outcome of those that it
     * acknowledges by receipt is taken, not done.
     */
    default <T> RaftQueue<T> withUnprocessedAcks(RaftQueue<T> queue) {
        return queue;
    }

    /**
     * Sends to several queues in one step, with the timeout and the request number of a view of any of this node's
     * queues.
     */
    default CompletableFuture<List<SendResult>> sendAtomicallyAs(RaftQueue<?> view, Consumer<Sends> sends) {
        return view.node().sendAtomicallyAsync(sends);
    }
}
