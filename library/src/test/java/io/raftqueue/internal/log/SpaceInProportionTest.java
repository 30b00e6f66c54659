package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The log's disk usage is proportional to the backlog for any workload. All sizes are scaled to 1/256: segments of 64
 * KiB for 16 MiB, documents of 4 KiB for 1 MiB.
 */
@Tag("campaign")
class SpaceInProportionTest {
    private static final int SEGMENT = 64 << 10;
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(SEGMENT);

    private static QueueStory open(SimulatedDisk disk, LogOptions options) {
        return new QueueStory(LogFixture.open(disk, options, QueueStory.BODIES).log);
    }

    /** Runs the reclamation that a node runs every three seconds. */
    private static void reclaim(QueueStory story, int times) {
        for (int i = 0; i < times; i++) {
            if (story.log.snapshotWouldFreeSpace()) {
                story.snapshot();
            }
            story.log.reclaim();
        }
    }

    private static void exchange(QueueStory story, int documents) {
        for (int i = 0; i < documents; i++) {
            story.send(1, 1, 4 << 10);
            story.take(1, 1);
        }
    }

    @Test
    void anEmptyQueueDoesNotFillTheDisk() {
        SimulatedDisk disk = new SimulatedDisk().capacity(20 << 20);
        QueueStory story =
                open(disk, LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(1 << 20, 0.05));
        for (int i = 0; i < 200; i++) {
            for (int batch = 0; batch < 10; batch++) {
                story.send(1, 1, 60 << 10);
                story.take(1, 1);
            }
            story.snapshot();
            story.log.reclaim();
            assertThat(story.log.disk().belowWatermark())
                    .as("sends are rejected")
                    .isFalse();
        }
    }

    @Test
    void whatWasTakenMakesRoomAtOnceWhereThereIsLittle() {
        SimulatedDisk disk = new SimulatedDisk().capacity(20 * SEGMENT);
        QueueStory story =
                open(disk, LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(2 * SEGMENT, 0.5));
        for (int i = 0; i < 50; i++) {
            for (int batch = 0; batch < 7; batch++) {
                story.send(1, 1, 60 << 10);
                story.take(1, 1);
            }
            story.snapshot();
            story.log.reclaim();
            assertThat(story.log.disk().belowWatermark())
                    .as("sends are rejected in round " + i)
                    .isFalse();
        }
    }

    @Test
    void whatSomebodyStillReadsStaysWhereRoomIsScarce() {
        SimulatedDisk disk = new SimulatedDisk().capacity(30 * SEGMENT);
        QueueStory story =
                open(disk, LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(2 * SEGMENT, 0.5));
        story.send(1, 3, 20 << 10);
        story.take(1, 3);
        Set<MessageRange> unread = new HashSet<>(Set.of(new MessageRange(1, 2, 1)));
        for (int i = 0; i < 20; i++) {
            exchange(story, 20);
            story.snapshot();
            story.log.reclaim(unread);
            assertThat(story.log.body(1, 2)).isEqualTo(QueueStory.body(1, 2, 20 << 10));
        }
        assertThat(story.log.body(1, 1)).isNull();
        assertThat(story.log.body(1, 3)).isNull();
        unread.clear();
        story.log.reclaim(unread);
        assertThat(story.log.body(1, 2)).isNull();
    }

    @Test
    void theLogIsKeptForAMemberThatIsAway() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS.withRetainedBytes(40 * SEGMENT));
        exchange(story, 100);
        long lastHeld = story.log.lastIndex();
        story.log.keepFrom(lastHeld + 1);
        exchange(story, 400);
        story.snapshot();
        reclaim(story, 5);
        assertThat(story.log.firstIndex()).isBetween(2L, lastHeld + 1);

        exchange(story, 1_000);
        story.snapshot();
        reclaim(story, 5);
        assertThat(story.log.firstIndex())
                .as("the member was down for too long")
                .isGreaterThan(lastHeld + 1);
        assertThat(story.log.sizeInBytes()).isBetween(35L * SEGMENT, 45L * SEGMENT);

        story.log.keepFrom(story.log.lastIndex() + 1);
        reclaim(story, 5);
        assertThat(story.log.sizeInBytes()).as("the member has caught up").isLessThan(5 * SEGMENT);
    }

    @Test
    void aMemberThatIsAwayTakesNoRoomThatIsNeeded() {
        SimulatedDisk disk = new SimulatedDisk().capacity(100 * SEGMENT);
        QueueStory story =
                open(disk, LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(10 * SEGMENT, 0.5));
        story.log.keepFrom(1);
        for (int i = 0; i < 100; i++) {
            exchange(story, 50);
            story.snapshot();
            story.log.reclaim();
            assertThat(story.log.disk().belowWatermark()).isFalse();
        }
        assertThat(story.log.sizeInBytes()).isGreaterThan(20 * SEGMENT);

        for (int i = 0; i < 40; i++) {
            story.send(2, 1, 40 << 10);
        }
        story.snapshot();
        reclaim(story, 5);
        assertThat(story.log.disk().belowWatermark()).isFalse();
    }

    /** Each document is taken immediately, while a small message about it stays queued. */
    @Test
    void smallMessagesDoNotHoldTheLargeOnesAroundThem() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        for (int i = 0; i < 2_000; i++) {
            exchange(story, 1);
            story.send(2, 1, 20);
        }
        reclaim(story, 50);
        assertThat(story.waiting()).isEqualTo(2_000);
        assertThat(story.log.sizeInBytes()).isLessThan(5 * SEGMENT);
        story.checkBodies("compacted");
    }

    /** A long backlog is drained one by one, while an occasional message goes to a queue without consumers. */
    @Test
    void aMessageDoesNotHoldTheTakesAroundIt() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        story.send(1, 50_000, 1);
        for (int i = 0; i < 50_000; i++) {
            if (i % 20 == 0) {
                story.send(2, 1, 20);
            }
            story.take(1, 1);
        }
        reclaim(story, 100);
        assertThat(story.waiting()).isEqualTo(2_500);
        assertThat(story.log.sizeInBytes()).isLessThan(8 * SEGMENT);
    }

    /** The large messages of a backlog are taken long after each file was found too full to compact. */
    @Test
    void aFileIsLookedAtAgainWhenSomethingInItDied() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        for (int i = 0; i < 400; i++) {
            story.send(1, 1, 4 << 10);
            for (int note = 0; note < 9; note++) {
                story.send(2, 1, 20);
            }
        }
        story.snapshot();
        reclaim(story, 50);
        assertThat(story.log.sizeInBytes()).isGreaterThan(24 * SEGMENT);

        story.take(1, 400);
        reclaim(story, 200);
        assertThat(story.waiting()).isEqualTo(3_600);
        assertThat(story.log.sizeInBytes()).isLessThan(8 * SEGMENT);
        story.checkBodies("compacted");
    }

    /** Steady traffic, with an occasional small message for a queue that is rarely consumed. */
    @Test
    void theNumberOfCarriedFilesDoesNotGrowWithTheAgeOfTheLog() {
        SimulatedDisk disk = new SimulatedDisk();
        LogFixture f = LogFixture.open(disk, LogFixture.SMALL, QueueStory.BODIES);
        QueueStory story = new QueueStory(f.log);
        for (int i = 0; i < 1_000; i++) {
            story.send(2, 1, 20);
            for (int k = 0; k < 10; k++) {
                story.send(1, 1, 400);
            }
            story.take(1, 10);
            story.snapshot();
            f.log.reclaim();
        }
        assertThat(disk.list()).filteredOn(name -> name.startsWith("carried-")).hasSizeLessThan(20);
        story.checkBodies("joined");
        f.close();
        try (LogFixture after = LogFixture.open(disk.killed(), LogFixture.SMALL, QueueStory.BODIES)) {
            new QueueStory(after.log).checkBodies("merged, after a restart");
        }
    }

    /** One send and one take every three seconds. */
    @Test
    void anIdleNodeWritesNoSnapshotsThatFreeNothing() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        exchange(story, 200);
        reclaim(story, 5);
        int snapshots = 0;
        for (int i = 0; i < 400; i++) {
            story.send(1, 1, 100);
            story.take(1, 1);
            if (story.log.snapshotWouldFreeSpace()) {
                story.snapshot();
                snapshots++;
            }
            story.log.reclaim();
        }
        assertThat(snapshots).isLessThan(5);
        assertThat(story.log.sizeInBytes()).isLessThan(5 * SEGMENT);
    }

    /** A thousand queues, 10 GB in real sizes; nothing is taken. */
    @Test
    void lookingForSpaceCostsLittleWhereThereIsNone() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        Random random = new Random(1);
        while (story.log.sizeInBytes() < 300L * SEGMENT) {
            story.send(1 + random.nextInt(1_000), 1, 200);
        }
        story.snapshot();
        reclaim(story, 100);
        long best = Long.MAX_VALUE;
        for (int i = 0; i < 10; i++) {
            long began = System.nanoTime();
            story.log.reclaim();
            best = Math.min(best, System.nanoTime() - began);
        }
        assertThat(best).isLessThan(TimeUnit.MILLISECONDS.toNanos(50));
    }

    /** The transfer takes hours, and all messages sent meanwhile are taken. */
    @Test
    void aSlowTransferKeepsOnlyWhatItReads() {
        QueueStory story = open(new SimulatedDisk(), OPTIONS);
        for (int i = 0; i < 100; i++) {
            story.send(1, 1, 4 << 10);
        }
        story.snapshot();
        try (OutgoingSnapshot source = story.log.openSnapshotSource(snapshot -> List.of())) {
            byte[] before = source.read(0, Integer.MAX_VALUE);
            for (int i = 0; i < 50; i++) {
                exchange(story, 50);
                reclaim(story, 1);
            }
            reclaim(story, 5);
            assertThat(story.log.sizeInBytes())
                    .as("100 documents that wait, and 100 that are read")
                    .isLessThan(17 * SEGMENT);
            assertThat(source.read(0, Integer.MAX_VALUE)).isEqualTo(before);
        }
        story.take(1, 100);
        reclaim(story, 5);
        assertThat(story.log.sizeInBytes()).isLessThan(3 * SEGMENT);
    }

    @Test
    void aTransferEndsWhereItsMessagesTakeTheLastRoom() {
        SimulatedDisk disk = new SimulatedDisk().capacity(40 * SEGMENT);
        QueueStory story =
                open(disk, LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(10 * SEGMENT, 0.5));
        for (int i = 0; i < 400; i++) {
            story.send(1, 1, 4 << 10);
        }
        story.snapshot();
        try (OutgoingSnapshot source = story.log.openSnapshotSource(snapshot -> List.of())) {
            assertThat(source.read(0, 1 << 10)).hasSize(1 << 10);
            story.take(1, 400);
            for (int i = 0; i < 10; i++) {
                exchange(story, 20);
                reclaim(story, 1);
            }
            assertThat(story.log.disk().belowWatermark()).isFalse();
            assertThat(source.read(1 << 10, 1 << 10)).isEmpty();
        }
    }
}
