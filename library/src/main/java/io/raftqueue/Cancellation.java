package io.raftqueue;

/**
 * The result of {@link RaftQueue#cancel(String)}.
 *
 * @param cancelledId the id of the ready or delayed message that was removed, or 0 if none had the name
 * @param leasedId the id of a message with the name that is leased and was therefore left alone, or 0. It is delivered
 *     again if its processing fails
 * @since 0.3.0
 */
public record Cancellation(long cancelledId, long leasedId) {
    /** Returns whether a message was removed. */
    public boolean cancelled() {
        return cancelledId != 0;
    }

    /** Returns whether a message with the name is being processed. */
    public boolean leased() {
        return leasedId != 0;
    }
}
