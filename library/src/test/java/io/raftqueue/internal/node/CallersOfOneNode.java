package io.raftqueue.internal.node;

import io.raftqueue.RaftQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;

/** Base class that gives each test its own node and the queue {@code orders}. */
abstract class CallersOfOneNode {
    final LoneNode lone = new LoneNode();
    final LoneReplica replica = lone.replica;
    final RaftQueue<String> queue = lone.queue();

    @AfterEach
    void close() {
        lone.close();
    }

    /** Starts a poll that waits longer than any test runs. */
    CompletableFuture<String> waiting() {
        return queue.pollAsync(Duration.ofHours(1));
    }
}
