package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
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

    private SeedCluster cluster;

    @Test
    void everyMessageIsWorkedOn() throws Exception {
        cluster = new SeedCluster(processes).startAll();
        commandsAreKilledAndTheLeaderDies();
        ctrlCLetsThemEnd();
        aSecondSignalGivesTheirMessagesBackAtOnce();
        theyEndWithAWorkerThatIsKilled();
        aTerminalThatClosesLetsThemEnd();
        aCommandThatRunsTooLongEnds();
        nothingStaysLeasedByWhatIsStopped();
        itEndsWhenNobodyReadsWhatCommandsPrint();
        noMessageIsToBlameForACommandThatCannotRun();
    }

    private void script(String name, String... lines) throws IOException {
        Path file = processes.directory().resolve(name);
        Files.writeString(file, "#!/bin/sh\nread -r body\n" + String.join("\n", lines) + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private List<String> said(String file) throws IOException {
        Path path = processes.directory().resolve(file);
        return Files.exists(path) ? Files.readAllLines(path) : List.of();
    }

    private void awaitSaid(String file, int lines) {
        await(file).atMost(NodeProcess.SOON).until(() -> said(file).size() >= lines);
    }

    private void send(String queue, int messages) throws Exception {
        String numbers =
                IntStream.range(0, messages).mapToObj(Integer::toString).collect(Collectors.joining(","));
        assertThat(cluster.node(1)
                        .post("/queues/" + queue + "/messages:batch", "[" + numbers + "]")
                        .status())
                .isEqualTo(201);
    }

    private String line(String queue, int parallel, String script) {
        return "work %s --parallel=%d --server=%s,%s,%s -- ./%s"
                .formatted(
                        queue,
                        parallel,
                        cluster.httpAddress(0),
                        cluster.httpAddress(1),
                        cluster.httpAddress(2),
                        script);
    }

    private JsonNode figures(String queue) throws Exception {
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
        NodeProcess worker = processes.start(line("orders", 8, "ship.sh"));
        awaitSaid("shipped", 40);
        int leader = cluster.leader();
        cluster.node(leader).kill();
        awaitSaid("shipped", 100);
        cluster.start(leader);

        await("all shipped")
                .atMost(NodeProcess.SOON)
                .until(() -> said("shipped").stream().distinct().count() == 200);
        assertThat(worker.terminate()).isZero();
        cluster.awaitComplete();
        assertThat(figures("orders").path("acked").asInt()).isEqualTo(200);
    }

    private void ctrlCLetsThemEnd() throws Exception {
        script("slow.sh", "echo $body >> begun", "sleep 1", "echo $body >> ended");
        send("slow", 5);
        NodeProcess worker = processes.start(line("slow", 2, "slow.sh"));
        awaitSaid("begun", 2);

        assertThat(worker.interrupt()).isZero();

        assertThat(said("ended")).containsExactlyInAnyOrderElementsOf(said("begun"));
        assertThat(figures("slow").path("leased").asInt()).isZero();
        assertThat(figures("slow").path("depth").asInt())
                .isEqualTo(5 - said("ended").size());
    }

    private void aSecondSignalGivesTheirMessagesBackAtOnce() throws Exception {
        script("endless.sh", "echo $$ >> endless", "sleep 1000");
        send("endless", 3);
        NodeProcess worker = processes.start(line("endless", 3, "endless.sh"));
        awaitSaid("endless", 3);
        ProcessHandle process = ProcessHandle.of(worker.pid()).orElseThrow();
        process.destroy();
        await("the first signal")
                .atMost(NodeProcess.SOON)
                .until(() -> worker.err().stream().anyMatch(line -> line.contains("waiting for 3 running")));
        Thread.sleep(600); // an earlier signal would count as a repeat of the first
        process.destroy();

        assertThat(worker.awaitExit()).isZero();

        assertThat(figures("endless").path("depth").asInt()).isEqualTo(3);
        awaitEnded();
    }

    private void awaitEnded() {
        await("the commands have exited")
                .atMost(NodeProcess.SOON)
                .until(() -> said("endless").stream()
                        .noneMatch(pid -> ProcessHandle.of(Long.parseLong(pid))
                                .map(ProcessHandle::isAlive)
                                .orElse(false)));
    }

    private void theyEndWithAWorkerThatIsKilled() throws Exception {
        NodeProcess worker = processes.start(line("endless", 3, "endless.sh"));
        awaitSaid("endless", 6);

        worker.kill();

        awaitEnded();
    }

    private void aTerminalThatClosesLetsThemEnd() throws Exception {
        var python = List.of("python3", "-c", "import pty, sys; pty.spawn(sys.argv[1:])");
        assumeTrue(new ProcessBuilder("python3", "-c", "import pty").start().waitFor() == 0, "there is no python3");
        script("last.sh", "echo $body >> last-begun", "sleep 2", "echo $body >> last-ended");
        send("last", 1);
        Launch plain = Launch.plain();
        NodeProcess terminal = processes.start(
                line("last", 1, "last.sh"),
                new Launch(python, plain.environment(), plain.jvmFlags(), plain.program(), plain.door()));
        awaitSaid("last-begun", 1);

        terminal.kill();

        await("the message is acknowledged")
                .atMost(NodeProcess.SOON)
                .until(() -> figures("last").path("acked").asInt() == 1);
        assertThat(said("last-ended")).hasSize(1);
    }

    private void aCommandThatRunsTooLongEnds() throws Exception {
        send("late", 1);
        NodeProcess worker = processes.start(line("late", 1, "endless.sh").replace(" -- ", " --timeout=1s -- "));

        await("the message is redelivered")
                .atMost(NodeProcess.SOON)
                .until(() -> figures("late").path("redelivered").asInt() > 0);
        assertThat(worker.terminate()).isZero();
    }

    /**
     * Stops the command with SIGTERM through its handle, because {@link Process#destroy} would discard its final
     * output.
     */
    private static int stopped(NodeProcess command) throws InterruptedException {
        ProcessHandle.of(command.pid()).ifPresent(ProcessHandle::destroy);
        return command.awaitExit();
    }

    private void nothingStaysLeasedByWhatIsStopped() throws Exception {
        send("many", 1_000);
        send("many", 1_000);
        String server = " --server=" + cluster.httpAddress(0);
        NodeProcess move = processes.start("move many moved" + server);
        await("some are moved")
                .atMost(NodeProcess.SOON)
                .until(() -> figures("moved").path("depth").asInt() > 0);

        assertThat(stopped(move)).isEqualTo(143);

        assertThat(figures("many").path("leased").asInt()).isZero();
        int moved = figures("moved").path("depth").asInt();
        assertThat(move.out()).containsExactly("{\"moved\":" + moved + "}");
        assertThat(figures("many").path("depth").asInt()).isEqualTo(2_000 - moved);

        NodeProcess receive = processes.start("receive many --max=5000" + server);
        receive.awaitLine(".*");

        assertThat(stopped(receive)).isIn(0, 143);

        assertThat(figures("many").path("leased").asInt()).isZero();
        assertThat(figures("many").path("depth").asInt())
                .isEqualTo(2_000 - moved - receive.out().size());
    }

    private void itEndsWhenNobodyReadsWhatCommandsPrint() throws Exception {
        script("say.sh", "echo $body");
        send("said", 50);
        Launch plain = Launch.plain();
        NodeProcess pipe = processes.start(
                line("said", 1, "say.sh"),
                new Launch(
                        List.of("sh", "-c", "\"$0\" \"$@\" | head -n 1"),
                        plain.environment(),
                        plain.jvmFlags(),
                        plain.program(),
                        plain.door()));

        assertThat(pipe.awaitExit()).isZero();

        assertThat(pipe.out()).containsExactly("0");
        assertThat(figures("said").path("leased").asInt()).isZero();
        assertThat(figures("said").path("delayed").asInt()).as("failed").isZero();
        assertThat(figures("said").path("depth").asInt()).isGreaterThan(40);
    }

    private void noMessageIsToBlameForACommandThatCannotRun() throws Exception {
        script("windows.sh", "cat");
        Path file = processes.directory().resolve("windows.sh");
        Files.writeString(file, Files.readString(file).replace("\n", "\r\n"));
        send("blamed", 3);

        NodeProcess worker = processes.start(line("blamed", 1, "windows.sh"));

        assertThat(worker.awaitExit()).isEqualTo(1);
        assertThat(worker.err()).anyMatch(line -> line.startsWith("./windows.sh cannot be run (exit code 12"));
        assertThat(figures("blamed").path("depth").asInt()).isEqualTo(3);
        assertThat(figures("blamed").path("delayed").asInt()).as("failed").isZero();
    }
}
