package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.CommandRun;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.NodeSpec;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** SIGTERM and SIGINT shut a node down gracefully, with exit code 0, within ten seconds. */
@DisabledOnOs(OS.WINDOWS)
class ShutdownIT extends ThreeNodeFixture {

    @Test
    @Tag("gate")
    void leaderTransfersLeadershipSoSendsContinue() throws Exception {
        cluster.startAll();
        int leader = cluster.leader();
        int follower = (leader + 1) % 3;
        cluster.send(follower, "before");

        int exitCode = cluster.node(leader).terminate();
        int status = cluster.send(follower, "after").status();

        assertThat(exitCode).isZero();
        assertThat(status).isEqualTo(201);
        assertThat(cluster.node(leader).warnings()).isEmpty();
        assertThat(cluster.drain(follower)).containsExactly("before", "after");
        cluster.node(follower)
                .awaitLine("\\d{4}-\\d\\d-\\d\\dT\\S+ the leader changed from node0" + (leader + 1)
                        + " to node0\\d in term \\d+");
    }

    @Test
    @Tag("gate")
    void ctrlCStopsSingleNodeAndNodeWaitingToJoin() throws Exception {
        NodeProcess alone = processes.startNode("node01", "-leader");
        NodeProcess waiting = processes.startNode("node02", "");
        alone.awaitLeadership();
        waiting.awaitLine("node02 waits .*");

        assertThat(alone.interrupt()).isZero();
        assertThat(waiting.interrupt()).isZero();
    }

    @Test
    @Tag("gate")
    void hangupIsLoggedAndIsNoRequestedStop() throws Exception {
        NodeProcess node = processes.startSingleNode();

        assertThat(node.hangUp()).isEqualTo(129);
        assertThat(node.warnings()).singleElement().asString().contains("received SIGHUP");
    }

    /** The pipe holds 64 KiB on Linux, and is full before the node writes its first line. */
    @Test
    @Tag("gate")
    @EnabledOnOs(OS.LINUX)
    void nodeServesAndStopsWhileNobodyReadsItsLog(@TempDir Path directory) throws Exception {
        Path pipe = directory.resolve("log");
        SystemCommand.run("mkfifo", pipe.toString());
        Launch launch = Launch.plain()
                .through(
                        "sh",
                        "-c",
                        "exec 3<>\"$0\"; head -c 65536 /dev/zero >&3; exec \"$@\" >&3 2>&3",
                        pipe.toString());
        String token = CommandRun.queue(Map.of(), "token", "shop", "send", "-access=" + directory.resolve("access.txt"))
                .out()
                .strip();
        String flags = "-leader -access=access.txt "
                + NodeSpec.onFreePorts("node01", "data").flags();
        try (NodeProcess node = NodeProcess.start(directory, flags, launch)) {
            await().ignoreExceptions().until(() -> node.get("/readyz").status() == 200);

            assertThat(node.post("/queues/orders/messages", "no token").status())
                    .as("a request that is written to the audit log")
                    .isEqualTo(401);
            CommandRun send = CommandRun.queue(
                    Map.of("RAFTQUEUE_TOKEN", token), "send", "orders", "stored", "--server=" + node.http());
            assertThat(send.code()).as(send.err()).isZero();
            assertThat(node.terminate()).isZero();
        }
    }

    @Test
    @Tag("gate")
    void longPollGetsResponseBeforeShutdown() throws Exception {
        NodeProcess node = processes.startSingleNode();
        try (var socket = new Socket("localhost", node.http().port())) {
            var request = new PrintStream(socket.getOutputStream(), true, StandardCharsets.US_ASCII);
            var response =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII));
            // The interim response shows that the node has accepted the request. It ignores the body.
            request.print("GET /recieve?wait=5m HTTP/1.1\r\nHost: localhost\r\n"
                    + "Expect: 100-continue\r\nContent-Length: 2\r\n\r\n");
            assertThat(response.readLine()).startsWith("HTTP/1.1 100 ");
            request.print("{}");
            node.get("/stats");

            assertThat(node.terminate()).isZero();

            assertThat(response.lines()).anyMatch(line -> line.matches("HTTP/1.1 (200|503) .*"));
        }
    }

    @Test
    @Tag("slow")
    void aGracefulRestartIsLoggedAsInformation() throws Exception {
        cluster.startAll();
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
        eventually()
                .untilAsserted(() -> assertThat(node.get("/members").json().findValuesAsText("reachable"))
                        .containsExactly("true", "true", "true"));
    }

    private static void awaitStderr(NodeProcess node, String regex) {
        eventually().untilAsserted(() -> assertThat(node.err()).anyMatch(line -> line.matches(regex)));
    }
}
