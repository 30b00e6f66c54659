package io.raftqueue.internal.node.fetch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the deadlines of one queue's callers with a single timer: first the wait for a message, then the cluster
 * timeout. Not thread-safe.
 */
final class Deadlines {
    /** Limits how often the timer fires when many deadlines are close together. */
    private static final long SHORTEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Longer waits are treated as infinite. */
    private static final long ENDLESS_NANOS = TimeUnit.DAYS.toNanos(3_650);

    /** The grace period for the backend's response, which has the most precise failure reason. */
    private static final long REPLICA_ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

    private static final Comparator<Caller<?>> SOONEST_FIRST = (one, other) -> one.timeEnds == other.timeEnds
            ? Long.compare(one.number, other.number)
            : Long.signum(one.timeEnds - other.timeEnds);

    private final ScheduledExecutorService timer;
    private final LongSupplier clock;
    private final Runnable timeIsUp;
    private final TreeSet<Caller<?>> callers = new TreeSet<>(SOONEST_FIRST);
    private @Nullable Future<?> timerIsSet;
    private long timerEnds;

    /**
     * @param onTimeout runs without locks when a deadline may have passed, and must call {@link #pollExpired}
     */
    Deadlines(ScheduledExecutorService timer, LongSupplier clock, Runnable timeIsUp) {
        this.timer = timer;
        this.clock = clock;
        this.timeIsUp = timeIsUp;
    }

    /**
     * Starts a caller's wait for a message. After that wait, or if there is none, the cluster has the caller's full
     * timeout to respond.
     */
    void begin(Caller<?> caller, long waitNanos, long now) {
        caller.waits = waitNanos > 0;
        caller.due = now + (caller.waits ? waitNanos : caller.timeoutNanos);
        if (waitNanos < ENDLESS_NANOS) {
            set(caller, caller.due);
        }
    }

    /**
     * Returns whether the backend is about to respond to a caller that has timed out. If so, grants the caller one
     * grace period.
     */
    boolean awaitsReplica(Caller<?> caller, long now) {
        boolean awaits =
                !caller.overdue && (caller.checking || (caller.fetch != null && caller.fetch.endsBy(caller.due)));
        if (awaits) {
            caller.overdue = true;
            set(caller, now + REPLICA_ANSWER_NANOS);
        }
        return awaits;
    }

    private void set(Caller<?> caller, long when) {
        caller.timeEnds = when;
        caller.timed = true;
        callers.add(caller);
        wakeAt(when);
    }

    void remove(Caller<?> caller) {
        if (caller.timed) {
            caller.timed = false;
            callers.remove(caller);
        }
    }

    /** Removes and returns the expired callers, earliest first, and schedules the timer for the next deadline. */
    List<Caller<?>> over(long now) {
        timerIsSet = null;
        var over = new ArrayList<Caller<?>>();
        while (!callers.isEmpty() && callers.first().timeEnds - now <= 0) {
            Caller<?> first = callers.first();
            remove(first);
            over.add(first);
        }
        if (!callers.isEmpty()) {
            wakeAt(Math.max(callers.first().timeEnds - now, SHORTEST_PAUSE_NANOS) + now);
        }
        return over;
    }

    private void wakeAt(long when) {
        if (timerIsSet == null || when - timerEnds < 0) {
            stop();
            timerEnds = when;
            timerIsSet = timer.schedule(timeIsUp, when - clock.getAsLong(), TimeUnit.NANOSECONDS);
        }
    }

    void stop() {
        if (timerIsSet != null) {
            timerIsSet.cancel(false);
            timerIsSet = null;
        }
    }
}
