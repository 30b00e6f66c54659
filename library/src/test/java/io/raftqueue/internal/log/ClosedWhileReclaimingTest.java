package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A stopping node waits a few seconds for background disk work, then closes the log regardless and releases the
 * directory.
 */
@Timeout(180)
class ClosedWhileReclaimingTest {
    @Test
    void closingReturnsWhenNothingTouchesTheNextOwnersFilesAnyMore() throws Exception {
        SimulatedDisk disk = new SimulatedDisk();
        SlowDisk slow = new SlowDisk(disk);
        LogFixture f = LogFixture.open(slow, LogFixture.SMALL, QueueStory.BODIES);
        twoOfThirtyRemainInCarriedFiles(f.log);
        CountDownLatch copies = new CountDownLatch(1);
        CountDownLatch goesOn = new CountDownLatch(1);
        slow.before(operation -> operation.startsWith("create carried-"), () -> {
            copies.countDown();
            SyncBesideAppendsTest.awaitQuietly(goesOn);
        });
        CompletableFuture<Void> reclaiming = SyncBesideAppendsTest.inOwnThread(f.log::reclaim);
        copies.await();

        CompletableFuture<Void> closing = SyncBesideAppendsTest.inOwnThread(f::close);

        assertThatThrownBy(() -> closing.get(200, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        goesOn.countDown();
        closing.join();
        long operations = disk.operations();
        reclaiming.join();
        assertThatThrownBy(f.log::reclaim).hasMessageContaining("is closed");
        assertThat(disk.operations()).as("after the close").isEqualTo(operations);
        QueueStory next = new QueueStory(LogFixture.open(disk, LogFixture.SMALL, QueueStory.BODIES).log);
        assertThat(next.waiting()).isEqualTo(2);
        next.checkBodies("the next owner");
    }

    /** An interrupt closes a reader's file, which cannot be reopened if it was deleted concurrently. */
    @Test
    void aReaderWhoseFileIsDeletedUnderItFindsTheCopy() throws IOException {
        SlowDisk slow = new SlowDisk(new SimulatedDisk());
        LogFixture before = LogFixture.open(slow, LogFixture.SMALL, QueueStory.BODIES);
        QueueStory story = new QueueStory(before.log);
        story.send(2, 1, 33);
        for (int i = 0; i < 100; i++) {
            story.send(1, 4, 150);
        }
        story.take(1, 400);
        story.snapshot();
        before.close(); // clears the caches
        LogFixture f = LogFixture.open(slow, LogFixture.SMALL, QueueStory.BODIES);
        String first = SegmentHeader.fileName(1);
        slow.before(("read " + first)::equals, () -> {
            for (int i = 0; i < 4; i++) {
                f.log.reclaim();
            }
            throw new UncheckedIOException(new NoSuchFileException(first));
        });
        new QueueStory(f.log).checkBodies("while the first file is deleted");
        assertThat(f.log.failure()).isNull();
        assertThat(slow.list()).as("the first file was deleted").doesNotContain(first);
    }

    private static void twoOfThirtyRemainInCarriedFiles(SegmentedLog log) {
        QueueStory story = new QueueStory(log);
        for (int i = 0; i < 300; i++) {
            if (i % 10 == 3) {
                story.send(2, 1, 33);
            }
            story.send(1, 4, 150);
        }
        story.take(1, 10_000);
        story.snapshot();
        for (int i = 0; i < 4; i++) {
            log.reclaim();
        }
        story.take(2, 28);
        story.snapshot();
        log.reclaim();
    }
}
