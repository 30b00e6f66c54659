package io.raftqueue.system.operations;

import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.SystemCommand;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RestoreProgressIT extends ProcessFixture {

    @Test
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
