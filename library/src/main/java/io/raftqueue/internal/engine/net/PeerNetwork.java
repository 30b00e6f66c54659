package io.raftqueue.internal.engine.net;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends messages to other nodes, over real connections or a simulated network in tests. */
public interface PeerNetwork {
    /** Sends a message to a Raft address. Never blocks; the message may be lost. */
    void send(String raftAddress, Envelope message);

    /**
     * Returns an address for each IP address of this host, as of the last lookup, and starts another lookup. Never
     * blocks. Returns the address itself while none is known.
     */
    default List<String> resolve(String raftAddress) {
        return List.of(raftAddress);
    }

    /** The highest level of commands that the member at this address can read; 0 if not known. */
    default int formatLevel(String raftAddress) {
        return CommandCodec.LEVEL;
    }

    /** The certificates of this node; null without TLS. */
    default @Nullable NodeTls tls() {
        return null;
    }

    /** Whether senders are authenticated. */
    default boolean authenticatesPeers() {
        NodeTls tls = tls();
        return tls != null && !tls.allowsPlaintext();
    }

    /** Returns the number of inbound plaintext connections. */
    default int plainConnections() {
        return 0;
    }

    /** Why messages to this address fail; null if they do not, or none was sent yet. */
    default @Nullable String connectionProblem(String raftAddress) {
        return null;
    }

    /** The transport of this node, and of every node that it can talk to. */
    default Transport transport() {
        return Transport.DIRECT;
    }

    /** Whether the last connection to this address reached a node of the other transport. */
    default boolean usesOtherTransport(String raftAddress) {
        return false;
    }

    /** Whether, since the last call, a cluster of the other transport has reported a member at this node's address. */
    default boolean pollClaim() {
        return false;
    }
}
