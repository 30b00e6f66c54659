package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.codec.PayloadCodec;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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

    private Map<String, Boolean> current() {
        return registry.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, each -> each.getValue().counter(), (a, b) -> a, TreeMap::new));
    }

    /** The names and types that GET /metrics reports. */
    private static Map<String, Boolean> names(RaftNode node) {
        return Metric.of(node.status(), node.queues()).stream()
                .collect(Collectors.toMap(
                        each -> each.name() + List.of(each.labels()), Metric::counter, (a, b) -> a, TreeMap::new));
    }
}
