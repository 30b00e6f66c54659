package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A new leader truncates the log while another thread writes a snapshot or reclaims space. */
@Timeout(60)
class CutsBesideSnapshotsTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SlowDisk slow = new SlowDisk(disk);
    private final LogFixture f = LogFixture.open(slow, LogFixture.SMALL, QueueStory.BODIES);
    private final QueueStory story = new QueueStory(f.log);

    private int segments() {
        return (int) disk.list().stream()
                .filter(name -> name.startsWith("log-") && name.endsWith(".seg"))
                .count();
    }

    private void appendUncommitted(int entries) {
        long first = f.log.lastIndex() + 1;
        f.log.append(LogFixture.entries(first, first + entries - 1, 1, 500));
    }

    private void everythingIsThereAfterAPowerCut() {
        f.log.sync();
        try (LogFixture after = LogFixture.open(disk.crash(n -> false), LogFixture.SMALL, QueueStory.BODIES)) {
            assertThat(after.log.lastIndex()).isEqualTo(f.log.lastIndex());
            QueueStory found = new QueueStory(after.log);
            assertThat(QueueStory.encode(found.queues)).isEqualTo(QueueStory.encode(story.queues));
            found.checkBodies("after a power cut");
        }
    }

    /** The truncation makes a full segment the active one again, so it must not get a summary. */
    @Test
    void whatFollowsACutIsNotLeftOutOfTheSummaryOfItsSegment() {
        while (segments() < 4) {
            story.send(1, 1, 300);
        }
        SnapshotDraft draft = story.draft();
        appendUncommitted(12);
        CountDownLatch goesOn = new CountDownLatch(1);
        CompletableFuture<Void> stands = new CompletableFuture<>();
        slow.before(operation -> operation.matches("create log-.*idx.tmp"), () -> {
            stands.complete(null);
            SyncBesideAppendsTest.awaitQuietly(goesOn);
        });
        CompletableFuture<Void> snapshot = SyncBesideAppendsTest.inOwnThread(() -> f.log.publish(draft));
        stands.join();

        f.log.truncateFrom(story.applied + 1);
        goesOn.countDown();
        snapshot.join();
        story.send(1, 1, 300);

        everythingIsThereAfterAPowerCut();
    }

    /** The snapshot's last entry ends a segment that is not needed until a truncation makes it the log's tail again. */
    @Test
    void theLogEndsWithItsSnapshotThoughSpaceWasGivenBackBeforeTheCut() {
        story.send(1, 7, 500);
        story.take(1, 7);
        appendUncommitted(1); // does not fit into the same segment
        story.snapshot();
        for (int i = 0; i < 3; i++) {
            f.log.reclaim();
        }

        f.log.truncateFrom(story.applied + 1);
        f.log.reclaim();

        everythingIsThereAfterAPowerCut();
    }
}
