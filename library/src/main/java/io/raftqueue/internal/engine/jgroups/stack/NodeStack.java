package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.engine.net.PeerLinks;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.stack.Protocol;

/** A node's transport, as a JGroups channel that holds its Raft protocols. */
public sealed interface NodeStack extends AutoCloseable permits DirectStack, PeerStack {
    JChannel channel();

    /** Returns what carries the node's frames. */
    PeerLinks links();

    /** Adds protocols to the top of the stack, the lowest first. */
    void add(List<Protocol> protocols) throws Exception;

    /** Returns the protocols that the node's messages cross, the lowest first. */
    List<Protocol> protocols();

    /** Whether the node listens on its Raft address itself, so that its certificates can protect the port. */
    boolean usesRaftPort();

    /**
     * Connects the channel. Nothing is received before that.
     *
     * @param onDisconnect runs when the channel disconnects, whoever closes it; it must be safe to repeat
     */
    void connect(Runnable onDisconnect) throws Exception;

    @Override
    void close();
}
