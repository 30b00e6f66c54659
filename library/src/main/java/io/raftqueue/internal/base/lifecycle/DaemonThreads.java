package io.raftqueue.internal.base.lifecycle;

import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates all threads of the library and the starter. They are daemons, so that an unclosed node does not keep the JVM alive.
 * They inherit no thread-local values, because a thread outlives the request that happened to cause its creation.
 */
public final class DaemonThreads {
    private DaemonThreads() {}

    /** The base class for threads with state of their own. */
    public static class Daemon extends Thread {
        @SuppressWarnings("this-escape") // the setters use no state of a subclass
        protected Daemon(String name, @Nullable ClassLoader contextClassLoader, Runnable task) {
            super(null, task, name, 0, false);
            setDaemon(true);
            setContextClassLoader(contextClassLoader);
        }
    }

    /** Returns an unstarted thread with the caller's {@link ApplicationLoader} as its context class loader. */
    public static Thread create(String name, Runnable task) {
        return new Daemon(name, ApplicationLoader.current(), task);
    }

    /** Returns a factory whose threads have the {@link ApplicationLoader} of this caller, whoever makes a pool grow later. */
    public static ThreadFactory named(String name) {
        ClassLoader loader = ApplicationLoader.current();
        return task -> new Daemon(name, loader, task);
    }

    /** Returns a factory of virtual threads, or null before Java 21. Their tasks must set the context class loader. */
    public static @Nullable ThreadFactory virtual() {
        try {
            Object builder = Thread.class.getMethod("ofVirtual").invoke(null);
            Class<?> type = Class.forName("java.lang.Thread$Builder");
            type.getMethod("inheritInheritableThreadLocals", boolean.class).invoke(builder, false);
            return (ThreadFactory) type.getMethod("factory").invoke(builder);
        } catch (ReflectiveOperationException e) {
            return null;
        }
    }

    /** Like {@link #named}, for a fork-join pool. */
    public static ForkJoinPool.ForkJoinWorkerThreadFactory forkJoin(String name) {
        ClassLoader loader = ApplicationLoader.current();
        return pool -> {
            var worker = withoutInheritance(() -> ForkJoinPool.defaultForkJoinWorkerThreadFactory.newThread(pool));
            worker.setName(name + "-" + worker.getPoolIndex());
            worker.setContextClassLoader(loader);
            return worker;
        };
    }

    /**
     * Runs foreign code that constructs threads with inheritance on a thread that has nothing to inherit. Waits without
     * interruption, and rethrows what the code throws.
     */
    public static <T> T withoutInheritance(Supplier<T> constructor) {
        var result = new AtomicReference<T>();
        var failure = new AtomicReference<Throwable>();
        var done = new Semaphore(0); // waiting for a future would make a fork-join pool create yet another thread
        create("raftqueue-new-threads", () -> {
                    try {
                        result.set(constructor.get());
                    } catch (RuntimeException | Error e) {
                        failure.set(e);
                    } finally {
                        done.release();
                    }
                })
                .start();
        done.acquireUninterruptibly();
        if (failure.get() instanceof RuntimeException exception) {
            throw exception;
        } else if (failure.get() instanceof Error error) {
            throw error;
        }
        return Objects.requireNonNull(result.get());
    }

    /**
     * Wraps a periodic task so that it survives failures. Otherwise a single one, such as an OutOfMemoryError, would
     * silently cancel the schedule. A {@link Supervisor} of its thread is notified. Only the first of consecutive failures is logged.
     */
    public static Runnable repeatable(Runnable task) {
        Logger logger = LoggerFactory.getLogger(DaemonThreads.class); // not static: a short command starts no logging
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
                    logger.error(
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
