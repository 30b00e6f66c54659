package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.TlsConnection;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerPort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.TP;
import org.jspecify.annotations.Nullable;

/**
 * The TCP transport of the shipped stack: JGroups messages on a node's {@link PeerConnections}. In JGroups' {@code TCP},
 * a silent connection or a hanging connect delays other peers, host names are resolved once, and a message does not tell
 * with which certificate it arrived.
 *
 * <p>The stack's own protocols talk only to members of the Raft cluster.
 */
public abstract class PortTransport extends TP {
    /** The only subclass, which stacks name. */
    static final String XML_NAME = "io.raftqueue.internal.jgroups.stack.RaftPortTransport";

    /** The node sends to each of its members every second. */
    private static final long FORGET_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Contact(@Nullable String id, long at) {}

    private final Map<String, Contact> contacts = new ConcurrentHashMap<>();
    private volatile String advertised = "";
    private volatile @Nullable PeerConnections connections;

    protected PortTransport() {
        setBundlerType("no-bundler"); // the connections bundle frames
    }

    /** Binds the port, and returns the carrier for this transport. */
    Carrier listen(PeerEndpoint endpoint, PeerPort.Listener receiver, boolean shipped) throws IOException {
        advertised = endpoint.advertised().toString();
        PeerConnections bound = endpoint.listen(Transport.JGROUPS, new Inbound(receiver, shipped));
        connections = bound;
        bind_addr = endpoint.bind().resolve().getAddress();
        return new DirectCarrier(this, bound, receiver, shipped);
    }

    /** Records that the cluster has a member at this address, and tells the discovery protocol. */
    void memberAt(String address, @Nullable String memberId) {
        long now = System.nanoTime();
        contacts.values().removeIf(contact -> now - contact.at() >= FORGET_NANOS);
        if (contacts.put(address, new Contact(memberId, now)) == null) {
            TCPPING discovery = stack.findProtocol(TCPPING.class);
            if (discovery != null) {
                discovery.discoveryRequestReceived(null, memberId, new RaftPortAddress(address));
            }
        }
    }

    @Override
    public @Nullable Object down(Message message) {
        Address self = local_addr;
        if (self == null) {
            return null; // not connected
        }
        setSourceAddress(message);
        msg_stats.sent(message);
        Address to = message.getDest();
        if (to instanceof RaftPortAddress physical && physical.route != null) {
            physical.route.accept(MessageFrames.encode(message, null, true));
            return null;
        }
        ByteParts frame = MessageFrames.encode(message, to, false);
        for (Address member : to == null ? members : Set.of(to)) {
            if (!self.equals(member)) {
                sendToMember(member instanceof PhysicalAddress ? member : getPhysicalAddressFromCache(member), frame);
            }
        }
        if ((to == null || self.equals(to)) && !message.isFlagSet(Message.TransientFlag.DONT_LOOPBACK)) {
            msg_processing_policy.loopback(message.putHeader(id, header), message.isFlagSet(Message.Flag.OOB));
        }
        return null;
    }

    /** Drops the frame if the address is unknown. The periodic discovery finds it, and the sender retransmits. */
    private void sendToMember(@Nullable Address physical, ByteParts frame) {
        String address = String.valueOf(physical);
        Contact contact = contacts.get(address);
        if (contact != null && System.nanoTime() - contact.at() < FORGET_NANOS) {
            connections().send(address, contact.id(), frame, false);
        }
    }

    private PeerConnections connections() {
        return Objects.requireNonNull(connections, "only a RaftQueue node can connect this transport");
    }

    @Override
    protected void handleConnect() throws Exception {
        super.handleConnect();
        connections().open();
    }

    @Override
    public void stop() {
        closePort();
        super.stop();
    }

    @Override
    public void destroy() {
        closePort();
        super.destroy();
    }

    private void closePort() {
        PeerConnections bound = connections;
        if (bound != null) {
            bound.close();
        }
    }

    @Override
    public boolean supportsMulticasting() {
        return false;
    }

    @Override
    public void sendUnicast(PhysicalAddress to, byte[] data, int offset, int length) {
        throw new UnsupportedOperationException("this transport encodes messages itself, without a bundler");
    }

    /** Abstract in JGroups 5.4, gone in 5.5. */
    @SuppressWarnings("MissingOverride")
    public String getInfo() {
        return "raft address " + advertised;
    }

    @Override
    protected PhysicalAddress getPhysicalAddress() {
        return new RaftPortAddress(advertised);
    }

    /** Passes messages up the stack, and the events of connections straight to the node. */
    private final class Inbound implements PeerPort.Listener {
        private final PeerPort.Listener receiver;
        private final boolean shipped;

        Inbound(PeerPort.Listener receiver, boolean shipped) {
            this.receiver = receiver;
            this.shipped = shipped;
        }

        @Override
        public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
            if (MessageFrames.isCarried(frame)) {
                Message message = MessageFrames.decode(frame, shipped);
                message.setDest(new RaftPortAddress(advertised, null, new RaftPortAddress.Arrival(source, inline)));
                msg_stats.received(message);
                up_prot.up(message);
            } else if (receiver.isMember(source) && MessageFrames.isCompatible(frame)) {
                Message message = MessageFrames.decode(frame, shipped);
                if (!unicastDestMismatch(message.getDest())) {
                    msg_stats.received(message);
                    // On the thread pool, because these protocols may block.
                    msg_processing_policy.process(message.putHeader(id, header), message.isFlagSet(Message.Flag.OOB));
                }
            }
        }

        @Override
        public void onAuthenticated(HostPort source, TlsConnection connection) {
            receiver.onAuthenticated(source, connection);
        }

        @Override
        public void onGreeting(HostPort source, long processId) {
            receiver.onGreeting(source, processId);
        }

        @Override
        public boolean isMember(HostPort source) {
            return receiver.isMember(source);
        }

        @Override
        public void onClosed(HostPort source) {
            receiver.onClosed(source);
        }
    }
}
