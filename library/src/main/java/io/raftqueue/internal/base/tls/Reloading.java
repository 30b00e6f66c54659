package io.raftqueue.internal.base.tls;

import java.time.Duration;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A client's credential, which is reloaded on use rather than by a thread. If reloading fails, the last good value stays
 * in use. Thread-safe; while one caller reloads, the others get the previous value.
 */
final class Reloading<T> implements Supplier<T> {
    private final Supplier<@Nullable T> reloader;
    private final long intervalNanos;
    private final ReloadErrors errors;
    private final ReentrantLock reloading = new ReentrantLock();
    private volatile T current;
    private volatile long checkedAt = System.nanoTime();

    /**
     * @param name what the value is, for the log
     * @param reloader returns null if there is no new value; never called concurrently
     * @param interval the minimum time between two checks
     */
    Reloading(String name, T initial, Supplier<@Nullable T> reloader, Duration interval) {
        this.current = initial;
        this.reloader = reloader;
        this.intervalNanos = interval.toNanos();
        // The logger is obtained late, because a short command should not have to initialize logging.
        this.errors = new ReloadErrors(error -> LoggerFactory.getLogger(Reloading.class)
                .warn("the {} cannot be reloaded, and the previous one stays in use: {}", name, error));
    }

    @Override
    public T get() {
        if (System.nanoTime() - checkedAt >= intervalNanos && reloading.tryLock()) {
            try {
                T next = reloader.get();
                if (next != null) {
                    current = next;
                }
                errors.succeeded();
            } catch (Throwable e) { // may be thrown by application code
                errors.failed(e);
            } finally {
                checkedAt = System.nanoTime();
                reloading.unlock();
            }
        }
        return current;
    }
}
