package io.raftqueue.internal.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.NioDirectory;
import io.raftqueue.internal.engine.log.disk.WindowsFileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Raft thread appends and applies while other threads fsync, publish, reclaim and read bodies, on real files. */
class LogConcurrencyTest {
    private static final int ROUNDS = 6_000;

    private final AtomicBoolean stopped = new AtomicBoolean();
    private final AtomicLong head = new AtomicLong(1);
    private final AtomicLong next = new AtomicLong(1);
    private final AtomicReference<SnapshotDraft> draft = new AtomicReference<>();
    private final AtomicLong read = new AtomicLong();

    @Test
    void everyWaitingMessageIsReadableAtAnyMoment(@TempDir Path directory) throws Exception {
        run(directory);
    }

    /** Segments are deleted while readers have them open, and no check may take that for a loss. */
    @Test
    @Tag("slow")
    void everyWaitingMessageIsReadableUnderTheRulesOfWindows(@TempDir Path directory) throws Exception {
        run(new WindowsFileSystem().wrap(directory));
    }

    private void run(Path directory) throws Exception {
        LogOptions options = LogFixture.SMALL.withSegmentBytes(64 << 10).withTailCacheBytes(20_000);
        ExecutorService threads = Executors.newCachedThreadPool();
        try (DataDirectory data =
                        DataDirectory.open(NioDirectory.open(directory), "node01", () -> LogFixture.INCARNATION);
                SegmentedLog log = data.openLog(options, LogQueueModel.BODIES, threads)) {
            List<Future<?>> others = new ArrayList<>();
            others.add(threads.submit(() -> repeat(log::sync)));
            others.add(threads.submit(() -> repeat(() -> publishAndReclaim(log))));
            for (int i = 0; i < 2; i++) {
                Random random = new Random(i);
                others.add(threads.submit(() -> repeat(() -> readOne(log, random))));
            }
            LogQueueModel model = new LogQueueModel(log);
            model.send(2, 1, 77);
            Random random = new Random(9);
            for (int i = 0; i < ROUNDS; i++) {
                step(model, random, i);
            }
            stopped.set(true);
            for (Future<?> other : others) {
                other.get(60, TimeUnit.SECONDS);
            }
            model.checkBodies("at the end");
            assertThat(read).hasPositiveValue();
            assertThat(log.failure()).isNull();
            assertThat(log.sizeInBytes())
                    .as("the space of taken messages was reclaimed")
                    .isLessThan(model.applied * 900);
        } finally {
            stopped.set(true);
            threads.shutdownNow();
        }
        LogQueueModel again = LogQueueModel.open(NioDirectory.open(directory), options);
        assertThat(again.queues.get(1L)).containsExactly(head.get(), next.get());
        again.checkBodies("after a restart");
        again.close();
    }

    private void step(LogQueueModel model, Random random, int i) {
        if (random.nextInt(100) < 53) {
            model.send(1, 1 + random.nextInt(6), 50 + random.nextInt(300));
            next.set(model.queues.get(1L)[1]);
        } else {
            model.take(1, 1 + random.nextInt(7));
            if (model.queues.containsKey(1L)) {
                head.set(model.queues.get(1L)[0]);
            }
        }
        if (i % 40 == 39) {
            draft.set(model.draft());
        }
    }

    private void repeat(Runnable task) {
        while (!stopped.get()) {
            task.run();
        }
    }

    private void publishAndReclaim(SegmentedLog log) {
        SnapshotDraft pending = draft.getAndSet(null);
        if (pending != null) {
            log.publish(pending);
        }
        log.reclaim();
        log.checkFiles();
    }

    private void readOne(SegmentedLog log, Random random) {
        long from = head.get();
        long to = next.get();
        if (to <= from) {
            return;
        }
        long id = from + random.nextLong(to - from);
        byte[] body = log.body(1, id);
        if (body == null) {
            assertThat(id).as("only concurrently taken messages may be missing").isLessThan(head.get());
        } else {
            assertThat(body).isEqualTo(LogQueueModel.body(1, id, body.length));
            read.incrementAndGet();
        }
    }
}
