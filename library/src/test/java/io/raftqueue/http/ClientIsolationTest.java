package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.Resources;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A problem with one of a client's servers or queues must not affect the others. */
@Timeout(60)
class ClientIsolationTest {
    /** Shorter than the 8 s after which a client repeats its long poll anyway. */
    private static final Duration SHORT = Duration.ofSeconds(6);

    @AutoClose
    private final Resources resources = new Resources();

    private final SingleNodeFixture first = resources.add(new SingleNodeFixture());
    private final SingleNodeFixture second = resources.add(new SingleNodeFixture());
    private final HttpAdapter firstHttp = first.serve();
    private final RaftQueueClient client =
            resources.add(Loopback.connect(firstHttp.address(), second.serve().address()));

    /** The servers share no state, so a failover after a slow response would change what a client sees. */
    private RaftQueueClient clientOfFirst() {
        return Loopback.connect(firstHttp.address());
    }

    private RaftQueue<String> queue(String name) {
        return client.queue(name, PayloadCodec.string());
    }

    /** As with a temporary reply queue per request. */
    @Test
    void aClientMayHaveUsedAnyNumberOfQueues() {
        try (RaftQueueClient direct = clientOfFirst()) {
            for (int i = 0; i <= 1_000; i++) {
                direct.queue("answers-" + i, PayloadCodec.string());
            }
            RaftQueue<String> orders = direct.queue("orders", PayloadCodec.string());
            orders.send("a");

            assertThat(orders.size()).isEqualTo(1);
        }
    }

    @Test
    void aDeletedQueueIsNotListed() {
        first.queue().send("a");
        first.node.queue("mails", PayloadCodec.string()).send("b");
        try (RaftQueueClient direct = clientOfFirst()) {
            assertThat(direct.queues()).extracting(QueueStats::name).containsExactly("mails", "orders");
            first.node.deleteQueue("mails").join();
            assertThat(direct.queues()).extracting(QueueStats::name).containsExactly("orders");
        }
    }

    /** Such a server responds, but will never see a new message. */
    @Test
    void waitingCallerFailsOverFromLeaderlessServer() {
        first.replica.leaderless(true);
        CompletableFuture<String> message = queue("orders").pollAsync(Duration.ofMinutes(1));
        await().until(() -> second.replica.barriers.get() > 0); // the client found no message there
        second.queue().send("a");
        assertThat(message).succeedsWithin(SHORT).isEqualTo("a");
    }

    /** The server has just started, and does not know yet which format level the others support. */
    @Test
    void serverWithUnknownFormatLevelDoesNotAffectCalls() throws InterruptedException {
        for (SingleNodeFixture server : List.of(first, second)) {
            server.queue().sendAll(List.of("a", "b"));
        }
        first.replica.formatLevel(1);
        assertThat(queue("orders").size()).isEqualTo(2);
        assertThat(queue("orders").poll(10, SHORT)).hasSize(2);
    }
}
