package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.MembershipException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.simulation.Threads;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** End-to-end scenarios on a cluster of three real nodes. */
class ClusterScenariosTest extends ClusterTestBase<ClusterFixture> {
    /** Shared by scenarios that stop no node and leave the queue empty. */
    @AutoClose
    private static ClusterFixture shared;

    @BeforeAll
    static void start(@TempDir Path directory) {
        shared = ClusterFixture.started(directory, 3);
    }

    private RaftNodeBuilder onFirstDirectory() {
        return RaftNode.builder().transport(TestTransport.SELECTED).directory(cluster.directory(1));
    }

    @Test
    void orderIsPreservedAcrossNodes() throws Exception {
        for (int i = 0; i < 30; i++) {
            shared.queue(1 + i % 3).send("m" + i);
        }
        assertThat(shared.queue(2).size()).isEqualTo(30);
        assertThat(shared.queue(3).peek().payload()).isEqualTo("m0");
        for (int i = 0; i < 30; i++) {
            assertThat(shared.queue(1 + (i + 1) % 3).poll()).isEqualTo("m" + i);
        }
        for (int node = 1; node <= 3; node++) {
            assertThat(shared.queue(node).poll()).isNull();
        }
    }

    @Test
    @Tag("strict")
    void takersOnEveryNodeWakeWithinMilliseconds() throws Exception {
        shared.queue(1).send("warm up");
        assertThat(shared.queue(2).take()).isEqualTo("warm up");
        for (int node = 1; node <= 3; node++) {
            List<Long> millis = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                CompletableFuture<String> taker = shared.queue(node).pollAsync(Duration.ofMinutes(1));
                long start = System.nanoTime();
                shared.queue(1 + i % 3).send("m" + i);
                assertThat(taker.join()).isEqualTo("m" + i);
                millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
            }
            assertThat(millis.stream().sorted().toList().get(10))
                    .as("median in ms on node %s", node)
                    .isLessThan(100);
        }
    }

    @Test
    void oneMessageGoesToOneOfManyTakers() throws Exception {
        List<CompletableFuture<String>> takers = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            takers.add(shared.queue(1 + i % 3).pollAsync(Duration.ofMinutes(1)));
        }
        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            sent.add("m" + i);
            shared.queue(1 + i % 2).send("m" + i);
        }
        Set<String> taken = new TreeSet<>();
        takers.forEach(taker -> taken.add(taker.join()));
        assertThat(taken).containsExactlyInAnyOrderElementsOf(sent);
    }

    @Test
    void takersSurviveTheLossOfTheLeader() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        List<FutureTask<String>> takers = new ArrayList<>();
        for (int node = 1; node <= 3; node++) {
            if (node != leader) {
                takers.add(Threads.runOnNewThread(cluster.queue(node)::take));
            }
        }
        cluster.kill(leader);
        int next = cluster.awaitLeader();
        cluster.queue(next).send("a");
        cluster.queue(next).send("b");
        Set<String> taken = new TreeSet<>();
        for (FutureTask<String> taker : takers) {
            taken.add(taker.get(60, TimeUnit.SECONDS));
        }
        assertThat(taken).containsExactly("a", "b");
    }

    @Test
    @Tag("gate")
    void stoppedLeaderTransfersLeadership() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).send("before");
        LeaderShutdown.assertGraceful(cluster, leader -> {
            cluster.stop(leader);
            return List.of();
        });
        RaftQueue<String> queue = cluster.queue(cluster.follower());
        queue.send("after");
        assertThat(queue.browse(10)).hasSize(2);
    }

    /** Without a leader, a member cannot know whether it has every acknowledged write. */
    @Test
    @Tag("gate")
    void memberWithoutALeaderWritesNoBackup() throws Exception {
        cluster = ClusterFixture.started(directory, 2);
        cluster.queue(1).send("before");
        cluster.kill(1);
        cluster.kill(2);
        RaftNode alone = cluster.start(1, builder -> builder.timeout(Duration.ofMillis(300)));
        var backup = new ByteArrayOutputStream();

        assertThatThrownBy(() -> alone.backup(backup)).isInstanceOf(NoLeaderException.class);
        assertThat(backup.size()).isZero();
    }

    @Test
    @Tag("gate")
    void allNodesRestartInAnyOrder() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        sendNumbered(1, 50);
        cluster.killAll();
        for (int node : List.of(3, 1, 2)) {
            cluster.start(node, builder -> builder); // the configuration comes from the data directory
        }
        assertPollsNumbered(2, 50);
    }

    @Test
    @Tag("slow")
    void nodesJoinThroughAnyMemberAndLeaveEvenAsLeader() throws Exception {
        cluster = new ClusterFixture(directory, 4);
        cluster.bootstrap();
        cluster.queue(1).send("a");
        cluster.startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        cluster.node(2).awaitReady(TIMEOUT);
        ClusterFixture.awaitVoters(cluster.node(2), 2);
        cluster.startAt(3, builder -> builder.join(cluster.raftAddress(2)));
        ClusterFixture.awaitVoters(cluster.node(1), 3);
        cluster.node(3).awaitReady(TIMEOUT);
        assertThatThrownBy(() -> cluster.node(3)
                        .join("node04", cluster.raftAddress(4), Duration.ofSeconds(10))
                        .join())
                .hasCauseInstanceOf(MembershipException.class);
        cluster.startAt(4, builder -> builder.awaitJoin());
        cluster.node(2).join("node04", cluster.raftAddress(4), TIMEOUT).join();
        int leader = cluster.awaitLeader();
        cluster.node(cluster.follower())
                .remove(ClusterFixture.id(leader), false, TIMEOUT)
                .join();
        cluster.stop(leader);
        int next = cluster.awaitLeader();
        ClusterFixture.awaitVoters(cluster.node(next), 3);
        assertThat(cluster.queue(cluster.follower()).poll()).isEqualTo("a");
    }

    @Test
    void directoryBelongsToOneRunningNode() throws Exception {
        cluster = ClusterFixture.started(directory, 1);
        assertThatThrownBy(() -> onFirstDirectory().standalone().start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining(cluster.directory(1).toString());
        cluster.stop(1);
        assertThatThrownBy(() -> onFirstDirectory().id("other").standalone().start())
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("belongs to node node01");
        try (RaftNode again = onFirstDirectory().start()) {
            assertThat(again.id()).isEqualTo("node01");
            // Otherwise the launcher would request to join, and undo a concurrent removal.
            assertThat(again.status().clusterId()).isNotNull();
            assertThat(ClusterFixture.voters(again)).isEqualTo(1);
            again.awaitReady(TIMEOUT);
        }
    }

    @Test
    void statsAreSortedAndMatchTheOriginalGoProgram() throws Exception {
        cluster = ClusterFixture.started(directory, 1);
        cluster.queue(1).send("a");
        assertThat(new ArrayList<>(cluster.node(1).status().stats().keySet()))
                .isSorted()
                .contains(
                        "applied_index",
                        "commit_index",
                        "fsm_pending",
                        "last_contact",
                        "last_log_index",
                        "last_log_term",
                        "last_snapshot_index",
                        "last_snapshot_term",
                        "latest_configuration",
                        "latest_configuration_index",
                        "num_peers",
                        "protocol_version",
                        "protocol_version_max",
                        "protocol_version_min",
                        "snapshot_version_max",
                        "snapshot_version_min",
                        "state",
                        "term");
        assertThat(cluster.node(1).status().stats().get("latest_configuration"))
                .isEqualTo("[{Suffrage:Voter ID:node01 Address:" + cluster.raftAddress(1) + "}]");
    }
}
