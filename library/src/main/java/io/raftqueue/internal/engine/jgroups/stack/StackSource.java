package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.engine.net.PeerEndpoint;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.jgroups.stack.Protocol;
import org.jspecify.annotations.Nullable;

/** Where the channel of the JGroups transport comes from. */
public sealed interface StackSource permits StackXml, StackSource.Given, StackSource.InGroup {
    /** Returns the name of the JGroups group to connect to. */
    default String group() {
        return "raftqueue";
    }

    /**
     * Checks the stack without opening anything.
     *
     * @param tls whether the node has certificates
     * @throws IllegalStateException with the remedy, if a node cannot run on it
     */
    void check(boolean tls);

    /** Returns the channel, not yet connected. */
    JChannel open(String name, PeerEndpoint endpoint) throws Exception;

    /** Whether {@link #open} works again after its channel was closed. */
    default boolean isReusable() {
        return true;
    }

    /** Whether nodes find each other by the name of their group. */
    boolean usesGroup();

    /**
     * Returns the stack in this group.
     *
     * @param stack null if the user gave none
     * @param group null for the default
     */
    static @Nullable StackSource inGroup(@Nullable StackSource stack, @Nullable String group) {
        if (group == null) {
            return stack;
        }
        if (stack == null) {
            throw new IllegalStateException(
                    "the JGroups group " + group
                            + " needs your own JGroups stack: give jgroupsStack(..) or jgroupsChannel(..), or leave the group out");
        }
        return new InGroup(stack, group);
    }

    /** A stack with a group name of the user's. */
    record InGroup(StackSource stack, String group) implements StackSource {
        @Override
        public void check(boolean tls) {
            stack.check(tls);
            if (!usesGroup()) {
                throw new IllegalStateException("the JGroups group " + group + " would have no effect: "
                        + (stack instanceof Given
                                ? "a ForkChannel is in the group of its main channel; leave the group out, and give each cluster its own fork stack"
                                : "RaftPortTransport finds members by their Raft addresses; leave the group out"));
            }
        }

        @Override
        public JChannel open(String name, PeerEndpoint endpoint) throws Exception {
            return stack.open(name, endpoint);
        }

        @Override
        public boolean isReusable() {
            return stack.isReusable();
        }

        @Override
        public boolean usesGroup() {
            return stack.usesGroup();
        }
    }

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
            if (protocols.get(0) instanceof PortTransport) {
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

        @Override
        public boolean isReusable() {
            return false;
        }

        @Override
        public boolean usesGroup() {
            return !(channel instanceof ForkChannel);
        }
    }
}
