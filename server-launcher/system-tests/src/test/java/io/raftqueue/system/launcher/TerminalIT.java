package io.raftqueue.system.launcher;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands whose output goes to a terminal. */
class TerminalIT extends ProcessFixture {

    /** A worker may belong to another team, so its result must not control the terminal of whoever looks it up. */
    @Test
    @Tag("gate")
    void escapeSequencesReachATerminalOnlyWithTheOptionResult() throws Exception {
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            jobs.changeSettings(Map.of("keepOutcomes", "1h"));
            jobs.send("job");
            Delivery<String> job = jobs.lease();
            job.setResult("a\tb\r\n\033[2Kc\n", PayloadCodec.string());
            job.ack();
            String command = "outcome jobs 1 --server=" + http.address();

            assertThat(onTerminal(command)).containsExactly("message 1 is done", "a\tb", "\\u001b[2Kc");
            assertThat(onTerminal(command + " --result")).contains("\033[2Kc");
        }
    }

    private List<String> onTerminal(String command) throws InterruptedException {
        NodeProcess process = processes.start(command, Launch.plain().onTerminal());
        process.awaitExit();
        return process.out();
    }

    @Test
    @Tag("slow")
    void slowRestoreShowsProgressOnATerminal() throws Exception {
        Launch terminal = Launch.plain().onTerminal();
        var backup = new ByteArrayOutputStream();
        try (RaftNode node = RaftNode.temporary()) {
            node.awaitReady(NodeProcess.TIMEOUT);
            node.queue("orders", PayloadCodec.string()).send("x".repeat(2_000));
            node.backup(backup);
        }
        Path pipe = processes.directory().resolve("backup");
        SystemCommand.run("mkfifo", pipe.toString());

        NodeProcess restore = processes.start("restore backup data", terminal);

        var rest = new ByteArrayInputStream(backup.toByteArray());
        // Opening it for reading too does not block if the command has failed.
        try (var writer = new RandomAccessFile(pipe.toFile(), "rw")) {
            eventually().until(() -> {
                assertThat(restore.isAlive()).as("%s", restore).isTrue();
                writer.write(rest.read());
                return restore.out().stream().anyMatch(line -> line.startsWith("0 MiB, "));
            });
            writer.write(rest.readAllBytes());
        }

        restore.awaitLine(".*data has 1 messages, .*");
    }
}
