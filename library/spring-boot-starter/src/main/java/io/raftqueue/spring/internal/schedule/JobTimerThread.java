package io.raftqueue.spring.internal.schedule;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.node.ReplicatedNode;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.Threads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Drives a {@link JobTimer} until it is closed. It is not a worker, because a worker takes its lease from the queue's
 * settings, which only an administrator may change, and counts every failure toward a dead letter.
 */
public final class JobTimerThread {
    private static final Logger LOG = Loggers.of(JobTimerThread.class);

    /** How long ticks are held up if an instance dies with the timer. */
    private static final Duration LEASE = Duration.ofSeconds(5);

    private static final Duration RETRY = Duration.ofSeconds(1);

    private final String name;
    private final JobTimer timer;
    private final Thread thread;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile @Nullable CompletableFuture<Deliveries<String>> waiting;

    private volatile boolean stepping;
    private volatile Runnable removeIdleCheck = () -> {};

    /**
     * Creates the thread, without starting it.
     *
     * @param name of the job's method
     */
    public JobTimerThread(String name, JobTimer timer) {
        this.name = name;
        this.timer = timer;
        this.thread = DaemonThreads.create("raftqueue-" + timer.timers().name(), this::run);
    }

    public void start() {
        if (timer.timers().node() instanceof ReplicatedNode node) {
            removeIdleCheck = node.addIdleCheck(this::isIdle);
        }
        thread.start();
    }

    /** A test's clock waits until the timer is idle, or one step would cover several advances and skip their ticks. */
    private boolean isIdle() {
        QueueStats stats = timer.timers().node().queueStats(timer.timers().name());
        return waiting != null && stats != null && stats.depth() + stats.leased() == 0 && !stepping;
    }

    /** Lets the current step finish, unless the cluster does not respond. */
    public void close() {
        closed.countDown();
        removeIdleCheck.run();
        CompletableFuture<?> lease = waiting;
        if (lease != null) {
            lease.cancel(false);
        }
        Threads.finish(thread);
    }

    private boolean isOpen() {
        return closed.getCount() > 0;
    }

    private void run() {
        try {
            keepTime();
            timer.withdraw();
        } catch (InterruptedException | RuntimeException e) {
            LOG.debug("{} stopped without withdrawing its schedule, which lapses by itself", name, e);
        }
    }

    private void keepTime() throws InterruptedException {
        long renewAt = System.nanoTime();
        Class<?> failure = null;
        while (isOpen()) {
            try {
                if (System.nanoTime() - renewAt >= 0) {
                    timer.renew();
                    renewAt = System.nanoTime() + JobTimer.RENEWAL.toNanos();
                }
                if (handleNext(Duration.ofNanos(Math.max(0, renewAt - System.nanoTime()))) && failure != null) {
                    LOG.info("{} is scheduled again", name);
                    failure = null;
                }
            } catch (ExecutionException | RuntimeException | OutOfMemoryError e) { // the application's may pass
                if (closed.await(RETRY.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
                Throwable cause = e instanceof ExecutionException && e.getCause() != null ? e.getCause() : e;
                if (!cause.getClass().equals(failure)) {
                    failure = cause.getClass();
                    warn(cause);
                }
            }
        }
    }

    private void warn(Throwable cause) {
        try {
            LOG.warn("{} cannot be scheduled, and keeps trying: {}", name, cause.toString());
        } catch (OutOfMemoryError e) {
            // The schedule matters more than the line.
        }
    }

    /** Returns whether there was a message. */
    private boolean handleNext(Duration wait) throws InterruptedException, ExecutionException {
        CompletableFuture<Deliveries<String>> lease = timer.timers().leaseAsync(1, wait, LEASE);
        waiting = lease;
        if (!isOpen()) {
            lease.cancel(false);
        }
        Deliveries<String> leased = lease.get();
        for (Delivery<String> delivery : leased) {
            stepping = true;
            try {
                timer.handle(delivery);
            } catch (RuntimeException e) {
                release(delivery, e);
                throw e;
            } finally {
                stepping = false;
            }
        }
        return !leased.all().isEmpty();
    }

    /** Unlike a nack, this never makes the timer a dead letter, however long the job's queue is full. */
    private static void release(Delivery<String> delivery, RuntimeException failure) {
        try {
            delivery.release();
        } catch (RaftQueueException | IllegalStateException e) {
            failure.addSuppressed(e); // the lease expires instead
        }
    }
}
