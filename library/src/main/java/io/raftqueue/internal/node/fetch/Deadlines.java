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
 * How long the callers of one queue wait for a message, and after that for the cluster, with one timer for all of them.
 * Not
 * thread-safe.
 */
final class Deadlines {
    /** Limits how often the timer runs when many waits end one after the other. */
    private static final long SHORTEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Longer waits never end. */
    private static final long ENDLESS_NANOS = TimeUnit.DAYS.toNanos(3_650);

    /** How much longer to wait for the replica's answer: it knows best why a call failed. */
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

    /** @param timeIsUp runs without locks when a caller's time may be over, and must call {@link #over} */
    Deadlines(ScheduledExecutorService timer, LongSupplier clock, Runnable timeIsUp) {
        this.timer = timer;
        this.clock = clock;
        this.timeIsUp = timeIsUp;
    }

    /**
     * Starts a caller's wait for a message. Without a wait, and after it, the cluster has the caller's full timeout to
     * answer.
     */
    void begin(Caller<?> caller, long waitNanos, long now) {
        caller.waits = waitNanos > 0;
        caller.due = now + (caller.waits ? waitNanos : caller.timeoutNanos);
        if (waitNanos < ENDLESS_NANOS) {
            set(caller, caller.due);
        }
    }

    /**
     * Whether the replica will soon answer a caller whose time for the cluster is over. If so, gives the caller more
     * time, once.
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

    /** Removes and returns the callers whose time is over, the earliest first, and sets the timer for the next one. */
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
