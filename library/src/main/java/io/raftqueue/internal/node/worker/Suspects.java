package io.raftqueue.internal.node.worker;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The part of {@link WorkerMachine} that keeps a message that crashes its process from dead-lettering others. A crash
 * costs every message that the process holds a delivery. A message is a suspect if its lease has expired twice in a row, or
 * once before its last attempt.
 *
 * <p>Suspects run in rounds, and only the worker in the {@link Quarantine} has one. A round holds fewer suspects with each
 * further expiry, and a last attempt alone. Suspects that arrive during a round, at any worker, are deferred: they are
 * released with a delay, so that the messages behind them go on.
 *
 * @param <M> the message type
 */
final class Suspects<M extends HeldMessage> {
    /** The leases of a crashed process expire together, so the other workers need this long to defer their suspects. */
    static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long MIN_DEFERRAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int UNLIMITED = Integer.MAX_VALUE;

    private final Quarantine quarantine;
    private final InvocationBuffer<M> buffer;
    private final HandlerTasks<M> tasks;
    private final Settlements<M> settlements;

    /** The size of the round that the last response began. */
    private int limit = UNLIMITED;

    private int maxDeliveries;

    /** One lease after the last round began. */
    private final Deadline roundWait = new Deadline();

    private final Deadline grace = new Deadline();

    /** When the first suspect since the last round was deferred. */
    private final Deadline firstDeferral = new Deadline();

    Suspects(Quarantine quarantine, InvocationBuffer<M> buffer, HandlerTasks<M> tasks, Settlements<M> settlements) {
        this.quarantine = quarantine;
        this.buffer = buffer;
        this.tasks = tasks;
        this.settlements = settlements;
    }

    private boolean isSuspect(M message) {
        return message.expirations() > (message.isLastAttempt(maxDeliveries) ? 0 : 1);
    }

    /** Returns whether the last response began a round. */
    boolean areLimited() {
        return limit != UNLIMITED;
    }

    int limit() {
        return limit;
    }

    /**
     * Returns how many of the first messages of a response the worker may keep. If it has suspects, a round begins unless the
     * process has one.
     *
     * @param capacity the number of messages that the worker's handlers can run at once
     */
    int admit(List<M> messages, int capacity, int deliveryLimit, long now) {
        maxDeliveries = deliveryLimit;
        limit = UNLIMITED;
        int admitted = 0;
        for (int i = 0; i < messages.size(); i++) {
            M message = messages.get(i);
            if (isSuspect(message)) {
                if (admitted == 0 && !tryBeginRound(message.leaseNanos(), now)) {
                    return i;
                }
                limit = Math.min(limit, limitFor(message, capacity));
                if (++admitted > limit) {
                    return i;
                }
            }
        }
        return messages.size();
    }

    private boolean tryBeginRound(long leaseNanos, long now) {
        if (!quarantine.tryEnter(this)) {
            return false;
        }
        roundWait.expire(now);
        if (!roundWait.isSet()) {
            grace.setNoLaterThan(now + GRACE_NANOS);
        }
        roundWait.clear();
        roundWait.setNoLaterThan(now + leaseNanos);
        firstDeferral.clear();
        return true;
    }

    /** Each expiry after the first leaves a quarter. */
    private int limitFor(M suspect, int capacity) {
        int repeats = Math.min(suspect.expirations() - 1, Integer.SIZE / 2 - 1);
        return suspect.isLastAttempt(maxDeliveries) ? 1 : Math.max(1, capacity >> (2 * repeats));
    }

    /**
     * Defers the suspects among the messages that were not admitted, and returns the others. The delay doubles, up to one lease,
     * so that many suspects leave room for other messages.
     */
    List<M> defer(List<M> refused, long now) {
        firstDeferral.setNoLaterThan(now);
        long delay = Math.min(-firstDeferral.remaining(now), refused.get(0).leaseNanos());
        settlements.defer(refused.stream().filter(this::isSuspect).toList(), Math.max(MIN_DEFERRAL_NANOS, delay), now);
        return refused.stream().filter(message -> !isSuspect(message)).toList();
    }

    /** Returns whether no handler may start yet. */
    boolean holdsHandlers() {
        return grace.isSet();
    }

    /**
     * Returns whether the worker waits for its round before it leases again, because the next messages are probably suspects.
     * A slow handler idles the free slots for one lease at most.
     */
    boolean holdsRequests(boolean hasFreeSlot, long now) {
        return quarantine.isOccupiedBy(this) && (!hasFreeSlot || roundWait.remaining(now) > 0);
    }

    /** Ends the round when its suspects are settled, or left to expire. */
    void update(long now) {
        grace.expire(now);
        if (quarantine.isOccupiedBy(this) && !isAnyHeld()) {
            leaveQuarantine();
        }
    }

    private boolean isAnyHeld() {
        for (Task<M> task : tasks.running()) {
            if (task.invocation().isExtended() && hasSuspect(task.invocation())) {
                return true;
            }
        }
        for (Invocation<M> invocation : buffer) {
            if (hasSuspect(invocation)) {
                return true;
            }
        }
        return settlements.anyMatch(this::isSuspect);
    }

    private boolean hasSuspect(Invocation<M> invocation) {
        return invocation.messages.stream().anyMatch(this::isSuspect);
    }

    long untilDue(long now) {
        return grace.remaining(now);
    }

    void leaveQuarantine() {
        quarantine.leave(this);
    }
}
