package io.raftqueue.internal.replica.runtime;

import io.raftqueue.internal.net.DuplicateProcesses;
import io.raftqueue.internal.net.DuplicateProcesses.Verdict;
import io.raftqueue.internal.net.PeerCodec;
import io.raftqueue.internal.net.PeerConnections;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerNetwork;
import io.raftqueue.internal.net.PeerPort;
import io.raftqueue.internal.replica.PeerInbox;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.tls.NodeTls;
import io.raftqueue.internal.tls.TlsConnection;
import io.raftqueue.internal.wire.ByteParts;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives a replica's messages: encodes its own, decodes those of others and hands them to the Raft thread.
 * It knows which process uses which connection, and so detects two processes on copies of one directory. Thread-safe.
 */
final class ReplicaNetwork implements PeerNetwork, PeerPort.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaNetwork.class);

    private final RaftThread thread;
    private final PeerConnections connections;
    /** The number of the process at the other end of each connection. */
    private final ConcurrentMap<HostPort, Long> processes = new ConcurrentHashMap<>();
    /** The member that each of these processes runs, so that its loss can be reported. */
    private final ConcurrentMap<Long, UUID> members = new ConcurrentHashMap<>();

    private final DuplicateProcesses duplicates = new DuplicateProcesses(server -> inbox().isPeer(server));
    /** A random id of this process. */
    private final long process = UUID.randomUUID().getLeastSignificantBits();

    private final @Nullable NodeTls tls;
    /** The verified identity of each inbound connection; empty without TLS. */
    private final ConcurrentMap<HostPort, TlsConnection> verified = new ConcurrentHashMap<>();

    private volatile @Nullable PeerInbox inbox;

    /**
     * Binds the port, but accepts no connections yet.
     *
     * @param advertised the address that the other members connect to
     * @param bind where to listen instead: {@code host:port}, or {@code :port} for every interface
     * @param tls this node's certificates; null to accept unauthenticated peers
     */
    ReplicaNetwork(RaftThread thread, HostPort advertised, @Nullable String bind, @Nullable NodeTls tls)
            throws IOException {
        this.thread = thread;
        this.tls = tls;
        HostPort listen = bind == null ? advertised : HostPort.parse("bindAddress", bind, HostPort.Use.BIND);
        boolean any = listen.host().isEmpty();
        HostPort at = any ? new HostPort("localhost", listen.port()) : listen;
        if (tls == null && (any || !isLoopback(at))) {
            LOG.warn(
                    "anyone who can reach raft address {} can read and change everything: give each node "
                            + "its certificate, by .tls(Tls.pem(path)) or -tls=FILE, or let only members reach this"
                            + " port",
                    any ? ":" + at.port() : at);
        }
        this.connections = new PeerConnections(at, any, process, tls, this);
        try {
            connections.listen();
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on raft address " + at + ": " + e.getMessage()
                            + "; choose another address, or stop what uses it",
                    e);
        }
    }

    private static boolean isLoopback(HostPort address) {
        InetAddress resolved = address.resolve().getAddress();
        return resolved != null && resolved.isLoopbackAddress();
    }

    /** Sets the receiver of all messages, before the connections are opened. */
    void deliverTo(PeerInbox receiver) {
        inbox = receiver;
    }

    PeerConnections connections() {
        return connections;
    }

    private PeerInbox inbox() {
        return Objects.requireNonNull(inbox, "no replica receives yet");
    }

    @Override
    public void send(String raftAddress, Envelope message) {
        UUID to = message.target();
        ByteParts frame = PeerCodec.encodeParts(message);
        String name = tls == null || to == null ? null : inbox().idOf(to);
        if (message.message() instanceof PeerMessage.Presence) {
            connections.sendPresence(raftAddress, name, frame);
        } else if (to == null || inbox().isPeer(to)) {
            connections.send(raftAddress, name, frame, message.message().isBulk());
        } else {
            connections.sendToNonMember(raftAddress, frame);
        }
    }

    @Override
    public int formatLevel(String raftAddress) {
        return connections.formatLevel(raftAddress);
    }

    @Override
    public @Nullable String connectionProblem(String raftAddress) {
        return connections.connectionProblem(raftAddress);
    }

    @Override
    public @Nullable NodeTls tls() {
        return tls;
    }

    @Override
    public int plainConnections() {
        return connections.plainConnections();
    }

    @Override
    public void onAuthenticated(HostPort source, TlsConnection connection) {
        verified.put(source, connection);
    }

    @Override
    public void onGreeting(HostPort source, long start) {
        processes.put(source, start);
    }

    @Override
    public void onFrame(HostPort source, ByteBuffer frame, boolean inline) {
        Envelope envelope = PeerCodec.decode(frame);
        TlsConnection peerTls = verified.get(source);
        if (peerTls != null) {
            checkSender(envelope, peerTls);
        }
        inbox().validate(envelope);
        Verdict verdict = classifySender(source, envelope.sender());
        if (verdict == Verdict.ACCEPT) {
            thread.executeForPeer(() -> inbox().receive(envelope), frame.remaining(), inline);
        } else if (verdict == Verdict.REJECT) {
            thread.executeForPeer(() -> inbox().rejectDuplicateProcess(envelope), frame.remaining(), false);
        }
    }

    /** Prevents impersonation of another member, by id or by incarnation. */
    private void checkSender(Envelope envelope, TlsConnection peerTls) {
        String known = inbox().idOf(envelope.sender());
        if (!peerTls.identifies(envelope.senderId()) || (known != null && !known.equals(envelope.senderId()))) {
            throw new IllegalArgumentException("it claims to be " + (known == null ? envelope.senderId() : known)
                    + ", and its certificate is for " + peerTls.peerNames() + ": give each node its own certificate");
        }
    }

    private Verdict classifySender(HostPort source, UUID sender) {
        Long from = processes.get(source);
        if (from == null) {
            return Verdict.IGNORE; // its connection has just closed
        }
        if (sender.equals(inbox().self())) {
            return from == process ? Verdict.IGNORE : Verdict.REJECT;
        }
        Verdict verdict = duplicates.onMessage(sender, from, thread.clock.nanoTime());
        if (verdict == Verdict.ACCEPT) {
            members.put(from, sender);
        }
        return verdict;
    }

    @Override
    public boolean isMember(HostPort source) {
        Long from = processes.get(source);
        return from != null && duplicates.isMemberProcess(from);
    }

    /** A member has two connections, and more while it replaces one: it is lost when its process has none left. */
    @Override
    public void onClosed(HostPort source) {
        verified.remove(source);
        Long from = processes.remove(source);
        if (from == null || processes.containsValue(from)) {
            return;
        }
        UUID peer = members.remove(from);
        if (peer != null && duplicates.onDisconnected(peer, from)) {
            LOG.debug("the connection from {} ended", peer);
            thread.execute(() -> inbox().peerLost(peer), () -> {});
        }
    }
}
