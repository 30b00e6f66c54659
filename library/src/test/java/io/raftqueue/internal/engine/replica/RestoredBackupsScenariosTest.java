package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.engine.replica.offline.DataFiles;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.TestFiles;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Two of three disks are lost and restored from older backups. The restored members write a new history while the third
 * still holds the old one. Members that report ready must never diverge.
 */
@Tag("campaign")
class RestoredBackupsScenariosTest extends ClusterTestBase<ClusterFixture> {
    private int survivor;

    /** Restores two members and leaves them running, with the third one down. */
    private List<String> restoreTwo(boolean survivorWroteSnapshot, int sentAfterwards) throws Exception {
        cluster.queue(1).send("first");
        int leader = cluster.awaitLeader();
        int follower = leader == 1 ? 2 : 1;
        survivor = 6 - leader - follower;
        int[] lost = {follower, leader};
        for (int node : lost) { // the leader last, so that its backup lacks the next term
            cluster.kill(node);
            TestFiles.copy(cluster.directory(node), backup(node));
            cluster.awaitLeader();
            cluster.start(node).awaitReady(TIMEOUT);
        }
        for (int i = 0; i < 30; i++) {
            cluster.queue(survivor).send("old " + i);
        }
        if (survivorWroteSnapshot) {
            cluster.node(survivor).snapshot().join();
        }
        long term = cluster.node(survivor).status().term();
        cluster.killAll();
        for (int node : lost) {
            DataFiles.delete(cluster.directory(node));
            TestFiles.copy(backup(node), cluster.directory(node));
        }
        // Terms are derived from the start time in seconds, and no real restore is as fast as this test.
        await().until(() -> Instant.now().getEpochSecond() > term);
        cluster.start(follower);
        cluster.start(leader);
        cluster.awaitLeader();
        List<String> acknowledged = new ArrayList<>(List.of("first"));
        for (int i = 0; i < sentAfterwards; i++) {
            cluster.queue(follower).send("new " + i);
            acknowledged.add("new " + i);
        }
        return acknowledged;
    }

    private Path backup(int node) {
        return directory.resolve("backup" + node);
    }

    /** Only the third member still has the writes acknowledged since the backups. */
    @ParameterizedTest(name = "snapshot {0}, {1} messages since")
    @CsvSource({"false,0", "false,40", "true,3", "true,40"
    }) // fewer and more messages than the survivor has from the old history
    void lateSurvivorKeepsItsDataAndReportsRemedy(boolean wroteSnapshot, int sentAfterwards) throws Exception {
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        restoreTwo(wroteSnapshot, sentAfterwards);
        cluster.start(survivor);
        await().until(() -> cluster.node(survivor).status().failed());
        assertThat(cluster.node(survivor).status().lastError())
                .contains("restored from older copies")
                .contains("start this server with an empty one");
        cluster.queue(cluster.awaitLeader()).send("the others go on");
    }

    /** Follows the manual: use the survivor and only as many backups as a majority needs. */
    @Test
    void survivorWithOneBackupLosesNothing() throws Exception {
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        restoreTwo(false, 0);
        int empty = survivor == 1 ? 2 : 1;
        int copied = 6 - survivor - empty;
        cluster.kill(empty);
        cluster.kill(copied);
        DataFiles.delete(cluster.directory(copied));
        TestFiles.copy(backup(copied), cluster.directory(copied));
        DataFiles.delete(cluster.directory(empty));
        cluster.start(copied);
        cluster.start(survivor);
        cluster.start(empty).awaitReady(TIMEOUT);
        assertThat(drained(empty)).hasSize(31).startsWith("first", "old 0").endsWith("old 29");
    }
}
