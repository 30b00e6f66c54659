package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.install;
import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A backup contains all messages and is either accepted or rejected as a whole. */
@Tag("deterministic")
class BackupTest {
    private static final BackupOrigin ORIGIN =
            new BackupOrigin(1_790_000_000_000L, new ClockCheckpoint(4, 700, -5, true));

    private static BackupReader.Content check(byte[] backup) throws IOException {
        return BackupReader.check(new ByteArrayInputStream(backup));
    }

    private static LogQueueModel node() {
        LogQueueModel model = LogQueueModel.open(new SimulatedDisk());
        model.log.saveTermAndVote(4, null);
        return model;
    }

    @Test
    void restoredStateIsEqualAndDurable() throws IOException {
        LogQueueModel model = node();
        for (int i = 0; i < 60; i++) {
            model.send(1 + i % 3, 1 + i % 4, 20 + i);
        }
        model.take(1, 20);
        model.send(2, 1, 1_200_000);
        model.snapshot();
        byte[] backup = LogFixture.backup(model.log, ORIGIN);
        long waiting = model.waiting();
        assertThat(check(backup)).isEqualTo(new BackupReader.Content(ORIGIN, waiting, backup.length));

        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        BackupReader.restore(new ByteArrayInputStream(backup), f.log);
        LogFixture again = openLog(disk.crash(n -> false));
        assertThat(again.log.snapshotIndex()).isEqualTo(model.applied);
        assertThat(again.log.snapshotTerm()).isEqualTo(4);
        assertThat(again.log.clock()).isEqualTo(ORIGIN.clock());
        LogQueueModel restored = new LogQueueModel(again.log);
        assertThat(LogQueueModel.encode(restored.queues)).isEqualTo(LogQueueModel.encode(model.queues));
        restored.checkBodies("restored");
    }

    @Test
    void truncatedOrCorruptBackupIsRejected() throws IOException {
        LogQueueModel model = node();
        model.send(1, 3, 5);
        model.send(2, 1, 8);
        model.snapshot();
        byte[] backup = LogFixture.backup(model.log, ORIGIN);
        LogFixture f = openLog(new SimulatedDisk());
        for (int length = 0; length < backup.length; length++) {
            byte[] truncated = Arrays.copyOf(backup, length);
            assertThatThrownBy(() -> BackupReader.restore(new ByteArrayInputStream(truncated), f.log))
                    .as("truncated at %d", length)
                    .isInstanceOf(CorruptBackupException.class);
            byte[] flipped = backup.clone();
            flipped[length] ^= 0x10;
            assertThatThrownBy(() -> BackupReader.restore(new ByteArrayInputStream(flipped), f.log))
                    .as("flipped at %d", length)
                    .isInstanceOf(CorruptBackupException.class);
        }
        assertThatThrownBy(() -> check(Arrays.copyOf(backup, backup.length + 1)))
                .hasMessageContaining("has trailing data");
        assertThat(f.log.snapshotIndex()).isZero();
        assertThat(BackupReader.restore(new ByteArrayInputStream(backup), f.log).bodies())
                .isEqualTo(4);
    }

    /** Happens on a member that was down while its leader compacted the entries that it lacks. */
    @Test
    void snapshotInstallAbortsBackupButNotTheLog() throws IOException {
        LogQueueModel leader = node();
        LogQueueModel follower = node();
        for (int i = 0; i < 8; i++) {
            leader.send(1, 1, 300_000);
            follower.send(1, 1, 300_000);
        }
        follower.snapshot();
        leader.take(1, 8);
        leader.snapshot();
        try (OutgoingBackup backup = OutgoingBackup.begin(follower.log, ORIGIN)) {
            backup.next();
            assertThat(backup.next()).isNotEmpty();
            install(leader.log, follower.log, 1 << 20);
            LogFixture.reclaim(follower.log, 4);
            for (byte[] chunk = backup.next(); chunk.length > 0; chunk = backup.next()) {}
            assertThat(backup.isIntact()).isFalse();
        }
        assertThat(follower.log.failure()).isNull();
    }

    /** Backups are kept for years: a change here is a new version, and this one must still be read. */
    @Test
    void theFormatIsPinned() {
        LogQueueModel model = node();
        model.send(1, 2, 3);
        model.snapshot();
        assertThat(HexFormat.of().formatHex(LogFixture.backup(model.log, ORIGIN)))
                .isEqualTo(PINNED);
    }

    private static final String PINNED =
            "52514241434b00010000000022000001a0c4506c0001000000000000000400000000000002bcfffffffffffffffb017efe9a8f"
                    + "5251584645520002010000005900000000000000010000000000000004000000000000000a00000018000000"
                    + "0000000001000000000000000100000000000000030000000109000000010000000000000001000000000000"
                    + "0001000000000000000300000000e6e585030200000022000000000000000100000000000000010000000200"
                    + "000003713120000000037131200561e2f70300000008000000000000000243c018f7";
}
