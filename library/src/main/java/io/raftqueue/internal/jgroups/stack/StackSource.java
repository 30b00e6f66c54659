package io.raftqueue.internal.jgroups.stack;

import io.raftqueue.internal.net.PeerEndpoint;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.jgroups.stack.Protocol;

/** Where the channel of the JGroups transport comes from. */
public sealed interface StackSource permits StackXml, StackSource.Given {
    /**
     * Checks the stack without opening anything.
     *
     * @param tls whether the node has certificates
     * @throws IllegalStateException with the remedy, if a node cannot run on it
     */
    void check(boolean tls);

    /** Returns the channel, not yet connected. */
    JChannel open(String name, PeerEndpoint endpoint) throws Exception;

    /** An application's channel. */
    record Given(JChannel channel) implements StackSource {
        @Override
        public void check(boolean tls) {
            if (channel.isClosed()) {
                throw new IllegalStateException("the JGroups channel is closed: create a new one for each start");
            }
            if (channel.isConnected() || channel.isConnecting()) {
                throw new IllegalStateException(
                        "the JGroups channel is already connected: let the node connect it, or pass an unconnected ForkChannel of it");
            }
            List<Protocol> protocols = PeerStack.protocolsOf(channel);
            if (channel instanceof ForkChannel && !PeerStack.mainOf(channel).isConnected()) {
                throw new IllegalStateException(
                        "the main channel of the ForkChannel is not connected: connect it first");
            }
            if (protocols.get(0) instanceof RaftPortTransport) {
                throw new IllegalStateException(
                        "the node must create RaftPortTransport itself: pass the XML to jgroupsStack(..) instead of a channel");
            }
            StackRules.checkProtocols(
                    protocols.stream().<Class<?>>map(Protocol::getClass).toList(), tls);
        }

        @Override
        public JChannel open(String name, PeerEndpoint endpoint) {
            return channel;
        }
    }
}
