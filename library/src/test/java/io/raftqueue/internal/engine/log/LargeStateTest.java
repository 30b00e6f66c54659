package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.simulation.ChildJvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The encoded state of a snapshot is never on the heap, and may be as large as the formats allow. */
@Tag("slow")
class LargeStateTest {
    /** Above the 256 MiB of other frames. Set the property to try up to {@link TransferFormat#MAX_STATE_BYTES}. */
    private static final int STATE_BYTES = Integer.getInteger("queue.stateBytes", 272 << 20);

    private static final int CHUNK_BYTES = 512 << 10;

    @TempDir
    Path directory;

    /** Takes one state through every path of the log. */
    public static final class EveryPath {
        private EveryPath() {}

        public static void main(String[] arguments) throws IOException {
            Path root = Path.of(arguments[0]);
            Path backup = root.resolve("backup");
            try (LogFixture leader = open(root.resolve("leader"))) {
                SnapshotStreamingTest.publish(leader.log, SnapshotStreamingTest.numbered(STATE_BYTES));
            }
            try (LogFixture leader = open(root.resolve("leader"));
                    LogFixture follower = open(root.resolve("follower"))) {
                check(leader.log, "restarted");
                ByteBuffer whole = leader.log.readSnapshotState(EncodedState::toBuffer);
                assertThat(whole.remaining()).isEqualTo(STATE_BYTES);
                assertThat(whole.getInt(1 << 20)).isEqualTo(1 << 20);
                LogFixture.install(leader.log, follower.log, CHUNK_BYTES);
            }
            try (LogFixture follower = open(root.resolve("follower"));
                    OutgoingBackup source = OutgoingBackup.begin(follower.log, new BackupOrigin(1, null));
                    OutputStream out = Files.newOutputStream(backup)) {
                for (byte[] chunk = source.next(); chunk.length > 0; chunk = source.next()) {
                    out.write(chunk);
                }
            }
            try (LogFixture restored = open(root.resolve("restored"));
                    InputStream in = Files.newInputStream(backup)) {
                BackupReader.restore(in, restored.log);
                check(restored.log, "transferred, backed up and restored");
            }
        }

        private static void check(SegmentedLog log, String step) {
            SnapshotStreamingTest.assertNumbered(log, STATE_BYTES);
            System.out.println(step);
        }
    }

    private static LogFixture open(Path directory) throws IOException {
        return LogFixture.open(NioDirectory.open(directory));
    }

    @Test
    void stateOfManyTimesTheHeapPassesEveryPath() throws Exception {
        List<String> flags = List.of("-Xmx16m", "-XX:+UseSerialGC", "-Dqueue.stateBytes=" + STATE_BYTES);
        ChildJvm child = ChildJvm.run(EveryPath.class, directory, flags);
        assertThat(child.output()).contains("restarted", "transferred, backed up and restored");
        assertThat(child.exitCode()).isZero();
    }

    @Test
    void largestStateIsReadAndSentAndALargerOneIsRefused() throws IOException {
        SlowDisk disk = new SlowDisk(NioDirectory.open(directory));
        disk.skipZerosOfSnapshots();
        try (LogFixture f = LogFixture.open(disk.directory)) {
            SnapshotStreamingTest.publish(f.log, zeros(TransferFormat.MAX_STATE_BYTES));
            assertThatThrownBy(() -> SnapshotStreamingTest.publish(f.log, zeros(TransferFormat.MAX_STATE_BYTES + 1)))
                    .isInstanceOf(NoSpaceException.class)
                    .hasMessageContainingAll("too large for its format", "The previous snapshot remains");
            assertThat(f.log.failure()).isNull();
            assertThat(disk.directory.list()).noneMatch(name -> name.endsWith(".snap.tmp"));
        }
        try (LogFixture f = open(directory);
                OutgoingSnapshot source = f.log.openSnapshotSource(snapshot -> List.of())) {
            assertThat(f.log.snapshotStateBytes()).isEqualTo(TransferFormat.MAX_STATE_BYTES);
            SnapshotFrameReader frame = new SnapshotFrameReader((bytes, from, count) -> {});
            for (long offset = TransferFormat.MAGIC_BYTES; frame.snapshot() == null; ) {
                byte[] chunk = source.read(offset, CHUNK_BYTES);
                assertThat(chunk).isNotEmpty();
                offset += frame.read(chunk, 0, chunk.length);
            }
        }
    }

    private static EncodedState zeros(int size) {
        byte[] chunk = new byte[CHUNK_BYTES];
        return EncodedState.producedBy(sink -> {
            for (int left = size; left > 0; left -= chunk.length) {
                sink.accept(chunk, Math.min(left, chunk.length));
            }
        });
    }
}
