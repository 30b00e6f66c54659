package io.raftqueue.internal.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.protocols.TCP;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A view change can make JGroups' TCP drop a member's connection from its table, and leave it open. */
@Tag("slow")
@Timeout(300)
class OneWayConnectionTest {
    @Test
    void membersReconnectIfOnlyOneOfThemStillHasTheirConnection(@TempDir Path directory) throws Exception {
        try (var cluster = new ClusterFixture(directory, 3)
                .on(null)
                .with((node, builder) -> builder.jmx(false).timeout(Stacks.TIMEOUT))) {
            String tcp = Stacks.tcp(IntStream.rangeClosed(1, 3).map(cluster::port));
            for (int node = 1; node <= 3; node++) {
                JChannel channel = Stacks.channel(tcp, cluster.port(node));
                cluster.start(
                        node, builder -> builder.members(cluster.members()).jgroupsChannel(channel));
            }
            cluster.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
            // Neither is the coordinator, which would remove the other from the view.
            List<Integer> byAddress = IntStream.of(2, 3)
                    .boxed()
                    .sorted(Comparator.comparingInt(cluster::port))
                    .toList();
            int lower = byAddress.get(0);
            int higher = byAddress.get(1);
            await().atMost(Stacks.TIMEOUT).until(() -> problem(cluster, lower, higher) == null);

            TCP coordinator = transport(cluster, 1);
            transport(cluster, lower)
                    .retainAll(List.of(coordinator.getPhysicalAddressFromCache(coordinator.getAddress())));

            await().atMost(Stacks.TIMEOUT).until(() -> problem(cluster, lower, higher) != null);
            await().atMost(Stacks.TIMEOUT).untilAsserted(() -> {
                assertThat(problem(cluster, lower, higher)).isNull();
                assertThat(problem(cluster, higher, lower)).isNull();
            });
            cluster.queue(higher).send("order");
            assertThat(cluster.queue(lower).take()).isEqualTo("order");
        }
    }

    private static TCP transport(ClusterFixture cluster, int node) {
        return (TCP) Stacks.channelOf(cluster.node(node)).getProtocolStack().getTransport();
    }

    private static @Nullable String problem(ClusterFixture cluster, int from, int to) {
        ViewCarrier carrier =
                Stacks.channelOf(cluster.node(from)).getProtocolStack().findProtocol(ViewCarrier.class);
        return carrier.connectionProblem(cluster.raftAddress(to));
    }
}
