package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Where the network delivers the messages of other nodes. */
public interface PeerInbox {
    /** This node's incarnation. Thread-safe. */
    UUID self();

    /** Whether that node is a member, is becoming one, or is being removed. Thread-safe. */
    boolean isPeer(UUID server);

    /** The id of that member; null if it is not known. Thread-safe. */
    @Nullable
    String idOf(UUID server);

    /**
     * Checks what is too costly to check on the Raft thread. Thread-safe.
     *
     * @throws IllegalArgumentException if the message must not be passed to {@link #receive}
     */
    void validate(Envelope envelope);

    /** Called on the Raft thread. */
    void receive(Envelope envelope);

    /**
     * Rejects a message from a second process that uses the same data directory identity. Called on the Raft thread.
     */
    void rejectDuplicateProcess(Envelope envelope);

    /** Called on the Raft thread when the last connection from that node has closed. */
    void peerLost(UUID peer);
}
