package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.Transport;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerPort;
import java.util.List;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.TP;
import org.jgroups.stack.DiagnosticsHandler;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.util.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * The direct transport: frames go straight to the node's {@link PeerConnections}. The channel only holds the Raft
 * protocols, as a {@code RaftHandle} requires, and opens and closes those connections.
 */
public final class DirectStack implements NodeStack {
    private final PeerConnections connections;
    private final JChannel channel;
    private volatile Runnable onDisconnect = () -> {};

    private DirectStack(String name, Address self, PeerConnections connections) throws Exception {
        this.connections = connections;
        this.channel = LoopbackWarning.suppressedIn(() -> new JChannel(new Bottom()))
                .setName(name)
                .addAddressGenerator(() -> self);
    }

    /**
     * Binds the node's Raft address.
     *
     * @param self the address of the channel
     */
    public static DirectStack open(String name, Address self, PeerEndpoint endpoint, PeerPort.Listener receiver)
            throws Exception {
        PeerConnections connections = endpoint.listen(Transport.DIRECT, receiver);
        try {
            return new DirectStack(name, self, connections);
        } catch (Exception e) {
            connections.close();
            throw e;
        }
    }

    @Override
    public JChannel channel() {
        return channel;
    }

    @Override
    public PeerLinks links() {
        return connections;
    }

    @Override
    public void add(List<Protocol> protocols) {
        channel.getProtocolStack().addProtocols(protocols);
    }

    @Override
    public List<Protocol> protocols() {
        List<Protocol> all = PeerStack.protocolsOf(channel);
        return all.subList(1, all.size());
    }

    @Override
    public boolean usesRaftPort() {
        return true;
    }

    @Override
    public void connect(Runnable onDisconnect) throws Exception {
        channel.connect("raftqueue");
        this.onDisconnect = onDisconnect;
    }

    @Override
    public void close() {
        channel.close();
        connections.close(); // a channel that never connected stops no protocol
    }

    /** A channel needs a {@code TP} at its bottom. No message crosses this one. */
    private final class Bottom extends TP {
        Bottom() {
            thread_pool.setMinThreads(0);
            setTimeServiceInterval(0); // it would wake a thread to cache a time that no protocol here reads
            setBundlerType("no-bundler");
            setThreadFactory(new DefaultThreadFactory("raftqueue-jgroups", true)); // daemon threads
        }

        @Override
        public DiagnosticsHandler createDiagnosticsHandler() {
            return super.createDiagnosticsHandler().setEnabled(false);
        }

        @Override
        protected void handleConnect() throws Exception {
            super.handleConnect();
            connections.open();
        }

        @Override
        protected void handleDisconnect() {
            connections.close();
            onDisconnect.run();
            super.handleDisconnect();
        }

        @Override
        public @Nullable Object down(Message message) {
            return null;
        }

        @Override
        public boolean supportsMulticasting() {
            return false;
        }

        @Override
        public void sendUnicast(PhysicalAddress dest, byte[] data, int offset, int length) {
            throw new UnsupportedOperationException("members exchange frames, not JGroups messages");
        }

        /** Abstract in JGroups 5.4, gone in 5.5. */
        @SuppressWarnings("MissingOverride")
        public String getInfo() {
            return "raft address " + connections.address();
        }

        @Override
        protected PhysicalAddress getPhysicalAddress() {
            return new IpAddress(connections.address().resolve());
        }

        @Override
        public boolean unicastDestMismatch(Address dest) {
            return false;
        }
    }
}
