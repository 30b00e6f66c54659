package io.raftqueue.internal.node;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.lifecycle.Supervisor;
import io.raftqueue.internal.base.time.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A node's daemon threads, apart from those of its backend. As an {@link Executor} it runs the callbacks of users'
 * futures, which may block; see {@link CallbackThreads}.
 */
public final class NodeThreads implements Executor, AutoCloseable {
    /** Disks can serve several reads in parallel. */
    private static final int READERS = 4;

    private final String name;
    private final Supervisor supervisor;
    private final CallbackThreads callbacks;
    private final ThreadPoolExecutor readers;
    public final ScheduledExecutorService timer;

    static String name(String id) {
        return "raftqueue-" + (id.isEmpty() ? "node" : id);
    }

    NodeThreads(String id, Clock clock, Supervisor supervisor) {
        this.name = name(id);
        this.supervisor = supervisor;
        this.readers = new ThreadPoolExecutor(
                READERS, READERS, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named("reader"));
        readers.prestartAllCoreThreads(); // creating a thread later could fail with messages in flight
        this.timer = clock.newScheduler(named("timer"));
        String completions = name + "-completions";
        this.callbacks = new CallbackThreads(completions, DaemonThreads.forkJoin(completions), timer, supervisor);
    }

    ThreadFactory named(String role) {
        return supervisor.threads(name + "-" + role);
    }

    /** Replaces the threads that have run out of memory, and could not be replaced then. */
    void restart() {
        readers.prestartAllCoreThreads();
        callbacks.restart(); // which also makes the timer start its thread
    }

    /** Returns the threads that read message bodies and never run user code. */
    public Executor readers() {
        return task -> {
            try {
                readers.execute(task);
            } catch (RejectedExecutionException e) {
                named("late-reader").newThread(task).start(); // closed, but the caller must still get a result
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
        callbacks.shutdown(); // also stops the timer
    }
}
