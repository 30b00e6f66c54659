package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Metric;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.http.monitoring.PrometheusExporter;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.simulation.FreePorts;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.management.JMX;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What JMX and the metrics show of the voters and standbys of a real cluster. */
@Tag("gate")
class StandbyBeansTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(50);

    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
    private final List<RaftNode> nodes = new ArrayList<>();
    private final List<String> addresses = IntStream.range(0, 4)
            .mapToObj(node -> "localhost:" + FreePorts.one())
            .toList();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        nodes.forEach(RaftNode::close);
    }

    private void start(int node) {
        nodes.add(RaftNode.builder()
                .id("app" + node)
                .directory(directory.resolve("app" + node))
                .members(IntStream.range(0, 3)
                        .mapToObj(listed -> "app" + listed + "=" + addresses.get(listed))
                        .toArray(String[]::new))
                .voters(3)
                .raftAddress(addresses.get(node))
                .start());
    }

    private static List<String> samples(Set<Metric> metrics) {
        return metrics.stream()
                .map(metric -> metric.name() + List.of(metric.labels()) + " " + metric.value())
                .toList();
    }

    @Test
    void theyShowWhoVotesWhoStandsByAndWhyThatChanged() throws Exception {
        IntStream.range(0, 4).forEach(this::start);
        var name = new ObjectName("io.raftqueue:type=Node,node=app0");
        NodeMXBean bean = JMX.newMXBeanProxy(server, name, NodeMXBean.class);
        List<String> notifications = new CopyOnWriteArrayList<>();
        server.addNotificationListener(name, (event, handback) -> notifications.add(event.getMessage()), null, null);
        Set<Metric> metrics = ConcurrentHashMap.newKeySet();
        Runnable unregister = Metric.follow(
                nodes.get(0),
                metric -> {
                    metrics.add(metric);
                    return metric;
                },
                metrics::remove);

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(bean.getVoterIds()).isEqualTo("app0, app1, app2");
            assertThat(bean.getStandbyIds()).isEqualTo("app3");
            assertThat(bean.getToleratedFailures()).isEqualTo(1);
            assertThat(bean.getSummary()).contains("app3 Standby");
            assertThat(bean.getMembers()).extracting(MemberRow::role).containsOnlyOnce("Standby");
            assertThat(samples(metrics))
                    .contains(
                            "raftqueue_standbys[] 1.0",
                            "raftqueue_member_voter[member, app2] 1.0",
                            "raftqueue_member_voter[member, app3] 0.0");
        });

        nodes.get(3).awaitReady(TIMEOUT);
        nodes.get(3).close();
        String reason = "app3 was removed, because it has closed";
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(bean.getMembershipChanges()).first().asString().endsWith("Z " + reason);
            assertThat(notifications).containsOnlyOnce(reason);
            assertThat(samples(metrics))
                    .anyMatch(sample ->
                            sample.startsWith("raftqueue_membership_change_seconds[change, " + reason + "] 1"))
                    .noneMatch(sample -> sample.contains("[member, app3]"));
        });
        String exported = new PrometheusExporter(InternalNode.of(nodes.get(0)), Map.of(), Map.of())
                .pieces(List.of()).stream().map(Supplier::get).collect(Collectors.joining());
        assertThat(exported).contains("raftqueue_membership_change_seconds{change=\"" + reason + "\"} 1");

        nodes.get(2).close(); // a listed member keeps its vote, but is no redundancy
        await().atMost(TIMEOUT).until(() -> bean.getToleratedFailures() == 0);
        assertThat(bean.getVoterIds()).isEqualTo("app0, app1, app2");
        unregister.run();
        assertThat(metrics).isEmpty();
    }
}
