package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogQueueModel.openLog;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bodies stay in the log until they are taken, a snapshot holds only counters, and disk space is reclaimed. */
@Tag("deterministic")
class MessagesAndSnapshotsTest {
    private static long segments(SimulatedDisk disk) {
        return disk.list().stream()
                .filter(name -> SegmentHeader.sequenceOf(name) >= 0)
                .count();
    }

    @Test
    void aBodyIsFoundByQueueAndId() {
        try (LogFixture f = openLog(new SimulatedDisk())) {
            LogQueueModel model = new LogQueueModel(f.log);
            model.send(7, 3, 20);
            model.send(8, 1, 30);
            model.send(7, 2, 40);
            model.checkBodies("fresh");
            assertThat(f.log.body(7, 6)).isNull();
            assertThat(f.log.body(9, 1)).isNull();
            assertThat(f.log.body(7, 5)).isEqualTo(LogQueueModel.body(7, 5, 40));
        }
    }

    @Test
    void takenMessageStaysReadableForItsConsumer() {
        try (LogFixture f = openLog(new SimulatedDisk())) {
            LogQueueModel model = new LogQueueModel(f.log);
            model.send(1, 2, 20);
            model.take(1, 1);
            model.snapshot();
            f.log.reclaim();
            assertThat(f.log.body(1, 1)).isEqualTo(LogQueueModel.body(1, 1, 20));
            f.log.reclaim();
            assertThat(f.log.body(1, 1)).isNull();
            assertThat(f.log.body(1, 2)).isNotNull();
        }
    }

    @Test
    void afterARestartNothingBeforeTheSnapshotIsApplied() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        for (int i = 0; i < 100; i++) {
            model.send(1 + i % 2, 3, 100);
        }
        model.take(1, 10);
        model.snapshot();
        model.send(1, 1, 50);
        model.take(2, 4);
        f.log.sync();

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
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        model.sendEntries(300, 1, 2, 150);
        assertThat(segments(disk)).isGreaterThan(25);
        model.snapshot();
        f.log.reclaim();
        f.log.reclaim();
        f.log.reclaim();
        assertThat(segments(disk)).as("nothing was taken yet").isGreaterThan(25);
        assertThat(f.log.snapshotWouldFreeSpace()).isFalse();
        while (model.waiting() > 0) {
            model.take(1, 7);
        }
        assertThat(f.log.snapshotWouldFreeSpace()).isTrue();
        model.snapshot();
        assertThat(f.log.snapshotWouldFreeSpace()).isFalse();
        LogFixture.reclaim(f.log, 3);
        assertThat(segments(disk)).isLessThanOrEqualTo(2);
        assertThat(f.log.firstIndex()).isGreaterThan(300);
        assertThat(disk.list()).filteredOn(name -> name.endsWith(".idx")).isEmpty();
        f.close();
        try (LogFixture after = openLog(disk.crash(n -> false))) {
            assertThat(new LogQueueModel(after.log).waiting()).isZero();
        }
    }

    @Test
    void oneOldMessageDoesNotPinTheManyAroundIt() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        for (int i = 0; i < 200; i++) {
            if (i % 50 == 3) {
                model.send(2, 1, 33);
            }
            model.send(1, 2, 150);
        }
        model.take(1, 10_000);
        model.snapshot();
        LogFixture.reclaim(f.log, 4);
        assertThat(segments(disk)).isLessThanOrEqualTo(2);
        assertThat(disk.list()).filteredOn(name -> name.startsWith("carried-")).hasSize(1);
        assertThat(model.waiting()).isEqualTo(4);
        model.checkBodies("carried");
        f.log.sync();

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
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        model.sendEntries(5, 1, 1, 700);
        long full = f.log.lastIndex();
        f.log.append(List.of(new Entry(full + 1, 1, false, 60, new byte[700])));
        assertThat(f.log.sizeInBytes()).isEqualTo(2L * LogFixture.SMALL.segmentBytes());
        model.snapshot();
        f.log.truncateFrom(full + 1);
        f.log.sync();
        f.close();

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
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        model.sendEntries(100, 5, 2, 150);
        model.drop(5);
        model.snapshot();
        LogFixture.reclaim(f.log, 3);
        assertThat(segments(disk)).isLessThanOrEqualTo(2);
        assertThat(f.log.body(5, 1)).isNull();
        model.send(5, 1, 10);
    }

    /** The disk was busy when the first snapshot was drafted, so both are written later, in order. */
    @Test
    void queueCreatedAndDeletedAroundPendingSnapshotsDoesNotBreakRecovery() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = openLog(disk);
        LogQueueModel model = new LogQueueModel(f.log);
        model.send(1, 1, 100);
        SnapshotDraft before = model.draft();
        model.sendEntries(60, 5, 1, 300);
        model.sendEntries(20, 1, 1, 300);
        SnapshotDraft between = model.draft();
        model.drop(5);

        f.log.publish(before);
        LogFixture.reclaim(f.log, 3);
        f.log.publish(between);
        f.log.sync();

        LogQueueModel again = new LogQueueModel(openLog(disk.crash(n -> false)).log);
        again.checkBodies("after a restart");
        again.snapshot();
        LogFixture.reclaim(again.log, 3);
        assertThat(again.log.body(5, 1))
                .as("released by the first snapshot without the queue")
                .isNull();
    }

    @Test
    void theFirstIndexMovesBeforeAnythingIsDeleted() {
        LogOptions uncached = LogFixture.SMALL.withTailCacheBytes(0);
        try (LogFixture f = LogFixture.open(new SimulatedDisk(), uncached, LogQueueModel.BODIES)) {
            LogQueueModel model = new LogQueueModel(f.log);
            model.sendEntries(60, 1, 1, 300);
            model.take(1, 60);
            model.snapshot();
            f.log.reclaim();
            long before = f.log.firstIndex();
            f.log.reclaim();
            assertThat(f.log.firstIndex()).isGreaterThan(before);
            assertThat(f.log.entry(before))
                    .as("still readable for a concurrent reader")
                    .isNotNull();
            assertThat(f.log.entries(before, 61, Integer.MAX_VALUE)).hasSize((int) (62 - before));
            long segments = segments((SimulatedDisk) f.disk);
            f.log.reclaim();
            assertThat(segments((SimulatedDisk) f.disk)).isLessThan(segments);
            assertThat(f.log.termAt(f.log.firstIndex() - 1)).isEqualTo(-1);
        }
    }

    @Test
    void randomTrafficKeepsEveryBodyThroughRestarts() {
        for (long seed = 1; seed <= 30; seed++) {
            Random random = new Random(seed);
            SimulatedDisk disk = new SimulatedDisk();
            LogFixture f = openLog(disk);
            LogQueueModel model = new LogQueueModel(f.log);
            for (int step = 0; step < 400; step++) {
                model.step(random);
                if (step % 67 == 66) {
                    model.checkBodies("seed " + seed + " step " + step);
                    byte[] before = LogQueueModel.encode(model.queues);
                    f.close();
                    f = openLog(disk.killed());
                    disk = (SimulatedDisk) f.disk;
                    model = new LogQueueModel(f.log);
                    assertThat(Arrays.equals(before, LogQueueModel.encode(model.queues)))
                            .isTrue();
                    model.checkBodies("seed " + seed + " restart " + step);
                }
            }
            f.close();
        }
    }
}
