package io.raftqueue.spring.internal.schedule;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueFullException;
import io.raftqueue.QueueProvider;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.QueueScheduled;
import io.raftqueue.spring.internal.support.Loggers;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;

/**
 * One instance's part in turning the ticks of a {@link QueueScheduled} method into messages.
 *
 * <p>A job has one timer: a named, delayed message that holds its {@link TimerPosition}. Whichever instance leases
 * it acknowledges it, sends the ticks that are due and sends the next timer, all in one command. So a tick is sent once
 * without relying on a deduplication window, and the timer survives any crash. Runs are separate messages, so a failing
 * one cannot stop it.
 *
 * <p>Each instance also keeps a delayed message that announces its schedule. The holder follows all announced schedules,
 * so during a deployment the ticks do not depend on which instance gets the timer. Announcements and the timer name their
 * owner, an application and its method, in a header, because the instances of an earlier release parse their payloads.
 */
public final class JobTimer {
    public static final String QUEUE_SUFFIX = ".timer";
    public static final PayloadCodec<Instant> TICKS = PayloadCodec.of(
            "text/plain; charset=utf-8",
            tick -> tick.toString().getBytes(UTF_8),
            bytes -> Instant.parse(new String(bytes, UTF_8).strip()));

    /** How long an announcement counts unless it is renewed. */
    static final Duration ANNOUNCEMENT = Duration.ofSeconds(30);

    static final Duration RENEWAL = ANNOUNCEMENT.dividedBy(3);

    static final String TIMER = "timer";
    static final String OWNER = "owner";

    private static final Logger LOG = Loggers.of(JobTimer.class);

    private static final String NO_CURSOR = "start";
    private static final String INSTANCE = "instance-";
    private static final int MAX_INSTANCES = 1_000;

    /** A group is delivered one message at a time over all instances, and needs no change of the queue's settings. */
    private static final SendOptions RUN = SendOptions.none().group("runs");

    private final RaftQueue<Instant> runs;
    private final RaftQueue<String> timers;
    private final Schedule schedule;
    private final InstantSource clock;
    private final String announcement = INSTANCE + UUID.randomUUID();
    private final String owner;
    private final Instant createdAt;
    private final Set<String> otherOwners = new HashSet<>();
    private final Set<String> otherSchedules = new HashSet<>();
    private final DisabledPeers disabledPeers;
    private boolean cursorWasAhead;
    private boolean sawTimer;

    /** The id of the timer with which this instance has created the job, or 0. Its ticks count from {@link #createdAt}. */
    private long firstTimer;

    public JobTimer(QueueProvider provider, String queue, Schedule schedule, InstantSource clock, String owner) {
        this.owner = owner;
        this.createdAt = clock.instant();
        this.runs = provider.queue(queue, TICKS);
        this.timers = provider.queue(queue + QUEUE_SUFFIX, PayloadCodec.string());
        this.disabledPeers = new DisabledPeers(timers, createdAt);
        this.schedule = schedule;
        this.clock = clock;
    }

    public RaftQueue<String> timers() {
        return timers;
    }

    /** Announces this instance's schedule, and creates the timer if the job is new or an operator has removed it. */
    public void renew() {
        timers.send(schedule.toString(), named(announcement).delay(ANNOUNCEMENT));
        QueueStats stats = timers.node().queueStats(timers.name());
        boolean hadTimer = sawTimer || (stats != null && stats.acked() > 0);
        // A name does not exclude a timer that is leased by now, so instances that start together also share a key. It
        // changes only when the timer that it stood for is known to be gone.
        long previous = 0;
        while (timers.find(TIMER) == null) {
            previous = timers.send(
                    NO_CURSOR, SendOptions.none().name(TIMER).keepExisting(true).key("after-" + previous));
        }
        if (!hadTimer) {
            firstTimer = previous;
        } else if (previous != 0) {
            firstTimer = 0;
            LOG.warn(
                    "the timer of job {} was removed from queue {}, and starts anew: ticks since its last step are lost",
                    runs.name(),
                    timers.name());
        }
        if (!sawTimer) {
            announcements(timers).forEach(this::reportDifference);
        }
        sawTimer = true;
        disabledPeers.update(clock.instant());
    }

    private SendOptions named(String name) {
        return SendOptions.none().name(name).header(OWNER, owner);
    }

    /** Ends this instance's schedule. The last instance that a rolling update replaces with disabled ones disables the job. */
    void withdraw() {
        timers.cancel(announcement);
        Instant now = clock.instant();
        disabledPeers.update(now);
        MessageStatus<String> timer =
                disabledPeers.replaceThisInstance() && announcements(timers).isEmpty() ? timers.find(TIMER) : null;
        if (timer != null) {
            new DisabledJob.Period(timer.message().id(), now, Instant.MAX).save(timers);
            LOG.warn(
                    "job {} had the schedule {}, and is disabled from now on, because the newer instances have the cron -",
                    runs.name(),
                    schedule);
        }
    }

    /** Handles and acknowledges a message of the timer queue. */
    public void handle(Delivery<String> delivery) {
        MessageStatus<String> timer = timers.find(TIMER);
        if (timer == null || timer.message().id() != delivery.id()) {
            delivery.ack(); // an announcement that has lapsed, or a timer that has a successor
            return;
        }
        Collection<Schedule> announced = announced();
        Instant now = clock.instant();
        TimerPosition position = position(delivery.message(), now);
        TimerStep step = withoutDisabled(position.step(announced, now), delivery.id());
        try {
            acknowledge(delivery, step, position.after(step, now));
        } catch (QueueFullException e) {
            if (step.ticks().size() < 2) {
                throw e;
            }
            TimerStep first = step.firstTickOnly(); // the queue may never have room for all
            acknowledge(delivery, first, position.after(first, now));
        }
        report(position, now, step);
    }

    private TimerStep withoutDisabled(TimerStep step, long timer) {
        DisabledJob.Period recorded = step.ticks().isEmpty() ? null : DisabledJob.Period.find(timers, timer);
        DisabledJob.Period disabled = recorded == null ? null : recorded.endedBy(createdAt);
        if (disabled == null || step.ticks().stream().noneMatch(disabled::contains)) {
            return step;
        }
        LOG.info(
                "job {} skips the ticks from {} to {}, when it was disabled",
                runs.name(),
                disabled.from(),
                disabled.to());
        List<Instant> ticks =
                step.ticks().stream().filter(tick -> !disabled.contains(tick)).toList();
        return new TimerStep(ticks, false, step.cursor(), step.delay());
    }

    private void acknowledge(Delivery<String> timer, TimerStep step, TimerPosition reached) {
        SendOptions next = named(TIMER).delay(step.delay().plusMillis(1)); // delays are rounded down
        timer.ack(sends -> {
            step.ticks().forEach(tick -> sends.send(runs, tick, RUN));
            sends.send(timers, reached.toString(), next);
        });
    }

    private Collection<Schedule> announced() {
        Map<String, Schedule> schedules = new HashMap<>(Map.of(schedule.toString(), schedule));
        for (Message<String> other : announcements(timers)) {
            reportDifference(other);
            try {
                schedules.computeIfAbsent(other.payload(), Schedule::parse);
            } catch (IllegalArgumentException e) { // such as a zone that only a newer JDK knows
                LOG.warn("job {} ignores the schedule of another instance: {}", runs.name(), e.getMessage());
            }
        }
        return schedules.values();
    }

    /** Returns the announcements that have not lapsed. */
    static List<Message<String>> announcements(RaftQueue<String> timers) {
        return announcements(timers, INSTANCE);
    }

    static List<Message<String>> announcements(RaftQueue<String> timers, String prefix) {
        return timers.inspect(Set.of(MessageState.DELAYED), 0, MAX_INSTANCES).stream()
                .map(MessageStatus::message)
                .filter(message -> message.name() != null && message.name().startsWith(prefix))
                .toList();
    }

    /** Only warns, because a deployment may also rename the application or the method. */
    private void reportDifference(Message<String> announced) {
        String other = announced.headers().getOrDefault(OWNER, owner);
        if (!other.equals(owner) && otherOwners.add(other)) {
            LOG.warn(
                    "job {} is declared by {} and by {}, so each follows both schedules and takes runs from the other: unless"
                            + " one replaces the other, give each a queue of its own",
                    runs.name(),
                    owner,
                    other);
        } else if (other.equals(owner)
                && !announced.payload().equals(schedule.toString())
                && otherSchedules.add(announced.payload())) {
            LOG.warn(
                    "job {} has the schedule {} here, and {} in another instance: both apply while both instances run",
                    runs.name(),
                    schedule,
                    announced.payload());
        }
    }

    private TimerPosition position(Message<String> timer, Instant now) {
        if (timer.payload().equals(NO_CURSOR)) {
            return TimerPosition.startingAt(timer.id() == firstTimer && createdAt.isBefore(now) ? createdAt : now);
        }
        try {
            return TimerPosition.parse(timer.payload());
        } catch (DateTimeParseException e) {
            LOG.warn("the timer of job {} was overwritten, and starts anew: {}", runs.name(), e.getMessage());
            return TimerPosition.startingAt(now);
        }
    }

    private void report(TimerPosition position, Instant now, TimerStep step) {
        if (step.skipped()) {
            LOG.warn(
                    "job {} missed the ticks between {} and {}",
                    runs.name(),
                    position.startAt(now),
                    step.ticks().get(0));
        }
        boolean ahead = position.isFarAheadOf(now);
        if (ahead && !cursorWasAhead) {
            LOG.error(
                    "job {} has reached {}, but this instance's clock shows {}: correct the clocks{}",
                    runs.name(),
                    position.cursor(),
                    now,
                    position.gapAt(now) != null
                            ? ". It goes on with the ticks that were skipped"
                            : ", and purge queue " + timers.name() + " to resume before that time");
        }
        cursorWasAhead = ahead;
    }
}
