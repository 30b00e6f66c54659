package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.lifecycle.Supervisor;
import io.raftqueue.internal.time.ManualClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool.ForkJoinWorkerThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The pool of the callbacks starts its threads on demand, which fails while the application has filled the heap. */
class CallbackRecoveryTest {
    private final AtomicBoolean heapFull = new AtomicBoolean(true);
    private final ForkJoinWorkerThreadFactory workers = pool -> {
        if (heapFull.get()) {
            throw new OutOfMemoryError("Java heap space");
        }
        return DaemonThreads.forkJoin("test").newThread(pool);
    };
    private final ManualClock clock = new ManualClock();
    private final Supervisor supervisor = new Supervisor("test");
    private final CallbackThreads callbacks =
            new CallbackThreads("test", workers, clock.newScheduler(DaemonThreads.named("timer")), supervisor);

    @AfterEach
    void shutDown() {
        callbacks.shutdown();
    }

    @Test
    void callbacksRunAgainAfterTheRecovery() {
        var first = new CompletableFuture<Thread>();
        assertThatThrownBy(() -> callbacks.execute(() -> first.complete(Thread.currentThread())))
                .isInstanceOf(OutOfMemoryError.class);
        heapFull.set(false);

        callbacks.restart();
        await().until(() -> {
            clock.advance(Duration.ofSeconds(1));
            return first.isDone() && !first.join().isAlive();
        });

        // The clock stands still from here on, so the watchdog cannot help.
        var second = new CompletableFuture<String>();
        callbacks.execute(() -> second.complete("ran"));
        assertThat(second).succeedsWithin(Duration.ofSeconds(10));
    }

    @Test
    void errorOnAThreadOfTheApplicationRequestsARecovery() {
        assertThatThrownBy(() -> callbacks.execute(() -> {})).isInstanceOf(OutOfMemoryError.class);

        assertThat(supervisor.isRecoveryPending()).isTrue();
    }
}
