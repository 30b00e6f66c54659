package io.raftqueue.internal.base.time;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;

/**
 * The clock of temporary nodes: that of this machine, plus the time that an application's test has skipped. Its timeouts stay
 * real, or a skip would start elections and fail the calls in flight.
 */
public final class SkippingClock implements Clock {
    private final AtomicLong skipped = new AtomicLong();

    /** Advances the clock. Throws ArithmeticException if the total exceeds 292 years. */
    public void skip(Duration time) {
        skipped.accumulateAndGet(time.toNanos(), Math::addExact);
    }

    @Override
    public long skippedNanos() {
        return skipped.get();
    }

    @Override
    public long nanoTime() {
        return SYSTEM.nanoTime();
    }

    @Override
    public Instant instant() {
        return SYSTEM.instant().plusNanos(skippedNanos());
    }

    @Override
    public long currentTimeMillis() {
        return SYSTEM.currentTimeMillis() + TimeUnit.NANOSECONDS.toMillis(skippedNanos());
    }

    @Override
    public ScheduledExecutorService newScheduler(ThreadFactory threads) {
        return SYSTEM.newScheduler(threads);
    }

    @Override
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        SYSTEM.waitUntil(monitor, deadline);
    }

    @Override
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        SYSTEM.awaitUntil(condition, deadline);
    }

    @Override
    public void parkUntil(long deadline) {
        SYSTEM.parkUntil(deadline);
    }

    @Override
    public void sleepUntil(long deadline) throws InterruptedException {
        SYSTEM.sleepUntil(deadline);
    }
}
