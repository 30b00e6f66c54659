package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static io.raftqueue.internal.node.ClusterFixture.awaitVoters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MembershipException;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.engine.replica.offline.DataFiles;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.simulation.TestFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests members whose disk was replaced, or restored from a backup, on real nodes over loopback. */
@Tag("campaign")
class LostDirectoryScenariosTest extends ClusterTestBase<ClusterFixture> {
    private int survivor;

    @Test
    void lostDirectoryIsReplacedWithoutDataLoss() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.awaitLeader();
        sendNumbered(3, 200);
        cluster.kill(2);
        wipe(cluster.directory(2));
        cluster.start(2); // with the same configuration
        awaitVoters(cluster.node(2), 3);
        cluster.node(2).awaitReady(TIMEOUT);
        // It has caught up, so another member can fail.
        cluster.kill(1);
        cluster.awaitLeader();
        assertPollsNumbered(2, 200);
        assertThat(cluster.queue(2).poll()).isNull();
    }

    /** The node's configuration still names the initial members, whose addresses now belong to their successors. */
    @Test
    void lostDirectoryIsReplacedAfterAllPeersChanged() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).send("kept");
        try (RaftNode second = replace(2);
                RaftNode third = replace(3)) {
            cluster.kill(1);
            wipe(cluster.directory(1));
            second.awaitReady(TIMEOUT);
            RaftNode restarted = cluster.start(1); // with the same configuration
            restarted.awaitReady(TIMEOUT);
            awaitVoters(third, 3);
            assertThat(cluster.queue(1).poll()).isEqualTo("kept");
        }
    }

    /** Removes a member permanently and adds another one at its address. */
    private RaftNode replace(int node) throws Exception {
        cluster.node(1).remove(ClusterFixture.id(node), false, TIMEOUT).join();
        cluster.stop(node);
        String id = "successor" + node;
        RaftNode successor = outsider(id, directory.resolve(id), cluster.raftAddress(node))
                .join(cluster.raftAddress(1))
                .start();
        successor.awaitReady(TIMEOUT);
        return successor;
    }

    @Test
    void peersMayRestartDuringReplacement() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        sendNumbered(1, 100);
        cluster.kill(2);
        wipe(cluster.directory(2));
        cluster.start(2);
        cluster.kill(1);
        cluster.start(1);
        awaitVoters(cluster.node(2), 3);
        assertPollsNumbered(2, 100);
    }

    /** Repeated to cover a race: the new node's disk tasks must finish before its data is moved aside. */
    @RepeatedTest(4)
    void mistakenBootstrapStopsAndLeavesDirectoryReusable() throws Exception {
        cluster = new ClusterFixture(directory, 3);
        RaftNode first = cluster.bootstrap();
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)).httpAddress("localhost:3002"));
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(1)).httpAddress("localhost:3002"));
        awaitVoters(first, 3);
        cluster.queue(1).send("kept");
        cluster.kill(1);
        wipe(cluster.directory(1));
        int leader = cluster.awaitLeader();

        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        RaftNode mistaken = cluster.startAt(1, builder -> builder.bootstrap().listener(onFailure(failure::complete)));
        Throwable cause = failure.get(60, TimeUnit.SECONDS);
        assertThat(cause)
                .isInstanceOf(MembershipException.class)
                .hasMessageStartingWith("node01 belongs to cluster "
                        + cluster.node(2).status().clusterId().substring(0, 4)
                        + " (leader " + ClusterFixture.id(leader) + ", " + cluster.raftAddress(leader) + ") but "
                        + cluster.directory(1)
                        + " is empty: start it without bootstrap(), with join(");
        assertThat(cause.getMessage())
                .containsAnyOf("join(\"" + cluster.raftAddress(2) + "\")", "join(\"" + cluster.raftAddress(3) + "\")");
        assertThat(mistaken.status().failed()).isTrue();
        cluster.stop(1);
        assertThat(TestFiles.names(cluster.directory(1))).containsExactly("LOCK");

        cluster.startAt(1, builder -> builder.awaitJoin());
        cluster.node(leader).join("node01", cluster.raftAddress(1), TIMEOUT).join();
        awaitVoters(cluster.node(1), 3);
        cluster.node(1).awaitReady(TIMEOUT);
        assertThat(cluster.queue(1).poll()).isEqualTo("kept");
    }

    /**
     * A majority loses its directories and all nodes restart as usual. The two empty nodes form a new cluster until the
     * third, which has the messages, is up too.
     */
    @Test
    void mistakenClusterStopsEvenAfterOthersJoined() throws Exception {
        cluster = new ClusterFixture(directory, 3);
        cluster.bootstrap();
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 2);
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 3);
        cluster.queue(1).send("kept");
        cluster.killAll();
        wipe(cluster.directory(1));
        wipe(cluster.directory(3));

        cluster.startAt(1, builder -> builder.bootstrap());
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(1)));
        awaitVoters(cluster.node(1), 2);
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        for (int node : new int[] {1, 3}) {
            await().until(() -> cluster.node(node).status().failed());
            assertThat(cluster.node(node).status().lastError())
                    .contains(ClusterFixture.id(node) + " belongs to cluster "
                            + cluster.node(2).status().clusterId());
            cluster.stop(node);
            assertThat(TestFiles.names(cluster.directory(node))).containsExactly("LOCK");
        }
    }

    /** The node was started twice before an old member came up, and has still stored nothing. */
    @Test
    void mistakenClusterStopsEvenAfterRestart() throws Exception {
        cluster = new ClusterFixture(directory, 3);
        cluster.bootstrap();
        for (int node = 2; node <= 3; node++) {
            cluster.startAt(node, builder -> builder.join(cluster.raftAddress(1)));
            awaitVoters(cluster.node(node), node);
        }
        cluster.killAll();
        wipe(cluster.directory(1));
        cluster.bootstrap();
        cluster.stop(1);
        RaftNode mistaken = cluster.bootstrap();
        cluster.start(2, builder -> builder);
        cluster.start(3, builder -> builder);
        await().until(() -> mistaken.status().failed());
        assertThat(mistaken.status().lastError())
                .contains("node01 belongs to cluster", "empty it, and start it without bootstrap()");
    }

    private static void wipe(Path directory) throws Exception {
        DataFiles.delete(directory);
        assertThat(Files.exists(directory)).isFalse();
    }

    /**
     * Restores two of three disks from older backups and leaves their members running, with the third one down. They
     * write a new history while the third still holds the old one. Members that report ready must never diverge.
     */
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
