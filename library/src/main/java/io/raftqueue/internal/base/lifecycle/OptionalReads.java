package io.raftqueue.internal.base.lifecycle;

import java.util.concurrent.Executor;

/**
 * Marks the reads of monitoring, which no caller needs. If one meets damage that cannot be repaired, it fails without stopping the
 * node. The mark is on the thread, because such a read may pass through an application's wrapper of the public API.
 */
public final class OptionalReads {
    private static final ThreadLocal<Boolean> ACTIVE = ThreadLocal.withInitial(() -> false);

    private OptionalReads() {}

    /** Runs a task whose reads are optional. */
    public static void run(Runnable task) {
        boolean before = isActive();
        ACTIVE.set(true);
        try {
            task.run();
        } finally {
            ACTIVE.set(before);
        }
    }

    public static boolean isActive() {
        return Boolean.TRUE.equals(ACTIVE.get());
    }

    /** Returns an executor whose reads are optional if those of the current thread are. */
    public static Executor inherit(Executor executor) {
        return isActive() ? task -> executor.execute(() -> run(task)) : executor;
    }
}
