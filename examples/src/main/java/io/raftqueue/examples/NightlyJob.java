package io.raftqueue.examples;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Runs a job on a schedule, on one of any number of instances. Each run is a delayed message whose idempotency key is its
 * time, so all instances may schedule it and it is stored once.
 */
public final class NightlyJob {
    private NightlyJob() {}

    /** Returns a schedule that maps a time to the next occurrence of this time of day. */
    public static UnaryOperator<Instant> daily(LocalTime time, ZoneId zone) {
        return after -> {
            ZonedDateTime today = after.atZone(zone).toLocalDate().atTime(time).atZone(zone);
            return today.toInstant().isAfter(after)
                    ? today.toInstant()
                    : today.toLocalDate().plusDays(1).atTime(time).atZone(zone).toInstant();
        };
    }

    /**
     * Every instance calls this when it starts.
     *
     * @param schedule returns the next run after a time, at most a day later
     * @param job gets the time of the run. It runs again if its instance dies, so it must be idempotent
     */
    public static Worker start(QueueProvider queues, UnaryOperator<Instant> schedule, Consumer<Instant> job) {
        RaftQueue<String> runs = queues.queue("nightly", PayloadCodec.string());
        runs.configure(settings -> settings.deduplicationWindow(Duration.ofDays(2))); // longer than between two runs
        schedule(runs, schedule.apply(Instant.now()));
        return runs.subscribe(1, delivery -> {
            Instant due = Instant.parse(delivery.payload());
            Instant now = Instant.now();
            schedule(runs, schedule.apply(now.isAfter(due) ? now : due)); // first, so that a failure ends nothing
            job.accept(due);
        });
    }

    private static void schedule(RaftQueue<String> runs, Instant time) {
        runs.send(time.toString(), SendOptions.none().key(time.toString()).at(time));
    }
}
