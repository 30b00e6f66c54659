package io.raftqueue.internal.engine.net;

import io.raftqueue.internal.base.wire.ByteParts;
import org.jspecify.annotations.Nullable;

/** Carries frames to other nodes, by Raft address. Sending never blocks, and frames may be lost. Thread-safe. */
public interface PeerLinks {
    /**
     * Sends a frame.
     *
     * @param to the id of the target member; null for any node at this address
     * @param bulk whether it carries bulk data, behind which other frames should not wait
     * @throws IllegalArgumentException if the address is malformed
     */
    void send(String address, @Nullable String to, ByteParts frame, boolean bulk);

    /** Sends a small frame that must not overtake earlier ones of this method, or arrive without them. */
    default void sendInOrder(String address, @Nullable String to, ByteParts frame) {
        send(address, to, frame, false);
    }

    /** Sends the frame that each member gets every second. */
    void sendPresence(String address, @Nullable String to, ByteParts frame);

    /** Like {@link #send}, for a node that must not use up the resources of members. */
    void sendToNonMember(String address, ByteParts frame);

    /** See {@link PeerNetwork#formatLevel}. */
    int formatLevel(String address);

    /** See {@link PeerNetwork#connectionProblem}. */
    @Nullable
    String connectionProblem(String address);

    /** See {@link PeerNetwork#usesOtherTransport}. */
    boolean usesOtherTransport(String address);

    /** See {@link PeerNetwork#pollClaim}. */
    boolean pollClaim();

    /** See {@link PeerNetwork#plainConnections}. */
    int plainConnections();
}
