package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Trigger;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The log keeps running without memory or space, so no restart deletes what such an error leaves behind. */
@Tag("deterministic")
class LeftoverFilesTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogQueueModel model = LogQueueModel.open(disk);

    @Test
    void aSnapshotThatFailedAfterItsRenameStaysUntilANewerOneIsPublished() {
        sendAndSnapshot();
        disk.faultAfter(new Trigger("rename", "snapshot-", 1, Fault.NO_MEMORY));
        assertThatThrownBy(this::sendAndSnapshot).isInstanceOf(OutOfMemoryError.class);

        model.log.reclaim();
        assertThat(disk.list("snapshot-", "")).hasSize(2);

        sendAndSnapshot();
        model.log.reclaim();
        assertOnlyTheNewestSnapshotExists();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_SPACE", "NO_MEMORY"})
    void aFailedDeletionOfAReplacedSnapshotIsRepeated(Fault fault) {
        sendAndSnapshot();
        disk.faultAfter(new Trigger("rename", "snapshot-", 2, fault)); // the directory fsync is between
        var unused = catchThrowable(this::sendAndSnapshot);
        assertThat(disk.list("snapshot-", "")).hasSize(2);

        model.log.reclaim();

        assertOnlyTheNewestSnapshotExists();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_SPACE", "NO_MEMORY"})
    void aFailedDeletionOfACompactedFileIsRepeated(Fault fault) {
        model.send(2, 1, 10);
        model.sendEntries(20, 1, 1, 900);
        model.take(1, 20);
        model.snapshot();
        LogFixture.reclaim(model.log, 6);
        model.take(2, 1);
        model.snapshot();
        LogFixture.reclaim(model.log, 1);
        disk.faultIn(1, fault);
        for (int run = 0; run < 2; run++) {
            assertThat(disk.list("carried-", "")).hasSize(1);
            var unused = catchThrowable(model.log::reclaim);
        }

        LogFixture.reclaim(model.log, 3);

        assertThat(disk.list("carried-", "")).isEmpty();
        assertThat(model.log.failure()).isNull();
    }

    @Test
    void aKeptSnapshotStaysForItsReaderIfTheDeletionOfAnotherFails() throws IOException {
        var files = new SimulatedDisk();
        var parts =
                new LogComponents(files, LogFixture.INCARNATION, LogFixture.SMALL, LogQueueModel.BODIES, Runnable::run);
        var node = new LogQueueModel(new SegmentedLog(parts, null));
        for (long index = 1; index <= 3; index++) {
            node.send(1, 1, 10);
            node.snapshot();
            if (index < 3) {
                parts.snapshots.keep(index);
            }
        }
        assertThat(parts.snapshots.retain(1)).isTrue(); // as a transfer or a backup does
        files.faultIn(1, Fault.NO_MEMORY);
        assertThatThrownBy(parts.snapshots::releaseKept).isInstanceOf(OutOfMemoryError.class);

        parts.snapshots.releaseKept();
        node.log.reclaim();

        assertThat(files.list("snapshot-", "")).containsExactly(SnapshotFile.fileName(1), SnapshotFile.fileName(3));
    }

    private void sendAndSnapshot() {
        model.send(1, 1, 10);
        model.snapshot();
    }

    private void assertOnlyTheNewestSnapshotExists() {
        assertThat(disk.list("snapshot-", "")).containsExactly(SnapshotFile.fileName(model.log.snapshotIndex()));
        model.checkBodies("while running");
        LogQueueModel.open(disk.crash(n -> false)).checkBodies("after a power cut");
    }
}
