package io.raftqueue.internal.engine.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.ConsensusOptions;
import io.raftqueue.internal.engine.log.NodeIdentity;
import io.raftqueue.internal.engine.log.RejoinMarker;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Looks for a leader of its cluster on behalf of a node whose log is damaged, and which may rejoin only if there is one. It asks
 * the nodes of the startup settings, and the members that contact this node, so it needs nothing from the log. Not thread-safe.
 */
public final class LeaderSearch {
    /** The time for members to reconnect to this node, which they try every second. */
    private static final long CONNECT_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final int MAX_ADDRESSES = 64;

    private final NodeIdentity identity;
    private final String ownAddress;
    private final boolean joinsUnasked;
    private final @Nullable String joinAddress;
    private final UUID sender;
    private final Set<String> addresses = new TreeSet<>();
    /**
     * Responses count from this time on. A leader that has no majority without this node has stepped down by then, and this node's
     * log may be needed to recover such a cluster.
     */
    private final long provenAt;

    private final long contactDeadline;
    private final long deadline;
    private @Nullable String leaderAddress;

    /** @param sender a random ID for the requests. With this node's incarnation, the other members would consider it up */
    public LeaderSearch(
            NodeIdentity identity, String ownAddress, Begin begin, ConsensusOptions timeouts, UUID sender, long now) {
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.joinsUnasked = joinsUnasked(begin);
        this.joinAddress = begin instanceof Begin.Join join ? join.raftAddress() : null;
        this.sender = sender;
        this.provenAt = now
                + timeouts.quorumTimeout().plus(timeouts.heartbeatInterval()).toNanos();
        this.contactDeadline = now + CONNECT_NANOS;
        this.deadline = provenAt + 2 * timeouts.electionTimeoutMax().toNanos() + CONNECT_NANOS;
        addresses.addAll(new MembersList(begin).contacts());
    }

    /** Whether a node may have a cluster to rejoin. One that was recovered or restored is its cluster's only member. */
    public static boolean isPossible(NodeIdentity identity, Begin begin) {
        return identity.clusterId() != null && !identity.bootstrapPending() && !(begin instanceof Begin.Standalone);
    }

    /** Whether a node with these settings and an empty directory asks to be added, even if the cluster has removed it. */
    private static boolean joinsUnasked(Begin begin) {
        return begin instanceof Begin.Members || begin instanceof Begin.Join;
    }

    /** Returns how a node gets into its cluster. While it rejoins, it never bootstraps or waits to be added. */
    public static Begin begin(Begin configured, @Nullable RejoinMarker marker) {
        return marker == null || joinsUnasked(configured) ? configured : new Begin.Join(marker.leaderAddress());
    }

    /**
     * Asks every known address. Call it a few times a second.
     *
     * @param resolver see {@link io.raftqueue.internal.engine.net.PeerNetwork#resolve}. The host through which the node joins may
     *     stand for all instances, and a connection to that name may then reach the node itself
     */
    public void ask(Function<String, List<String>> resolver, BiConsumer<String, Envelope> network) {
        if (joinAddress != null) {
            resolver.apply(joinAddress).forEach(this::remember);
        }
        for (String address : addresses) {
            if (!address.equals(ownAddress)) {
                network.accept(
                        address, new Envelope(null, sender, identity.name(), ownAddress, null, new Hello(address)));
            }
        }
    }

    public void receive(Envelope e, long now) {
        if (e.clusterId() == null || !e.clusterId().equals(identity.clusterId())) {
            return;
        }
        remember(e.senderAddress());
        if (e.message() instanceof HelloResponse response
                && !response.leaderId().isEmpty()) {
            remember(response.leaderRaftAddress());
            boolean leads =
                    response.leaderId().equals(response.id()) && !response.id().equals(identity.name());
            if (leads && now - provenAt >= 0 && (joinsUnasked || response.knowsRequester())) {
                leaderAddress = response.raftAddress();
            }
        }
    }

    private void remember(String address) {
        if (addresses.size() < MAX_ADDRESSES) {
            addresses.add(address);
        }
    }

    /** Whether a leader has responded, or the time is up. That is soon if there is nobody to ask, as on a single node. */
    public boolean isOver(long now) {
        return leaderAddress != null || now - (addresses.isEmpty() ? contactDeadline : deadline) >= 0;
    }

    /** Returns the Raft address of the leader, or null if none has responded. */
    public @Nullable String leaderAddress() {
        return leaderAddress;
    }
}
