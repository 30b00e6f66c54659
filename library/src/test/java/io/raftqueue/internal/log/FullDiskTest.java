package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Below the watermark the node rejects sends. Takes keep working even when other programs then fill the disk
 * completely.
 */
class FullDiskTest {
    private static final LogOptions OPTIONS =
            LogFixture.SMALL.withSegmentBytes(64 << 10).withWatermark(512 << 10, 0.9);

    @Test
    void takesDrainAFullDeviceAndSpaceComesBack() {
        SimulatedDisk disk = new SimulatedDisk().capacity(2 << 20);
        LogFixture f = LogFixture.open(disk, OPTIONS, QueueStory.BODIES);
        QueueStory story = new QueueStory(f.log);
        f.log.reclaim();
        assertThat(disk.list()).contains(Reserve.NAME);
        while (!f.log.disk().belowWatermark()) {
            story.send(1, 4, 500);
        }
        assertThat(story.waiting()).isGreaterThan(1000);
        // Another program fills the rest of the disk.
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        assertThat(disk.usableBytes()).isZero();

        while (story.waiting() > 0) {
            story.take(1, 1);
            story.log.sync();
        }
        // The reserve also has space for the snapshot that frees the segments.
        story.snapshot();
        for (int i = 0; i < 3; i++) {
            f.log.reclaim();
        }
        assertThat(f.log.failure()).isNull();
        assertThat(f.log.disk().belowWatermark()).isFalse();
        assertThat(f.log.roomFor(100_000)).isTrue();
        story.send(1, 4, 500);
        f.log.sync();
        f.close();
        LogFixture again = LogFixture.open(disk.crash(n -> false), OPTIONS, QueueStory.BODIES);
        new QueueStory(again.log).checkBodies("after it");
    }

    /**
     * The worst case: messages smaller than the entries that take them, in many queues, on a disk that other programs
     * have filled.
     */
    @Test
    void whateverMustGoOnNeverLacksRoom() {
        SimulatedDisk disk = new SimulatedDisk().capacity(6 << 20);
        LogFixture f = LogFixture.open(disk, OPTIONS.withSegmentBytes(128 << 10), QueueStory.BODIES);
        QueueStory story = new QueueStory(f.log);
        f.log.reclaim();
        while (!f.log.disk().belowWatermark()) {
            story.send(1 + story.applied % 20, 200, 10);
        }
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        long before = story.waiting();

        for (int step = 1; story.waiting() > 0; step++) {
            story.take(1 + step % 20, 5);
            if (step % 50 == 0) {
                story.send(21, 1, 10); // a requeued message
            }
            if (step % 500 == 0) { // every three seconds, a third of a segment later
                if (f.log.snapshotWouldFreeSpace()) {
                    story.snapshot();
                }
                f.log.reclaim();
                story.take(21, 10);
            }
        }

        assertThat(before).isGreaterThan(200_000);
        assertThat(f.log.failure()).isNull();
        f.close();
    }

    @Test
    void theReserveThatWasGivenUpIsNoRoomForSends() {
        SimulatedDisk disk = new SimulatedDisk().capacity(2 << 20);
        // After a segment is allocated from the reserve, the remainder exceeds this watermark.
        LogFixture f = LogFixture.open(disk, OPTIONS.withWatermark(32 << 10, 0.9), QueueStory.BODIES);
        QueueStory story = new QueueStory(f.log);
        f.log.reclaim();
        while (story.waiting() < 1_500) {
            story.send(1, 4, 500);
        }
        disk.put("foreign", new byte[(int) disk.usableBytes()]);
        while (disk.list().contains(Reserve.NAME)) {
            story.take(1, 1);
            story.log.sync();
        }
        assertThat(disk.usableBytes()).as("%s", f.log.disk()).isGreaterThan(32 << 10);
        assertThat(f.log.disk().belowWatermark())
                .as("%s, reserve released", f.log.disk())
                .isTrue();
        while (story.waiting() > 0) {
            story.take(1, 10);
            story.log.sync();
        }
        story.snapshot();
        for (int i = 0; i < 3; i++) {
            f.log.reclaim();
        }
        assertThat(f.log.disk().belowWatermark())
                .as("%s, drained", f.log.disk())
                .isFalse();
        f.close();
    }

    @Test
    void withoutRoomForAnythingTheNodeRefusesAndStartsAgainFromThere() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk, OPTIONS, QueueStory.BODIES);
        QueueStory story = new QueueStory(f.log);
        story.send(1, 10, 500);
        disk.capacity(disk.totalBytes() - disk.usableBytes());
        assertThatThrownBy(() -> {
                    while (true) {
                        story.send(1, 10, 500);
                    }
                })
                .isInstanceOf(NoSpaceException.class)
                .hasMessageContaining("resumes when space is available");
        assertThat(f.log.roomFor(100_000)).isFalse();
        assertThat(f.log.failure()).isNull();
        f.log.saveTermAndVote(9, null);
        long last = f.log.lastIndex();
        f.close();
        SimulatedDisk full = disk.killed();
        LogFixture again = LogFixture.open(full, OPTIONS, QueueStory.BODIES);
        assertThat(again.log.lastIndex()).as("startup needs no free space").isEqualTo(last);
        assertThat(again.directory.identity().epoch()).isGreaterThan(1);
        assertThat(again.log.term()).isEqualTo(9);
    }

    /** A disk can be overcommitted, so that releasing the reserve frees no usable space. */
    @Test
    void roomThatIsGoneAtTheAppendIsNoFailure() {
        SimulatedDisk disk = new SimulatedDisk().capacity(2 << 20);
        LogFixture f = LogFixture.open(disk, OPTIONS);
        f.log.reclaim();
        long used = disk.totalBytes() - disk.usableBytes();
        disk.capacity(used - 10_000);
        List<Entry> large = LogFixture.entries(1, 4, 1, 50_000);
        assertThat(f.log.roomFor(200_000)).as("the reserve is not for sends").isFalse();
        assertThat(f.log.roomFor(1_000)).as("but for takes").isTrue();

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
    void aPowerCutAfterARefusedSnapshotLosesNothing() {
        int refusals = 0;
        for (int full = 1; full <= 12; full++) {
            for (int cut = 1; cut <= 12; cut++) {
                SimulatedDisk disk = new SimulatedDisk();
                LogFixture f = LogFixture.open(disk, LogFixture.SMALL, QueueStory.BODIES);
                QueueStory story = new QueueStory(f.log);
                story.send(1, 7, 500);
                story.send(1, 7, 500);
                f.log.sync();
                disk.faultIn(full, SimulatedDisk.Fault.NO_SPACE);
                try {
                    story.snapshot();
                } catch (NoSpaceException refused) {
                    refusals++;
                } catch (LogFailedException failed) {
                    continue; // the snapshot was already renamed
                }
                disk.faultIn(cut, SimulatedDisk.Fault.POWER_CUT);
                try {
                    story.send(1, 1, 20);
                    story.snapshot();
                } catch (SimulatedDisk.PowerCut stopped) {
                    assertThat(disk.isOff()).isTrue();
                }
                for (int left = 0; left < 6; left++) {
                    int name = left;
                    try (LogFixture after =
                            LogFixture.open(disk.crash(n -> n == name), LogFixture.SMALL, QueueStory.BODIES)) {
                        assertThat(after.log.lastIndex()).isGreaterThanOrEqualTo(2);
                        new QueueStory(after.log).checkBodies("full at " + full + ", cut at " + cut);
                    }
                }
            }
        }
        assertThat(refusals).isGreaterThan(20);
    }

    /**
     * On btrfs and similar file systems an overwrite needs a new block. The clock is saved several times per second.
     */
    @Test
    void noRoomForTheTimeIsNoFailure() {
        SimulatedDisk disk = new SimulatedDisk();
        ClockNote before = new ClockNote(1, 1_000, 5, true);
        try (LogFixture f = LogFixture.open(disk)) {
            f.log.noteClock(before);
            disk.faultIn(1, SimulatedDisk.Fault.NO_SPACE);
            f.log.noteClock(new ClockNote(1, 2_000, 5, true));
            assertThat(f.log.failure()).isNull();
            disk.faultIn(2, SimulatedDisk.Fault.NO_SPACE);
            f.log.noteClockForGood(before);
            assertThat(f.log.failure()).isNull();
        }
        try (LogFixture again = LogFixture.open(disk.killed())) {
            assertThat(again.log.clock()).isEqualTo(before);
        }
    }

    @Test
    void aCleanStopOnAFullDiskIsNoFailure() {
        for (int full = 1; full <= 8; full++) {
            SimulatedDisk disk = new SimulatedDisk();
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
    void theReserveHasRoomForACut() {
        for (int full = 1; full <= 10; full++) {
            SimulatedDisk disk = new SimulatedDisk();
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
}
