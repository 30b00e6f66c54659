package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests pausing, resuming and resizing a worker. */
class WorkerControlTest extends SingleNodeTestBase {
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final Semaphore proceed = new Semaphore(0);

    @Test
    void pauseFinishesRunningHandlersAndReleasesTheRest() throws Exception {
        queue.sendAll(List.of("a", "b", "c", "d"));
        List<Runnable> noThread = new CopyOnWriteArrayList<>();
        WorkerOptions options = WorkerOptions.of(3).executor(task -> {
            if (handled.isEmpty()) {
                handled.add("first");
                new Thread(task).start();
            } else {
                noThread.add(task);
            }
        });
        try (Worker worker = queue.subscribe(options, delivery -> {
            proceed.acquire();
            handled.add(delivery.payload());
        })) {
            await().until(() -> noThread.size() == 2 && proceed.hasQueuedThreads());
            worker.pause();
            await().until(() -> stats().leased() == 1 && worker.running() == 1);
            assertThat(worker.isPaused()).isTrue();
            proceed.release();
            awaitAcked(1);
            noThread.forEach(Runnable::run); // their messages have been released
            assertThat(handled).containsExactly("first", "a");
            assertThat(queue.lease().deliveryCount()).isEqualTo(1);
        }
    }

    @Test
    void noHandlerBeginsWhileItsWorkerIsPaused() {
        var paused = new AtomicBoolean();
        var late = new AtomicInteger();
        try (Worker worker = queue.subscribe(4, delivery -> {
            if (paused.get()) {
                late.incrementAndGet();
            }
        })) {
            for (int round = 1; round <= 100; round++) {
                var sent = queue.sendAllAsync(Collections.nCopies(8, "m"));
                long startNanos = System.nanoTime();
                while (System.nanoTime() - startNanos < round % 20 * 10_000L) {
                    Thread.onSpinWait();
                }
                worker.pause();
                while (worker.running() > 0) { // handlers that had already started
                    Thread.onSpinWait();
                }
                paused.set(true);
                sent.join();
                paused.set(false);
                worker.resume();
            }
            awaitAcked(800);
        }
        assertThat(late).hasValue(0);
    }

    @Test
    void resizeChangesConcurrency() throws Exception {
        try (Worker worker = queue.subscribe(4, delivery -> {
            proceed.acquire();
            handled.add(delivery.payload());
        })) {
            worker.resize(2); // while it waits for four
            queue.sendAll(Collections.nCopies(20, "m"));
            await().until(() -> stats().leased() == 2);
            worker.resize(6);
            await().until(() -> stats().leased() == 6 && proceed.getQueueLength() == 6);
            worker.resize(1);
            assertThat(worker.concurrency()).isEqualTo(1);
            proceed.release(5);
            awaitAcked(5); // none of them was interrupted
            await().during(Duration.ofMillis(100)).until(() -> stats().leased() == 1);
            proceed.release(15);
            awaitAcked(20);
            assertThatThrownBy(() -> worker.resize(0)).hasMessage("concurrency is 0: it must be 1 to 1000");
        }
    }

    @Test
    void aPausedWorkerCloses() {
        Worker worker = queue.subscribe(4, delivery -> handled.add(delivery.payload()));
        worker.pause();
        worker.close();
        worker.resume();
        queue.send("a");
        assertThat(queue.poll()).isEqualTo("a");
    }
}
