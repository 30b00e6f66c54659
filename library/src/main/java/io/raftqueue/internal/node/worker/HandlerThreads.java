package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.lifecycle.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs handlers on the user's executor, or else on the worker's own threads, which are virtual if the JVM supports
 * them.
 */
final class HandlerThreads implements AutoCloseable {
    private final Executor executor;
    private final @Nullable ExecutorService ownedExecutor;

    /**
     * @param concurrency the maximum number of concurrent handlers
     */
    HandlerThreads(String name, int concurrency, @Nullable Executor userExecutor) {
        if (userExecutor == null) {
            ExecutorService threads = newExecutor(name, concurrency);
            this.ownedExecutor = threads;
            this.executor = threads;
        } else {
            this.ownedExecutor = null;
            this.executor = userExecutor;
        }
    }

    private static ExecutorService newExecutor(String name, int concurrency) {
        String prefix = "raftqueue-" + name + "-handler-";
        try { // Java 21 and later
            Class<?> builder = Class.forName("java.lang.Thread$Builder");
            Object named = builder.getMethod("name", String.class, long.class)
                    .invoke(Thread.class.getMethod("ofVirtual").invoke(null), prefix, 1L);
            return (ExecutorService) Executors.class
                    .getMethod("newThreadPerTaskExecutor", ThreadFactory.class)
                    .invoke(null, builder.getMethod("factory").invoke(named));
        } catch (ReflectiveOperationException | ClassCastException e) {
            AtomicInteger count = new AtomicInteger();
            // With a task queue, the thread that finishes a handler starts the next one, which avoids a wakeup.
            var threads = new ThreadPoolExecutor(
                    concurrency,
                    concurrency,
                    2,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    task -> DaemonThreads.named(prefix + count.incrementAndGet())
                            .newThread(task));
            threads.allowCoreThreadTimeOut(true);
            return threads;
        }
    }

    /**
     * @param onRejected called if the task will not run, for example because no thread can be created
     */
    void execute(Runnable task, Consumer<Throwable> onRejected) {
        try {
            executor.execute(task);
        } catch (RuntimeException | Error e) {
            onRejected.accept(e);
        }
    }

    /** Changes the concurrency limit. Running handlers are not affected. */
    void resize(int concurrency) {
        if (ownedExecutor instanceof ThreadPoolExecutor pool) { // virtual threads have no limit
            if (concurrency < pool.getCorePoolSize()) {
                pool.setCorePoolSize(concurrency);
                pool.setMaximumPoolSize(concurrency);
            } else {
                pool.setMaximumPoolSize(concurrency);
                pool.setCorePoolSize(concurrency);
            }
        }
    }

    @Override
    public void close() {
        if (ownedExecutor != null) {
            ownedExecutor.shutdown();
        }
    }
}
