package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;

/** Base class that gives each test its own node and the queue {@code orders}. */
abstract class SingleNodeTestBase {
    @AutoClose
    final SingleNodeFixture fixture = new SingleNodeFixture();

    final InMemoryReplica replica = fixture.replica;
    final RaftQueue<String> queue = fixture.queue();

    /** Starts a poll that waits longer than any test runs. */
    CompletableFuture<String> longPoll() {
        return queue.pollAsync(Duration.ofHours(1));
    }

    void awaitAcked(int count) {
        await().until(() -> fixture.node.queueStats("orders").acked() == count);
    }
}
