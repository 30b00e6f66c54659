package io.raftqueue.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Prerequisites;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
class RestoreProgressIT {
    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    void slowRestoreShowsProgressOnATerminal() throws Exception {
        var terminal = List.of(Prerequisites.executable("python3"), "-c", "import pty, sys; pty.spawn(sys.argv[1:])");
        var backup = new ByteArrayOutputStream();
        try (RaftNode node = RaftNode.temporary()) {
            node.awaitReady(NodeProcess.TIMEOUT);
            node.queue("orders", PayloadCodec.string()).send("x".repeat(2_000));
            node.backup(backup);
        }
        Path pipe = processes.directory().resolve("backup");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        Launch plain = Launch.plain();
        NodeProcess restore = processes.start(
                "restore backup data",
                new Launch(terminal, plain.environment(), plain.jvmFlags(), plain.program(), plain.endpoint()));

        var rest = new ByteArrayInputStream(backup.toByteArray());
        // Opening it for reading too does not block if the command has failed.
        try (var writer = new RandomAccessFile(pipe.toFile(), "rw")) {
            await().atMost(NodeProcess.TIMEOUT).until(() -> {
                assertThat(restore.isAlive()).as("%s", restore).isTrue();
                writer.write(rest.read());
                return restore.out().stream().anyMatch(line -> line.startsWith("0 MiB, "));
            });
            writer.write(rest.readAllBytes());
        }

        restore.awaitLine(".*data has 1 messages, .*");
    }
}
