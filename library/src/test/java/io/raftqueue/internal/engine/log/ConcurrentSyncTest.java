package io.raftqueue.internal.engine.log;

import static io.raftqueue.internal.engine.log.LogFixture.assertSame;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.Threads;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** One thread appends and truncates while another is stalled in an fsync. */
class ConcurrentSyncTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final SlowDisk slow = new SlowDisk(disk);
    private final LogFixture f = LogFixture.open(slow.directory, LogFixture.SMALL.withTailCacheBytes(0));
    private final CountDownLatch resume = new CountDownLatch(1);

    @AfterEach
    void end() {
        resume.countDown();
        f.close();
    }

    /** Starts a sync and returns once it is stalled. */
    private CompletableFuture<Void> startStalledSync() {
        CompletableFuture<Void> stalled = slow.stallBefore(operation -> operation.startsWith("force log-"), resume);
        CompletableFuture<Void> sync = inNewThread(f.log::sync);
        stalled.join();
        return sync;
    }

    static CompletableFuture<Void> inNewThread(Runnable task) {
        return CompletableFuture.runAsync(task, Threads::startDaemon);
    }

    @Test
    void appendsDoNotBlockOnFsyncAndAreDurableOnlyAfterIt() {
        f.log.append(LogFixture.entries(1, 3, 1, 50));
        CompletableFuture<Void> sync = startStalledSync();

        f.log.append(LogFixture.entries(4, 9, 1, 50));

        assertThat(f.log.lastIndex()).isEqualTo(9);
        assertThat(f.log.entry(9)).isNotNull();
        assertThat(f.log.durableIndex()).isZero();
        resume.countDown();
        sync.join();
        assertThat(f.log.durableIndex())
                .as("entries appended after the fsync started may not be durable")
                .isEqualTo(3);
        f.log.sync();
        assertThat(f.log.durableIndex()).isEqualTo(9);
    }

    @Test
    void entriesTruncatedDuringSyncAreNeverDurable() {
        f.log.append(LogFixture.entries(1, 5, 1, 50));
        CompletableFuture<Void> sync = startStalledSync();

        CompletableFuture<Void> otherTail = inNewThread(() -> {
            f.log.truncateFrom(3);
            f.log.append(LogFixture.entries(3, 4, 2, 50));
        });
        resume.countDown();
        sync.join();
        otherTail.join();

        assertThat(f.log.durableIndex()).isEqualTo(2);
        try (LogFixture after = LogFixture.open(disk.crash(n -> false))) {
            assertThat(after.log.lastIndex()).isEqualTo(2);
        }
        f.log.sync();
        try (LogFixture after = LogFixture.open(disk.crash(n -> false))) {
            assertThat(after.log.termAt(4)).isEqualTo(2);
        }
    }

    /** Unwritten entries stay in the cache, even beyond its size limit. */
    @Test
    void appendsContinueInNextSegmentDuringFsync() throws Exception {
        List<Entry> all = LogFixture.entries(1, 60, 1, 64);
        f.log.append(all.subList(0, 3));
        CompletableFuture<Void> sync = startStalledSync();

        inNewThread(() -> f.log.append(all.subList(3, 60))).get(60, TimeUnit.SECONDS);

        assertThat(f.log.durableIndex()).isZero();
        assertSame(f.all(), all);
        resume.countDown();
        sync.join();
        f.log.sync();
        try (LogFixture after = LogFixture.open(disk.crash(n -> false))) {
            assertSame(after.all(), all);
        }
    }

    @Test
    void nextSegmentIsWrittenOnlyAfterPreviousIsDurable() {
        f.log.append(LogFixture.entries(1, 5, 1, 500));
        CompletableFuture<Void> sync = startStalledSync();

        CompletableFuture<Void> beyond = inNewThread(() -> f.log.append(LogFixture.entries(6, 12, 1, 500)));
        resume.countDown();
        sync.join();
        beyond.join();

        assertThat(f.log.durableIndex()).isGreaterThanOrEqualTo(5);
        try (LogFixture after = LogFixture.open(disk.crash(n -> false))) {
            assertThat(after.log.lastIndex()).isGreaterThanOrEqualTo(f.log.durableIndex());
        }
    }
}
