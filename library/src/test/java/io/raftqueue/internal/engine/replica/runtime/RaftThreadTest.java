package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.BatchProcessor;
import io.raftqueue.internal.engine.replica.ClockSample;
import io.raftqueue.internal.engine.replica.CoreProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader thread that runs a batch inline must be indistinguishable from the Raft thread. */
class RaftThreadTest implements BatchProcessor {
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final RaftThread raft = new RaftThread(Clock.SYSTEM, MemoryLimits.ofThisProcess(), failure::complete);
    private final Supplier<ClockSample> clocks = CoreProbe.systemClocks();
    private final AtomicInteger inside = new AtomicInteger();
    private final AtomicInteger overlaps = new AtomicInteger();
    private final AtomicInteger batches = new AtomicInteger();
    private final AtomicInteger ticks = new AtomicInteger();
    private final Queue<Long> tickTimes = new ConcurrentLinkedQueue<>();
    private volatile ClockSample sample;
    private volatile Runnable disk = () -> {};
    private volatile UnaryOperator<Throwable> explanation = cause -> cause;

    @BeforeEach
    void startThread() {
        raft.start(DaemonThreads.named("raftqueue-raft-node"), this);
    }

    @AfterEach
    void stop() {
        raft.stop();
    }

    @Override
    public void start() {}

    @Override
    public ClockSample sampleClocks() {
        sample = clocks.get();
        return sample;
    }

    @Override
    public void tick() {
        runExclusively(ticks::incrementAndGet);
        tickTimes.add(sample.nanos());
    }

    @Override
    public void endOfBatch() {
        runExclusively(batches::incrementAndGet);
        disk.run();
    }

    @Override
    public long idleNanos() {
        return batches.get() % 3 * 20_000L;
    }

    @Override
    public Throwable explain(Throwable cause) {
        return explanation.apply(cause);
    }

    private void runExclusively(Runnable work) {
        overlaps.addAndGet(inside.getAndIncrement());
        for (int i = 0; i < 200; i++) {
            Thread.onSpinWait();
        }
        work.run();
        inside.decrementAndGet();
    }

    /** Runs the task inline on the calling thread, retrying until the Raft thread is idle. */
    private void runInline(Runnable task) {
        Thread caller = Thread.currentThread();
        var ran = new AtomicBoolean();
        while (!ran.get()) {
            var done = new CompletableFuture<Void>();
            raft.executeForPeer(
                    () -> {
                        done.complete(null);
                        if (Thread.currentThread() == caller) {
                            ran.set(true);
                            task.run();
                        }
                    },
                    1,
                    true);
            done.join();
        }
    }

    @Test
    void batchesNeverOverlapAndEachReaderKeepsItsOrder() {
        List<Integer> all = IntStream.range(0, 3_000).boxed().toList();
        List<List<Integer>> seen = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        seen.stream()
                .map(ofReader -> CompletableFuture.runAsync(
                        () -> all.forEach(i -> {
                            raft.executeForPeer(() -> runExclusively(() -> ofReader.add(i)), 1, i % 5 != 0);
                            if (i % 50 == 0) {
                                runInline(() -> runExclusively(() -> {}));
                            }
                        }),
                        task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        runInline(() -> {});

        assertThat(overlaps).hasValue(0);
        assertThat(seen).containsOnly(all);
    }

    @Test
    void taskOfAnotherThreadRunsInlineOnlyWhileNoBatchRuns() {
        Thread caller = Thread.currentThread();
        await().pollInSameThread().until(() -> {
            var ranOn = new CompletableFuture<Thread>();
            raft.executeInline(() -> ranOn.complete(Thread.currentThread()));
            return ranOn.join().equals(caller);
        });

        var nested = new CompletableFuture<Thread>();
        runInline(() -> raft.executeInline(() -> nested.complete(Thread.currentThread())));

        assertThat(nested.join().getName()).isEqualTo("raftqueue-raft-node");
    }

    @Test
    void threadResumesAfterLongInlineBatch() {
        runInline(() -> await().pollDelay(Duration.ofMillis(50)).until(() -> true));
        int before = ticks.get();

        await().until(() -> ticks.get() > before + 1);
    }

    @Test
    void failureIsReportedIfItsExplanationFails() {
        var error = new OutOfMemoryError("Java heap space");
        explanation = cause -> {
            throw new OutOfMemoryError("still full");
        };
        runInline(() -> {
            throw error;
        });

        assertThat(failure.join()).isSameAs(error);
    }

    @Test
    void nothingRunsAfterInlineFailure() {
        var broken = new IllegalStateException("the disk");
        var before = new AtomicInteger();
        var ran = new AtomicBoolean();
        runInline(() -> {
            before.set(batches.get());
            throw broken;
        });
        raft.executeForPeer(() -> ran.set(true), 1, true);

        assertThat(failure.join()).isSameAs(broken);
        assertThat(ran).isFalse();
        assertThat(batches).hasValue(before.get());
    }

    /**
     * Otherwise a member would time out its leader, whose heartbeats wait in the connection that the thread did not
     * read.
     */
    @Test
    void readerCatchesUpAfterSlowInlineBatchBeforeTick() {
        var endedAt = new AtomicLong();
        runInline(() -> disk = () -> {
            disk = () -> {};
            await().pollDelay(Duration.ofMillis(500)).until(() -> true);
            tickTimes.clear();
            endedAt.set(System.nanoTime());
        });
        await().until(() -> !tickTimes.isEmpty());

        assertThat(Duration.ofNanos(tickTimes.element() - endedAt.get())).isGreaterThanOrEqualTo(Duration.ofMillis(10));
    }

    /** A task can block on the disk too, for example to persist a vote, while the leader's heartbeats queue up. */
    @Test
    void tasksQueuedDuringSlowTaskRunBeforeTick() {
        var ticksBetween = new CompletableFuture<Integer>();
        raft.execute(
                () -> {
                    int before = ticks.get();
                    raft.executeForPeer(() -> ticksBetween.complete(ticks.get() - before), 1, true);
                    await().pollDelay(Duration.ofMillis(500)).until(() -> true);
                },
                () -> {});

        assertThat(ticksBetween.join()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lastAwaitedCommandStartsTheBatch(boolean inline) {
        try (var core = new LingeringCore(inline)) {
            core.suspendTimer();
            core.submit(1);

            core.awaitRan(4);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherTaskEndsTheLinger(boolean inline) {
        try (var core = new LingeringCore(inline)) {
            core.suspendTimer();
            core.thread.executeInline(() -> {});

            core.awaitRan(3);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deadlineEndsTheLinger(boolean inline) {
        try (var core = new LingeringCore(inline)) {
            core.time.advance(LingeringCore.LINGER.minusNanos(1));
            core.assertStillLingers();
            core.time.advance(Duration.ofNanos(1));

            core.awaitRan(3);
        }
    }

    @Test
    void commandsThatArriveDuringAnInlineBatchStartTheNext() {
        try (var core = new LingeringCore(false)) {
            core.submit(1);
            core.awaitRan(4);
            core.suspendTimer();

            core.thread.executeInline(() -> core.submit(4));

            core.awaitRan(8);
        }
    }

    @Test
    void stopRunsTheLingeringCommands() {
        var core = new LingeringCore(false);
        core.suspendTimer();

        core.close();

        assertThat(core.ran).hasValue(3);
    }

    /** A core that awaits four commands, of which three are queued at first. Its time stands still. */
    private static final class LingeringCore implements BatchProcessor, AutoCloseable {
        static final Duration LINGER = Duration.ofMillis(2);

        final ManualClock time = new ManualClock();
        final AtomicInteger ran = new AtomicInteger();
        private final AtomicInteger waits = new AtomicInteger();
        private volatile int awaited = 1;
        private volatile boolean timerSuspended;
        private volatile boolean awaitsSignal;

        private final Clock clock = new ForwardingClock(time) {
            @Override
            @SuppressWarnings("WaitNotInLoop") // the caller loops
            public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
                waits.incrementAndGet();
                if (timerSuspended) {
                    awaitsSignal = true;
                    condition.await();
                } else {
                    super.awaitUntil(condition, deadline);
                }
            }
        };

        final RaftThread thread = new RaftThread(clock, MemoryLimits.ofThisProcess(), e -> {
            throw new AssertionError(e);
        });

        /** @param inline whether the batch that begins the linger runs on the calling thread */
        LingeringCore(boolean inline) {
            thread.start(DaemonThreads.named("raftqueue-raft-lingering"), this);
            awaitIdle();
            var ranOn = new CompletableFuture<Thread>();
            Runnable linger = () -> {
                awaited = 4;
                ranOn.complete(Thread.currentThread());
            };
            if (inline) {
                thread.executeInline(linger);
            } else {
                thread.execute(linger, () -> {});
            }
            assertThat(ranOn.join().equals(Thread.currentThread())).isEqualTo(inline);
            awaitIdle();
            submit(1);
            submit(2);
            assertStillLingers();
        }

        void submit(int commands) {
            thread.submit(() -> ran.addAndGet(commands), () -> {}, commands);
        }

        private static void awaitUntil(Callable<Boolean> condition) {
            await().pollInterval(Duration.ofMillis(1)).until(condition);
        }

        /** Returns when the thread has looked for work since this call, and waits again. */
        private void awaitIdle() {
            int before = waits.get();
            awaitUntil(() -> waits.get() > before + 1);
        }

        void assertStillLingers() {
            awaitIdle();
            assertThat(ran).hasValue(0);
        }

        /** From here on only a signal wakes the thread. The polling of a manual clock would hide a missing one. */
        void suspendTimer() {
            timerSuspended = true;
            awaitUntil(() -> awaitsSignal);
        }

        void awaitRan(int commands) {
            awaitUntil(() -> ran.get() == commands);
        }

        @Override
        public void start() {}

        @Override
        public ClockSample sampleClocks() {
            return new ClockSample(time.nanoTime(), time.currentTimeMillis(), ClockSample.Stall.NONE);
        }

        @Override
        public void tick() {}

        @Override
        public void endOfBatch() {}

        @Override
        public long idleNanos() {
            return awaited == 1 ? Long.MAX_VALUE : LINGER.toNanos();
        }

        @Override
        public int awaitedCommands() {
            return awaited;
        }

        /** Stops on another thread, so that a missing signal fails the test instead of blocking it. */
        @Override
        public void close() {
            Thread stopper = DaemonThreads.named("stopper").newThread(thread::stop);
            stopper.start();
            awaitUntil(() -> !stopper.isAlive());
        }
    }

    /** The caller of {@code stop} closes the log next. */
    @Test
    void stopWaitsForInlineBatch() throws InterruptedException {
        var stopper = new Thread(raft::stop);
        var waited = new AtomicBoolean();
        runInline(() -> {
            stopper.start();
            await().during(Duration.ofMillis(200)).until(stopper::isAlive);
            waited.set(true);
        });
        stopper.join();

        assertThat(waited).isTrue();
    }
}
