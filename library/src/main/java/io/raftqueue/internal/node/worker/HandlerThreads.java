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
    private final @Nullable ExecutorService own;

    /**
     * @param concurrency the maximum number of concurrent handlers
     */
    HandlerThreads(String name, int most, @Nullable Executor given) {
        if (given == null) {
            ExecutorService threads = threads(name, most);
            this.own = threads;
            this.executor = threads;
        } else {
            this.own = null;
            this.executor = given;
        }
    }

    private static ExecutorService threads(String name, int most) {
        String each = "raftqueue-" + name + "-handler-";
        try { // Java 21 and later
            Class<?> builder = Class.forName("java.lang.Thread$Builder");
            Object named = builder.getMethod("name", String.class, long.class)
                    .invoke(Thread.class.getMethod("ofVirtual").invoke(null), each, 1L);
            return (ExecutorService) Executors.class
                    .getMethod("newThreadPerTaskExecutor", ThreadFactory.class)
                    .invoke(null, builder.getMethod("factory").invoke(named));
        } catch (ReflectiveOperationException | ClassCastException e) {
            AtomicInteger count = new AtomicInteger();
            // With a task queue, the thread that finishes a handler starts the next one, which avoids a wakeup.
            var threads = new ThreadPoolExecutor(
                    most,
                    most,
                    2,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(),
                    task -> DaemonThreads.named(each + count.incrementAndGet()).newThread(task));
            threads.allowCoreThreadTimeOut(true);
            return threads;
        }
    }

    /**
     * @param onRejected called if the task will not run, for example because no thread can be created
     */
    void execute(Runnable task, Consumer<Throwable> refused) {
        try {
            executor.execute(task);
        } catch (RuntimeException | Error e) {
            refused.accept(e);
        }
    }

    /** Changes the concurrency limit. Running handlers are not affected. */
    void resize(int most) {
        if (own instanceof ThreadPoolExecutor pool) { // virtual threads have no limit
            if (most < pool.getCorePoolSize()) {
                pool.setCorePoolSize(most);
                pool.setMaximumPoolSize(most);
            } else {
                pool.setMaximumPoolSize(most);
                pool.setCorePoolSize(most);
            }
        }
    }

    @Override
    public void close() {
        if (own != null) {
            own.shutdown();
        }
    }
}
