package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.testing.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@link Metric#follow} keeps an application's metrics registry in sync with the node. */
class MetricTest {
    private final Map<String, Metric> registry = new ConcurrentSkipListMap<>();

    private String register(Metric metric) {
        String name = metric.name() + List.of(metric.labels());
        assertThat(registry.put(name, metric)).as(name).isNull();
        return name;
    }

    @Test
    @Tag("slow")
    void registryFollowsCreatedAndDeletedQueues() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            node.awaitReady(Duration.ofSeconds(60)); // counters start only then
            node.queue("first", PayloadCodec.string()).send("a");
            Runnable removed = Metric.follow(node, this::register, registry::remove);
            assertThat(registry.get("raftqueue_queue_depth[queue, first]").value())
                    .isEqualTo(1);
            assertThat(registry.get("raftqueue_leader[]").value()).isEqualTo(1);
            assertThat(registry.get("raftqueue_member_reachable[member, node01]")
                            .value())
                    .isEqualTo(1);

            RaftQueue<String> second = node.queue("second", PayloadCodec.string());
            second.send("b");
            await().until(() -> registry.containsKey("raftqueue_queue_taken_total[queue, second]"));
            Metric taken = registry.get("raftqueue_queue_taken_total[queue, second]");
            second.take();
            assertThat(taken.value()).isEqualTo(1);
            assertThat(taken.counter()).isTrue();
            await().untilAsserted(() -> assertThat(current()).isEqualTo(names(node)));

            node.deleteQueue("first").join();
            await().until(() -> !registry.containsKey("raftqueue_queue_depth[queue, first]"));
            await().untilAsserted(() -> assertThat(current()).isEqualTo(names(node)));
            removed.run();
            assertThat(registry).isEmpty();
        }
    }

    /** The nodes of a test cluster have neither MBeans nor HTTP. */
    @Test
    void readingTheCountOfProblemsMakesTheNodeLookForThem() {
        try (TestCluster cluster = TestCluster.start(1)) {
            cluster.node(1).queue("orders", PayloadCodec.string()).send("a");
            Metric.follow(cluster.node(1), this::register, registry::remove);
            await().untilAsserted(() -> {
                cluster.clock().advance(Duration.ofSeconds(30));
                assertThat(registry.get("raftqueue_problems[]").value()).isPositive();
                assertThat(registry.get("raftqueue_critical_problems[]").value())
                        .isZero();
                assertThat(((MemberNode) cluster.node(1)).health().all())
                        .anyMatch(issue -> issue.kind().equals("nobody-takes"));
            });
        }
    }

    /** A registry that publishes steps would report the history as a burst of new messages. */
    @Test
    @Tag("gate")
    void countersExcludeTheHistoryBeforeARestart(@TempDir Path directory) throws Exception {
        try (RaftNode node =
                RaftNode.builder().standalone().directory(directory).start()) {
            node.queue("orders", PayloadCodec.string()).sendAll(List.of("a", "b", "c"));
        }
        try (RaftNode node =
                RaftNode.builder().standalone().directory(directory).start()) {
            Metric.follow(node, this::register, registry::remove);
            node.awaitReady(Duration.ofSeconds(60));
            await().until(() -> registry.containsKey("raftqueue_queue_refused_total[queue, orders]"));
            Metric sent = registry.get("raftqueue_queue_sent_total[queue, orders]");
            assertThat(sent.value()).isZero();

            node.queue("orders", PayloadCodec.string()).send("d");
            node.queue("new", PayloadCodec.string()).sendAll(List.of("a", "b"));
            await().until(() -> registry.containsKey("raftqueue_queue_refused_total[queue, new]"));
            assertThat(sent.value()).isEqualTo(1);
            assertThat(registry.get("raftqueue_queue_depth[queue, orders]").value())
                    .isEqualTo(4);
            assertThat(registry.get("raftqueue_queue_sent_total[queue, new]").value())
                    .isEqualTo(2);
        }
    }

    @Test
    @Tag("slow")
    void queuesBeyondTheLimitReportOnlyRefusalsUntilThereIsRoom() throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            node.queue("first", PayloadCodec.string()).send("a");
            node.queue("second", PayloadCodec.string()).send("a");
            var binding = new MetricsBinding<>(InternalNode.of(node), this::register, registry::remove, 1);
            binding.sync();
            assertThat(registry)
                    .containsKeys(
                            "raftqueue_queue_depth[queue, first]", "raftqueue_queue_leases_refused[queue, second]")
                    .doesNotContainKey("raftqueue_queue_depth[queue, second]");

            node.deleteQueue("first").join();
            binding.sync();
            assertThat(current()).isEqualTo(names(node));
            binding.close();
            assertThat(registry).isEmpty();
        }
    }

    private Map<String, Boolean> current() {
        return registry.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> each.getValue().counter(), (a, b) -> a, TreeMap::new));
    }

    /** The names and types that GET /metrics reports. */
    private static Map<String, Boolean> names(RaftNode node) {
        Map<String, Boolean> names = Metric.of(node.status(), node.queues()).stream()
                .collect(Collectors.toMap(
                        each -> each.name() + List.of(each.labels()), Metric::counter, (a, b) -> a, TreeMap::new));
        names.put("raftqueue_problems[]", false);
        names.put("raftqueue_critical_problems[]", false);
        return names;
    }
}
