package io.raftqueue.internal.node;

import io.raftqueue.internal.lifecycle.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads of one node outside its replica; all are daemons. As an {@link Executor} it runs the callbacks of users'
 * futures, which may wait: see {@link CallbackThreads}.
 */
final class NodeThreads implements Executor, AutoCloseable {
    /** Disks answer several readers at once. */
    private static final int READERS = 4;

    private final String name;
    private final CallbackThreads callbacks;
    private final ThreadPoolExecutor readers;
    final ScheduledThreadPoolExecutor timer;

    NodeThreads(String id) {
        this.name = "raftqueue-" + (id.isEmpty() ? "node" : id);
        this.readers = new ThreadPoolExecutor(
                READERS, READERS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named("reader"));
        readers.prestartAllCoreThreads(); // later there may be no memory for a thread, and messages on their way
        // After closing it drops its tasks: callers that waited have failed, and new ones are refused.
        this.timer = new ScheduledThreadPoolExecutor(1, named("timer"), new ThreadPoolExecutor.DiscardPolicy());
        timer.setRemoveOnCancelPolicy(true);
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        timer.prestartCoreThread(); // as the readers: each callback needs it
        this.callbacks = new CallbackThreads(name + "-completions", timer);
    }

    ThreadFactory named(String role) {
        return DaemonThreads.named(name + "-" + role);
    }

    /** Threads that read bodies and never run users' code. */
    Executor readers() {
        return task -> {
            try {
                readers.execute(task);
            } catch (RejectedExecutionException e) {
                named("last-words").newThread(task).start(); // closed: its caller must hear of it all the same
            }
        };
    }

    @Override
    public void execute(Runnable task) {
        callbacks.execute(task);
    }

    @Override
    public void close() {
        readers.shutdown();
        callbacks.shutdown(); // and then the timer
    }
}
