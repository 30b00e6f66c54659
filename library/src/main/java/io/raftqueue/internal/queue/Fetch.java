package io.raftqueue.internal.queue;

import io.raftqueue.internal.command.DeliveryCommand;

/**
 * The properties of a take or a lease that decide which message it gets next.
 *
 * @param trackedOnly whether to pass over the queue's range
 */
record Fetch(Kind kind, boolean trackedOnly) {
    static final Fetch TAKE = new Fetch(Kind.TAKE, false);
    static final Fetch LEASE = new Fetch(Kind.LEASE, false);
    static final Fetch TRACKED_LEASE = new Fetch(Kind.LEASE, true);

    enum Kind {
        TAKE,
        LEASE,
        /** An SQS consumer fails a message by leaving it leased, so a lease need not occupy a handler. */
        SQS_RECEIVE
    }

    /** Only SQS asks for the time of the first delivery. */
    static Fetch of(DeliveryCommand.Lease lease) {
        return new Fetch(lease.epochMillis() > 0 ? Kind.SQS_RECEIVE : Kind.LEASE, lease.trackedOnly());
    }
}
