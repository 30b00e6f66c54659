package io.raftqueue.internal.node.worker;

import java.util.concurrent.TimeUnit;

/**
 * The part of {@link WorkerMachine} that decides when gathered acks are sent. With groups or without prefetching, it holds
 * them back for handlers that are about to finish, so that all share one round trip instead of taking turns with two.
 */
final class AckPacing {
    /** A backlog needs no ack to continue, so free handlers wait no longer for a slow one than sharing an fsync gains. */
    private static final long MAX_BACKLOG_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    private final Prefetch prefetch;
    private final RequestSizing sizing;
    private final Settlements<?> settlements;

    /** Until then, acks wait for the handlers. */
    private final Deadline ackHold = new Deadline();

    /** Until then, the next request waits too; see {@link RequestSizing#leasesBehindAcks}. */
    private final Deadline leaseHold = new Deadline();

    AckPacing(Prefetch prefetch, RequestSizing sizing, Settlements<?> settlements) {
        this.prefetch = prefetch;
        this.sizing = sizing;
        this.settlements = settlements;
    }

    /** @param full whether it had all the requested messages */
    void onResponse(boolean full, int concurrency, long now) {
        if (!full && sizing.leasesBehindAcks()) {
            leaseHold.setNoLaterThan(now + prefetch.roundTripNanos() / 2);
        } else if (full && concurrency > 1 && prefetch.isDisabled() && prefetch.isNetworkBound()) {
            leaseHold.setNoLaterThan(now + Math.min(MAX_BACKLOG_HOLD_NANOS, prefetch.roundTripNanos() / 2));
        }
    }

    /** @param expectsAcksSoon whether the worker is active, and has messages for handlers other than long jobs */
    void update(boolean expectsAcksSoon, long now) {
        if (!expectsAcksSoon || leaseHold.remaining(now) <= 0) {
            leaseHold.clear();
        }
    }

    boolean holdsRequests() {
        return leaseHold.isSet();
    }

    /**
     * Sends the gathered acks, unless they are held back.
     *
     * @param activeSlots the concurrency, or 0 unless the worker is active
     */
    void flush(boolean expectsAcks, int activeSlots, long now) {
        if (leaseHold.isSet() || (expectsAcks && awaitsMoreAcks(now))) {
            return;
        }
        ackHold.clear();
        settlements.flushPaced(sizing.isDrained() ? activeSlots / 2 : 0, now);
    }

    private boolean awaitsMoreAcks(long now) {
        if (!sizing.isDrained()
                || sizing.leasesBehindAcks() // they have waited for the lease hold
                || prefetch.isInRuns()
                || !prefetch.isNetworkBound()
                || !settlements.isAnyAckUrgent()) {
            return false;
        }
        ackHold.setNoLaterThan(now + prefetch.roundTripNanos() / 4);
        return ackHold.remaining(now) > 0;
    }

    /** Returns the time until acks or a request that are held back are due, or {@code Long.MAX_VALUE}. */
    long untilDue(long now) {
        if (leaseHold.isSet()) {
            return leaseHold.remaining(now);
        }
        return ackHold.isSet() && !settlements.isAnyInFlight() ? ackHold.remaining(now) : settlements.untilFlush(now);
    }
}
