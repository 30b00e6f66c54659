package io.raftqueue.spring;

import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One instance's part in a job whose cron is {@code -}. If no instance has run the job from this one's start to its stop, it
 * records that {@link Period}, so that it is not taken for an outage. An instance that has overlapped with one that runs the job
 * records nothing, because the application may disable the job only in some instances. It creates neither queues nor a timer.
 */
final class DisabledJob {
    private static final Logger LOG = LoggerFactory.getLogger(DisabledJob.class);
    private static final Duration RETRY = Duration.ofSeconds(10);

    /** The name of the message that holds the period. The timer's holder removes it when its delay is over. */
    private static final String RECORD = "disabled";

    private static final Duration RETENTION = Duration.ofDays(30);

    /**
     * A time in which the job was disabled in all instances.
     *
     * @param timer the id of the timer, which each step replaces
     */
    record Period(long timer, Instant from, Instant to) {
        boolean contains(Instant tick) {
            return tick.isAfter(from) && !tick.isAfter(to);
        }

        /** Returns the period that was recorded while this timer waited, or null. */
        static @Nullable Period find(RaftQueue<String> timers, long timer) {
            MessageStatus<String> found = timers.find(RECORD);
            String[] words = (found == null ? "" : found.message().payload()).split(" ", -1);
            try {
                return words.length == 3 && words[0].equals(Long.toString(timer))
                        ? new Period(timer, Instant.parse(words[1]), Instant.parse(words[2]))
                        : null;
            } catch (DateTimeParseException e) {
                LOG.warn("message {} of queue {} was overwritten: {}", RECORD, timers.name(), e.getMessage());
                return null;
            }
        }

        void save(RaftQueue<String> timers) {
            timers.send(
                    timer + " " + from + " " + to,
                    SendOptions.none().name(RECORD).delay(RETENTION));
        }
    }

    private final RaftQueue<String> timers;
    private final InstantSource clock;
    private final String owner;

    /** @param owner see {@link JobTimer} */
    DisabledJob(RaftQueue<String> timers, InstantSource clock, String owner) {
        this.timers = timers;
        this.clock = clock;
        this.owner = owner;
    }

    /** Starts a thread, and returns what ends it. */
    Runnable start() {
        var closed = new CountDownLatch(1);
        Instant startedAt = clock.instant();
        var thread = new Thread(() -> watch(startedAt, closed), "raftqueue-" + timers.name());
        thread.setDaemon(true);
        thread.start();
        return () -> {
            closed.countDown();
            JobTimerThread.finish(thread);
        };
    }

    private void watch(Instant startedAt, CountDownLatch closed) {
        try {
            while (!tryWatch(startedAt, closed)) {
                if (closed.await(RETRY.toMillis(), TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("stopped before queue {} was checked", timers.name(), e);
        }
    }

    private boolean tryWatch(Instant startedAt, CountDownLatch closed) throws InterruptedException {
        try {
            long timer = unattendedTimer();
            if (timer != 0) {
                closed.await();
                record(timer, startedAt);
            }
            return true;
        } catch (RuntimeException e) { // such as a token that needs no roles for a job that it never runs
            LOG.debug("queue {} cannot record that its job is disabled", timers.name(), e);
            return false;
        }
    }

    /** Returns the id of this application's timer if no instance announces a schedule, and otherwise 0. */
    long unattendedTimer() {
        MessageStatus<String> timer = timers.find(JobTimer.TIMER);
        boolean unattended = timer != null
                && owner.equals(timer.message().headers().getOrDefault(JobTimer.OWNER, owner))
                && JobTimer.announcements(timers).isEmpty();
        return timer != null && unattended ? timer.message().id() : 0;
    }

    /** Records the time since the start, unless the job has run since this timer was unattended. */
    void record(long timer, Instant startedAt) {
        if (unattendedTimer() == timer) {
            Period earlier = Period.find(timers, timer);
            Instant from = earlier != null && earlier.from().isBefore(startedAt) ? earlier.from() : startedAt;
            new Period(timer, from, clock.instant()).save(timers);
        }
    }
}
