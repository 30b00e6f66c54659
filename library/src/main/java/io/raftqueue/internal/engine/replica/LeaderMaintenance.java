package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand.PassTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the leader's maintenance of messages. Leases and delays expire with the first log entry after their deadline; if
 * there is no such entry, the leader appends one.
 *
 * <p>Owned by the Raft thread.
 */
final class LeaderMaintenance {
    /** Leases and delays that expire within this interval share one entry. */
    private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /**
     * The longest that reads wait for expirations that fell due without a leader: there may be many, or the disk may be
     * full.
     */
    private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final CurrentState state;
    private final ClusterWallClock wallClock;
    private final OwnCommand expiring;
    private final HeapCapacity heap;
    private final OwnCommand reclaiming;
    private final LogCleaner cleaner;
    private final DeadLetterMover deadLetters;
    private final RedriveDriver redrives;
    private long expiredAt;

    private long movedTo = -1;
    private long movedAt;

    LeaderMaintenance(
            CurrentState state,
            ClusterWallClock wallClock,
            OwnCommand expiring,
            HeapCapacity heap,
            OwnCommand reclaiming,
            LogCleaner cleaner,
            DeadLetterMover deadLetters,
            RedriveDriver redrives) {
        this.state = state;
        this.wallClock = wallClock;
        this.expiring = expiring;
        this.heap = heap;
        this.reclaiming = reclaiming;
        this.cleaner = cleaner;
        this.deadLetters = deadLetters;
        this.redrives = redrives;
    }

    /** Called when a leader's first entry has advanced the clock by the time that passed without a leader. */
    void onWallClockAdvanced(long now) {
        movedTo = state.get().time();
        movedAt = now;
    }

    /** Whether expirations that were due at that point are still pending, so that a read would be stale. */
    boolean isCatchingUp(long now) {
        return movedTo >= 0 && now - movedAt < CATCH_UP_NANOS && state.get().findDueQueue(movedTo) != null;
    }

    void tick(long now) {
        if (!state.isReadyToLead()) {
            return;
        }
        // One entry expires a limited number of messages; the next entry follows immediately.
        // A rate limit cannot wait for the interval either, or its queue would stay below the rate.
        boolean more = findDueQueue(state.get().time()) != null || state.get().awaitsRefill(wallClock.millis());
        if (expiring.isDone() && (more || now - expiredAt >= EXPIRY_INTERVAL_NANOS)) {
            expiredAt = now;
            String queue = findDueQueue(wallClock.millis());
            if (queue != null) {
                expiring.submit(new PassTime(queue), now);
            }
        }
        Command reclaim = reclaiming.isDone() ? heap.reclaimingCommand() : null;
        if (reclaim != null) {
            reclaiming.submit(reclaim, now);
        }
        deadLetters.tick(now);
        redrives.tick(now);
        cleaner.tick(now);
    }

    /** Whether an expiration, a refill of a rate limit or a step of a redrive is due within this time, or rewrites continue. */
    boolean isDueWithin(long nanos) {
        long time = wallClock.millis() + TimeUnit.NANOSECONDS.toMillis(nanos);
        return state.isReadyToLead()
                && (findDueQueue(time) != null || state.get().hasDueRedrive(time) || cleaner.isCleaning());
    }

    private @Nullable String findDueQueue(long time) {
        String queue = state.get().findDueQueue(time);
        if (queue == null) {
            queue = state.get().findQueueWithExpiredKeys(time);
        }
        return queue == null && heap.needsExpiryOfRecords(time) ? "any" : queue;
    }
}
