package io.raftqueue.internal.lifecycle;

import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Threads that do not keep a program running that forgot to close its node. */
public final class DaemonThreads {
    private static final Logger LOG = LoggerFactory.getLogger(DaemonThreads.class);

    private DaemonThreads() {}

    public static ThreadFactory named(String name) {
        return task -> {
            Thread thread = new Thread(task, name);
            thread.setDaemon(true);
            return thread;
        };
    }

    /**
     * A task for a timer that repeats it. Without this, one failure, such as a lack of memory, would be its last run, and
     * nobody would know. Of failures in a row, the first is logged.
     */
    public static Runnable repeatable(Runnable task) {
        return new Runnable() {
            private boolean failed;

            @Override
            public void run() {
                try {
                    task.run();
                    failed = false;
                } catch (RuntimeException | Error e) {
                    if (!failed) {
                        LOG.error(
                                "{} failed, and runs again soon",
                                Thread.currentThread().getName(),
                                e);
                    }
                    failed = true;
                }
            }
        };
    }
}
