package io.raftqueue.internal.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A busy disk stalls snapshots and compactions at an arbitrary operation. Meanwhile messages are sent and taken, queues
 * are created and deleted, a new leader truncates the log, more snapshots are drafted, or the node closes and the next
 * owner opens the directory.
 */
@Timeout(180)
class BusyDiskTest {
    private static final int SCHEDULES = Integer.getInteger("busydisk.schedules", 60);

    @Test
    @Tag("slow")
    void everyOwnerFindsWhatTheLastOneLeft() {
        int interrupted = 0;
        for (long seed = 1; seed <= SCHEDULES; seed++) {
            Schedule schedule = new Schedule(seed);
            try {
                schedule.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
            }
            interrupted += schedule.closedDuringWork;
        }
        assertThat(interrupted).as("owners that closed while the disk was busy").isGreaterThan(SCHEDULES / 2);
    }

    private static final class Schedule {
        private final Random random;
        private final SimulatedDisk disk = new SimulatedDisk();
        private final Deque<SnapshotDraft> noted = new ArrayDeque<>();
        private @Nullable Work work;
        int closedDuringWork;

        Schedule(long seed) {
            random = new Random(seed);
        }

        void run() {
            byte[] left = new byte[0];
            for (int owner = 1; owner <= 5; owner++) {
                SlowDisk slow = new SlowDisk(disk);
                LogFixture f = LogFixture.open(slow, LogFixture.SMALL, QueueStory.BODIES);
                QueueStory story = new QueueStory(f.log);
                assertThat(Arrays.equals(QueueStory.encode(story.queues), left))
                        .as("state of owner %s", owner)
                        .isTrue();
                story.checkBodies("owner " + owner);
                for (int step = 0; step < 80; step++) {
                    step(story, slow);
                }
                story.checkBodies("owner " + owner + ", before closing");
                left = QueueStory.encode(story.queues);
                Work unfinished = work;
                if (unfinished != null) {
                    closedDuringWork += unfinished.done.isDone() ? 0 : 1;
                    unfinished.goesOnWhenSomebodyWaits(Thread.currentThread());
                }
                f.close();
                work = null;
                noted.clear();
            }
        }

        private void step(QueueStory story, SlowDisk slow) {
            long queue = random.nextInt(3) == 0 ? story.third : 1 + random.nextInt(2);
            int choice = random.nextInt(100);
            Work now = work;
            if (now != null) {
                now.goesOnWhenSomebodyWaits(Thread.currentThread());
            }
            if (choice < 45) {
                story.send(queue, 1 + random.nextInt(5), QueueStory.bytes(random));
            } else if (choice < 73) {
                story.take(queue, 1 + random.nextInt(8));
            } else if (choice < 77) {
                story.dropThird();
            } else if (choice < 85) {
                noted.add(story.draft());
            } else if (now == null) {
                long tail = story.log.lastIndex() + 1;
                story.log.append(LogFixture.entries(tail, tail + random.nextInt(30), 1, 300));
                SnapshotDraft newest = random.nextInt(3) == 0 ? story.draft() : noted.poll();
                SnapshotDraft draft = random.nextInt(3) == 0 ? null : newest;
                Work begun = new Work(
                        slow, random.nextInt(12), draft == null ? story.log::reclaim : () -> story.log.publish(draft));
                begun.goesOnWhenSomebodyWaits(Thread.currentThread());
                story.log.truncateFrom(tail);
                work = begun;
            } else {
                now.finish();
                work = null;
            }
        }
    }

    /** A background disk task that blocks before one of its operations until it is resumed. */
    private static final class Work {
        private final CountDownLatch goesOn = new CountDownLatch(1);
        private final CompletableFuture<Void> stands = new CompletableFuture<>();
        final CompletableFuture<Void> done;
        private boolean watched;

        Work(SlowDisk disk, int operations, Runnable task) {
            AtomicInteger left = new AtomicInteger(operations);
            Thread[] worker = new Thread[1];
            disk.before(operation -> Thread.currentThread() == worker[0] && left.getAndDecrement() == 0, () -> {
                stands.complete(null);
                SyncBesideAppendsTest.awaitQuietly(goesOn);
            });
            done = SyncBesideAppendsTest.inOwnThread(() -> {
                worker[0] = Thread.currentThread();
                task.run();
            });
            CompletableFuture.anyOf(stands, done).handle((ended, error) -> null).join();
        }

        /** Resumes the task once the given thread blocks, because that thread may need a lock that the task holds. */
        void goesOnWhenSomebodyWaits(Thread waiting) {
            if (!done.isDone() && goesOn.getCount() > 0 && !watched) {
                watched = true;
                Thread watch = new Thread(() -> {
                    while (!done.isDone()) {
                        Thread.State state = waiting.getState();
                        if (state == Thread.State.WAITING || state == Thread.State.BLOCKED) {
                            goesOn.countDown();
                        }
                        LockSupport.parkNanos(100_000);
                    }
                });
                watch.setDaemon(true);
                watch.start();
            }
        }

        void finish() {
            goesOn.countDown();
            try {
                done.join();
            } catch (CompletionException e) {
                throw new IllegalStateException(e.getCause());
            }
        }
    }
}
