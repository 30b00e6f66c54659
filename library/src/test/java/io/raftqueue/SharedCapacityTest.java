package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.heap.ConnectionUsage;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.NodeLoad;
import io.raftqueue.simulation.SmallDisk;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What callers and operators see when one queue or tenant has taken its share. */
class SharedCapacityTest {
    private static final long MIB = 1 << 20;
    private static final Duration WAIT = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    private RaftNodeBuilder node() {
        return node(directory);
    }

    private static RaftNodeBuilder node(Path directory) {
        return RaftNode.builder()
                .id("shares")
                .directory(directory)
                .standalone()
                .fsync(false)
                .timeout(WAIT);
    }

    private static RaftQueueException fill(RaftQueue<String> queue, SendOptions options) {
        RaftQueueException refusal = null;
        for (int size : List.of(500, 20, 1)) {
            refusal = catchThrowableOfType(OverloadedException.class, () -> {
                for (int i = 0; i < 1_000; i++) {
                    queue.sendAll(
                            Collections.nCopies(size, "x"),
                            each -> options.key(UUID.randomUUID().toString()));
                }
            });
        }
        return refusal;
    }

    private static Object attribute(String bean, String name) throws JMException {
        return ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName("io.raftqueue:node=shares," + bean), name);
    }

    private static String get(HttpAdapter http, String path) throws IOException {
        try (var in = URI.create("http://" + http.address() + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void queueWithTheMostLongPollsIsNamed() throws Exception {
        try (RaftNode node = node().start()) {
            NodeLoad load = InternalNode.of(node).load();
            load.report(
                    this,
                    new ConnectionUsage(790, 2_000, 790, 1_750, 0, 7_900, 10_000, Map.of("jobs", 789, "mails", 1)));
            assertThat(attribute("type=Node", "Alerts")).isEqualTo("");

            load.report(
                    this,
                    new ConnectionUsage(857, 2_000, 857, 1_750, 0, 8_570, 10_000, Map.of("jobs", 856, "mails", 1)));

            assertThat((String) attribute("type=Node", "Alerts"))
                    .startsWith("Too many long polls: queue jobs has 856. In all, 857 of at most 1,000");
            assertThat(attribute("type=Node", "HttpConnections")).isEqualTo(857L);

            load.report(this, new ConnectionUsage(1_900, 2_000, 857, 1_750, 0, 8_570, 10_000, Map.of("jobs", 857)));

            assertThat((String) attribute("type=Node", "Alerts"))
                    .startsWith("2 alerts: waits (jobs), connections. Too many long polls");
        }
    }

    @Test
    @Tag("gate")
    void whenKeysFillTheHeapEveryTextAdvisesAShorterWindowAndThatWorks() throws Exception {
        try (RaftNode node = node().maxHeapBytes(16 * MIB).start();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> hooks = node.queue("hooks", PayloadCodec.string());
            node.queue("events", PayloadCodec.string()).addSubscription(Subscription.of("hooks"));

            assertThat(fill(hooks, SendOptions.none()))
                    .hasMessageContainingAll("mostly for idempotency keys", "Shorten its deduplicationWindow")
                    .hasMessageNotContaining("purge");
            fill(hooks, SendOptions.none());
            await().untilAsserted(() -> assertThat(get(http, "/overview"))
                    .contains("heap-short", "queue-sends-refused", "subscriber-blocks", "deduplicationWindow")
                    .doesNotContainIgnoringCase("purge"));
            long messages = hooks.size();

            hooks.changeSettings(Map.of("deduplicationWindow", "1ms"));

            await().untilAsserted(() -> assertThat(get(http, "/overview"))
                    .doesNotContain("heap-short", "queue-sends-refused", "subscriber-blocks"));
            hooks.send("x", SendOptions.none().key("new"));
            assertThat(hooks.size()).isEqualTo(messages + 1);
        }
    }

    @Test
    @Tag("machine")
    void queueThatHasUsedUpItsShareOfTheDiskIsMarkedEverywhereUntilItIsPurged() throws Exception {
        try (SmallDisk disk = SmallDisk.mountOrSkip(SmallDisk.Kind.TMPFS, directory.resolve("disk"), 150);
                RaftNode node = node(disk.mountPoint().resolve("data")).start();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<byte[]> large = node.queue("large", PayloadCodec.bytes());
            RaftQueue<String> small = node.queue("small", PayloadCodec.string());
            small.send("first");
            await().atMost(WAIT).untilAsserted(() -> {
                assertThatThrownBy(() -> IntStream.range(0, 2_000).forEach(i -> large.send(new byte[100_000])))
                        .isInstanceOfSatisfying(
                                StorageFullException.class,
                                refusal -> assertThat(refusal.errorCause())
                                        .isEqualTo(ErrorCause.of(ErrorCode.QUEUE_DISK_FULL, "large")));
                assertThat(get(http, "/metrics"))
                        .containsPattern("raftqueue_queue_disk_refused\\{.*\"large\".*} 1\n")
                        .containsPattern("raftqueue_queue_disk_refused\\{.*\"small\".*} 0\n");
                assertThat(get(http, "/overview")).containsOnlyOnce("\"diskRefused\":true");
                assertThat((String[]) attribute("type=Node", "Queues"))
                        .filteredOn(line -> line.contains("sends refused"))
                        .singleElement(STRING)
                        .contains("large");
                assertThat(problemsOf("large")).contains("lack of disk space");
                assertThat(problemsOf("small")).doesNotContain("lack of disk space");
            });
            small.send("still accepted");

            large.purge();

            await().atMost(WAIT)
                    .untilAsserted(() -> assertThat(get(http, "/overview")).doesNotContain("diskRefused"));
        }
    }

    private static String problemsOf(String queue) throws JMException {
        return (String) attribute("type=Queue,name=" + queue, "ActiveProblems");
    }

    @Test
    @Tag("gate")
    void tenantThatFillsTheHeapIsNamedEverywhereAndItsStoredKeysAreRecognized() throws Exception {
        try (RaftNode node = node().maxHeapBytes(16 * MIB).start();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start();
                RaftQueueClient client =
                        RaftQueueClient.builder().to(http.address()).open()) {
            var large = SendOptions.none().tenant("large");
            node.queue("idle", PayloadCodec.string()).changeSettings(Map.of("maxMessages", "1"));
            node.queue("idle", PayloadCodec.string()).subscribe(1, job -> {});
            RaftQueue<String> jobs = client.queue("jobs", PayloadCodec.string());
            List<String> batch =
                    IntStream.range(0, 500).mapToObj(i -> "job " + i).toList();
            List<Long> ids = jobs.sendAll(batch, large::key);

            assertThat(fill(jobs, large).errorCause())
                    .isEqualTo(ErrorCause.of(ErrorCode.TENANT_HEAP_FULL, "jobs", "large"));

            assertThat(jobs.sendAll(batch, large::key)).isEqualTo(ids);
            assertThatThrownBy(() -> jobs.send("other", large.key("job 1"))).isInstanceOf(KeyReusedException.class);
            assertThat(jobs.send("x", SendOptions.none().tenant("small").key("new")))
                    .isPositive();

            jobs.purge();
            fill(jobs, large);
            String culprit = ": tenant large of queue jobs takes";
            await().untilAsserted(() -> {
                assertThat((String) attribute("type=Node", "Alerts")).contains(culprit);
                assertThat(((String[]) attribute("type=Node", "Queues"))[1]).startsWith("jobs");
                assertThat((long) attribute("type=Queue,name=jobs", "HeapBytes"))
                        .isGreaterThan(6 * MIB);
                assertThat(get(http, "/overview")).contains(culprit, "\"waitingConsumers\":1");
                assertThat(get(http, "/metrics"))
                        .contains("raftqueue_queue_waiting_consumers{queue=\"idle\"} 1", "raftqueue_queues 2")
                        .containsPattern("raftqueue_http_connections [1-9]");
            });
        }
    }
}
