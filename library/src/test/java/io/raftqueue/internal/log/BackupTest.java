package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A backup contains all messages and is either accepted or rejected as a whole. */
class BackupTest {
    private static final BackupOrigin ORIGIN = new BackupOrigin(1_790_000_000_000L, new ClockNote(4, 700, -5, true));

    private static LogFixture open(SimulatedDisk disk) {
        return LogFixture.open(disk, LogFixture.SMALL, QueueStory.BODIES);
    }

    private static byte[] backup(SegmentedLog log) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (OutgoingBackup backup = OutgoingBackup.begin(log, ORIGIN)) {
            for (byte[] piece = backup.next(); piece.length > 0; piece = backup.next()) {
                bytes.write(piece);
            }
        }
        return bytes.toByteArray();
    }

    private static BackupReader.Content check(byte[] backup) throws IOException {
        return BackupReader.check(new ByteArrayInputStream(backup));
    }

    private static QueueStory node() {
        LogFixture f = open(new SimulatedDisk());
        f.log.saveTermAndVote(4, null);
        return new QueueStory(f.log);
    }

    @Test
    void whatIsRestoredIsEqualAndStaysSo() throws IOException {
        QueueStory story = node();
        for (int i = 0; i < 60; i++) {
            story.send(1 + i % 3, 1 + i % 4, 20 + i);
        }
        story.take(1, 20);
        story.send(2, 1, 1_200_000);
        story.snapshot();
        byte[] backup = backup(story.log);
        long waiting =
                story.queues.values().stream().mapToLong(q -> q[1] - q[0]).sum();
        assertThat(check(backup)).isEqualTo(new BackupReader.Content(ORIGIN, story.applied, 4, waiting, backup.length));

        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = open(disk);
        BackupReader.restore(new ByteArrayInputStream(backup), f.log);
        LogFixture again = open(disk.crash(n -> false));
        assertThat(again.log.clock()).isEqualTo(ORIGIN.clock());
        QueueStory restored = new QueueStory(again.log);
        assertThat(QueueStory.encode(restored.queues)).isEqualTo(QueueStory.encode(story.queues));
        restored.checkBodies("restored");
    }

    @Test
    void aCutOrChangedBackupIsRefused() throws IOException {
        QueueStory story = node();
        story.send(1, 3, 5);
        story.send(2, 1, 8);
        story.snapshot();
        byte[] backup = backup(story.log);
        LogFixture f = open(new SimulatedDisk());
        for (int length = 0; length < backup.length; length++) {
            byte[] cut = Arrays.copyOf(backup, length);
            assertThatThrownBy(() -> BackupReader.restore(new ByteArrayInputStream(cut), f.log))
                    .as("truncated at %d", length)
                    .isInstanceOf(DamagedBackupException.class);
            byte[] flipped = backup.clone();
            flipped[length] ^= 0x10;
            assertThatThrownBy(() -> BackupReader.restore(new ByteArrayInputStream(flipped), f.log))
                    .as("flipped at %d", length)
                    .isInstanceOf(DamagedBackupException.class);
        }
        assertThatThrownBy(() -> check(Arrays.copyOf(backup, backup.length + 1)))
                .hasMessageContaining("has trailing data");
        assertThat(f.log.snapshotIndex()).isZero();
        assertThat(BackupReader.restore(new ByteArrayInputStream(backup), f.log).messages())
                .isEqualTo(4);
    }

    /** Happens on a member that was down while its leader compacted the entries that it lacks. */
    @Test
    void aLogThatIsReplacedMeanwhileGoesOnAndTheBackupDoesNot() throws IOException {
        QueueStory leader = node();
        QueueStory follower = node();
        for (int i = 0; i < 8; i++) {
            leader.send(1, 1, 300_000);
            follower.send(1, 1, 300_000);
        }
        follower.snapshot();
        leader.take(1, 8);
        leader.snapshot();
        try (OutgoingBackup backup = OutgoingBackup.begin(follower.log, ORIGIN);
                OutgoingSnapshot newer = leader.log.openSnapshotSource(snapshot -> List.of())) {
            backup.next();
            assertThat(backup.next()).isNotEmpty();
            IncomingSnapshot arriving = follower.log.receiveSnapshot();
            while (!arriving.complete()) {
                arriving.write(arriving.offset(), newer.read(arriving.offset(), 1 << 20));
            }
            arriving.install();
            for (int i = 0; i < 4; i++) {
                follower.log.reclaim();
            }
            for (byte[] piece = backup.next(); piece.length > 0; piece = backup.next()) {}
            assertThat(backup.isWhole()).isFalse();
        }
        assertThat(follower.log.failure()).isNull();
    }

    /** Backups are kept for years: a change here is a new version, and this one must still be read. */
    @Test
    void theFormatIsPinned() throws IOException {
        QueueStory story = node();
        story.send(1, 2, 3);
        story.snapshot();
        assertThat(HexFormat.of().formatHex(backup(story.log))).isEqualTo(PINNED);
    }

    private static final String PINNED =
            "52514241434b00010000000022000001a0c4506c0001000000000000000400000000000002bcfffffffffffffffb017efe9a8f"
                    + "5251584645520002010000005900000000000000010000000000000004000000000000000a00000018000000"
                    + "0000000001000000000000000100000000000000030000000109000000010000000000000001000000000000"
                    + "0001000000000000000300000000e6e585030200000022000000000000000100000000000000010000000200"
                    + "000003713120000000037131200561e2f70300000008000000000000000243c018f7";
}
