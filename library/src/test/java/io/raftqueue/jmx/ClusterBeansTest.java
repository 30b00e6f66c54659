package io.raftqueue.jmx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestFiles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.management.MBeanServer;
import javax.management.Notification;
import javax.management.ObjectName;
import javax.management.RuntimeMBeanException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The beans that real nodes register automatically. */
class ClusterBeansTest {
    private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();

    @TempDir
    Path directory;

    private static ObjectName name(int node) throws Exception {
        return new ObjectName("io.raftqueue:type=Node,node=" + ClusterFixture.id(node));
    }

    private static ObjectName orders(int node) throws Exception {
        return new ObjectName("io.raftqueue:type=Queue,node=" + ClusterFixture.id(node) + ",name=orders");
    }

    @Test
    void beansReflectClusterState() throws Exception {
        try (var cluster = ClusterFixture.started(directory, 3)) {
            cluster.awaitLeader();
            cluster.queue(1).send("a");
            for (int node = 1; node <= 3; node++) {
                ObjectName queue = orders(node);
                await().until(() -> server.isRegistered(queue));
                await().until(() -> server.getAttribute(queue, "Depth").equals(1L));
            }
            // Each node publishes its status periodically, and a pause may cause another election.
            await().untilAsserted(() -> {
                int current = cluster.awaitLeader();
                for (int node = 1; node <= 3; node++) {
                    assertThat(server.getAttribute(name(node), "Leader")).isEqualTo(ClusterFixture.id(current));
                    assertThat(server.getAttribute(name(node), "Ready")).isEqualTo(true);
                }
                assertThat(server.getAttribute(name(current), "Summary").toString())
                        .contains("Follower lag 0");
                assertThat(server.getAttribute(name(current), "Role")).isEqualTo("Leader");
            });
            int leader = cluster.awaitLeader();
            assertThat((double) server.getAttribute(name(1), "CommitP99Millis")).isPositive();
            assertThat((long) server.getAttribute(name(leader), "DiskFreeBytes"))
                    .isPositive();
            await().until(() ->
                    server.getAttribute(name(leader), "LogBytes").equals(logFiles(cluster.directory(leader))));
            assertThat(server.invoke(name(leader), "snapshot", null, null).toString())
                    .matches("a snapshot up to entry [1-9]\\d* is on disk");

            assertEveryAttributeIsReadWithin50MillisecondsWithoutAMajority(cluster, leader);
        }
        assertThat(server.queryNames(new ObjectName("io.raftqueue:*"), null)).isEmpty();
    }

    /** Returns the total size of the log segments in the directory. */
    private static long logFiles(Path directory) throws IOException {
        return TestFiles.list(directory, ".seg").stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    private void assertEveryAttributeIsReadWithin50MillisecondsWithoutAMajority(ClusterFixture cluster, int leader)
            throws Exception {
        for (int node = 1; node <= 3; node++) {
            if (node != leader) {
                cluster.kill(node);
            }
        }
        var slowest = new ArrayList<Map.Entry<String, Long>>();
        for (ObjectName bean : List.of(name(leader), orders(leader))) {
            for (var attribute : server.getMBeanInfo(bean).getAttributes()) {
                long best = Long.MAX_VALUE; // the best of three, to ignore pauses of the machine
                for (int i = 0; i < 3; i++) {
                    long start = System.nanoTime();
                    server.getAttribute(bean, attribute.getName());
                    best = Math.min(best, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
                }
                slowest.add(Map.entry(attribute.getName(), best));
            }
        }
        assertThat(slowest).hasSizeGreaterThan(30).allMatch(read -> read.getValue() < 50);
        await().until(() -> server.getAttribute(name(leader), "Ready").equals(false));
    }

    @Test
    void membershipOperationsWorkAndExplainErrors() throws Exception {
        try (var cluster = new ClusterFixture(directory, 2)) {
            cluster.bootstrap();
            cluster.startAt(2, builder -> builder.awaitJoin());
            var types = Collections.synchronizedList(new ArrayList<String>());
            var events = new LinkedBlockingQueue<Notification>();
            server.addNotificationListener(
                    name(1),
                    (event, handback) -> {
                        types.add(event.getType());
                        events.add(event);
                    },
                    null,
                    null);
            assertThat(invoke("join", "node02", cluster.raftAddress(2))).isEqualTo("node02 is a voter");
            await().until(() -> types.contains("io.raftqueue.members"));
            assertThatThrownBy(() -> invoke("remove", "node09"))
                    .isInstanceOf(RuntimeMBeanException.class)
                    .hasRootCauseInstanceOf(IllegalStateException.class)
                    .rootCause()
                    .hasMessageContaining("node09");
            assertThat(invoke("lead", "node02")).isEqualTo("node02 leads");
            assertThat(cluster.node(1).status().leaderId()).isEqualTo("node02");
            assertThatThrownBy(() -> invoke("lead", "node01"))
                    .rootCause()
                    .hasMessageContaining("only the leader can transfer leadership, and the leader is node02");
            assertThat(invoke("remove", "node02")).isEqualTo("node02 is no member any more");
            await().until(() -> server.getAttribute(name(1), "Summary").equals("node01 Leader*"));
            await().untilAsserted(() -> assertThat(
                            events.stream().map(Notification::getMessage).collect(Collectors.joining("; ")))
                    .contains("members are node01=" + cluster.raftAddress(1) + ", node02=" + cluster.raftAddress(2)));
        }
    }

    private Object invoke(String operation, String... arguments) throws Exception {
        String[] types =
                Collections.nCopies(arguments.length, String.class.getName()).toArray(String[]::new);
        return server.invoke(name(1), operation, arguments, types);
    }
}
