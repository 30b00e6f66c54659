package io.raftqueue;

/** The state of a message in its queue. */
public enum MessageState {
    /** Available to the next lease, poll or take. */
    READY,
    /** Leased by a consumer, and invisible to others until the lease expires. */
    LEASED,
    /** Waiting for a delivery delay or a retry backoff to elapse. */
    DELAYED,
    /**
     * Dead-lettered because it exceeded the delivery limit, was rejected or expired. See
     * {@link RaftQueue#deadLetters()}.
     */
    DEAD
}
