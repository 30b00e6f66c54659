package io.raftqueue.spring.internal.schedule;

import io.raftqueue.Message;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.spring.internal.support.Futures;
import io.raftqueue.spring.internal.support.Loggers;
import io.raftqueue.spring.internal.support.Threads;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One instance's part in a job whose cron is {@code -}. A {@link Period} in which the job was disabled is recorded, so that it is
 * not taken for an outage. If no instance has run the job from this one's start to its stop, this one records it. In a rolling
 * update, the last instance that runs the job does, after it has seen this one's announcement: see {@link DisabledPeers}.
 * This class creates neither queues nor a timer.
 */
public final class DisabledJob {
    private static final Logger LOG = Loggers.of(DisabledJob.class);
    private static final Duration FIRST_ANNOUNCEMENT = Duration.ofSeconds(1);

    /** The name of the message that holds the period. The timer's holder removes it when its delay is over. */
    private static final String RECORD = "disabled";

    private static final Duration RETENTION = Duration.ofDays(30);

    /**
     * A time in which the job was disabled in all instances.
     *
     * @param timer the id of the timer, which each step replaces
     * @param to {@link Instant#MAX} if it lasts until an instance runs the job again
     */
    record Period(long timer, Instant from, Instant to) {
        boolean contains(Instant tick) {
            return tick.isAfter(from) && !tick.isAfter(to);
        }

        Period endedBy(Instant enabledAt) {
            return to.isAfter(enabledAt) ? new Period(timer, from, enabledAt) : this;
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
    private final String announcement = DisabledPeers.PREFIX + UUID.randomUUID();

    /**
     * Creates the disabled job of this timer queue, without starting its thread.
     *
     * @param owner see {@link JobTimer}
     */
    public DisabledJob(RaftQueue<String> timers, InstantSource clock, String owner) {
        this.timers = timers;
        this.clock = clock;
        this.owner = owner;
    }

    /** Starts the thread that announces this instance, and returns the action that stops the thread. */
    public Runnable start() {
        var closed = new CountDownLatch(1);
        var attempted = new CompletableFuture<Boolean>();
        Instant startedAt = clock.instant();
        var thread = DaemonThreads.create("raftqueue-" + timers.name(), () -> watch(startedAt, attempted, closed));
        thread.start();
        // The instance that this one replaces may be stopped as soon as this one is ready.
        boolean unused = Futures.getOrElse(attempted, FIRST_ANNOUNCEMENT.toNanos(), false);
        return () -> {
            closed.countDown();
            Threads.finish(thread);
        };
    }

    private void watch(Instant startedAt, CompletableFuture<Boolean> attempted, CountDownLatch closed) {
        Long unattended = null;
        boolean announced = false;
        try {
            do {
                try {
                    if (unattended == null) {
                        unattended = unattendedTimer();
                    }
                    announced |= announce(startedAt);
                } catch (RuntimeException e) { // such as a token that needs no roles for a job that it never runs
                    LOG.debug("queue {} cannot record that its job is disabled", timers.name(), e);
                }
                attempted.complete(true);
            } while (!closed.await(JobTimer.RENEWAL.toMillis(), TimeUnit.MILLISECONDS));
            if (unattended != null && unattended != 0) {
                record(unattended, startedAt);
            }
            if (announced) {
                timers.cancel(announcement);
            }
        } catch (InterruptedException | RuntimeException e) {
            LOG.debug("stopped before queue {} was updated", timers.name(), e);
        }
    }

    /** Tells the instances that run the job about this one. Returns false if there are none. */
    boolean announce(Instant startedAt) {
        if (JobTimer.announcements(timers).stream().noneMatch(this::isOwn)) {
            return false;
        }
        timers.send(startedAt.toString(), SendOptions.none().name(announcement).delay(JobTimer.ANNOUNCEMENT));
        return true;
    }

    private boolean isOwn(Message<String> message) {
        return owner.equals(message.headers().getOrDefault(JobTimer.OWNER, owner));
    }

    /** Returns the id of this application's timer if no instance announces a schedule, and otherwise 0. */
    long unattendedTimer() {
        MessageStatus<String> timer = timers.find(JobTimer.TIMER);
        return timer != null
                        && isOwn(timer.message())
                        && JobTimer.announcements(timers).isEmpty()
                ? timer.message().id()
                : 0;
    }

    /** Records the time since the start, unless the job has run since this timer was unattended. */
    void record(long timer, Instant startedAt) {
        if (unattendedTimer() == timer) {
            Period earlier = Period.find(timers, timer);
            Instant from = earlier != null && earlier.from().isBefore(startedAt) ? earlier.from() : startedAt;
            Instant now = clock.instant();
            new Period(timer, from, earlier != null && earlier.to().isAfter(now) ? earlier.to() : now).save(timers);
        }
    }
}
