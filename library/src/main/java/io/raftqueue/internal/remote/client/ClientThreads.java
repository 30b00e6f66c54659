package io.raftqueue.internal.remote.client;

import io.raftqueue.ClosedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.lifecycle.Supervisor;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads of a client's requests, one for each request in flight. They end soon after their last request. */
final class ClientThreads implements Executor, AutoCloseable {
    private static final long KEEP_ALIVE_SECONDS = 2;

    private static final class RequestThread extends Thread {
        RequestThread(Runnable task, String name, Supervisor supervisor) {
            super(task, name);
            setUncaughtExceptionHandler(supervisor);
            setDaemon(true);
        }
    }

    private final ExecutorService pool;

    ClientThreads(String name, Supervisor supervisor) {
        this.pool = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                KEEP_ALIVE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                task -> new RequestThread(task, name, supervisor));
    }

    static boolean isRequestThread() {
        return Thread.currentThread() instanceof RequestThread;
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
        List<Runnable> unused = pool.shutdownNow(); // nothing is ever queued
    }
}
