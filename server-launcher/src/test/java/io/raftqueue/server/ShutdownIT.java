package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** SIGTERM and SIGINT shut a node down gracefully, with exit code 0, within ten seconds. */
class ShutdownIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    @Tag("slow")
    void leaderTransfersLeadershipSoSendsContinue() throws Exception {
        var cluster = new ThreeNodeCluster(processes).startAll();
        int leader = cluster.leader();
        int follower = (leader + 1) % 3;
        cluster.send(follower, "before");

        int exitCode = cluster.node(leader).terminate();
        int status = cluster.send(follower, "after").status();

        assertThat(exitCode).isZero();
        assertThat(status).isEqualTo(201);
        assertThat(cluster.node(leader).warnings()).isEmpty();
        assertThat(cluster.drain(follower)).containsExactly("before", "after");
    }

    @Test
    @Tag("slow")
    void ctrlCStopsSingleNodeAndNodeWaitingToJoin() throws Exception {
        NodeProcess alone =
                processes.start("-leader -id=node01 -dir=./tmp/node01 -raddr=localhost:%d -haddr=localhost:%d"
                        .formatted(processes.freePort(), processes.freePort()));
        NodeProcess waiting = processes.start("-id=node02 -dir=./tmp/node02 -raddr=localhost:%d -haddr=localhost:%d"
                .formatted(processes.freePort(), processes.freePort()));
        alone.awaitLine("node01 is leader of .*");
        waiting.awaitLine("node02 waits .*");

        assertThat(alone.interrupt()).isZero();
        assertThat(waiting.interrupt()).isZero();
    }

    @Test
    @Tag("slow")
    void longPollGetsResponseBeforeShutdown() throws Exception {
        NodeProcess node =
                processes.start("-leader -id=node01 -dir=./tmp/node01 -raddr=localhost:%d -haddr=localhost:%d"
                        .formatted(processes.freePort(), processes.freePort()));
        node.awaitLine("node01 is leader of .*");
        var response = CompletableFuture.supplyAsync(() -> {
            try {
                return node.get("/recieve?wait=20s").status();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        node.get("/stats");

        assertThat(node.terminate()).isZero();

        assertThat(response.join()).isIn(200, 503);
    }
}
