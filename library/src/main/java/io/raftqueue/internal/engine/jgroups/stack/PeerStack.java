package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerPort;
import java.io.IOException;
import java.net.BindException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jgroups.ChannelListener;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;

/** A JGroups channel with a {@link Carrier} on top of its stack, and the Raft protocols above that. */
public final class PeerStack implements NodeStack {
    private final JChannel channel;
    private final JChannel main;
    private final Carrier carrier;
    private final String group;

    /** The protocols added to a fork stack, from the top down. It starts and stops only those it was created with. */
    private final Deque<Protocol> forked = new ArrayDeque<>();

    private volatile Runnable onDisconnect = () -> {};

    /** No event reaches a fork stack when its main channel disconnects. */
    private final ChannelListener mainListener = new ChannelListener() {
        @Override
        public void channelDisconnected(JChannel disconnected) {
            onDisconnect.run();
        }
    };

    private volatile boolean forkDisconnected;

    /** Tells the node's own fork channel from the others on its fork stack. */
    private final ChannelListener forkListener = new ChannelListener() {
        @Override
        public void channelDisconnected(JChannel disconnected) {
            forkDisconnected = true;
            onDisconnect.run();
            carrier.leave();
        }
    };

    private PeerStack(JChannel channel, Carrier carrier, String group) {
        this.channel = channel;
        this.main = mainOf(channel);
        this.carrier = carrier;
        this.group = group;
    }

    /** Creates the channel of a checked source. Nothing is received before {@link #connect}. */
    public static PeerStack open(StackSource source, String name, PeerEndpoint endpoint, PeerPort.Listener receiver)
            throws Exception {
        JChannel channel = source.open(name, endpoint);
        try {
            List<Protocol> protocols = protocolsOf(channel);
            StackRules.checkSettings(protocols);
            Carrier carrier = protocols.get(0) instanceof PortTransport transport
                    ? transport.listen(endpoint, receiver, source.equals(StackXml.SHIPPED))
                    : new ViewCarrier(endpoint, receiver);
            var stack = new PeerStack(channel, carrier, source.group());
            stack.add(List.of(carrier));
            return stack;
        } catch (Exception e) {
            channel.close();
            throw e;
        }
    }

    /** Returns the protocols that a message of this channel crosses, from the transport up. */
    static List<Protocol> protocolsOf(JChannel channel) {
        List<Protocol> protocols = new ArrayList<>();
        for (Protocol protocol = topOf(channel); protocol != null; protocol = protocol.getDownProtocol()) {
            protocols.add(0, protocol);
        }
        return protocols;
    }

    /** Returns the main channel of a fork channel, and any other channel itself. */
    static JChannel mainOf(JChannel channel) {
        return protocolsOf(channel).get(0).getProtocolStack().getChannel();
    }

    private static Protocol topOf(JChannel channel) {
        ProtocolStack stack = channel.getProtocolStack();
        return channel instanceof ForkChannel ? stack.getDownProtocol() : stack.getTopProtocol();
    }

    @Override
    public synchronized void add(List<Protocol> protocols) throws Exception {
        for (Protocol protocol : protocols) {
            Protocol below = topOf(channel);
            protocol.setProtocolStack(channel.getProtocolStack());
            protocol.setDownProtocol(below);
            setTop(protocol);
            below.setUpProtocol(protocol);
            if (channel instanceof ForkChannel) {
                forked.push(protocol);
            }
        }
        for (Protocol protocol : protocols) {
            protocol.init();
        }
    }

    private void setTop(Protocol protocol) {
        ProtocolStack stack = channel.getProtocolStack();
        protocol.setUpProtocol(stack);
        stack.topProtocol(protocol);
        stack.setDownProtocol(protocol);
    }

    @Override
    public List<Protocol> protocols() {
        return protocolsOf(channel);
    }

    @Override
    public JChannel channel() {
        return channel;
    }

    @Override
    public boolean usesRaftPort() {
        return carrier instanceof DirectCarrier;
    }

    @Override
    public PeerLinks links() {
        return carrier;
    }

    @Override
    public synchronized void connect(Runnable onDisconnect) throws Exception {
        for (Iterator<Protocol> upward = forked.descendingIterator(); upward.hasNext(); ) {
            upward.next().start();
        }
        try {
            channel.connect(group);
        } catch (BindException e) {
            throw new IOException(
                    "the JGroups stack cannot listen (" + e.getMessage()
                            + "): choose another Raft address or bind_port, or stop what uses it",
                    e);
        }
        this.onDisconnect = onDisconnect;
        carrier.onDisconnect(onDisconnect);
        main.addChannelListener(mainListener);
        if (channel instanceof ForkChannel) {
            channel.addChannelListener(forkListener);
        }
    }

    @Override
    public synchronized void close() {
        main.removeChannelListener(mainListener);
        if (!forkDisconnected) { // two threads that close one fork channel destroy the stack under the others
            channel.close();
        }
        channel.removeChannelListener(forkListener);
        while (!forked.isEmpty()) {
            Protocol protocol = forked.pop();
            protocol.stop();
            protocol.destroy();
            setTop(protocol.getDownProtocol());
        }
    }
}
