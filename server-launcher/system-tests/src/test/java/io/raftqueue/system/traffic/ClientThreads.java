package io.raftqueue.system.traffic;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.NodeProcess;
import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** Threads that each repeat a call until they are stopped. A call that throws ends its thread, and fails {@link #stop}. */
public final class ClientThreads implements Closeable {
    private final CountDownLatch stop = new CountDownLatch(1);
    private final List<Thread> threads = new ArrayList<>();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();

    public interface Call {
        void run() throws Exception;
    }

    /** Runs each task once, on this many threads, and returns their results. Throws if any has failed. */
    public static <T> List<T> runAll(int threads, List<? extends Callable<T>> tasks)
            throws InterruptedException, ExecutionException {
        ExecutorService pool = Executors.newFixedThreadPool(threads);
        try {
            List<T> results = new ArrayList<>();
            for (Future<T> result : pool.invokeAll(tasks)) {
                results.add(result.get());
            }
            return results;
        } finally {
            pool.shutdownNow();
        }
    }

    /** Starts a thread that pauses before each call. */
    public void repeat(String name, long pauseMillis, Call call) {
        start(name, () -> {
            while (!stop.await(pauseMillis, TimeUnit.MILLISECONDS)) {
                call.run();
            }
        });
    }

    /** Starts a thread that makes one call in each period, and catches up after slow calls. */
    public void repeatEvery(String name, long periodNanos, Call call) {
        start(name, () -> {
            for (long due = System.nanoTime();
                    !stop.await(due - System.nanoTime(), TimeUnit.NANOSECONDS);
                    due += periodNanos) {
                call.run();
            }
        });
    }

    private void start(String name, Call loop) {
        Runnable reporting = () -> {
            try {
                loop.run();
            } catch (Throwable e) {
                failure.compareAndSet(null, new ExecutionException(name, e));
            }
        };
        var thread = new Thread(reporting, name);
        threads.add(thread);
        thread.start();
    }

    /** Sleeps, unless the threads are stopped first. */
    public void pause(long millis) throws InterruptedException {
        stop.await(millis, TimeUnit.MILLISECONDS);
    }

    public void assertNoneFailed() {
        if (failure.get() != null) {
            throw new AssertionError("a client failed", failure.get());
        }
    }

    /** Waits for the calls in flight, and throws if any call has failed. */
    public void stop() throws InterruptedException {
        stop.countDown();
        for (Thread thread : threads) {
            thread.join(2 * NodeProcess.TIMEOUT.toMillis());
            assertThat(thread.isAlive())
                    .as("%s is still in a call", thread.getName())
                    .isFalse();
        }
        assertNoneFailed();
    }

    /** Stops the threads without waiting for them, because their nodes are gone. */
    @Override
    public void close() {
        stop.countDown();
        threads.forEach(Thread::interrupt);
    }
}
