package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Below the watermark the node rejects sends. Takes keep working even when other programs then fill the disk
 * completely.
 */
@Tag("deterministic")
class FullDiskTest {
    private static final LogOptions OPTIONS =
            LogFixture.SMALL.withSegmentBytes(64 << 10).withWatermark(512 << 10, 0.9);

    private SimulatedDisk disk = new SimulatedDisk();

    @Test
    void takesDrainFullDiskAndSpaceIsReclaimed() {
        LogQueueModel model = LogQueueModel.open(disk.capacity(2 << 20), OPTIONS);
        model.log.reclaim();
        assertThat(disk.list()).contains(DiskReserve.NAME);
        while (!model.log.disk().belowWatermark()) {
            model.send(1, 4, 500);
        }
        assertThat(model.waiting()).isGreaterThan(1000);
        // Another program fills the rest of the disk.
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        assertThat(disk.usableBytes()).isZero();

        while (model.waiting() > 0) {
            model.take(1, 1);
            model.log.sync();
        }
        // The reserve also has space for the snapshot that frees the segments.
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        assertThat(model.log.failure()).isNull();
        assertThat(model.log.disk().belowWatermark()).isFalse();
        assertThat(model.log.hasSpaceFor(100_000)).isTrue();
        model.send(1, 4, 500);
        model.log.sync();
        model.close();
        LogQueueModel.open(disk.crash(n -> false), OPTIONS).checkBodies("after it");
    }

    /**
     * The worst case: messages smaller than the entries that take them, in many queues, on a disk that other programs
     * have filled.
     */
    @Test
    @Tag("gate")
    void essentialWritesNeverLackSpace() {
        LogQueueModel model = LogQueueModel.open(disk.capacity(6 << 20), OPTIONS.withSegmentBytes(128 << 10));
        model.log.reclaim();
        while (!model.log.disk().belowWatermark()) {
            model.send(1 + model.applied % 20, 200, 10);
        }
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        long before = model.waiting();

        for (int step = 1; model.waiting() > 0; step++) {
            model.take(1 + step % 20, 5);
            if (step % 50 == 0) {
                model.send(21, 1, 10); // a requeued message
            }
            if (step % 500 == 0) { // every three seconds, a third of a segment later
                if (model.log.snapshotWouldFreeSpace()) {
                    model.snapshot();
                }
                model.log.reclaim();
                model.take(21, 10);
            }
        }

        assertThat(before).isGreaterThan(200_000);
        assertThat(model.log.failure()).isNull();
        model.close();
    }

    @Test
    void releasedReserveIsNotAvailableToSends() {
        disk.capacity(2 << 20);
        // After a segment is allocated from the reserve, the remainder exceeds this watermark.
        LogQueueModel model = LogQueueModel.open(disk, OPTIONS.withWatermark(32 << 10, 0.9));
        model.log.reclaim();
        while (model.waiting() < 1_500) {
            model.send(1, 4, 500);
        }
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        while (disk.list().contains(DiskReserve.NAME)) {
            model.take(1, 1);
            model.log.sync();
        }
        assertThat(disk.usableBytes()).as("%s", model.log.disk()).isGreaterThan(32 << 10);
        assertThat(model.log.disk().belowWatermark())
                .as("%s, reserve released", model.log.disk())
                .isTrue();
        while (model.waiting() > 0) {
            model.take(1, 10);
            model.log.sync();
        }
        model.snapshot();
        LogFixture.reclaim(model.log, 3);
        assertThat(model.log.disk().belowWatermark())
                .as("%s, drained", model.log.disk())
                .isFalse();
        model.close();
    }

    @Test
    void fullDiskRejectsAppendsButAllowsRestart() {
        LogQueueModel model = LogQueueModel.open(disk, OPTIONS);
        model.send(1, 10, 500);
        disk.capacity(disk.totalBytes() - disk.usableBytes());
        assertThatThrownBy(() -> {
                    while (true) {
                        model.send(1, 10, 500);
                    }
                })
                .isInstanceOf(NoSpaceException.class)
                .hasMessageContaining("resumes when space is available");
        assertThat(model.log.hasSpaceFor(100_000)).isFalse();
        assertThat(model.log.failure()).isNull();
        model.log.saveTermAndVote(9, null);
        long last = model.log.lastIndex();
        model.close();
        SimulatedDisk full = disk.killed();
        LogFixture again = LogFixture.open(full, OPTIONS, LogQueueModel.BODIES);
        assertThat(again.log.lastIndex()).as("startup needs no free space").isEqualTo(last);
        assertThat(again.directory.identity().epoch()).isGreaterThan(1);
        assertThat(again.log.term()).isEqualTo(9);
    }

    /** A disk can be overcommitted, so that releasing the reserve frees no usable space. */
    @Test
    void runningOutOfSpaceAtAppendIsNotFatal() {
        disk.capacity(2 << 20);
        LogFixture f = LogFixture.open(disk, OPTIONS);
        f.log.reclaim();
        long used = disk.totalBytes() - disk.usableBytes();
        disk.capacity(used - 10_000);
        List<Entry> large = LogFixture.entries(1, 4, 1, 50_000);
        assertThat(f.log.hasSpaceFor(200_000))
                .as("the reserve is not for sends")
                .isFalse();
        assertThat(f.log.hasSpaceFor(1_000)).as("but for takes").isTrue();

        assertThat(f.log.tryAppend(large)).isFalse();

        assertThat(f.log.failure()).isNull();
        assertThat(f.log.lastIndex()).isZero();
        disk.capacity(4 << 20);
        assertThat(f.log.tryAppend(large)).as("once there is space").isTrue();
        assertThat(f.log.lastIndex()).isEqualTo(4);
        f.close();
    }

    /** A power cut may preserve any one of the next snapshot's directory changes. */
    @Test
    void powerCutAfterRejectedSnapshotLosesNothing() {
        int rejections = 0;
        for (int full = 1; full <= 12; full++) {
            for (int cut = 1; cut <= 12; cut++) {
                disk = new SimulatedDisk();
                LogQueueModel model = LogQueueModel.open(disk);
                model.send(1, 7, 500);
                model.send(1, 7, 500);
                model.log.sync();
                disk.faultIn(full, SimulatedDisk.Fault.NO_SPACE);
                try {
                    model.snapshot();
                } catch (NoSpaceException rejected) {
                    rejections++;
                } catch (LogFailedException failed) {
                    continue; // the snapshot was already renamed
                }
                disk.faultIn(cut, SimulatedDisk.Fault.POWER_CUT);
                try {
                    model.send(1, 1, 20);
                    model.snapshot();
                } catch (SimulatedDisk.PowerCut stopped) {
                    assertThat(disk.isOff()).isTrue();
                }
                for (int left = 0; left < 6; left++) {
                    int name = left;
                    try (LogFixture after = LogQueueModel.openLog(disk.crash(n -> n == name))) {
                        assertThat(after.log.lastIndex()).isGreaterThanOrEqualTo(2);
                        new LogQueueModel(after.log).checkBodies("full at " + full + ", cut at " + cut);
                    }
                }
            }
        }
        assertThat(rejections).isGreaterThan(20);
    }

    /**
     * On btrfs and similar file systems an overwrite needs a new block. The clock is saved several times per second.
     */
    @Test
    void savingClockOnFullDiskIsNotFatal() {
        ClockCheckpoint before = new ClockCheckpoint(1, 1_000, 5, true);
        try (LogFixture f = LogFixture.open(disk)) {
            f.log.saveClock(before);
            disk.faultIn(1, SimulatedDisk.Fault.NO_SPACE);
            f.log.saveClock(new ClockCheckpoint(1, 2_000, 5, true));
            assertThat(f.log.failure()).isNull();
            disk.faultIn(2, SimulatedDisk.Fault.NO_SPACE);
            f.log.saveClockDurably(before);
            assertThat(f.log.failure()).isNull();
        }
        try (LogFixture again = LogFixture.open(disk.killed())) {
            assertThat(again.log.clock()).isEqualTo(before);
        }
    }

    @Test
    void gracefulShutdownOnFullDiskIsNotFatal() {
        for (int full = 1; full <= 8; full++) {
            disk = new SimulatedDisk();
            LogFixture f = LogFixture.open(disk);
            f.log.append(LogFixture.entries(1, 4, 1, 100));
            f.log.sync();
            f.log.committed(4);
            disk.faultIn(full, SimulatedDisk.Fault.NO_SPACE);
            f.close();
            assertThat(f.log.failure()).as("at operation %d", full).isNull();
        }
    }

    /** On such file systems even zeroing needs a new block. A follower truncates entries that a new leader lacks. */
    @Test
    void reserveCoversTruncation() {
        for (int full = 1; full <= 10; full++) {
            disk = new SimulatedDisk();
            try (LogFixture f = LogFixture.open(disk)) {
                f.log.reclaim();
                f.log.append(LogFixture.entries(1, 60, 1, 100)); // spans several segments
                disk.faultIn(full, SimulatedDisk.Fault.NO_SPACE);
                f.log.truncateFrom(10);
                assertThat(f.log.failure()).as("at operation %d", full).isNull();
                f.log.append(LogFixture.entries(10, 12, 2, 100));
                f.log.sync();
            }
            try (LogFixture again = LogFixture.open(disk.killed())) {
                assertThat(again.log.lastIndex()).isEqualTo(12);
                assertThat(again.log.termAt(10)).isEqualTo(2);
            }
        }
    }

    /** Up to 0.6.0, rewrites could use up the reserve and all other space except the margin for snapshots. */
    @Test
    void aDiskWithNothingButTheMarginIsDrained() {
        disk.capacity(12 << 20);
        LogQueueModel model = fillWithoutReserve();

        for (int take = 0; take < 2_000; take++) { // more than the last segment holds
            assertThat(model.log.hasSpaceFor(100)).isTrue();
            model.take(1 + take % 2, 1);
        }
        model.snapshot();
        LogFixture.reclaim(model.log, 3);

        assertThat(disk.usableBytes()).isGreaterThan(4 << 20);
    }

    /** A third of each segment is needed. If the snapshot is larger than the free space, only compaction can make room for it. */
    @Test
    void aDiskWithoutAReserveCompactsSegmentsThatAreHalfGarbage() {
        LogQueueModel model = LogQueueModel.open(disk.capacity(2 << 20), OPTIONS);
        while (model.log.sizeInBytes() < 1 << 20) {
            model.send(model.applied % 3 == 0 ? 2 : 1, 1, 1_000);
        }
        model.take(1, 1_000);
        model.snapshot();
        disk.put("foreign", new byte[(int) disk.usableBytes() - 60_000]);

        LogFixture.reclaim(model.log, 20);

        assertThat(disk.list()).contains(DiskReserve.NAME);
        model.checkBodies("compacted");
    }

    /** There is space for the live messages of one segment, but not for those of all. */
    @Test
    void compactionKeepsWhatItHasCopiedWhenSpaceRunsOut() {
        LogQueueModel model = LogQueueModel.open(disk.capacity(4 << 20), OPTIONS);
        model.log.reclaim();
        while (model.log.sizeInBytes() < 3 << 20) {
            model.send(model.applied % 5 == 0 ? 2 : 1, 1, 1_000);
        }
        model.take(1, 10_000);
        model.snapshot();
        disk.put("foreign", new byte[(int) disk.usableBytes() - 100_000]);

        LogFixture.reclaim(model.log, 20);

        assertThat(model.log.sizeInBytes()).isLessThan(1 << 20);
        model.checkBodies("compacted");
    }

    /** The free space holds the live messages of the oldest file, but not with the header that each of their queues needs. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFileWhoseCopyDoesNotFitDoesNotKeepLaterOnesFromCompaction(boolean compacted) {
        LogQueueModel model = LogQueueModel.open(disk.capacity(2 << 20), OPTIONS);
        model.send(3, 1, 10_000);
        for (int queue = 10; queue < 210; queue++) {
            model.send(queue, 1, 20);
        }
        if (compacted) {
            model.send(1, 1, 60_000);
            model.send(1, 1, 60_000);
            model.take(1, 2);
            model.snapshot();
            LogFixture.reclaim(model.log, 5);
            assertThat(disk.list()).anyMatch(name -> name.startsWith("carried-"));
        }
        for (int segment = 0; segment < 10; segment++) {
            model.send(2, 1, 20);
            model.send(1, 1, 60_000);
        }
        model.take(1, 10);
        model.take(3, 1);
        model.snapshot();
        long keptFree = SegmentPreallocator.margin(OPTIONS.segmentBytes()) / (compacted ? 1 : 4);
        disk.put("foreign", new byte[(int) (disk.usableBytes() - keptFree - 8_000)]);

        LogFixture.reclaim(model.log, 20);

        assertThat(model.log.sizeInBytes()).isLessThan(3L * OPTIONS.segmentBytes());
        model.checkBodies("compacted");
    }

    /** Few of the messages leave, long after their segments were found too full to compact. */
    @Test
    void anOldSegmentIsCompactedSoonAfterItsLargeMessagesAreTaken() {
        LogQueueModel model = LogQueueModel.open(new SimulatedDisk(), OPTIONS);
        for (int i = 0; i < 50; i++) {
            model.send(1, 1, 10_000);
            model.send(2, 9, 20);
            model.send(3, 1, 20);
        }
        model.snapshot();
        LogFixture.reclaim(model.log, 200);
        model.take(3, 50);
        model.snapshot();
        LogFixture.reclaim(model.log, 5);

        model.take(1, 50);
        model.snapshot();
        LogFixture.reclaim(model.log, 10);

        assertThat(model.log.sizeInBytes()).isLessThan(3L * OPTIONS.segmentBytes());
        model.checkBodies("compacted");
    }

    /** Sends two messages to queue 1 for each to queue 2, until the log has no space for the smallest entry. */
    private LogQueueModel fillWithoutReserve() {
        LogOptions options = LogFixture.SMALL.withSegmentBytes(4 << 20).withWatermark(1 << 20, 0.9);
        LogQueueModel model = LogQueueModel.open(disk, options);
        long margin = SegmentPreallocator.margin(options.segmentBytes());
        while (disk.usableBytes() >= margin + (64 << 10) || model.log.sizeInBytes() < model.log.diskBytes()) {
            model.send(model.applied % 3 == 0 ? 2 : 1, 1, 20_000);
        }
        return model;
    }
}
