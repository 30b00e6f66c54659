package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.base.time.ManualClock;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;

/**
 * A client's {@link ManualClock} that also advances while one of its lanes waits to send or to retry. Retries then take no
 * real time, and a slow response causes no timeout. Thread-safe.
 */
final class BackoffSkippingClock extends ForwardingClock {
    private final ManualClock time;
    private final AtomicInteger pauses = new AtomicInteger();

    /** A waiting thread holds locks, so it cannot run the tasks that become due. */
    private final ExecutorService skipper =
            new ThreadPoolExecutor(0, 1, 100, TimeUnit.MILLISECONDS, new LinkedBlockingQueue<>());

    BackoffSkippingClock() {
        this(new ManualClock());
    }

    private BackoffSkippingClock(ManualClock time) {
        super(time);
        this.time = time;
    }

    synchronized void advance(Duration duration) {
        time.advance(duration);
    }

    /** Waits until a thread has read the current time and then paused, as closing does while fetches are in flight. */
    void awaitPause() {
        int before = pauses.get();
        await().until(() -> pauses.get() >= before + 2);
    }

    @Override
    public void parkUntil(long deadline) {
        pauses.incrementAndGet();
        super.parkUntil(deadline);
    }

    /** Closes a client or a worker, and lets the time pass for which it waits for its calls. */
    void close(AutoCloseable resource) {
        Future<?> closed = closeOnNewThread(resource);
        await().until(() -> {
            advance(Duration.ofSeconds(1));
            return closed.isDone();
        });
        assertThat(closed).succeedsWithin(Duration.ZERO);
    }

    @Override
    public void waitUntil(Object monitor, long deadline) throws InterruptedException {
        skipIfInLane(deadline);
        super.waitUntil(monitor, deadline);
    }

    @Override
    public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
        skipIfInLane(deadline);
        super.awaitUntil(condition, deadline);
    }

    /** The backoff of a health check is not skipped, because a lane's request may be in flight meanwhile. */
    private void skipIfInLane(long deadline) {
        if (StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".RequestSender")
                        && frame.getMethodName().equals("serve")))) {
            skipper.execute(() -> advanceTo(deadline));
        }
    }

    private synchronized void advanceTo(long deadline) {
        time.advance(Duration.ofNanos(Math.max(0, deadline - time.nanoTime())));
    }
}
