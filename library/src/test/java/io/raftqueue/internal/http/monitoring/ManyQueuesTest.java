package io.raftqueue.internal.http.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.Metric;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.ServedNodeFixture;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.jmx.NodeBeans;
import io.raftqueue.simulation.Threads;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Monitoring a node with many queues: idle ones cost no work, and long lists are complete. */
@Tag("slow")
class ManyQueuesTest extends ServedNodeFixture {
    private static final int QUEUES = 950;

    @BeforeAll
    static void start() {
        IntStream.range(0, QUEUES)
                .mapToObj(i -> queue("tenant-" + i).sendAsync("a"))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static RaftQueue<String> queue(String name) {
        return node.queue(name, PayloadCodec.string());
    }

    /** Returns the bytes that the task allocates once it has seen the queues. */
    private static long allocatedBy(Runnable task) {
        task.run();
        task.run();
        return Threads.allocatedBy(task);
    }

    private static HttpResponse<String> get(String path) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + http.address() + path))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void periodicTasksSkipIdleQueues() {
        long limit = 32L * QUEUES; // the stats of a queue alone take five times as much
        assertThat(allocatedBy(new StatsHistory(InternalNode.of(node))::recordSample))
                .isLessThan(limit);
    }

    @Test
    void historyCoversIdleAndBusyIntervals() {
        var history = new StatsHistory(InternalNode.of(node));
        RaftQueue<String> queue = queue("charted");
        queue.send("a");
        for (int sample = 0; sample < 2 * QueueHistory.CAPACITY + 10; sample++) {
            if (sample == 3 || sample == 2 * QueueHistory.CAPACITY + 5) {
                queue.send("b");
            }
            history.recordSample();
        }

        List<Long> sent = history.samples("charted").stream()
                .map(StatsHistory.Sample::sent)
                .toList();
        assertThat(sent).hasSize(QueueHistory.CAPACITY).startsWith(2L).endsWith(2L, 3L, 3L);
        assertThat(history.samples("tenant-1"))
                .hasSize(QueueHistory.CAPACITY)
                .allMatch(sample -> sample.waiting() == 1);
        assertThat(history.samples())
                .last()
                .extracting(StatsHistory.Sample::waiting)
                .isEqualTo(QUEUES + 3L);

        node.deleteQueue("charted").join();
        history.recordSample();
        assertThat(history.samples("charted")).isEmpty();
        assertThat(history.samples())
                .last()
                .extracting(StatsHistory.Sample::waiting)
                .isEqualTo((long) QUEUES);
    }

    @Test
    void metricsAreStreamedAndComplete() throws Exception {
        HttpResponse<String> response = get("/metrics");

        assertThat(response.headers().firstValue("Content-Length")).isEmpty();
        Set<String> series = response.body()
                .lines()
                .map(line -> line.substring(0, line.lastIndexOf(' ')))
                .collect(Collectors.toSet());
        assertThat(Metric.of(node.status(), node.queues()))
                .filteredOn(metric -> metric.name().startsWith("raftqueue_queue_"))
                .allMatch(metric -> series.contains(metric.name() + "{queue=\"" + metric.labels()[1] + "\"}"));
        assertThat(response.body().lines().filter(line -> line.startsWith("# TYPE")))
                .doesNotHaveDuplicates();
        assertThat(series).contains("jvm_heap_max_bytes");
    }

    @Test
    void listsAreComplete() throws Exception {
        List<String> names = node.queues().stream().map(QueueStats::name).toList();
        for (String path : List.of("/queues", "/overview")) {
            JsonNode queues = new ObjectMapper().readTree(get(path).body()).path("queues");
            assertThat(queues.findValuesAsText("name")).as(path).isEqualTo(names);
        }
        assertThat(get("/queues").headers().firstValue("Content-Length")).isEmpty();
    }

    @Test
    void beansShareTheirDescription() throws Exception {
        MBeanServer server = ManagementFactory.getPlatformMBeanServer();
        var pattern = new ObjectName("io.raftqueue:type=Queue,name=tenant-1*,*");
        try (NodeBeans unused = NodeBeans.register(node)) {
            List<ObjectName> beans =
                    await().until(() -> List.copyOf(server.queryNames(pattern, null)), found -> found.size() > 1);
            assertThat(server.getMBeanInfo(beans.get(0))).isSameAs(server.getMBeanInfo(beans.get(1)));
        }
    }
}
