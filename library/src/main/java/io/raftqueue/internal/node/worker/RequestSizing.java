package io.raftqueue.internal.node.worker;

import io.raftqueue.internal.model.backend.ClientBackend;
import io.raftqueue.internal.model.command.DeliveryCommand;

/**
 * The part of {@link WorkerMachine} that divides the messages that it wants into requests, by what the last response
 * showed about the queue. Requests are few and large, because a log entry costs far more than a message.
 */
final class RequestSizing {
    /** The number of requests that a worker's capacity is divided into. */
    private static final int SHARES = 4;

    private enum Supply {
        UNKNOWN,
        BACKLOG,
        DRAINED
    }

    private final Prefetch prefetch;
    private final int batchSize;
    private Supply supply = Supply.UNKNOWN;
    private boolean blocksBacklog;

    RequestSizing(Prefetch prefetch, int batchSize) {
        this.prefetch = prefetch;
        this.batchSize = batchSize;
    }

    /**
     * @param full whether it had all the requested messages
     * @param blocksBacklog whether it had messages of groups, and a backlog waits behind groups
     */
    void onResponse(boolean full, boolean blocksBacklog) {
        this.supply = full ? Supply.BACKLOG : Supply.DRAINED;
        this.blocksBacklog = blocksBacklog;
    }

    /** Returns whether the last response had all the requested messages, so that the next request will probably not wait. */
    boolean hasBacklog() {
        return supply == Supply.BACKLOG;
    }

    /** Returns whether the last response had fewer, so that the next request will probably wait. */
    boolean isDrained() {
        return supply == Supply.DRAINED;
    }

    /**
     * Returns whether the next messages are those that the worker's own acks will unblock in a moment. One lease behind
     * the acks then shares their request and log entry. A lease that waits at the server would race with them.
     */
    boolean leasesBehindAcks() {
        return blocksBacklog && prefetch.isNetworkBound();
    }

    /** Returns whether a lease behind an ack will find what the ack unblocks. A single handler always leases there. */
    boolean expectsUnblocking(int concurrency) {
        return leasesBehindAcks() || (blocksBacklog && concurrency == 1);
    }

    /**
     * Returns how many messages to request now, or 0.
     *
     * @param wanted the number of messages that the worker can accept beyond those already requested
     * @param forSlots the same without prefetching
     * @param inFlight the number of unanswered requests
     */
    int next(int wanted, int forSlots, int window, int concurrency, int inFlight) {
        if (wanted <= 0) {
            return 0;
        }
        int share = Math.min(DeliveryCommand.MAX_DELIVERIES, (concurrency * batchSize + window) / SHARES);
        int size;
        if (isDrained() && leasesBehindAcks()) {
            size = inFlight == 0 ? wanted : 0;
        } else if (isDrained()
                && concurrency > 1
                && batchSize == 1
                && prefetch.roundTripNanos() >= ClientBackend.DISTANT_NANOS) {
            // While one response and its successor travel, another request is waiting at the server.
            int missing = SHARES - inFlight;
            size = missing <= 0 ? 0 : (wanted + missing - 1) / missing;
        } else if (inFlight == 0) {
            size = wanted >= Math.min(window / 2, share) ? wanted : 0;
        } else if (concurrency == 1 || inFlight >= 2 * SHARES) {
            size = 0; // responses may arrive out of order, which a single handler must not notice
        } else if (window > 0 && hasBacklog()) {
            size = wanted >= share ? wanted : 0;
        } else {
            size = batchSize == 1 && Math.min(wanted, forSlots) >= Math.max(1, concurrency / SHARES) ? wanted : 0;
        }
        return Math.min(size, DeliveryCommand.MAX_DELIVERIES);
    }
}
