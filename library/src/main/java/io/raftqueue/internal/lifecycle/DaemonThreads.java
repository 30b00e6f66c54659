package io.raftqueue.internal.lifecycle;

import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates daemon threads, so that an unclosed node does not keep the JVM alive. */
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
     * Wraps a periodic task so that it survives failures. Otherwise a single one, such as an OutOfMemoryError, would
     * silently cancel the schedule. A {@link Supervisor} of its thread is notified. Only the first of consecutive failures is logged.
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
                    if (!Supervisor.handlesOnThisThread(e) && !failed) {
                        log(e);
                    }
                }
            }

            private void log(Throwable failure) {
                try {
                    LOG.error(
                            "{} failed, and will run again",
                            Thread.currentThread().getName(),
                            failure);
                    failed = true;
                } catch (OutOfMemoryError e) {
                    // the next failure is logged instead
                }
            }
        };
    }
}
