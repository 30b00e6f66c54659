package io.raftqueue;

/**
 * The result of {@link RaftQueue#cancel(long)}.
 *
 * @since 0.6.0
 */
public enum CancelResult {
    /** The message was ready or delayed, and has been removed. */
    REMOVED,
    /** The message is leased. It is never delivered again, but its current handler may still finish it. */
    MARKED,
    /** The queue has no such message: it has ended, also by an earlier cancellation, or it was never sent. */
    GONE,
    /** The message is a dead letter, and stays one. */
    DEAD
}
