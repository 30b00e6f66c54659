package io.raftqueue.internal.engine.consensus;

import org.jspecify.annotations.Nullable;

/**
 * The outgoing transport. It may lose, duplicate and reorder messages, but must not block or call {@link Consensus}.
 */
public interface RaftOutbox {
    /**
     * Sends a message.
     *
     * @param envelope addressed to {@code envelope.to()}
     * @param member the recipient in the newest configuration; null for a non-member, in which case the response goes
     *     to the address its last message came from
     */
    void send(Envelope envelope, @Nullable Member member);
}
