package io.raftqueue.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.Subscription;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.http.monitoring.PrometheusExporter;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The metrics page lists exactly the metrics of {@code GET /metrics}, with their types. */
class MetricsPageTest {
    private static final String TYPE = "# TYPE ";

    @Test
    void everyMetricIsDocumented() throws Exception {
        List<String> documented = Page.of("server-launcher/docs/metrics.md")
                .tables(
                        "## Queues",
                        "## Topics",
                        "## Outcomes",
                        "## Node and cluster",
                        "## Replication",
                        "## Storage",
                        "## Shared limits",
                        "## HTTP, TLS and process")
                .stream()
                .flatMap(row -> Page.code(row.get(0)).stream().map(name -> name + " " + row.get(1)))
                .toList();

        try (RaftNode node = RaftNode.temporary()) {
            node.queue("orders", PayloadCodec.string()).send("a");
            node.queue("events", PayloadCodec.string()).addSubscription(Subscription.of("orders"));
            node.queue("orders", PayloadCodec.string()).changeSettings(Map.of("keepOutcomes", "1h"));
            await().until(() -> !node.queues().isEmpty());
            // Rendered directly, because a server reports unprepared requests only during a migration to TLS.
            String exposed = new PrometheusExporter(InternalNode.of(node), Map.of(200, 1L), Map.of("plain", 0L))
                    .pieces(List.of(node.queues())).stream().map(Supplier::get).collect(Collectors.joining());

            assertThat(exposed.lines().filter(line -> line.startsWith(TYPE)).map(line -> line.substring(TYPE.length())))
                    .containsExactlyInAnyOrderElementsOf(documented);
        }
    }
}
