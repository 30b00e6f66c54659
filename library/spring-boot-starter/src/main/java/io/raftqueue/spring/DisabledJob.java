package io.raftqueue.spring;

import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One instance's part in a job whose cron is {@code -}. Once no instance announces a schedule, it marks the job's timer, so
 * that the time until the job is enabled again is not taken for an outage. It creates neither queues nor a timer.
 */
final class DisabledJob {
    private static final Logger LOG = LoggerFactory.getLogger(DisabledJob.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);

    /** Longer than a deployment. If other instances still run the job by then, it is disabled only in this one. */
    private static final Duration DEPLOYMENT = Duration.ofMinutes(15);

    private final RaftQueue<String> timers;
    private final String owner;

    /** @param owner see {@link JobTimer} */
    DisabledJob(RaftQueue<String> timers, String owner) {
        this.timers = timers;
        this.owner = owner;
    }

    /** Starts a thread, and returns what ends it. */
    Runnable start() {
        var closed = new CountDownLatch(1);
        var thread = new Thread(() -> watch(closed), "raftqueue-" + timers.name());
        thread.setDaemon(true);
        thread.start();
        return () -> {
            closed.countDown();
            JobTimerThread.finish(thread);
        };
    }

    private void watch(CountDownLatch closed) {
        long end = System.nanoTime() + DEPLOYMENT.toNanos();
        try {
            boolean last = false;
            while (!tryMark() && !last && System.nanoTime() - end < 0) {
                last = closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException e) {
            LOG.debug("stopped before queue {} was checked", timers.name(), e);
        }
    }

    private boolean tryMark() {
        try {
            return mark();
        } catch (RuntimeException e) { // such as a token that needs no roles for a job that it never runs
            LOG.debug("the timer in queue {} could not be marked as disabled", timers.name(), e);
            return false;
        }
    }

    /** Returns whether this application's timer is marked. */
    boolean mark() {
        MessageStatus<String> timer = timers.find(JobTimer.TIMER);
        if (timer == null
                || !timer.message()
                        .headers()
                        .getOrDefault(JobTimer.OWNER, owner)
                        .equals(owner)
                || !JobTimer.announcements(timers).isEmpty()) {
            return false;
        }
        timers.send(
                timer.message().payload(),
                SendOptions.none().name(JobTimer.TIMER).header(JobTimer.DISABLED, "true"));
        return true;
    }
}
