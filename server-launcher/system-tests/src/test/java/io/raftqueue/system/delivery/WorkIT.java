package io.raftqueue.system.delivery;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SettingKey;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ThreeNodeFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests {@code queue work} while its commands, workers and nodes terminate in every way that occurs in production. */
class WorkIT extends ThreeNodeFixture {

    @Test
    @Tag("campaign")
    void everyMessageIsProcessed() throws Exception {
        cluster.startAll();
        commandsAreKilledAndTheLeaderDies();
        ctrlCLetsCommandsFinish();
        secondSignalReleasesMessagesImmediately();
        commandsExitWhenWorkerIsKilled();
        closedTerminalLetsCommandsFinish();
        commandIsKilledOnTimeout();
        stoppedCommandsLeaveNoLeases();
        workerExitsOnBrokenPipe();
        unrunnableCommandFailsNoMessage();
    }

    private void script(String name, String... lines) throws IOException {
        Path file = processes.directory().resolve(name);
        Files.writeString(file, "#!/bin/sh\nread -r body\n" + String.join("\n", lines) + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private List<String> linesOf(String file) throws IOException {
        Path path = processes.directory().resolve(file);
        return Files.exists(path) ? Files.readAllLines(path) : List.of();
    }

    private void awaitLines(String file, int lines) {
        eventually(file).until(() -> linesOf(file).size() >= lines);
    }

    private void send(String queue, int messages) throws Exception {
        String numbers =
                IntStream.range(0, messages).mapToObj(Integer::toString).collect(Collectors.joining(","));
        assertStatus(
                201, cluster.node(1).post("/queues/" + queue + "/messages:batch?timeout=60s", "[" + numbers + "]"));
    }

    private String workCommand(String queue, int parallel, String script) {
        return "work %s --parallel=%d --server=%s -- ./%s"
                .formatted(queue, parallel, String.join(",", cluster.httpAddresses()), script);
    }

    /** Stats are local to a node, so a linearizable read first makes it apply what was done through the others. */
    private JsonNode stats(String queue) throws Exception {
        assertThat(cluster.node(1)
                        .get("/queues/" + queue + "/messages?limit=1&timeout=60s")
                        .status())
                .isIn(200, 404);
        return cluster.node(1).get("/queues/" + queue).json();
    }

    private void commandsAreKilledAndTheLeaderDies() throws Exception {
        script(
                "ship.sh",
                "case $MESSAGE_DELIVERIES$body in 1*[05]) kill -9 $$;; 1*7) exit 3;; esac",
                "echo $body >> shipped");
        processes.run("set orders retryDelay=100ms --server=" + cluster.httpAddress(0));
        send("orders", 200);
        NodeProcess worker = processes.start(workCommand("orders", 8, "ship.sh"));
        awaitLines("shipped", 40);
        int leader = cluster.killLeader();
        awaitLines("shipped", 100);
        cluster.start(leader);

        eventually("all shipped")
                .until(() -> linesOf("shipped").stream().distinct().count() == 200);
        assertThat(worker.terminate()).isZero();
        cluster.awaitFormed();
        assertThat(stats("orders").path("acked").asInt()).isEqualTo(200);
    }

    private void ctrlCLetsCommandsFinish() throws Exception {
        script("slow.sh", "echo $body >> begun", "sleep 1", "echo $body >> ended");
        send("slow", 5);
        NodeProcess worker = processes.start(workCommand("slow", 2, "slow.sh"));
        awaitLines("begun", 2);

        assertThat(worker.interrupt()).isZero();

        assertThat(linesOf("ended")).containsExactlyInAnyOrderElementsOf(linesOf("begun"));
        assertThat(stats("slow").path("leased").asInt()).isZero();
        assertThat(stats("slow").path("depth").asInt())
                .isEqualTo(5 - linesOf("ended").size());
    }

    private void secondSignalReleasesMessagesImmediately() throws Exception {
        script("endless.sh", "echo $$ >> endless", "sleep 1000");
        send("endless", 3);
        NodeProcess worker = processes.start(workCommand("endless", 3, "endless.sh"));
        awaitLines("endless", 3);
        ProcessHandle process = ProcessHandle.of(worker.pid()).orElseThrow();
        process.destroy();
        worker.awaitError("waiting for 3 running");
        Thread.sleep(600); // an earlier signal would count as a repeat of the first
        process.destroy();

        assertThat(worker.awaitExit()).isZero();

        assertThat(stats("endless").path("depth").asInt()).isEqualTo(3);
        awaitCommandsExited();
    }

    private void awaitCommandsExited() {
        eventually("the commands have exited")
                .until(() -> linesOf("endless").stream()
                        .noneMatch(pid -> ProcessHandle.of(Long.parseLong(pid))
                                .map(ProcessHandle::isAlive)
                                .orElse(false)));
    }

    private void commandsExitWhenWorkerIsKilled() throws Exception {
        NodeProcess worker = processes.start(workCommand("endless", 3, "endless.sh"));
        awaitLines("endless", 6);

        worker.kill();

        awaitCommandsExited();
    }

    private void closedTerminalLetsCommandsFinish() throws Exception {
        assumeTrue(new ProcessBuilder("python3", "-c", "import pty").start().waitFor() == 0, "there is no python3");
        script("last.sh", "echo $body >> last-begun", "sleep 2", "echo $body >> last-ended");
        send("last", 1);

        NodeProcess terminal = processes.start(
                workCommand("last", 1, "last.sh"), Launch.plain().onTerminal());
        awaitLines("last-begun", 1);

        terminal.kill();

        eventually("the message is acknowledged")
                .until(() -> stats("last").path("acked").asInt() == 1);
        assertThat(linesOf("last-ended")).hasSize(1);
    }

    private void commandIsKilledOnTimeout() throws Exception {
        send("late", 1);
        NodeProcess worker =
                processes.start(workCommand("late", 1, "endless.sh").replace(" -- ", " --timeout=1s -- "));

        eventually("the message is redelivered")
                .until(() -> stats("late").path("redelivered").asInt() > 0);
        assertThat(worker.terminate()).isZero();
    }

    private void stoppedCommandsLeaveNoLeases() throws Exception {
        send("many", 100_000); // more than a move gets through before the signal
        String server = " --server=" + cluster.httpAddress(0);
        NodeProcess move = processes.start("move many moved" + server);
        eventually("some are moved").until(() -> stats("moved").path("depth").asInt() > 0);

        assertThat(move.terminate()).isEqualTo(143);

        assertThat(stats("many").path("leased").asInt()).isZero();
        int moved = stats("moved").path("depth").asInt();
        assertThat(move.out()).containsExactly("{\"moved\":" + moved + "}");
        assertThat(stats("many").path("depth").asInt()).isEqualTo(100_000 - moved);

        NodeProcess receive = processes.start("receive many --max=5000" + server);
        receive.awaitLine(".*");

        assertThat(receive.terminate()).isIn(0, 143);

        assertThat(stats("many").path("leased").asInt()).isZero();
        assertThat(stats("many").path("depth").asInt())
                .isEqualTo(100_000 - moved - receive.out().size());
    }

    private void workerExitsOnBrokenPipe() throws Exception {
        script("say.sh", "until [ $body = 0 ] || [ -e pipe-closed ]; do sleep 0.05; done", "echo $body");
        send("said", 50);

        NodeProcess pipe = processes.start(
                workCommand("said", 1, "say.sh"),
                Launch.plain().through("sh", "-c", "\"$0\" \"$@\" | { head -n 1; exec <&-; touch pipe-closed; }"));

        assertThat(pipe.awaitExit()).isZero();

        assertThat(pipe.out()).containsExactly("0");
        assertThat(stats("said").path("leased").asInt()).isZero();
        assertThat(stats("said").path("delayed").asInt()).as("failed").isZero();
        assertThat(stats("said").path("depth").asInt()).isGreaterThan(40);
    }

    private void unrunnableCommandFailsNoMessage() throws Exception {
        script("windows.sh", "cat");
        Path file = processes.directory().resolve("windows.sh");
        Files.writeString(file, Files.readString(file).replace("\n", "\r\n"));
        send("blamed", 3);

        NodeProcess worker = processes.start(workCommand("blamed", 1, "windows.sh"));

        assertThat(worker.fails()).anyMatch(line -> line.startsWith("./windows.sh cannot be run (exit code 12"));
        assertThat(stats("blamed").path("depth").asInt()).isEqualTo(3);
        assertThat(stats("blamed").path("delayed").asInt()).as("failed").isZero();
    }

    /**
     * A command that the shutdown ends costs its message no delivery, unless it may run only once.
     *
     * @param signalsAll whether the command gets the signal too, as from systemd, instead of the worker getting a second one
     */
    @ParameterizedTest
    @Tag("slow")
    @DisabledOnOs(OS.WINDOWS)
    @CsvSource({"false, 2", "true, 2", "true, 1"})
    void aStoppedCommandIsNoFailure(boolean signalsAll, int maxDeliveries) throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> exports = node.queue("exports", String.class);
            exports.set(SettingKey.MAX_DELIVERIES.to(maxDeliveries));
            exports.send("January");
            Files.writeString(processes.directory().resolve("export.sh"), "echo pid $$\nexec sleep 1000\n");
            NodeProcess worker = processes.start("work exports --server=" + http.address() + " -- sh export.sh");
            String started =
                    eventually().until(worker::out, lines -> !lines.isEmpty()).get(0);

            ProcessHandle process = ProcessHandle.of(worker.pid()).orElseThrow();
            process.destroy();
            worker.awaitError("waiting for 1 running");
            if (signalsAll) {
                ProcessHandle.of(Long.parseLong(started.substring("pid ".length())))
                        .orElseThrow()
                        .destroy();
            } else {
                Thread.sleep(600); // an earlier signal would count as a repeat of the first
                process.destroy();
            }

            assertThat(worker.awaitExit()).isZero();
            QueueStats stats = node.queueStats("exports");
            assertThat(List.of(stats.depth(), stats.failed(), stats.dead()))
                    .isEqualTo(maxDeliveries == 1 ? List.of(0L, 1L, 1L) : List.of(1L, 0L, 0L));
        }
    }
}
