package io.raftqueue.internal.engine.replica.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeDirectory;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks that keep a recovery from splitting a cluster. Each waits four seconds if a member is down. */
@Tag("gate")
class RecoveryTest {
    @Test
    void onlyOneSurvivorOfALostMajorityContinuesAndOnlyIfConfirmed(@TempDir Path directory) throws Exception {
        try (var cluster = ClusterFixture.started(directory, 3)) {
            cluster.queue(1).send("kept");
            cluster.stop(1);
            NodeDirectory survivor = NodeDirectory.at(cluster.directory(1));
            awaitRefusal(survivor, "is alive");

            cluster.kill(3);
            await().until(() -> cluster.node(2).status().leaderId() == null);
            awaitRefusal(survivor, "nothing is lost: node02 is there");

            cluster.kill(2);
            assertThat(survivor.recover(contents -> false)).isFalse();
            assertThat(survivor.recover(survivor.contents()::equals)).isTrue();
            cluster.start(1);
            assertThat(cluster.awaitQueue(1).poll()).isEqualTo("kept");
            awaitRefusal(NodeDirectory.at(cluster.directory(2)), "was recovered already");
        }
    }

    /** Repeats the attempt, because a member that pauses misses the probe. */
    private static void awaitRefusal(NodeDirectory survivor, String reason) {
        await().untilAsserted(() ->
                assertThatThrownBy(() -> survivor.recover(contents -> false)).hasMessageContaining(reason));
    }
}
