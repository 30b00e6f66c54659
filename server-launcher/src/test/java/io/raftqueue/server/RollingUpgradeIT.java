package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Upgrades the nodes of a released jar to this build one at a time, while clients of every node send, take and
 * long-poll.
 */
@Tag("compatibility")
class RollingUpgradeIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @ParameterizedTest
    @ValueSource(strings = {"363b94c", "97e8cd0", "2d4fa509", "740f17c7"})
    void nothingIsLostAndAllNodesServe(String release) throws Exception {
        Path jar = ReleasedJars.of(release);
        var cluster = new ThreeNodeCluster(processes);
        for (int node = 0; node < 3; node++) {
            cluster.start(node, jar);
        }
        cluster.awaitFormed();
        cluster.send(0, "0"); // creates the queue
        assertThat(cluster.receive(0)).isEqualTo("0");
        LongPollClients clients = processes.register(LongPollClients.start(cluster, 1));

        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
            assertThat(cluster.node(node).terminate()).isZero();
            clients.onNodeStopped(node);
            cluster.start(node);
            cluster.awaitFormed();
        }
        for (int node = 0; node < 3; node++) {
            clients.awaitServed(node, 100, release);
        }

        assertThat(clients.drainAndCheck(0)).isEmpty();
        for (int node = 0; node < 3; node++) {
            assertThat(cluster.node(node).warnings()).isEmpty();
        }
    }
}
