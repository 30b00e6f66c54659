package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/**
 * A stopping node waits a few seconds for background disk work, then closes the log regardless and releases the
 * directory.
 */
class ClosedWhileReclaimingTest {
    @Test
    void closeWaitsForRunningCompaction() throws Exception {
        SimulatedDisk disk = new SimulatedDisk();
        SlowDisk slow = new SlowDisk(disk);
        LogFixture f = LogQueueModel.openLog(slow.directory);
        leaveTwoOfThirtyInCompactedFiles(f.log);
        CountDownLatch resume = new CountDownLatch(1);
        var compacting = slow.stallBefore(operation -> operation.startsWith("create carried-"), resume);
        CompletableFuture<Void> reclaiming = ConcurrentSyncTest.inNewThread(f.log::reclaim);
        compacting.join();

        CompletableFuture<Void> closing = ConcurrentSyncTest.inNewThread(f::close);

        assertThatThrownBy(() -> closing.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        resume.countDown();
        closing.join();
        long operations = disk.operations();
        reclaiming.join();
        assertThatThrownBy(f.log::reclaim).hasMessageContaining("is closed");
        assertThat(disk.operations()).as("after the close").isEqualTo(operations);
        LogQueueModel next = LogQueueModel.open(disk);
        assertThat(next.waiting()).isEqualTo(2);
        next.checkBodies("the next owner");
    }

    /** An interrupt closes a reader's file, which cannot be reopened if it was deleted concurrently. */
    @Test
    void readerOfDeletedSegmentFindsCompactedCopy() throws IOException {
        SlowDisk slow = new SlowDisk(new SimulatedDisk());
        LogQueueModel model = LogQueueModel.open(slow.directory);
        model.send(2, 1, 33);
        model.sendEntries(100, 1, 4, 150);
        model.take(1, 400);
        model.snapshot();
        model.close(); // clears the caches
        LogFixture f = LogQueueModel.openLog(slow.directory);
        String first = SegmentHeader.fileName(1);
        slow.before(("read " + first)::equals, () -> {
            LogFixture.reclaim(f.log, 4);
            throw new UncheckedIOException(new NoSuchFileException(first));
        });
        new LogQueueModel(f.log).checkBodies("while the first file is deleted");
        assertThat(f.log.failure()).isNull();
        assertThat(slow.directory.list()).as("the first file was deleted").doesNotContain(first);
    }

    private static void leaveTwoOfThirtyInCompactedFiles(SegmentedLog log) {
        LogQueueModel model = new LogQueueModel(log);
        for (int i = 0; i < 300; i++) {
            if (i % 10 == 3) {
                model.send(2, 1, 33);
            }
            model.send(1, 4, 150);
        }
        model.take(1, 10_000);
        model.snapshot();
        LogFixture.reclaim(log, 4);
        model.take(2, 28);
        model.snapshot();
        log.reclaim();
    }
}
