package io.raftqueue.system.chaos;

import io.raftqueue.simulation.FaultProxy;
import java.util.concurrent.TimeUnit;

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
        FaultProxy.parkUntil(reserve());
    }

    private synchronized long reserve() {
        next = Math.max(next + periodNanos, System.nanoTime() - LATE_NANOS);
        return next;
    }
}
