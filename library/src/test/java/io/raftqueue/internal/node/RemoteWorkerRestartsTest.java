package io.raftqueue.internal.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.SettingKey;
import io.raftqueue.WorkerOptions;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.FaultProxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client that has only the role {@code receive} closes over a slow link, while each of its many workers runs a long job. */
@Tag("slow")
@Timeout(120)
class RemoteWorkerRestartsTest {
    private static final String TOKEN = "rq_" + "w".repeat(43);
    private static final int STEPS = 5;

    @TempDir
    Path directory;

    private Path accessFile() throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(TOKEN.getBytes(UTF_8));
        return Files.writeString(
                directory.resolve("access"), "workers sha256:" + HexFormat.of().formatHex(hash) + " receive *\n");
    }

    @Test
    void jobsAreReleasedWithTheirLastProgressUnlessTheyMayRunOnlyOnce() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = HttpAdapter.builder(node)
                        .address("127.0.0.1:0")
                        .access(accessFile())
                        .start();
                var link = new FaultProxy(http.address()).delay(Duration.ofMillis(300))) {
            List<RaftQueue<String>> queues = IntStream.range(0, 100)
                    .mapToObj(i -> node.queue("jobs-" + i, String.class))
                    .toList();
            RaftQueue<String> payments = queues.get(0);
            for (RaftQueue<String> queue : queues) {
                queue.set(SettingKey.LEASE.to(Duration.ofMinutes(5)));
                queue.send("job");
            }
            payments.set(SettingKey.MAX_DELIVERIES.to(1));

            try (RaftQueueClient client = RaftQueueClient.builder()
                    .to("http://" + link.address())
                    .token(TOKEN)
                    .open()) {
                var running = new CountDownLatch(queues.size());
                for (RaftQueue<String> queue : queues) {
                    client.queue(queue.name(), String.class)
                            .subscribe(WorkerOptions.of(2).drain(Duration.ZERO), job -> {
                                IntStream.rangeClosed(1, STEPS).forEach(job::progress);
                                running.countDown();
                                new CountDownLatch(1).await();
                            });
                }
                running.await();
            }

            assertThat(node.queueStats(payments.name()).leased()).isEqualTo(1);
            assertThat(queues.subList(1, queues.size())).allSatisfy(queue -> {
                Delivery<String> next = queue.lease(Duration.ofSeconds(1));
                assertThat(next).as(queue.name()).isNotNull();
                assertThat(next.deliveryCount()).isEqualTo(1);
                assertThat(next.checkpoint(Integer.class)).isEqualTo(STEPS);
            });
        }
    }
}
