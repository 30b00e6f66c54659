package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A problem with one of a client's servers or queues must not affect the others. */
@Timeout(60)
class ClientIsolationTest {
    /** Shorter than the 8 s after which a client repeats its long poll anyway. */
    private static final Duration SHORT = Duration.ofSeconds(6);

    private final SingleNodeFixture first = new SingleNodeFixture();
    private final SingleNodeFixture second = new SingleNodeFixture();
    private final HttpAdapter firstHttp = first.serve();
    private final HttpAdapter secondHttp = second.serve();
    private final RaftQueueClient client = RaftQueueClient.builder()
            .to(firstHttp.address(), secondHttp.address())
            .open();

    @AfterEach
    void close() {
        client.close();
        first.close();
        second.close();
    }

    /** The servers share no state, so a failover after a slow response would change what a client sees. */
    private RaftQueueClient clientOfFirst() {
        return RaftQueueClient.builder().to(firstHttp.address()).open();
    }

    private RaftQueue<String> queue(String name) {
        return client.queue(name, PayloadCodec.string());
    }

    @Test
    void forbiddenQueueDoesNotAffectOthers(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("access.txt"));
        String token = AccessFile.addToken(file, "shop", List.of("send,receive", "orders"));
        try (HttpAdapter guarded = HttpAdapter.builder(first.node)
                        .address("localhost:0")
                        .access(file)
                        .start();
                RaftQueueClient shop = RaftQueueClient.builder()
                        .to(guarded.address())
                        .token(token)
                        .open()) {
            RaftQueue<String> orders = shop.queue("orders", PayloadCodec.string());
            RaftQueue<String> mails = shop.queue("mails", PayloadCodec.string());
            orders.send("a");
            assertThatThrownBy(() -> mails.send("b")).isInstanceOf(NotAllowedException.class);
            assertThatThrownBy(mails::size).isInstanceOf(NotAllowedException.class);
            assertThat(orders.size()).isEqualTo(1);
            assertThat(orders.poll()).isEqualTo("a");
            assertThat(orders.poll()).isNull();
        }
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
