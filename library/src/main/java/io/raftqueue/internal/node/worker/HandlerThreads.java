package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The threads that run handlers, shared by the workers of a node so that idle workers need none. They are platform
 * threads, because virtual threads are not time-sliced: a few handlers that compute would starve all others.
 */
final class HandlerThreads implements AutoCloseable {
    /** Further handlers run on virtual threads, if the JVM has them. */
    private static final int MAX_PLATFORM_THREADS = 1_000;

    /** This many idle threads wait for the next message. Others outlast only the gap between two responses. */
    private static final int SPARE_THREADS = 8;

    private static final long SPARE_KEEP_ALIVE_MILLIS = 2_000;
    private static final long SURPLUS_KEEP_ALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final @Nullable ThreadFactory VIRTUAL_THREADS = DaemonThreads.virtual();

    /** The application's context class loader, so that handlers load classes as on the application's own threads. */
    private final @Nullable ClassLoader contextClassLoader = ApplicationLoader.current();

    private final Supervisor supervisor;
    private final ThreadPoolExecutor pool;

    HandlerThreads(Supervisor supervisor) {
        this.supervisor = supervisor;
        this.pool = new ThreadPoolExecutor(
                0,
                VIRTUAL_THREADS == null ? Integer.MAX_VALUE : MAX_PLATFORM_THREADS,
                SPARE_KEEP_ALIVE_MILLIS,
                TimeUnit.MILLISECONDS,
                new Handoff(),
                supervisor.threads("raftqueue-handler"));
    }

    /** Hands a task to an idle thread, and shortens the keep-alive time when many are idle. */
    private static final class Handoff extends SynchronousQueue<Runnable> {
        private static final long serialVersionUID = 1L;

        private final AtomicInteger idle = new AtomicInteger();

        @Override
        public @Nullable Runnable poll(long timeout, TimeUnit unit) throws InterruptedException {
            try {
                return idle.incrementAndGet() <= SPARE_THREADS
                        ? super.poll(timeout, unit)
                        : super.poll(SURPLUS_KEEP_ALIVE_NANOS, TimeUnit.NANOSECONDS);
            } finally {
                idle.decrementAndGet();
            }
        }
    }

    /**
     * Runs the task on another thread without queueing it.
     *
     * @param prefix the name of the thread, to which its id is appended
     * @param virtual whether to prefer a virtual thread
     * @throws RejectedExecutionException after {@link #close}
     */
    void execute(String prefix, boolean virtual, Runnable task) {
        Runnable named = () -> {
            Thread thread = Thread.currentThread();
            if (!thread.getName().startsWith(prefix)) {
                thread.setName(prefix + thread.getId());
            }
            thread.setContextClassLoader(contextClassLoader);
            task.run();
        };
        if (VIRTUAL_THREADS == null) {
            pool.execute(named);
        } else if (virtual || !tryExecute(named)) {
            if (pool.isShutdown()) {
                throw new RejectedExecutionException("the handler threads are closed");
            }
            Thread thread = VIRTUAL_THREADS.newThread(named);
            thread.setUncaughtExceptionHandler(supervisor);
            thread.start();
        }
    }

    private boolean tryExecute(Runnable task) {
        try {
            pool.execute(task);
            return true;
        } catch (RejectedExecutionException e) {
            return false;
        }
    }

    /** Ends the idle threads. Running handlers are not affected. */
    @Override
    public void close() {
        pool.shutdown();
    }
}
