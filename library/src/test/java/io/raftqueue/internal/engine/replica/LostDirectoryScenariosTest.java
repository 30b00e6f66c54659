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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests members whose disk was replaced, on real nodes over loopback. */
@Tag("campaign")
class LostDirectoryScenariosTest extends ClusterTestBase<ClusterFixture> {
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
}
