package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.simulation.Threads;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Batches of the default maximum size of {@code sendAll}, whose messages are read much later. */
class LargeBatchesTest {
    private static final LogOptions OPTIONS =
            LogOptions.defaults().withTailCacheBytes(1 << 20).withFsync(false);

    private static long directMemoryBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    /** Server threads are long-lived, and each may have read one small message of a large batch. */
    @Test
    void aThreadThatReadOneMessageHoldsNoMemory(@TempDir Path directory) throws Exception {
        try (LogQueueModel model = LogQueueModel.open(NioDirectory.open(directory), OPTIONS)) {
            model.send(1, 15_000, 1_000);
            model.send(2, 15_000, 1_000);
            model.send(3, 1, 2 << 20);
            long before = directMemoryBytes();
            CountDownLatch end = new CountDownLatch(1);
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < 32; i++) {
                CountDownLatch read = new CountDownLatch(1);
                long queue = 1L + i % 2;
                long id = 1 + i * 450L;
                threads.add(Threads.startDaemon(() -> {
                    model.log.body(queue, id);
                    read.countDown();
                    Threads.waitFor(end);
                }));
                read.await();
            }
            long after = directMemoryBytes();
            end.countDown();
            for (Thread thread : threads) {
                thread.join();
            }
            assertThat(after - before).isLessThan(16L << 20);
        }
    }

    @Test
    void compactionReadsASegmentOnceHoweverManyQueuesItHolds() {
        SlowDisk disk = new SlowDisk(new SimulatedDisk());
        int segment = 8 << 20;
        int queues = 50;
        try (LogQueueModel model = LogQueueModel.open(disk.directory, OPTIONS.withSegmentBytes(segment))) {
            int rounds = 100;
            for (int round = 0; round < rounds; round++) {
                for (int queue = 1; queue <= queues; queue++) {
                    model.send(queue, 1, 20);
                }
                model.send(queues + 1, 1, 150_000);
            }
            model.take(queues + 1, rounds);
            model.snapshot();
            long before = disk.bytesRead();
            LogFixture.reclaim(model.log, 4);

            assertThat(disk.bytesRead() - before).isLessThan(10L * segment);
            assertThat(model.log.firstIndex()).as("segments were compacted").isGreaterThan(1);
            for (int queue = 1; queue <= queues; queue++) {
                for (int id = 1; id <= rounds; id++) {
                    assertThat(model.log.body(queue, id)).isEqualTo(LogQueueModel.body(queue, id, 20));
                }
            }
        }
    }

    /** Otherwise the preallocated segment is discarded, and the Raft thread waits for a larger one. */
    @Test
    void largestBatchFitsIntoPreallocatedSegment() {
        SlowDisk disk = new SlowDisk(new SimulatedDisk());
        try (LogFixture f = LogFixture.open(disk.directory, LogOptions.defaults(), LogQueueModel.BODIES)) {
            f.log.append(LogFixture.entries(1, 20, 1, 1 << 20)); // the first segments of a log are small
            AtomicInteger discarded = new AtomicInteger();
            disk.before(
                    operation -> operation.startsWith("delete log-") && operation.endsWith(".seg"),
                    () -> discarded.incrementAndGet());
            for (long index = 21; index < 24; index++) {
                f.log.append(List.of(new Entry(index, 1, false, 0, new byte[(16 << 20) + 500_000])));
            }
            assertThat(discarded).hasValue(0);
        }
    }
}
