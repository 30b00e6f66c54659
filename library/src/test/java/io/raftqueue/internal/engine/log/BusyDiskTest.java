package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.Threads;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A busy disk stalls snapshots and compactions at an arbitrary operation. Meanwhile messages are sent and taken, queues
 * are created and deleted, a new leader truncates the log, more snapshots are drafted, or the node closes and the next
 * owner opens the directory.
 */
class BusyDiskTest {
    private static final int SCHEDULES = Integer.getInteger("busydisk.schedules", 60);

    @Test
    @Tag("slow")
    void everyOwnerRecoversThePreviousState() {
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
        private final Deque<SnapshotDraft> drafts = new ArrayDeque<>();
        private @Nullable StalledTask work;
        int closedDuringWork;

        Schedule(long seed) {
            random = new Random(seed);
        }

        void run() {
            byte[] left = new byte[0];
            for (int owner = 1; owner <= 5; owner++) {
                SlowDisk slow = new SlowDisk(disk);
                LogQueueModel model = LogQueueModel.open(slow.directory);
                assertThat(LogQueueModel.encode(model.queues))
                        .as("state of owner %s", owner)
                        .isEqualTo(left);
                model.checkBodies("owner " + owner);
                for (int step = 0; step < 80; step++) {
                    step(model, slow);
                }
                model.checkBodies("owner " + owner + ", before closing");
                left = LogQueueModel.encode(model.queues);
                StalledTask unfinished = work;
                if (unfinished != null) {
                    closedDuringWork += unfinished.done.isDone() ? 0 : 1;
                    unfinished.resumeWhenBlocked(Thread.currentThread());
                }
                model.close();
                work = null;
                drafts.clear();
            }
        }

        private void step(LogQueueModel model, SlowDisk slow) {
            long queue = random.nextInt(3) == 0 ? model.third : 1 + random.nextInt(2);
            int choice = random.nextInt(100);
            StalledTask current = work;
            if (current != null) {
                current.resumeWhenBlocked(Thread.currentThread());
            }
            if (choice < 45) {
                model.send(queue, 1 + random.nextInt(5), LogQueueModel.bytes(random));
            } else if (choice < 73) {
                model.take(queue, 1 + random.nextInt(8));
            } else if (choice < 77) {
                model.dropThird();
            } else if (choice < 85) {
                drafts.add(model.draft());
            } else if (current == null) {
                long tail = model.log.lastIndex() + 1;
                model.log.append(LogFixture.entries(tail, tail + random.nextInt(30), 1, 300));
                SnapshotDraft newest = random.nextInt(3) == 0 ? model.draft() : drafts.poll();
                SnapshotDraft draft = random.nextInt(3) == 0 ? null : newest;
                StalledTask started = new StalledTask(
                        slow, random.nextInt(12), draft == null ? model.log::reclaim : () -> model.log.publish(draft));
                started.resumeWhenBlocked(Thread.currentThread());
                model.log.truncateFrom(tail);
                work = started;
            } else {
                current.finish();
                work = null;
            }
        }
    }

    /** A background disk task that blocks before one of its operations until it is resumed. */
    private static final class StalledTask {
        private final CountDownLatch resume = new CountDownLatch(1);
        final CompletableFuture<Void> done;
        private boolean watched;

        StalledTask(SlowDisk disk, int operations, Runnable task) {
            AtomicInteger left = new AtomicInteger(operations);
            Thread[] worker = new Thread[1];
            CompletableFuture<Void> stalled = disk.stallBefore(
                    operation -> Thread.currentThread() == worker[0] && left.getAndDecrement() == 0, resume);
            done = ConcurrentSyncTest.inNewThread(() -> {
                worker[0] = Thread.currentThread();
                task.run();
            });
            CompletableFuture.anyOf(stalled, done)
                    .handle((ended, error) -> null)
                    .join();
        }

        /** Resumes the task once the given thread blocks, because that thread may need a lock that the task holds. */
        void resumeWhenBlocked(Thread waiting) {
            if (!done.isDone() && resume.getCount() > 0 && !watched) {
                watched = true;
                Threads.startDaemon(() -> {
                    while (!done.isDone()) {
                        Thread.State state = waiting.getState();
                        if (state == Thread.State.WAITING || state == Thread.State.BLOCKED) {
                            resume.countDown();
                        }
                        LockSupport.parkNanos(100_000);
                    }
                });
            }
        }

        void finish() {
            resume.countDown();
            done.join();
        }
    }
}
