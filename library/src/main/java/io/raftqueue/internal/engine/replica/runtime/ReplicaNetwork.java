package io.raftqueue.internal.engine.replica.runtime;

import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.tls.NodeTls;
import io.raftqueue.internal.base.tls.TlsConnection;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.DuplicateProcesses;
import io.raftqueue.internal.engine.net.DuplicateProcesses.Verdict;
import io.raftqueue.internal.engine.net.NameLookup;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerLinks;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerNetwork;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.engine.replica.PeerInbox;
import java.nio.ByteBuffer;
import java.util.List;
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
    private final Transport transport;
    /** The number of the process at the other end of each connection. */
    private final ConcurrentMap<HostPort, Long> processes = new ConcurrentHashMap<>();
    /** The member that each of these processes runs, so that its loss can be reported. */
    private final ConcurrentMap<Long, UUID> members = new ConcurrentHashMap<>();

    private final DuplicateProcesses duplicates = new DuplicateProcesses(server -> inbox().isPeer(server));
    /** A random id of this process. */
    private final long process;

    private final @Nullable NodeTls tls;
    /** The verified identity of each inbound connection; empty without TLS. */
    private final ConcurrentMap<HostPort, TlsConnection> verified = new ConcurrentHashMap<>();

    /** The lookups by Raft address. None is removed, because a node resolves only the address through which it joins. */
    private final ConcurrentMap<String, NameLookup> lookups = new ConcurrentHashMap<>();

    private volatile boolean resolvesNames;

    private volatile @Nullable PeerInbox inbox;

    private volatile @Nullable PeerLinks links;

    ReplicaNetwork(RaftThread thread, Transport transport, PeerEndpoint endpoint) {
        this.thread = thread;
        this.transport = transport;
        this.process = endpoint.processId();
        this.tls = endpoint.tls();
    }

    /** Sets what carries the messages, before the first is sent. */
    void sendThrough(PeerLinks carrier) {
        links = carrier;
    }

    /** Enables {@link #resolve}. On an application's own transport, a Raft address is only a label. */
    void resolveNames() {
        resolvesNames = true;
    }

    /** Sets the receiver of all messages, before the connections are opened. */
    void deliverTo(PeerInbox receiver) {
        inbox = receiver;
    }

    private PeerLinks links() {
        return Objects.requireNonNull(links, "nothing carries messages yet");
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
            links().sendPresence(raftAddress, name, frame);
        } else if (to != null && !inbox().isPeer(to)) {
            links().sendToNonMember(raftAddress, frame);
        } else if (message.message().isPartOfVote()) {
            links().sendInOrder(raftAddress, name, frame);
        } else {
            links().send(raftAddress, name, frame, message.message().isBulk());
        }
    }

    @Override
    public List<String> resolve(String raftAddress) {
        return resolvesNames
                ? lookups.computeIfAbsent(raftAddress, NameLookup::new).poll()
                : List.of(raftAddress);
    }

    @Override
    public int formatLevel(String raftAddress) {
        return links().formatLevel(raftAddress);
    }

    @Override
    public @Nullable String connectionProblem(String raftAddress) {
        return links().connectionProblem(raftAddress);
    }

    @Override
    public Transport transport() {
        return transport;
    }

    @Override
    public boolean usesOtherTransport(String raftAddress) {
        return links().usesOtherTransport(raftAddress);
    }

    @Override
    public boolean pollClaim() {
        return links().pollClaim();
    }

    @Override
    public @Nullable NodeTls tls() {
        return tls;
    }

    @Override
    public int plainConnections() {
        return links().plainConnections();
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
