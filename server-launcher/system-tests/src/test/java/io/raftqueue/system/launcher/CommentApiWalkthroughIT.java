package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.ProcessCluster.comment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Follows the README of the original Go program line by line. */
@DisabledOnOs(OS.WINDOWS)
class CommentApiWalkthroughIT extends ThreeNodeFixture {

    /** All steps share one cluster, as they do for a reader. */
    @TestFactory
    Stream<DynamicTest> threeNodesStartedAtOnce() {
        cluster.startAll();
        return Stream.of(
                dynamicTest("form a cluster", this::assertClusterFormed),
                dynamicTest("respond to the curl commands byte for byte", this::assertCurlResponses),
                dynamicTest("preserve order across nodes", this::assertOrderPreserved));
    }

    private void assertClusterFormed() {
        NodeProcess first = cluster.node(0).awaitLeadership();
        assertThat(first.out().get(0))
                .isEqualTo("node01 data ./tmp/node01, raft %s, http http://%s"
                        .formatted(cluster.raftAddress(0), cluster.httpAddress(0)));
        assertThat(first.out().get(1)).matches("node01 is leader of cluster [0-9a-f]{4,} \\(\\d members?\\)");
        String clusterId = first.out().get(1).replaceAll(".*cluster (\\S+).*", "$1");
        for (int i = 0; i < 3; i++) { // a one-second stall of the machine may change the leader
            cluster.node(i)
                    .awaitLine(ProcessCluster.id(i) + " is (leader of|follower in) cluster " + clusterId
                            + " \\((leader node0\\d, )?3 members\\)");
            assertThat(cluster.node(i).warnings()).isEmpty();
        }
    }

    private void assertCurlResponses() throws Exception {
        Prerequisites.executable("curl");

        for (int i = 0; i < 3; i++) {
            String url = "http://" + cluster.httpAddress(i);
            assertThat(shell("curl -s -X POST -d '{\"timestamp\": \"2022-05-15T17:19:09Z\", \"author\": \"John Doe\","
                            + " \"content\": \"This is a sample comment.\"}' " + url
                            + "/send -w '%{http_code} %{size_download}'"))
                    .isEqualTo("201 0");
            assertThat(shell("curl -s -X GET " + url + "/recieve"))
                    .isEqualTo("{\"Data\":" + comment("This is a sample comment.") + "}\n");
            assertThat(shell("curl -s -X GET " + url + "/recieve")).isEqualTo("{\"Data\":{}}\n");
            assertThat(shell("curl -s -X GET " + url + "/stats"))
                    .containsPattern("\"state\":\"(Leader|Follower)\"")
                    .contains("\"num_peers\":\"2\"");
        }
    }

    private void assertOrderPreserved() throws Exception {
        List<String> sent = cluster.storeMany(30);
        List<String> received = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            received.add(cluster.receive((i + 1) % 3));
        }

        assertThat(received).isEqualTo(sent);
        assertThat(cluster.receive(0)).isNull();
    }

    @Test
    @Tag("slow")
    void sendsAddNoLineToTheLog() throws Exception {
        NodeProcess node = processes.startSingleNode();

        for (int i = 0; i < 300; i++) {
            node.send("c" + i);
        }

        assertThat(node.out()).hasSize(2);
        assertThat(node.warnings()).isEmpty();
    }

    private static String shell(String line) throws IOException {
        Process process = new ProcessBuilder("sh", "-c", line).start();
        return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
