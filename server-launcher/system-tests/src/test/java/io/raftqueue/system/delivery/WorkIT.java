package io.raftqueue.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code queue work} while its commands, workers and nodes terminate in every way that occurs in production. */
@Tag("campaign")
class WorkIT {
    @RegisterExtension
    final Processes processes = new Processes();

    private ThreeNodeCluster cluster;

    @Test
    void everyMessageIsProcessed() throws Exception {
        cluster = new ThreeNodeCluster(processes).startAll();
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
        await(file).atMost(NodeProcess.TIMEOUT).until(() -> linesOf(file).size() >= lines);
    }

    private void send(String queue, int messages) throws Exception {
        String numbers =
                IntStream.range(0, messages).mapToObj(Integer::toString).collect(Collectors.joining(","));
        assertThat(cluster.node(1)
                        .post("/queues/" + queue + "/messages:batch?timeout=60s", "[" + numbers + "]")
                        .status())
                .isEqualTo(201);
    }

    private String workCommand(String queue, int parallel, String script) {
        return "work %s --parallel=%d --server=%s,%s,%s -- ./%s"
                .formatted(
                        queue,
                        parallel,
                        cluster.httpAddress(0),
                        cluster.httpAddress(1),
                        cluster.httpAddress(2),
                        script);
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
        assertThat(processes
                        .start("set orders retryDelay=100ms --server=" + cluster.httpAddress(0))
                        .awaitExit())
                .isZero();
        send("orders", 200);
        NodeProcess worker = processes.start(workCommand("orders", 8, "ship.sh"));
        awaitLines("shipped", 40);
        int leader = cluster.leader();
        cluster.node(leader).kill();
        awaitLines("shipped", 100);
        cluster.start(leader);

        await("all shipped")
                .atMost(NodeProcess.TIMEOUT)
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
        await("the first signal")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> worker.err().stream().anyMatch(line -> line.contains("waiting for 3 running")));
        Thread.sleep(600); // an earlier signal would count as a repeat of the first
        process.destroy();

        assertThat(worker.awaitExit()).isZero();

        assertThat(stats("endless").path("depth").asInt()).isEqualTo(3);
        awaitCommandsExited();
    }

    private void awaitCommandsExited() {
        await("the commands have exited")
                .atMost(NodeProcess.TIMEOUT)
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
        var python = List.of("python3", "-c", "import pty, sys; pty.spawn(sys.argv[1:])");
        assumeTrue(new ProcessBuilder("python3", "-c", "import pty").start().waitFor() == 0, "there is no python3");
        script("last.sh", "echo $body >> last-begun", "sleep 2", "echo $body >> last-ended");
        send("last", 1);
        Launch plain = Launch.plain();
        NodeProcess terminal = processes.start(
                workCommand("last", 1, "last.sh"),
                new Launch(python, plain.environment(), plain.jvmFlags(), plain.program(), plain.endpoint()));
        awaitLines("last-begun", 1);

        terminal.kill();

        await("the message is acknowledged")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> stats("last").path("acked").asInt() == 1);
        assertThat(linesOf("last-ended")).hasSize(1);
    }

    private void commandIsKilledOnTimeout() throws Exception {
        send("late", 1);
        NodeProcess worker =
                processes.start(workCommand("late", 1, "endless.sh").replace(" -- ", " --timeout=1s -- "));

        await("the message is redelivered")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> stats("late").path("redelivered").asInt() > 0);
        assertThat(worker.terminate()).isZero();
    }

    private void stoppedCommandsLeaveNoLeases() throws Exception {
        send("many", 100_000); // more than a move gets through before the signal
        String server = " --server=" + cluster.httpAddress(0);
        NodeProcess move = processes.start("move many moved" + server);
        await("some are moved")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> stats("moved").path("depth").asInt() > 0);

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
        Launch plain = Launch.plain();
        NodeProcess pipe = processes.start(
                workCommand("said", 1, "say.sh"),
                new Launch(
                        List.of("sh", "-c", "\"$0\" \"$@\" | { head -n 1; exec <&-; touch pipe-closed; }"),
                        plain.environment(),
                        plain.jvmFlags(),
                        plain.program(),
                        plain.endpoint()));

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

        assertThat(worker.awaitExit()).isEqualTo(1);
        assertThat(worker.err()).anyMatch(line -> line.startsWith("./windows.sh cannot be run (exit code 12"));
        assertThat(stats("blamed").path("depth").asInt()).isEqualTo(3);
        assertThat(stats("blamed").path("delayed").asInt()).as("failed").isZero();
    }
}
