package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.model.backend.CallbackCarrier;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The threads of a client's requests, one for each request in flight. They end soon after their last task. One that has
 * completed a lone call also runs its callback, which saves waking another thread.
 */
final class ClientThreads implements Executor, AutoCloseable {
    private static final long KEEP_ALIVE_SECONDS = 2;

    private record Callback(Runnable task, Executor here, Executor elsewhere) {}

    private final class RequestThread extends DaemonThreads.Daemon implements CallbackCarrier {
        // Confined to this thread.
        private boolean holds;
        private @Nullable Callback held;

        private final Object interrupts = new Object();

        @GuardedBy("interrupts")
        private boolean runsCallback;

        RequestThread(Runnable task, String name, Supervisor supervisor) {
            super(name, contextClassLoader, task);
            setUncaughtExceptionHandler(supervisor);
        }

        @Override
        public boolean tryCarry(Runnable callback, Executor here, Executor elsewhere) {
            if (!holds) {
                return false;
            }
            held = new Callback(callback, here, elsewhere);
            holds = false;
            return true;
        }

        void release(boolean free) {
            Callback callback = held;
            holds = false;
            held = null;
            if (callback != null && !free) {
                callback.elsewhere.execute(callback.task);
            } else if (callback != null) {
                setRunsCallback(true);
                try {
                    callback.here.execute(callback.task);
                } finally {
                    setRunsCallback(false);
                }
            }
        }

        /** Neither side gets the interrupts that were meant for the other. */
        private void setRunsCallback(boolean runs) {
            synchronized (interrupts) {
                runsCallback = runs;
                boolean unused = Thread.interrupted();
            }
        }

        boolean runsCallback() {
            synchronized (interrupts) {
                return runsCallback;
            }
        }

        /** Closing the client ends the I/O of its threads, but lets callbacks finish. */
        @Override
        public void interrupt() {
            synchronized (interrupts) {
                if (!runsCallback || Thread.currentThread() != closer) {
                    super.interrupt();
                }
            }
        }
    }

    private final @Nullable ClassLoader contextClassLoader = ApplicationLoader.current();
    private final ExecutorService pool;

    /** The thread that is in {@link #close}. */
    private volatile @Nullable Thread closer;

    ClientThreads(String name, Supervisor supervisor) {
        this.pool = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                task -> new RequestThread(task, name, supervisor));
    }

    /** Whether the current thread is one of a client's, and is not running a callback of the application. */
    static boolean isRequestThread() {
        return Thread.currentThread() instanceof RequestThread thread && !thread.runsCallback();
    }

    /** Sets whether the current thread keeps the next callback that it causes, until {@link #releaseCallback}. */
    static void holdCallback(boolean holds) {
        if (Thread.currentThread() instanceof RequestThread thread) {
            thread.holds = holds;
        }
    }

    /**
     * Runs the callback that the current thread has kept, if any.
     *
     * @param free whether nothing depends on this thread any more, so that the callback may block it
     */
    static void releaseCallback(boolean free) {
        if (Thread.currentThread() instanceof RequestThread thread) {
            thread.release(free);
        }
    }

    /**
     * @throws ClosedException if the client is closed
     * @throws OverloadedException if no thread can be created
     */
    @Override
    public void execute(Runnable task) {
        try {
            pool.execute(task);
        } catch (RejectedExecutionException closed) {
            throw new ClosedException("not sent: the client is closed", closed);
        } catch (OutOfMemoryError e) {
            throw new OverloadedException("not sent: " + e.getMessage() + "; retry later");
        }
    }

    @Override
    public void close() {
        closer = Thread.currentThread();
        try {
            List<Runnable> unused = pool.shutdownNow(); // nothing is ever queued
        } finally {
            closer = null;
        }
    }
}
