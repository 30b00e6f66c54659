package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.ManualClock;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinPool.ForkJoinWorkerThreadFactory;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The pool of the callbacks starts its threads on demand, which fails while the application has filled the heap. */
class CallbackRecoveryTest {
    private static final int BACKLOG = 1_000;

    private final Semaphore blocked = new Semaphore(0);
    private final AtomicBoolean heapFull = new AtomicBoolean(true);
    private final ForkJoinWorkerThreadFactory workers = pool -> {
        if (heapFull.get()) {
            throw new OutOfMemoryError("Java heap space");
        }
        return DaemonThreads.forkJoin("test").newThread(pool);
    };
    /** It stands still, so the watchdog cannot do the work of the pool. */
    private final ManualClock clock = new ManualClock();

    private final Supervisor supervisor = new Supervisor("test");
    private final CallbackThreads callbacks =
            new CallbackThreads("test", workers, clock.newScheduler(DaemonThreads.named("timer")), supervisor);

    @AfterEach
    void shutDown() {
        blocked.release(BACKLOG);
        callbacks.shutdown();
    }

    @Test
    void callbacksRunAgainAfterTheRecovery() {
        var first = new CompletableFuture<String>();
        assertThatThrownBy(() -> callbacks.execute(() -> first.complete("ran"))).isInstanceOf(OutOfMemoryError.class);
        for (int thread = 0; thread <= Runtime.getRuntime().availableProcessors(); thread++) {
            assertThatThrownBy(callbacks::restart).isInstanceOf(OutOfMemoryError.class);
        }
        heapFull.set(false);

        callbacks.restart();
        var second = new CompletableFuture<String>();
        callbacks.execute(() -> second.complete("ran"));

        assertThat(CompletableFuture.allOf(first, second)).succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void errorOnAThreadOfTheApplicationRequestsARecovery() {
        assertThatThrownBy(() -> callbacks.execute(() -> {})).isInstanceOf(OutOfMemoryError.class);

        assertThat(supervisor.isRecoveryPending()).isTrue();
    }

    @Test
    void errorWhileSchedulingTheWatchdogRequestsARecovery() {
        heapFull.set(false);
        var timer = new ScheduledThreadPoolExecutor(1, task -> {
            throw new OutOfMemoryError("Java heap space");
        });
        var unwatched = new CallbackThreads("test", workers, timer, supervisor);
        unwatched.execute(blocked::acquireUninterruptibly);

        assertThatThrownBy(() -> unwatched.execute(() -> {})).isInstanceOf(OutOfMemoryError.class);

        assertThat(supervisor.isRecoveryPending()).isTrue();
        unwatched.shutdown();
    }

    /** The watchdog would not notice a backlog whose head keeps changing. */
    @Test
    void poolRunsItsBacklogAfterARecovery() {
        heapFull.set(false);
        var ran = new AtomicInteger();
        for (int i = 0; i < BACKLOG; i++) {
            callbacks.execute(() -> {
                blocked.acquireUninterruptibly();
                ran.incrementAndGet();
            });
        }

        callbacks.restart();
        blocked.release(BACKLOG);

        await().until(() -> ran.get() == BACKLOG);
    }

    @Test
    void recoveryAfterAShutdownStartsNoThreadForEachCallback() {
        heapFull.set(false);
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        var ran = new AtomicInteger();
        for (int i = 0; i < BACKLOG; i++) {
            callbacks.execute(() -> {
                threads.add(Thread.currentThread());
                blocked.acquireUninterruptibly();
                ran.incrementAndGet();
            });
        }
        callbacks.shutdown();

        callbacks.restart();
        blocked.release(BACKLOG);

        await().until(() -> ran.get() == BACKLOG);
        assertThat(threads).hasSizeLessThan(BACKLOG / 2);
    }
}
