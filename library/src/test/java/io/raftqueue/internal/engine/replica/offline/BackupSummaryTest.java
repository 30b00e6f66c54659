package io.raftqueue.internal.engine.replica.offline;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.log.BackupReader;
import io.raftqueue.internal.model.command.CommandCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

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
        assertThat(summaryWithHeap(1 << 20).messages()).isEqualTo(2);
        assertThat(summaryWithHeap(1 << 10).messages()).isNull();
        assertThat(summaryWithHeap(1 << 10).bytes()).isEqualTo(backup.length);
    }

    @Test
    void stateOfANewerReleaseHasNoCount() throws IOException {
        var counter = new BackupSummary.Counter(1 << 20);
        BackupReader.Content content = BackupReader.check(new ByteArrayInputStream(backup), (bytes, count) -> {
            bytes[0] = (byte) (CommandCodec.LEVEL + 1);
            counter.accept(bytes, count);
        });

        assertThat(counter.summarize(content).messages()).isNull();
    }
}
