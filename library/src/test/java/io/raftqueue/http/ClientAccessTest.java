package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java client is limited to the roles of its token, and forbidden calls fail immediately, even blocking ones. */
@Timeout(60)
class ClientAccessTest {
    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private Path file;
    private HttpAdapter http;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException, InterruptedException {
        node.awaitReady(Duration.ofSeconds(30));
        file = Files.createFile(directory.resolve("access.txt"));
    }

    private RaftQueueClient client(String token) {
        return RaftQueueClient.builder().to(http.address()).token(token).open();
    }

    @Test
    void eachRoleAllowsOnlyItsOperations() throws Exception {
        String sends = AccessFile.addToken(file, "shop", List.of("send", "orders"));
        String receives = AccessFile.addToken(file, "worker", List.of("receive", "orders"));
        http = resources.add(
                HttpAdapter.builder(node).address("localhost:0").access(file).start());
        try (RaftQueueClient shop = client(sends);
                RaftQueueClient worker = client(receives);
                RaftQueueClient unauthenticated = client("rq_of_another_cluster")) {
            RaftQueue<String> out = shop.queue("orders", PayloadCodec.string());
            assertThat(out.send("a")).isEqualTo(1);
            assertForbidden(out::poll);
            assertForbidden(out::take);
            assertForbidden(out::size);
            assertForbidden(out::peek);
            assertForbidden(out::purge);
            assertForbidden(() -> out.configure(settings -> QueueSettings.DEFAULTS.maxMessages(1)));
            assertForbidden(() -> shop.queue("mails", PayloadCodec.string()).send("b"));

            RaftQueue<String> in = worker.queue("orders", PayloadCodec.string());
            assertThat(in.size()).isEqualTo(1);
            assertForbidden(() -> worker.queue("mails", PayloadCodec.string()).take());
            assertThat(in.take()).as("although another queue is forbidden").isEqualTo("a");
            assertThat(in.poll()).isNull();
            assertForbidden(() -> in.send("b"));
            assertThat(worker.queues()).extracting(QueueStats::name).doesNotContain("mails");

            assertForbidden(
                    () -> unauthenticated.queue("orders", PayloadCodec.string()).send("c"));
            assertForbidden(
                    () -> unauthenticated.queue("orders", PayloadCodec.string()).take());
            assertForbidden(() -> unauthenticated.awaitReady(Duration.ofSeconds(5)));
        }
        assertThat(node.queueStats("orders").sent()).isEqualTo(1);
    }

    private interface Call {
        void run() throws Exception;
    }

    private static void assertForbidden(Call call) {
        assertThatThrownBy(call::run).isInstanceOf(NotAllowedException.class);
    }
}
