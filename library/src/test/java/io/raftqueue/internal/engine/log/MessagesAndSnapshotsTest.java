package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bodies stay in the log until they are taken, a snapshot holds only counters, and disk space is reclaimed. */
@Tag("deterministic")
class MessagesAndSnapshotsTest {
    private SimulatedDisk disk = new SimulatedDisk();

    @AutoClose
    private LogQueueModel model = LogQueueModel.open(disk);

    private long segments() {
        return disk.list().stream()
                .filter(name -> SegmentHeader.sequenceOf(name) >= 0)
                .count();
    }

    @Test
    void aBodyIsFoundByQueueAndId() {
        model.send(7, 3, 20);
        model.send(8, 1, 30);
        model.send(7, 2, 40);
        model.checkBodies("fresh");
        assertThat(model.log.body(7, 6)).isNull();
        assertThat(model.log.body(9, 1)).isNull();
        assertThat(model.log.body(7, 5)).isEqualTo(LogQueueModel.body(7, 5, 40));
    }

    @Test
    void takenMessageStaysReadableForItsConsumer() {
        model.send(1, 2, 20);
        model.take(1, 1);
        model.snapshot();
        model.log.reclaim();
        assertThat(model.log.body(1, 1)).isEqualTo(LogQueueModel.body(1, 1, 20));
        model.log.reclaim();
        assertThat(model.log.body(1, 1)).isNull();
        assertThat(model.log.body(1, 2)).isNotNull();
    }

    @Test
    void afterARestartNothingBeforeTheSnapshotIsApplied() {
        for (int i = 0; i < 100; i++) {
            model.send(1 + i % 2, 3, 100);
        }
        model.take(1, 10);
        model.snapshot();
        model.send(1, 1, 50);
        model.take(2, 4);
        model.log.sync();

        LogFixture after = openLog(disk.crash(n -> false));
        assertThat(after.log.snapshotIndex()).isEqualTo(101);
        assertThat(after.log.lastIndex()).isEqualTo(103);
        LogQueueModel again = new LogQueueModel(after.log);
        assertThat(again.queues.get(1L)).containsExactly(11, 152);
        assertThat(again.queues.get(2L)).containsExactly(5, 151);
        again.checkBodies("after the restart");
    }

    @Test
    void spaceOfDrainedQueueIsReclaimed() {
        model.sendEntries(300, 1, 2, 150);
        assertThat(segments()).isGreaterThan(25);
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        assertThat(segments()).as("nothing was taken yet").isGreaterThan(25);
        assertThat(model.log.snapshotWouldFreeSpace()).isFalse();
        while (model.waiting() > 0) {
            model.take(1, 7);
        }
        assertThat(model.log.snapshotWouldFreeSpace()).isTrue();
        model.snapshot();
        assertThat(model.log.snapshotWouldFreeSpace()).isFalse();
        LogFixture.reclaim(model.log, 3);
        assertThat(segments()).isLessThanOrEqualTo(2);
        assertThat(model.log.firstIndex()).isGreaterThan(300);
        assertThat(disk.list()).filteredOn(name -> name.endsWith(".idx")).isEmpty();
        model.close();
        try (LogFixture after = openLog(disk.crash(n -> false))) {
            assertThat(new LogQueueModel(after.log).waiting()).isZero();
        }
    }

    @Test
    void oneOldMessageDoesNotPinTheManyAroundIt() {
        for (int i = 0; i < 200; i++) {
            if (i % 50 == 3) {
                model.send(2, 1, 33);
            }
            model.send(1, 2, 150);
        }
        model.take(1, 10_000);
        model.snapshot();
        LogFixture.reclaim(model.log, 4);
        assertThat(segments()).isLessThanOrEqualTo(2);
        assertThat(disk.list()).filteredOn(name -> name.startsWith("carried-")).hasSize(1);
        assertThat(model.waiting()).isEqualTo(4);
        model.checkBodies("carried");
        model.log.sync();

        LogFixture after = openLog(disk.crash(n -> false));
        LogQueueModel again = new LogQueueModel(after.log);
        again.checkBodies("compacted, after a restart");
        again.take(2, 4);
        again.snapshot();
        LogFixture.reclaim(after.log, 3);
        assertThat(((SimulatedDisk) after.disk).list()).noneMatch(name -> name.startsWith("carried-"));
    }

    /** The next segment was truncated to nothing, so the full one is the last with entries when the log is opened. */
    @Test
    void summarizedSegmentIsNeverAppendedTo() {
        model.sendEntries(5, 1, 1, 700);
        long full = model.log.lastIndex();
        model.log.append(List.of(new Entry(full + 1, 1, false, 60, new byte[700])));
        assertThat(model.log.sizeInBytes()).isEqualTo(2L * LogFixture.SMALL.segmentBytes());
        model.snapshot();
        model.log.truncateFrom(full + 1);
        model.log.sync();
        model.close();

        LogFixture after = openLog(disk.killed());
        LogQueueModel again = new LogQueueModel(after.log);
        for (int i = 0; i < 5; i++) {
            again.send(1, 1, 10);
        }
        after.log.sync();
        after.close();
        try (LogFixture last = openLog(((SimulatedDisk) after.disk).killed())) {
            assertThat(last.log.lastIndex()).isEqualTo(full + 5);
            new LogQueueModel(last.log).checkBodies("all of it");
        }
    }

    @Test
    void aDroppedQueueLeavesNothingBehind() {
        model.sendEntries(100, 5, 2, 150);
        model.drop(5);
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        assertThat(segments()).isLessThanOrEqualTo(2);
        assertThat(model.log.body(5, 1)).isNull();
        model.send(5, 1, 10);
    }

    /** The disk was busy when the first snapshot was drafted, so both are written later, in order. */
    @Test
    void queueCreatedAndDeletedAroundPendingSnapshotsDoesNotBreakRecovery() {
        model.send(1, 1, 100);
        SnapshotDraft before = model.draft();
        model.sendEntries(60, 5, 1, 300);
        model.sendEntries(20, 1, 1, 300);
        SnapshotDraft between = model.draft();
        model.drop(5);

        model.log.publish(before);
        LogFixture.reclaim(model.log, 3);
        model.log.publish(between);
        model.log.sync();

        LogQueueModel again = LogQueueModel.open(disk.crash(n -> false));
        again.checkBodies("after a restart");
        again.snapshot();
        LogFixture.reclaim(again.log, 3);
        assertThat(again.log.body(5, 1))
                .as("released by the first snapshot without the queue")
                .isNull();
    }

    @Test
    void theFirstIndexMovesBeforeAnythingIsDeleted() {
        disk = new SimulatedDisk();
        model = LogQueueModel.open(disk, LogFixture.SMALL.withTailCacheBytes(0));
        model.sendEntries(60, 1, 1, 300);
        model.take(1, 60);
        model.snapshot();
        model.log.reclaim();
        long before = model.log.firstIndex();
        model.log.reclaim();
        assertThat(model.log.firstIndex()).isGreaterThan(before);
        assertThat(model.log.entry(before))
                .as("still readable for a concurrent reader")
                .isNotNull();
        assertThat(model.log.entries(before, 61, Integer.MAX_VALUE)).hasSize((int) (62 - before));
        long segments = segments();
        model.log.reclaim();
        assertThat(segments()).isLessThan(segments);
        assertThat(model.log.termAt(model.log.firstIndex() - 1)).isEqualTo(-1);
    }

    @Test
    void randomTrafficKeepsEveryBodyThroughRestarts() {
        for (long seed = 1; seed <= 30; seed++) {
            Random random = new Random(seed);
            disk = new SimulatedDisk();
            model = LogQueueModel.open(disk);
            for (int step = 0; step < 400; step++) {
                model.step(random);
                if (step % 67 == 66) {
                    model.checkBodies("seed " + seed + " step " + step);
                    byte[] before = LogQueueModel.encode(model.queues);
                    model.close();
                    disk = disk.killed();
                    model = LogQueueModel.open(disk);
                    assertThat(LogQueueModel.encode(model.queues)).isEqualTo(before);
                    model.checkBodies("seed " + seed + " restart " + step);
                }
            }
            model.close();
        }
    }
}
