package io.raftqueue.internal.base.lifecycle;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers a node or client from a {@link VirtualMachineError}. When the application fills the heap for a moment, any
 * allocation on any thread may fail: halfway through a change of state, in a callback, or in the code that would log
 * the error. So nothing is repaired where it happens. The error is only {@linkplain #report reported}, which allocates
 * nothing, and once there is memory again, this class's thread has each component discard its transient state.
 *
 * <p>Errors of the application's own code, such as a handler or a codec, damage nothing and are not reported.
 * Thread-safe.
 */
public final class Supervisor implements Thread.UncaughtExceptionHandler, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);

    /** Real time, because it waits for the garbage collector. An attempt on a full heap costs a full collection. */
    private static final long PAUSE_MILLIS = 200;

    /** Recovery starts when this much can be allocated, so that it rarely fails halfway. */
    private static final int HEADROOM_BYTES = 256 << 10;

    @SuppressWarnings("unused") // keeps the compiler from removing the allocation
    private static volatile byte @Nullable [] headroom;

    private final String name;
    private final Thread thread;
    private final List<Runnable> actions = new CopyOnWriteArrayList<>();
    private volatile @Nullable Throwable reported;
    private volatile @Nullable Throwable recoveringFrom;
    private volatile boolean recovering;
    private volatile boolean closed;

    /** @param name the id of the node or client */
    public Supervisor(String name) {
        this.name = name;
        this.thread = DaemonThreads.named("raftqueue-" + name + "-supervisor").newThread(this::run);
        thread.setUncaughtExceptionHandler(this);
    }

    /** Starts the thread now, because that would be impossible when it is needed. */
    public void start() {
        thread.start();
    }

    /**
     * Adds a step to the recovery. Steps run in this order. If one fails with such an error itself, all run again, so
     * each must be safe to repeat.
     */
    public void onRecovery(Runnable action) {
        actions.add(action);
    }

    /** Requests a recovery, whatever the cause. Allocates nothing. */
    public void report(Throwable cause) {
        reported = cause;
        LockSupport.unpark(thread);
    }

    /** Requests a recovery if this is a {@link VirtualMachineError}. If it is not, returns false: the caller handles it. */
    public boolean handles(Throwable failure) {
        if (failure instanceof VirtualMachineError) {
            report(failure);
        }
        return failure instanceof VirtualMachineError;
    }

    /** Like {@link #handles}, for code that knows no supervisor. Also returns false on a thread of the application. */
    public static boolean handlesOnThisThread(Throwable failure) {
        return Thread.currentThread().getUncaughtExceptionHandler() instanceof Supervisor supervisor
                && supervisor.handles(failure);
    }

    /** Whether an error has been reported and its recovery has not ended. {@link #close} abandons that recovery. */
    public boolean isRecoveryPending() {
        return reported != null || recovering;
    }

    /** Says what happened to the JVM before the pending or latest recovery, such as "ran out of memory". */
    public String incident() {
        Throwable pending = reported;
        Throwable cause = pending != null ? pending : recoveringFrom;
        return cause instanceof OutOfMemoryError ? "ran out of memory" : "threw " + cause;
    }

    /** Returns a factory of daemon threads that report the error that ends them. */
    public ThreadFactory threads(String threadName) {
        ThreadFactory daemons = DaemonThreads.named(threadName);
        return task -> {
            Thread supervised = daemons.newThread(task);
            supervised.setUncaughtExceptionHandler(this);
            return supervised;
        };
    }

    @Override
    public void uncaughtException(Thread ended, Throwable failure) {
        if (!handles(failure)) {
            LOG.error("thread {} failed", ended.getName(), failure);
        }
    }

    /** Runs a task that is safe to repeat, and again whenever it runs out of memory. */
    public static void retryUntilMemoryReturns(Runnable task) {
        while (true) {
            try {
                task.run();
                return;
            } catch (OutOfMemoryError e) {
                awaitMemory();
            }
        }
    }

    /** Waits a moment, and then until memory can be allocated. Ignores interrupts, and preserves their flag. */
    public static void awaitMemory() {
        boolean interrupted = false;
        while (true) {
            try {
                Thread.sleep(PAUSE_MILLIS);
                headroom = new byte[HEADROOM_BYTES];
                headroom = null;
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            } catch (OutOfMemoryError stillFull) {
                // try again
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (!closed) {
            if (reported == null) {
                LockSupport.park(this);
                boolean unused = Thread.interrupted(); // otherwise it could never park again
            } else {
                try {
                    awaitMemory();
                    recover();
                } catch (VirtualMachineError e) {
                    reported = e;
                } catch (LinkageError e) {
                    // The logging framework could not initialize a class on the full heap, so nothing can be logged.
                }
            }
        }
    }

    private void recover() {
        Throwable cause = reported;
        recoveringFrom = cause;
        recovering = true;
        reported = null; // a report from here on may concern the new state
        for (Runnable action : actions) {
            try {
                if (!closed) {
                    action.run();
                }
            } catch (RuntimeException | LinkageError e) { // a class initializer may have run out of memory
                LOG.error("a step of the recovery of {} failed", name, e);
            }
        }
        recovering = false;
        LOG.warn(
                "{} was interrupted by {}: the calls that were in progress may have failed",
                name,
                String.valueOf(cause));
    }

    @Override
    public void close() {
        closed = true;
        LockSupport.unpark(thread);
    }
}
