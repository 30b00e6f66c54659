package io.raftqueue.internal.consensus;

import org.jspecify.annotations.Nullable;

/** Sends messages. It may lose, repeat and reorder them, but must not block or call {@link Consensus}. */
public interface RaftOutbox {
    /**
     * Sends a message.
     *
     * @param envelope for the server {@code envelope.to()}
     * @param member the receiver in the newest configuration; null if it is no member, and the answer goes to the
     *     address of its last message
     */
    void send(Envelope envelope, @Nullable Member member);
}
