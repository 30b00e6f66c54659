package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows the operator instructions in the manual and the log (damaged logs, lost disks, backup and restore) exactly,
 * and checks that acknowledged messages survive. Update the test whenever one of those instructions changes.
 */
@Tag("machine")
class RunbookIT extends ThreeNodeFixture {
    private static final List<Integer> ALL = List.of(0, 1, 2);

    private final List<String> sent = new ArrayList<>();

    @BeforeEach
    void startCluster() throws Exception {
        cluster.useFixedMembers().startAll();
        send(0, 3);
    }

    private void send(int node, int messages) throws Exception {
        for (int i = 0; i < messages; i++) {
            String message = "m" + sent.size();
            cluster.store(node, message);
            sent.add(message);
        }
    }

    private Path backup(int node) {
        return processes.directory().resolve("backup-" + ProcessCluster.id(node));
    }

    /** Backs up a node as documented: stop it, copy its directory with {@code cp -a}, and restart it. */
    private void backUp(int node) throws Exception {
        cluster.stop(node);
        SystemCommand.run(
                "cp", "-a", cluster.directory(node).toString(), backup(node).toString());
        cluster.rejoin(node);
        processes.run("log verify " + backup(node));
    }

    /**
     * Restores a node as documented: copy its latest backup into place and create an empty file named {@code restored}
     * in it.
     */
    private void restore(int node) throws Exception {
        SystemCommand.run(
                "cp", "-a", backup(node).toString(), cluster.directory(node).toString());
        Files.createFile(cluster.directory(node).resolve("restored"));
    }

    private void damage(int node) throws IOException {
        Path segment = cluster.directory(node).resolve("log-000000000001.seg");
        try (var file = new RandomAccessFile(segment.toFile(), "rw")) {
            for (int at = 700; at < 732; at++) {
                file.seek(at);
                int original = file.read();
                file.seek(at);
                file.write(original ^ 255);
            }
        }
    }

    /** A node with a damaged log exits while there is no leader, and rejoins by itself once there is one. */
    @Test
    void recoversFromDamagedLog() throws Exception {
        backUp(0);
        cluster.node(2).kill();
        send(0, 10);
        cluster.node(0).kill();
        damage(0);
        cluster.start(0);
        assertThat(String.join("\n", cluster.node(0).fails()))
                .contains("start the other members, and then this one again")
                .contains("an older copy would lose")
                .doesNotContain("from a backup");

        cluster.start(2);
        cluster.node(2).awaitReady();
        cluster.start(0);

        assertThat(cluster.awaitFormed().drain(0)).isEqualTo(sent);
    }

    /** Disaster recovery from one backup and one surviving node. */
    @Test
    void recoversFromLostMajority() throws Exception {
        backUp(0);
        backUp(1);
        send(2, 10);
        cluster.killAll();
        cluster.wipe(0);
        cluster.wipe(1);

        restore(1);
        cluster.start(1);
        cluster.start(2);
        cluster.node(1).awaitReady();
        cluster.node(2).awaitReady();
        cluster.start(0);

        assertThat(cluster.awaitFormed().drain(0)).isEqualTo(sent);
    }

    /** Disaster recovery without a survivor: consumers remember message ids that the cluster no longer knows. */
    @Test
    void aConsumerThatRemembersIdsMissesNothingAfterARestore() throws Exception {
        backUp(0);
        backUp(1);
        send(2, 10);
        Set<String> done = new HashSet<>();
        consume(2, done);
        assertThat(done).hasSize(13);
        cluster.killAll();
        for (int lost : ALL) {
            TestFiles.delete(cluster.directory(lost));
        }

        restore(0);
        restore(1);
        cluster.start(0);
        cluster.start(1);
        cluster.node(0).awaitReady();
        cluster.node(1).awaitReady();
        sent.clear();
        send(0, 5);
        cluster.rejoin(2);
        send(2, 5);

        assertThat(consume(1, done))
                .as("messages from before the backup are not processed again")
                .isEqualTo(sent);
        for (int node : List.of(0, 1)) {
            assertThat(cluster.directory(node).resolve("restored")).doesNotExist();
        }
    }

    /** Drains the queue and returns the messages that were not processed before. */
    private List<String> consume(int node, Set<String> done) throws Exception {
        List<String> fresh = new ArrayList<>();
        Response response = cluster.node(node).post("/queues/default/receive?max=100", "");
        while (response.status() == 200) {
            for (JsonNode message : response.json().path("messages")) {
                if (done.add(message.path("id").asText())) {
                    fresh.add(message.path("payload").path("content").asText());
                }
            }
            response = cluster.node(node).post("/queues/default/receive?max=100", "");
        }
        assertStatus(204, response);
        return fresh;
    }

    /** Too many backups were restored and the survivor starts later. It must keep the data that only it has. */
    @Test
    void lateSurvivorKeepsItsData() throws Exception {
        backUp(0);
        backUp(1);
        send(2, 10);
        cluster.killAll();
        for (int lost : List.of(0, 1)) {
            TestFiles.delete(cluster.directory(lost));
            restore(lost);
            cluster.start(lost);
        }
        cluster.node(0).awaitReady();
        cluster.start(2);
        assertThat(String.join("\n", cluster.node(2).fails()))
                .contains("restore again from this directory")
                .contains("Restore after a disaster");

        cluster.killAll();
        cluster.wipe(0);
        cluster.wipe(1);
        restore(0);
        cluster.start(0);
        cluster.start(2);
        cluster.node(2).awaitReady();
        cluster.start(1);

        assertThat(cluster.awaitFormed().drain(1)).isEqualTo(sent);
    }

    /**
     * A node that lost its directory bootstraps a second cluster because it was started with -leader while all other
     * members were down.
     */
    @Test
    void recoversFromAccidentalSecondCluster() throws Exception {
        cluster.killAll();
        TestFiles.delete(cluster.directory(0));
        cluster.start(0, "-leader " + cluster.baseCommandLine(0)).awaitLeadership();
        cluster.node(0).awaitReady();
        cluster.store(0, "sent to the second");
        cluster.start(1);
        cluster.start(2);
        cluster.node(1).awaitReady();
        cluster.node(0).awaitError("see \"A second cluster\"");

        for (String held : cluster.drain(0)) {
            cluster.store(1, held);
            sent.add(held);
        }
        cluster.stop(0);
        TestFiles.delete(cluster.directory(0));
        cluster.start(0, cluster.baseCommandLine(0) + " -paddr=" + cluster.httpAddress(1));

        assertThat(cluster.awaitFormed().drain(0)).isEqualTo(sent);
    }

    /** A member's command line was copied, so two nodes have the same id. */
    @Test
    void duplicateNodeIdIsRejected() throws Exception {
        String line = "-id=%s -dir=./tmp/copy -raddr=localhost:" + processes.freePort() + " -haddr=localhost:"
                + processes.freePort() + " -paddr=" + cluster.httpAddress(0);
        NodeProcess copy = processes.start(line.formatted("node02"));
        assertThat(String.join("\n", copy.fails()))
                .contains("and runs there: give the node at", "another id and an empty directory");

        TestFiles.delete(processes.directory().resolve("tmp/copy"));
        processes.start(line.formatted("node04")).awaitLine("node04 is follower in cluster .*4 members.*");
        assertThat(cluster.drain(1)).isEqualTo(sent);
    }

    /** {@code queue log verify} rejects the directory of a running node. */
    @Test
    void logVerifyRejectsRunningNode() throws Exception {
        NodeProcess verify = processes.start("log verify " + cluster.directory(1));
        assertThat(verify.awaitExit()).isEqualTo(1);
        assertThat(verify.out())
                .singleElement()
                .asString()
                .startsWith("IN USE: ")
                .contains("stop that one first");
        send(1, 1);
        assertThat(cluster.drain(1)).isEqualTo(sent);
    }
}
