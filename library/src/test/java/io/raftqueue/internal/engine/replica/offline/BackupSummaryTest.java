package io.raftqueue.internal.engine.replica.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.simulation.ChildJvm;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup whose messages cannot be counted is valid all the same. */
class BackupSummaryTest {
    private static byte[] backup;

    @BeforeAll
    static void backUp() throws Exception {
        var out = new ByteArrayOutputStream();
        try (RaftNode node = RaftNode.temporary()) {
            node.queue("orders", PayloadCodec.string()).sendAll(List.of("a", "b"));
            node.backup(out);
        }
        backup = out.toByteArray();
    }

    private static BackupSummary summaryWithHeap(long bytes) throws IOException {
        var counter = new BackupSummary.Counter(bytes);
        return counter.summarize(BackupReader.check(new ByteArrayInputStream(backup), counter));
    }

    @Test
    void stateIsNotLoadedIfItMayExhaustTheHeap() throws IOException {
        assertThat(summaryWithHeap(32 << 20).messages()).isEqualTo(2);
        assertThat(summaryWithHeap(16 << 20).messages()).isNull();
        assertThat(summaryWithHeap(16 << 20).bytes()).isEqualTo(backup.length);
    }

    /** Stands for a command, whose parser and buffers take some of the heap. */
    static final class Command {
        public static void main(String[] arguments) throws IOException {
            var own = new byte[30][100_000];
            try (InputStream in = Files.newInputStream(Path.of(arguments[0], "backup"))) {
                BackupSummary.check(in);
            } finally {
                Reference.reachabilityFence(own);
            }
        }
    }

    /** Nearly empty queues take the most heap for each byte of the state. */
    @Test
    @Tag("slow")
    void countingLeavesTheCommandItsOwnHeap(@TempDir Path directory) throws Exception {
        try (RaftNode node = RaftNode.temporary();
                OutputStream out = Files.newOutputStream(directory.resolve("backup"))) {
            SendOptions options = SendOptions.none().tenant("t").group("g");
            IntStream.range(0, 1000)
                    .mapToObj(i -> node.queue("q" + i, PayloadCodec.string()).sendAsync("x", options))
                    .toList()
                    .forEach(CompletableFuture::join);
            node.backup(out);
        }

        ChildJvm command = ChildJvm.run(Command.class, directory, List.of("-Xmx8m", "-XX:+UseSerialGC"));

        assertThat(command.exitCode()).as(command.output()).isZero();
    }

    @Test
    void stateOfANewerReleaseHasNoCount() throws IOException {
        var counter = new BackupSummary.Counter(32 << 20);
        BackupReader.Content content = BackupReader.check(new ByteArrayInputStream(backup), (bytes, count) -> {
            bytes[0] = (byte) (CommandCodec.LEVEL + 1);
            counter.accept(bytes, count);
        });

        assertThat(counter.summarize(content).messages()).isNull();
    }
}
