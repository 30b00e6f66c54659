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

/** The log is truncated by a new leader, closed or read while another thread writes a snapshot or reclaims space. */
class BackgroundWorkTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SlowDisk slow = new SlowDisk(disk);
    private final LogQueueModel model = LogQueueModel.open(slow.directory);

    private void appendUncommitted(int entries) {
        long first = model.log.lastIndex() + 1;
        model.log.append(LogFixture.entries(first, first + entries - 1, 1, 500));
    }

    private void assertSurvivesPowerCut() {
        model.log.sync();
        try (LogQueueModel found = LogQueueModel.open(disk.crash(n -> false))) {
            assertThat(found.log.lastIndex()).isEqualTo(model.log.lastIndex());
            assertThat(LogQueueModel.encode(found.queues)).isEqualTo(LogQueueModel.encode(model.queues));
            found.checkBodies("after a power cut");
        }
    }

    /** The truncation makes a full segment the active one again, so it must not get a summary. */
    @Test
    void entriesAppendedAfterTruncationAreNotOmittedFromSummary() {
        while (disk.list("log-", ".seg").size() < 4) {
            model.send(1, 1, 300);
        }
        SnapshotDraft draft = model.draft();
        appendUncommitted(12);
        CountDownLatch resume = new CountDownLatch(1);
        var stalled = slow.stallBefore(operation -> operation.matches("create log-.*idx.tmp"), resume);
        CompletableFuture<Void> snapshot = ConcurrentSyncTest.inNewThread(() -> model.log.publish(draft));
        stalled.join();

        model.log.truncateFrom(model.applied + 1);
        resume.countDown();
        snapshot.join();
        model.send(1, 1, 300);

        assertSurvivesPowerCut();
    }

    /** The snapshot's last entry ends a segment that is not needed until a truncation makes it the log's tail again. */
    @Test
    void logEndsAtSnapshotAfterReclaimAndTruncation() {
        model.send(1, 7, 500);
        model.take(1, 7);
        appendUncommitted(1); // does not fit into the same segment
        model.snapshot();
        LogFixture.reclaim(model.log, 3);

        model.log.truncateFrom(model.applied + 1);
        model.log.reclaim();

        assertSurvivesPowerCut();
    }

    /** A stopping node waits a few seconds for background disk work, then closes the log regardless and releases the directory. */
    @Test
    void closeWaitsForRunningCompaction() throws Exception {
        leaveTwoOfThirtyInCompactedFiles();
        CountDownLatch resume = new CountDownLatch(1);
        var compacting = slow.stallBefore(operation -> operation.startsWith("create carried-"), resume);
        CompletableFuture<Void> reclaiming = ConcurrentSyncTest.inNewThread(model.log::reclaim);
        compacting.join();

        CompletableFuture<Void> closing = ConcurrentSyncTest.inNewThread(model::close);

        assertThatThrownBy(() -> closing.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        resume.countDown();
        closing.join();
        long operations = disk.operations();
        reclaiming.join();
        assertThatThrownBy(model.log::reclaim).hasMessageContaining("is closed");
        assertThat(disk.operations()).as("after the close").isEqualTo(operations);
        LogQueueModel next = LogQueueModel.open(disk);
        assertThat(next.waiting()).isEqualTo(2);
        next.checkBodies("the next owner");
    }

    /** An interrupt closes a reader's file, which cannot be reopened if it was deleted concurrently. */
    @Test
    void readerOfDeletedSegmentFindsCompactedCopy() throws IOException {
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

    private void leaveTwoOfThirtyInCompactedFiles() {
        for (int i = 0; i < 300; i++) {
            if (i % 10 == 3) {
                model.send(2, 1, 33);
            }
            model.send(1, 4, 150);
        }
        model.take(1, 10_000);
        model.snapshot();
        LogFixture.reclaim(model.log, 4);
        model.take(2, 28);
        model.snapshot();
        model.log.reclaim();
    }
}
