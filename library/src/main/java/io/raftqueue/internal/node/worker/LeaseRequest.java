package io.raftqueue.internal.node.worker;

/** A request for messages, from the decision to make it until its outcome is reported. */
final class LeaseRequest {
    enum State {
        /** Its messages will be handled. */
        WANTED,
        /** Its messages will be released. A response is expected soon, so it is not cancelled yet. */
        UNWANTED,
        /** Its messages will be released if they arrive despite the cancellation. */
        CANCELLED
    }

    final int max;

    /** How long it waits for a message, or {@code Long.MAX_VALUE}. */
    final long waitNanos;

    /** Whether it asks for more than the free handlers can start. */
    final boolean prefetches;

    /** The maximum number of messages of one group: the share of one handler, so that the others get work too. */
    final int runLength;

    /** Whether the worker has a single handler. */
    final boolean sequential;

    /** Whether acks in flight will probably have unblocked messages by the time it is applied. */
    boolean followsAcks;

    final long requestedAt;

    State state = State.WANTED;

    LeaseRequest(int max, long waitNanos, boolean prefetches, int runLength, boolean sequential, long requestedAt) {
        this.runLength = runLength;
        this.sequential = sequential;
        this.max = max;
        this.waitNanos = waitNanos;
        this.prefetches = prefetches;
        this.requestedAt = requestedAt;
    }
}
