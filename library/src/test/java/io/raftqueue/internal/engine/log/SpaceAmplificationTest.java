package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The log's disk usage is proportional to the backlog for any workload. All sizes are scaled to 1/256: segments of 64
 * KiB for 16 MiB, documents of 4 KiB for 1 MiB.
 */
@Tag("campaign")
class SpaceAmplificationTest {
    private static final int SEGMENT = 64 << 10;
    private static final LogOptions OPTIONS = LogFixture.SMALL.withSegmentBytes(SEGMENT);

    private LogQueueModel model = LogQueueModel.open(new SimulatedDisk(), OPTIONS);

    /** Continues on an empty disk. Its capacity and its watermark are in segments. */
    private void useDisk(long capacity, long watermark, double fraction) {
        LogOptions options =
                LogOptions.defaults().withSegmentBytes(SEGMENT).withWatermark(watermark * SEGMENT, fraction);
        model = LogQueueModel.open(new SimulatedDisk().capacity(capacity * SEGMENT), options);
    }

    /** Runs the reclamation that a node runs every three seconds. */
    private void reclaim(int times) {
        for (int i = 0; i < times; i++) {
            if (model.log.snapshotWouldFreeSpace()) {
                model.snapshot();
            }
            model.log.reclaim();
        }
    }

    private void sendAndTake(int documents) {
        for (int i = 0; i < documents; i++) {
            model.send(1, 1, 4 << 10);
            model.take(1, 1);
        }
    }

    /** Sizes are in segments. On the small disk, taken messages must be reclaimed immediately. */
    @ParameterizedTest
    @CsvSource({"320, 16, 0.05, 200, 10", "20, 2, 0.5, 50, 7"})
    void anEmptyQueueDoesNotFillTheDisk(long capacity, long watermark, double fraction, int rounds, int batches) {
        useDisk(capacity, watermark, fraction);

        for (int i = 0; i < rounds; i++) {
            for (int batch = 0; batch < batches; batch++) {
                model.send(1, 1, 60 << 10);
                model.take(1, 1);
            }
            model.snapshot();
            model.log.reclaim();
            assertThat(model.log.disk().belowWatermark())
                    .as("sends are rejected in round " + i)
                    .isFalse();
        }
    }

    @Test
    void messagesBeingReadAreRetainedWhenSpaceIsLow() {
        useDisk(30, 2, 0.5);
        model.send(1, 3, 20 << 10);
        model.take(1, 3);
        Set<MessageRange> unread = new HashSet<>(Set.of(new MessageRange(1, 2, 1)));
        for (int i = 0; i < 20; i++) {
            sendAndTake(20);
            model.snapshot();
            model.log.reclaim(unread);
            assertThat(model.log.body(1, 2)).isEqualTo(LogQueueModel.body(1, 2, 20 << 10));
        }
        assertThat(model.log.body(1, 1)).isNull();
        assertThat(model.log.body(1, 3)).isNull();
        unread.clear();
        model.log.reclaim(unread);
        assertThat(model.log.body(1, 2)).isNull();
    }

    @Test
    void logIsRetainedForLaggingMember() {
        model = LogQueueModel.open(new SimulatedDisk(), OPTIONS.withRetainedBytes(40 * SEGMENT));
        sendAndTake(100);
        long lastHeld = model.log.lastIndex();
        model.log.retainFrom(lastHeld + 1);
        sendAndTake(400);
        model.snapshot();
        reclaim(5);
        assertThat(model.log.firstIndex()).isBetween(2L, lastHeld + 1);

        sendAndTake(1_000);
        model.snapshot();
        reclaim(5);
        assertThat(model.log.firstIndex())
                .as("the member was down for too long")
                .isGreaterThan(lastHeld + 1);
        assertThat(model.log.sizeInBytes()).isBetween(35L * SEGMENT, 45L * SEGMENT);

        model.log.retainFrom(model.log.lastIndex() + 1);
        reclaim(5);
        assertThat(model.log.sizeInBytes()).as("the member has caught up").isLessThan(5 * SEGMENT);
    }

    @Test
    void retentionForLaggingMemberDoesNotFillTheDisk() {
        useDisk(100, 10, 0.5);
        model.log.retainFrom(1);
        for (int i = 0; i < 100; i++) {
            sendAndTake(50);
            model.snapshot();
            model.log.reclaim();
            assertThat(model.log.disk().belowWatermark()).isFalse();
        }
        assertThat(model.log.sizeInBytes()).isGreaterThan(20 * SEGMENT);

        model.sendEntries(40, 2, 1, 40 << 10);
        model.snapshot();
        reclaim(5);
        assertThat(model.log.disk().belowWatermark()).isFalse();
    }

    /** Each document is taken immediately, while a small message about it stays queued. */
    @Test
    void smallMessagesDoNotPinLargeNeighbors() {
        for (int i = 0; i < 2_000; i++) {
            sendAndTake(1);
            model.send(2, 1, 20);
        }
        reclaim(50);
        assertThat(model.waiting()).isEqualTo(2_000);
        assertThat(model.log.sizeInBytes()).isLessThan(5 * SEGMENT);
        model.checkBodies("compacted");
    }

    /** A long backlog is drained one by one, while an occasional message goes to a queue without consumers. */
    @Test
    void messageDoesNotPinSurroundingTakes() {
        model.send(1, 50_000, 1);
        for (int i = 0; i < 50_000; i++) {
            if (i % 20 == 0) {
                model.send(2, 1, 20);
            }
            model.take(1, 1);
        }
        reclaim(100);
        assertThat(model.waiting()).isEqualTo(2_500);
        assertThat(model.log.sizeInBytes()).isLessThan(8 * SEGMENT);
    }

    /** Steady traffic, with an occasional small message for a queue that is rarely consumed. */
    @Test
    void compactedFileCountStaysBounded() {
        SimulatedDisk disk = new SimulatedDisk();
        model = LogQueueModel.open(disk);
        for (int i = 0; i < 1_000; i++) {
            model.send(2, 1, 20);
            model.sendEntries(10, 1, 1, 400);
            model.take(1, 10);
            model.snapshot();
            model.log.reclaim();
        }
        assertThat(disk.list()).filteredOn(name -> name.startsWith("carried-")).hasSizeLessThan(20);
        model.checkBodies("joined");
        model.close();
        try (LogFixture after = LogQueueModel.openLog(disk.killed())) {
            new LogQueueModel(after.log).checkBodies("merged, after a restart");
        }
    }

    /** One send and one take every three seconds. */
    @Test
    void anIdleNodeWritesNoSnapshotsThatFreeNothing() {
        sendAndTake(200);
        reclaim(5);
        int snapshots = 0;
        for (int i = 0; i < 400; i++) {
            model.send(1, 1, 100);
            model.take(1, 1);
            if (model.log.snapshotWouldFreeSpace()) {
                model.snapshot();
                snapshots++;
            }
            model.log.reclaim();
        }
        assertThat(snapshots).isLessThan(5);
        assertThat(model.log.sizeInBytes()).isLessThan(5 * SEGMENT);
    }

    /** A thousand queues, 10 GB in real sizes; nothing is taken. */
    @Test
    void reclaimIsCheapWhenNothingCanBeFreed() {
        Random random = new Random(1);
        while (model.log.sizeInBytes() < 300L * SEGMENT) {
            model.send(1 + random.nextInt(1_000), 1, 200);
        }
        model.snapshot();
        reclaim(100);
        long best = Long.MAX_VALUE;
        for (int i = 0; i < 10; i++) {
            long start = System.nanoTime();
            model.log.reclaim();
            best = Math.min(best, System.nanoTime() - start);
        }
        assertThat(best).isLessThan(TimeUnit.MILLISECONDS.toNanos(50));
    }

    /** The transfer takes hours, and all messages sent meanwhile are taken. */
    @Test
    void slowTransferPinsOnlyItsOwnMessages() {
        model.sendEntries(100, 1, 1, 4 << 10);
        model.snapshot();
        try (OutgoingSnapshot source = model.log.openSnapshotSource(snapshot -> List.of())) {
            byte[] before = source.read(0, Integer.MAX_VALUE);
            for (int i = 0; i < 50; i++) {
                sendAndTake(50);
                reclaim(1);
            }
            reclaim(5);
            assertThat(model.log.sizeInBytes())
                    .as("100 documents that wait, and 100 that are read")
                    .isLessThan(17 * SEGMENT);
            assertThat(source.read(0, Integer.MAX_VALUE)).isEqualTo(before);
        }
        model.take(1, 100);
        reclaim(5);
        assertThat(model.log.sizeInBytes()).isLessThan(3 * SEGMENT);
    }

    @Test
    void transferIsAbortedWhenItsMessagesFillTheDisk() {
        useDisk(40, 10, 0.5);
        model.sendEntries(400, 1, 1, 4 << 10);
        model.snapshot();
        try (OutgoingSnapshot source = model.log.openSnapshotSource(snapshot -> List.of())) {
            assertThat(source.read(0, 1 << 10)).hasSize(1 << 10);
            model.take(1, 400);
            for (int i = 0; i < 10; i++) {
                sendAndTake(20);
                reclaim(1);
            }
            assertThat(model.log.disk().belowWatermark()).isFalse();
            assertThat(source.read(1 << 10, 1 << 10)).isEmpty();
        }
    }
}
