package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.PeerConnections;
import io.raftqueue.internal.engine.net.PeerPort;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jgroups.Message;
import org.jgroups.annotations.MBean;
import org.jspecify.annotations.Nullable;

/**
 * The carrier above {@link PortTransport}. It addresses peers physically, so Raft waits for no view, and bypasses
 * retransmission and flow control, which Raft does itself. Messages cross the stack on the caller's thread,
 * except bulk data on a user's stack: encrypting a large batch on the Raft thread would delay heartbeats.
 */
@MBean(description = "Carries RaftQueue's messages to Raft addresses")
final class DirectCarrier extends Carrier {
    private final PortTransport transport;
    private final PeerConnections connections;
    private final PeerPort.Listener receiver;
    private final boolean shipped;
    private final Map<String, FrameSender> bulkSenders = new ConcurrentHashMap<>();

    DirectCarrier(PortTransport transport, PeerConnections connections, PeerPort.Listener receiver, boolean shipped) {
        this.transport = transport;
        this.connections = connections;
        this.receiver = receiver;
        this.shipped = shipped;
    }

    @Override
    public void send(String address, @Nullable String to, ByteParts frame, boolean bulk) {
        if (bulk && !shipped) {
            bulkSenders.values().removeIf(FrameSender::isIdle);
            bulkSenders
                    .computeIfAbsent(
                            address,
                            unused -> new FrameSender(
                                    address, queued -> sendNow(address, queued.to(), queued.payload(), true)))
                    .add(frame, to);
        } else {
            sendNow(address, to, frame, bulk);
        }
    }

    private void sendNow(String address, @Nullable String to, ByteParts frame, boolean bulk) {
        route(address, frame, encoded -> connections.send(address, to, encoded, bulk));
    }

    @Override
    public void stop() {
        bulkSenders.values().forEach(FrameSender::close);
    }

    @Override
    public void sendPresence(String address, @Nullable String to, ByteParts frame) {
        transport.memberAt(address, to);
        route(address, frame, encoded -> connections.sendPresence(address, to, encoded));
    }

    @Override
    public void sendToNonMember(String address, ByteParts frame) {
        route(address, frame, encoded -> connections.sendToNonMember(address, encoded));
    }

    private void route(String address, ByteParts frame, Consumer<ByteParts> route) {
        sendDown(new FrameMessage(new RaftPortAddress(address, route, null), frame)
                .setFlag(Message.Flag.OOB, Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC));
    }

    @Override
    void receive(Message message, ByteBuffer payload) {
        if (message.getDest() instanceof RaftPortAddress local && local.arrival != null) {
            receiver.onFrame(local.arrival.source(), payload, local.arrival.inline());
        }
    }

    @Override
    public int formatLevel(String address) {
        return connections.formatLevel(address);
    }

    @Override
    public @Nullable String connectionProblem(String address) {
        return connections.connectionProblem(address);
    }

    @Override
    public boolean usesOtherTransport(String address) {
        return connections.usesOtherTransport(address);
    }

    @Override
    public boolean pollClaim() {
        return connections.pollClaim();
    }

    @Override
    public int plainConnections() {
        return connections.plainConnections();
    }
}
