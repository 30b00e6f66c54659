package io.raftqueue.internal.base.time;

import java.time.Instant;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.Condition;

/** A base class for clocks that act at the point where the code under test reads the time or waits. */
public abstract class ForwardingClock implements Clock {
    private final Clock delegate;

    protected ForwardingClock(Clock delegate) {
        this.delegate = delegate;
    }

    @Override
    public long nanoTime() {
        return delegate.nanoTime();
    }

    @Override
    public Instant instant() {
        return delegate.instant();
    }

    @Override
    public long currentTimeMillis() {
        return delegate.currentTimeMillis();
    }

    @Override
    public ScheduledExecutorService newScheduler(ThreadFactory threads) {
        return delegate.newScheduler(threads);
    }

    @Override
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        delegate.waitUntil(monitor, deadline);
    }

    @Override
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        delegate.awaitUntil(condition, deadline);
    }

    @Override
    public void parkUntil(long deadline) {
        delegate.parkUntil(deadline);
    }

    @Override
    public void sleepUntil(long deadline) throws InterruptedException {
        delegate.sleepUntil(deadline);
    }
}
