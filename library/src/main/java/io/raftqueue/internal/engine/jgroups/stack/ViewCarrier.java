package io.raftqueue.internal.engine.jgroups.stack;

import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.base.wire.ByteParts;
import io.raftqueue.internal.engine.net.PeerCodec;
import io.raftqueue.internal.engine.net.PeerEndpoint;
import io.raftqueue.internal.engine.net.PeerPort;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.CommandCodec;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.annotations.MBean;
import org.jgroups.fork.ForkProtocolStack;
import org.jgroups.protocols.FORK;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The carrier on an application's own transport. Nodes announce their Raft addresses to the members of the view,
 * and {@link AddressClaims} decides which one holds each.
 *
 * <p>Any call into the stack may block, so each member has its own sending threads. Bulk frames are ordinary unicasts,
 * because they need order, flow control and all their fragments. So are those of {@link #sendInOrder}. Everything else
 * is small and is repeated if it is lost, so it bypasses retransmission, flow control and the application's messages.
 * Nothing is sent to a node that has stopped answering, because the stack would keep it all for retransmission.
 * Thread-safe.
 */
@MBean(description = "Carries RaftQueue's messages to members of the view")
final class ViewCarrier extends Carrier {
    private static final Logger LOG = LoggerFactory.getLogger(ViewCarrier.class);
    private static final long PING_MILLIS = 500;

    /** Members of the view that run no node may log each ping, so they get few. */
    private static final int PINGS_PER_SEARCH = 10;

    /** A {@link Announcement#GOODBYE} may be lost, and on a fork channel no view follows it. */
    private static final int PINGS_UNTIL_FORGOTTEN = 120;

    private static final long GOODBYE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Each unordered frame has a thread of the stack's pool, which a busy node must not use up. */
    private static final int MAX_UNORDERED_RECEIVERS = 16;

    private static final Message.Flag[] URGENT = {Message.Flag.OOB, Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC};

    private static final ByteParts FRAME = ByteParts.of(new byte[] {Announcement.FRAME});

    private final PeerEndpoint endpoint;
    private final PeerPort.Listener receiver;
    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);

    /** Changed only while it is locked. */
    private final Map<Address, Peer> peers = new ConcurrentHashMap<>();

    /** The senders of urgent messages to the other members of the view. Changed only while {@link #peers} is locked. */
    private final Map<Address, FrameSender> members = new ConcurrentHashMap<>();

    private final AddressClaims<Peer> claims;
    private final AtomicBoolean refusalLogged = new AtomicBoolean();
    private final LimitedWarnings duplicateWarnings = new LimitedWarnings(1, LOG::warn);
    private final Semaphore unorderedReceivers = new Semaphore(MAX_UNORDERED_RECEIVERS);
    private final ScheduledThreadPoolExecutor pings;

    /** Whether a frame had no receiver since the last search. */
    private volatile boolean missing;

    /** Counts from the last view. Confined to the thread of {@link #pings}. */
    private long ticks;

    /** Confined to the thread of {@link #pings}. */
    private final StaleConnections staleConnections = new StaleConnections(PING_MILLIS);

    /** A node in the view. */
    private final class Peer {
        final Announcement node;

        /** Stands for a connection from that node. */
        final HostPort source;

        final FrameSender control;
        final FrameSender bulk;

        Peer(Address member, Announcement node, FrameSender control) {
            this.node = node;
            this.source = new HostPort("process-" + Long.toHexString(node.processId()), 1);
            this.control = control;
            this.bulk = new FrameSender(node.raftAddress(), frame -> unicast(member, frame.payload()));
        }
    }

    ViewCarrier(PeerEndpoint endpoint, PeerPort.Listener receiver) {
        this.endpoint = endpoint;
        this.receiver = receiver;
        this.claims = new AddressClaims<>(endpoint.advertised().toString());
        this.pings = new ScheduledThreadPoolExecutor(
                1,
                DaemonThreads.named("raftqueue-pings-" + endpoint.advertised()),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public void start() {
        var unused = pings.scheduleWithFixedDelay(
                DaemonThreads.repeatable(this::tick), PING_MILLIS, PING_MILLIS, TimeUnit.MILLISECONDS);
    }

    @Override
    public void stop() {
        pings.shutdown();
        onView(List.of());
    }

    private void tick() {
        String duplicate = claims.onPing();
        if (duplicate != null) {
            duplicateWarnings.add(describeDuplicate(duplicate), System.nanoTime());
        }
        synchronized (peers) {
            peers.forEach((member, peer) -> {
                if (claims.unanswered(peer) > PINGS_UNTIL_FORGOTTEN) {
                    forget(member);
                }
            });
        }
        peers.keySet().forEach(member -> announce(member, Announcement.PING));
        // The first pings of a view are lost if the receiver does not have that view, or its encryption key, yet.
        if (++ticks == 1 || ticks == 3 || (ticks % PINGS_PER_SEARCH == 0 && missing)) {
            missing = false;
            search();
        }
        staleConnections.tick(getTransport());
    }

    private void search() {
        for (Address member : members.keySet()) {
            if (!peers.containsKey(member)) {
                announce(member, Announcement.PING);
            }
        }
    }

    private void unicast(Address member, ByteParts payload, Message.Flag... flags) {
        Message message = new BytesMessage(member, payload.join()).setFlag(flags);
        if (stack instanceof ForkProtocolStack) {
            // A fork stack that has no carrier yet throws unless the message names a channel.
            message.putHeader(FORK.ID, new FORK.ForkHeader(null, "raftqueue-carrier"));
        }
        sendDown(message);
    }

    private void announce(Address member, int kind) {
        FrameSender sender = members.get(member);
        if (sender != null) {
            sender.add(announcement(kind), null);
        }
    }

    private ByteParts announcement(int kind) {
        return new Announcement(
                        kind,
                        endpoint.processId(),
                        claims.refusedFor() == null ? CommandCodec.LEVEL : Announcement.REFUSED,
                        endpoint.advertised().toString())
                .encode();
    }

    @Override
    public @Nullable Object up(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            onView(event.<View>getArg().getMembers());
        }
        return up_prot.up(event);
    }

    @Override
    public @Nullable Object down(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) { // how a fork channel passes on its first view
            onView(event.<View>getArg().getMembers());
        }
        return super.down(event);
    }

    @Override
    void leave() {
        List<Address> nodes = List.copyOf(peers.keySet());
        stop();
        var sent = new CountDownLatch(nodes.size());
        ThreadFactory threads = DaemonThreads.named("raftqueue-goodbye-" + endpoint.advertised());
        nodes.forEach(
                member -> threads.newThread(() -> sayGoodbye(member, sent)).start());
        try {
            if (!sent.await(GOODBYE_NANOS, TimeUnit.NANOSECONDS)) {
                LOG.debug("the JGroups stack blocks: {} members notice later that this node left", sent.getCount());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sayGoodbye(Address member, CountDownLatch sent) {
        try {
            unicast(member, announcement(Announcement.GOODBYE), URGENT);
        } catch (RuntimeException e) {
            warnings.add("the JGroups stack failed to send to " + member + ": " + e, System.nanoTime());
        } finally {
            sent.countDown();
        }
    }

    private void onView(List<Address> view) {
        synchronized (peers) {
            Set<Address> others = new HashSet<>(pings.isShutdown() ? List.of() : view);
            others.remove(getTransport().getAddress());
            members.forEach((member, sender) -> {
                if (!others.contains(member)) {
                    members.remove(member);
                    sender.close();
                    forget(member);
                }
            });
            for (Address member : others) {
                members.computeIfAbsent(
                        member,
                        unused ->
                                new FrameSender(member.toString(), frame -> unicast(member, frame.payload(), URGENT)));
            }
        }
        pings.execute(() -> {
            ticks = 0;
            search();
        });
    }

    private void forget(Address member) {
        Peer peer = peers.remove(member);
        if (peer != null) {
            claims.remove(peer);
            peer.bulk.close();
            receiver.onClosed(peer.source);
        }
    }

    @Override
    void receive(Message message, ByteBuffer payload) {
        Address member = message.getSrc();
        try {
            if (payload.get(payload.position()) == Announcement.FRAME) {
                Peer peer = peers.get(member);
                if (peer != null) {
                    onFrame(peer, payload.position(payload.position() + 1), message.isFlagSet(Message.Flag.OOB));
                }
            } else {
                onAnnouncement(member, Announcement.decode(payload));
            }
        } catch (IllegalArgumentException e) {
            warnings.add("malformed message from " + member + ": " + e.getMessage(), System.nanoTime());
        }
    }

    private void onFrame(Peer peer, ByteBuffer frame, boolean unordered) {
        if (!claims.mayReceive(peer, PeerCodec.clusterOf(frame)) || (unordered && !unorderedReceivers.tryAcquire())) {
            return;
        }
        try {
            receiver.onFrame(peer.source, frame, false); // the application's messages must not wait for an fsync
        } finally {
            if (unordered) {
                unorderedReceivers.release();
            }
        }
    }

    private void onAnnouncement(Address member, Announcement node) {
        synchronized (peers) {
            FrameSender control = members.get(member);
            Peer peer = peers.get(member);
            if (control == null) {
                return;
            }
            if (node.kind() == Announcement.GOODBYE) {
                if (peer != null && peer.node.processId() == node.processId()) { // its successor may have overtaken it
                    forget(member);
                }
                return;
            }
            if (peer == null || peer.node.processId() != node.processId()) {
                forget(member);
                peer = new Peer(member, node, control);
                receiver.onGreeting(peer.source, node.processId());
                peers.put(member, peer);
            }
            claims.onAnnouncement(
                    peer,
                    node.raftAddress(),
                    node.kind() == Announcement.PONG,
                    node.formatLevel() == Announcement.REFUSED);
        }
        if (node.kind() == Announcement.PING) {
            announce(member, Announcement.PONG);
        }
    }

    private static String describeDuplicate(String address) {
        return "two nodes in the JGroups group have the Raft address " + address
                + ": stop one, or give each cluster its own group (" + NodeOption.JGROUPS_GROUP + ") or fork stack";
    }

    /** Returns why this node takes no part, or null. */
    private @Nullable String refusal() {
        String duplicate = claims.refusedFor();
        return duplicate == null
                ? null
                : "this node has no data and joins no cluster until it is restarted, because "
                        + describeDuplicate(duplicate);
    }

    private boolean maySend(ByteParts frame) {
        if (claims.maySend(PeerCodec.clusterOf(frame))) {
            return true;
        }
        String refusal = refusal();
        if (refusal != null && !refusalLogged.getAndSet(true)) {
            LOG.error("{}: {}", endpoint.advertised(), refusal);
        }
        return false;
    }

    @Override
    public void send(String address, @Nullable String to, ByteParts frame, boolean bulk) {
        if (maySend(frame)) {
            Peer peer = claims.holder(address);
            if (peer == null) {
                missing = true;
            } else if (claims.answers(peer)) {
                (bulk ? peer.bulk : peer.control).add(FRAME.concat(frame), to);
            }
        }
    }

    @Override
    public void sendInOrder(String address, @Nullable String to, ByteParts frame) {
        send(address, to, frame, true);
    }

    /** Every claimant gets it, and so learns the cluster of this node. */
    @Override
    public void sendPresence(String address, @Nullable String to, ByteParts frame) {
        if (maySend(frame)) {
            List<Peer> running =
                    claims.candidates(address).stream().filter(claims::answers).toList();
            running.forEach(peer -> peer.control.add(FRAME.concat(frame), to));
            if (running.isEmpty()) {
                missing = true;
            }
        }
    }

    @Override
    public void sendToNonMember(String address, ByteParts frame) {
        send(address, null, frame, false);
    }

    @Override
    public int formatLevel(String address) {
        Peer peer = claims.holder(address);
        return peer != null && claims.answers(peer) ? peer.node.formatLevel() : 0;
    }

    @Override
    public @Nullable String connectionProblem(String address) {
        String refusal = refusal();
        if (refusal != null) {
            return refusal;
        }
        Peer peer = claims.holder(address);
        if (peer != null) {
            return claims.answers(peer) ? null : "it is in the JGroups view, but does not respond";
        }
        return address.equals(endpoint.advertised().toString())
                ? null
                : "no node in the JGroups view has exactly this Raft address: it is down, or uses another transport or stack";
    }

    /** A node on the direct transport is never in the view. */
    @Override
    public boolean usesOtherTransport(String address) {
        return false;
    }

    @Override
    public boolean pollClaim() {
        return false;
    }

    @Override
    public int plainConnections() {
        return 0;
    }
}
