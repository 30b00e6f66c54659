package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** A new leader truncates the log while another thread writes a snapshot or reclaims space. */
class TruncationDuringSnapshotTest {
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
}
