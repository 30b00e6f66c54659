package io.raftqueue.system.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class RestartLogIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    void aGracefulRestartIsLoggedAsInformation() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll().awaitFormed();
        // A closing node tells only the members that it has contact with, and the followers may not have connected yet.
        for (int node = 0; node < 3; node++) {
            awaitContactWithAll(cluster.node(node));
        }

        assertThat(cluster.node(2).terminate()).isZero();
        for (int peer = 0; peer < 2; peer++) {
            awaitStderr(cluster.node(peer), ".* INFO node0. has no contact with node03, which has shut down");
        }
        cluster.start(2);
        for (int peer = 0; peer < 2; peer++) {
            awaitStderr(cluster.node(peer), ".* INFO node0. has contact with node03 again");
        }
    }

    private static void awaitContactWithAll(NodeProcess node) {
        await().atMost(NodeProcess.TIMEOUT)
                .untilAsserted(() -> assertThat(node.get("/members").json().findValuesAsText("reachable"))
                        .containsExactly("true", "true", "true"));
    }

    private static void awaitStderr(NodeProcess node, String regex) {
        await().atMost(NodeProcess.TIMEOUT)
                .untilAsserted(() -> assertThat(node.err()).anyMatch(line -> line.matches(regex)));
    }
}
