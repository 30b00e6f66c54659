package io.raftqueue.system.chaos;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A rate limiter shared by threads. A delayed thread's permits go to the others, and unused permits do not accumulate.
 */
final class Throttle {
    private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final long periodNanos;
    private long next = System.nanoTime();

    Throttle(int perSecond) {
        this.periodNanos = TimeUnit.SECONDS.toNanos(1) / perSecond;
    }

    /**
     * Returns a limiter for takes: somewhat faster than the sends so that the backlog shrinks, but bounded, because
     * every take in flight when a process is killed has an unknown outcome.
     */
    static Throttle forTakes(int sendsPerSecond) {
        return new Throttle(sendsPerSecond + Math.max(5, sendsPerSecond / 4));
    }

    /** Blocks until a permit is available. */
    void acquire() {
        long due = reserve();
        for (long remaining = due - System.nanoTime(); remaining > 0; remaining = due - System.nanoTime()) {
            LockSupport.parkNanos(remaining);
        }
    }

    private synchronized long reserve() {
        next = Math.max(next + periodNanos, System.nanoTime() - LATE_NANOS);
        return next;
    }
}
