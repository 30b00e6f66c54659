package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.model.command.DeliveryCommand;

/**
 * The properties of a take or a lease that decide which message it gets next.
 *
 * @param trackedOnly whether to pass over the queue's range
 */
record DeliveryMode(Kind kind, boolean trackedOnly) {
    static final DeliveryMode TAKE = new DeliveryMode(Kind.TAKE, false);
    static final DeliveryMode LEASE = new DeliveryMode(Kind.LEASE, false);
    static final DeliveryMode TRACKED_LEASE = new DeliveryMode(Kind.LEASE, true);

    enum Kind {
        TAKE,
        LEASE,
        /** An SQS consumer fails a message by leaving it leased, so a lease need not occupy a handler. */
        SQS_RECEIVE
    }

    /** Only SQS asks for the time of the first delivery. */
    static DeliveryMode of(DeliveryCommand.Lease lease) {
        return new DeliveryMode(lease.epochMillis() > 0 ? Kind.SQS_RECEIVE : Kind.LEASE, lease.trackedOnly());
    }
}
