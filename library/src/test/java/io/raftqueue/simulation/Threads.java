package io.raftqueue.simulation;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;

/** Starts, finds and measures the threads of a test. */
public final class Threads {
    private static final ThreadMXBean BEAN = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private Threads() {}

    public static Thread startDaemon(Runnable task) {
        var thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Starts a blocking call on a new thread. */
    public static <V> FutureTask<V> runOnNewThread(Callable<V> call) {
        var task = new FutureTask<>(call);
        startDaemon(task);
        return task;
    }

    /** Waits in a callback that may throw no checked exception, and that nothing should interrupt. */
    public static void waitFor(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the live threads whose names have this prefix. */
    public static List<Thread> named(String prefix) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith(prefix))
                .toList();
    }

    /** Returns the bytes that the current thread allocates for the task. */
    public static long allocatedBy(Runnable task) {
        long before = BEAN.getCurrentThreadAllocatedBytes();
        task.run();
        return BEAN.getCurrentThreadAllocatedBytes() - before;
    }
}
