package io.raftqueue.internal.node;

import static org.awaitility.Awaitility.await;

import io.raftqueue.Handler;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;

/** Base class that gives each test its own node and the queue {@code orders}. */
abstract class SingleNodeTestBase {
    static final Duration LONG = Duration.ofHours(1);

    static final Handler<String> FAILING = delivery -> {
        throw new IllegalStateException("no such customer");
    };

    @AutoClose
    final SingleNodeFixture fixture;

    final InMemoryReplica replica;
    final RaftQueue<String> queue;

    SingleNodeTestBase() {
        this(new SingleNodeFixture());
    }

    SingleNodeTestBase(SingleNodeFixture fixture) {
        this.fixture = fixture;
        replica = fixture.replica;
        queue = fixture.queue();
    }

    static List<String> messages(int count) {
        return IntStream.range(0, count).mapToObj(i -> "m" + i).toList();
    }

    QueueStats stats() {
        return fixture.node.queueStats("orders");
    }

    /** Holds all commands, starts the call, and returns once its command is held. */
    <T> T inFlight(Supplier<T> call) {
        replica.hold();
        T started = call.get();
        await().until(() -> replica.heldCommands() == 1);
        return started;
    }

    /** Starts a poll that waits longer than any test runs. */
    CompletableFuture<String> longPoll() {
        return queue.pollAsync(LONG);
    }

    void awaitAcked(int count) {
        await().until(() -> stats().acked() == count);
    }
}
