package io.raftqueue.internal.engine.membership;

import io.raftqueue.MembershipException;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.log.NodeIdentity;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts only messages from this node's cluster that are addressed to this incarnation; those for an earlier disk are
 * dropped. A node without a cluster adopts the one whose leader addresses its incarnation. If another cluster also has
 * this node as a member, this class resolves the conflict. Owned by the Raft thread.
 */
final class MessageFilter {
    private static final Logger LOG = LoggerFactory.getLogger(MessageFilter.class);
    private static final long PROBE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final int MAX_PROBED = 16;

    private final LocalNode self;
    private final ClusterIdentity cluster;
    private final Peers peers;
    private long probedAt;
    /** The servers that were recently asked whether this node is a member of their cluster. */
    private final Set<UUID> probed = new HashSet<>();

    private @Nullable UUID warnedCluster;
    private final LimitedWarnings foreignClusterWarnings = new LimitedWarnings(5, LOG::warn);
    private @Nullable UUID claimedBy;

    MessageFilter(LocalNode self, ClusterIdentity cluster, Peers peers) {
        this.self = self;
        this.cluster = cluster;
        this.peers = peers;
    }

    /** Whether the message is for this incarnation, or for any node at this address. */
    boolean isForSelf(Envelope e) {
        return e.target() == null || e.target().equals(self.incarnation());
    }

    boolean isOfOwnCluster(Envelope e, UUID senderCluster, long now) {
        probeSender(e, senderCluster, now);
        return senderCluster.equals(cluster.id());
    }

    /** Whether to accept a message between members. A node without a cluster adopts the sender's. */
    boolean accepts(Envelope e, UUID senderCluster, long now) {
        UUID localCluster = cluster.id();
        if (!self.incarnation().equals(e.target())) {
            probeSender(e, senderCluster, now);
            return false;
        }
        if (localCluster == null) {
            cluster.adopt(senderCluster);
        } else if (!localCluster.equals(senderCluster)) {
            warn(e, localCluster, senderCluster, now);
            return false;
        }
        return true;
    }

    /**
     * Probes a sender whose cluster has a member with a different disk at this address. That may be a foreign cluster,
     * or the one that this node was in before it lost its data.
     */
    private void probeSender(Envelope e, UUID senderCluster, long now) {
        boolean settledInCluster = senderCluster.equals(cluster.id()) && cluster.isSettled(now);
        if (!settledInCluster && (probed.isEmpty() || now - probedAt >= PROBE_INTERVAL_NANOS)) {
            if (probed.isEmpty() && !cluster.listenedLongEnough()) {
                cluster.restartListening(); // allow time for the response
            }
            if (probed.size() >= MAX_PROBED) {
                probed.clear();
            }
            probed.add(e.sender());
            probedAt = now;
            peers.send(e.senderAddress(), e.sender(), new Hello(e.senderAddress()));
        }
    }

    /**
     * Whether the sender is in another cluster, and one of the two looks for its own instances at the other. It is normal that an
     * unrelated cluster still sends to a dead member whose address was reused, and that this class then probes it.
     */
    boolean revealsSecondCluster(Envelope e) {
        boolean searching = e.message() instanceof HelloResponse response
                ? response.knowsRequester() || !probed.contains(e.sender())
                : e.message() instanceof Hello && e.target() == null;
        return searching && e.clusterId() != null && !e.clusterId().equals(cluster.id());
    }

    /** Whether the response shows that another cluster has this node as a member, with a different disk. */
    boolean isClaim(Envelope e, HelloResponse response) {
        UUID localCluster = cluster.id();
        return localCluster != null
                && response.clusterId() != null
                && !response.clusterId().equals(localCluster)
                && response.knowsRequester()
                && probed.contains(e.sender());
    }

    /**
     * Resolves a conflict with another cluster that has a member with this name and address, but a different disk.
     * While this node's cluster has stored nothing, the other one wins, because it is older. Afterwards this node stays
     * where it is, to preserve its callers' data.
     *
     * @return the reason why this node must stop, or null
     */
    @Nullable
    MembershipException resolveClaim(Envelope e, HelloResponse response) {
        String otherCluster = ClusterId.shortId(response.clusterId());
        if (cluster.mayBeInWrongCluster()) {
            if (!cluster.everythingApplied()) {
                return null; // that member sends again within a second
            }
            String leader = response.leaderId().isEmpty()
                    ? "no leader at the moment"
                    : "leader " + response.leaderId() + ", " + response.leaderRaftAddress();
            return new MembershipException(
                    MembershipException.Reason.CONFLICT,
                    self.name() + " belongs to cluster " + otherCluster + " (" + leader + ") but " + self.directory()
                            + (self.identity().epoch() == 1
                                    ? " is empty:"
                                    : " has another one without messages: empty it, and")
                            + " start it without " + NodeOption.BOOTSTRAP + ", with "
                            + NodeOption.joinThrough(response.raftAddress(), response.httpAddress()));
        }
        if (response.clusterId() != null && !response.clusterId().equals(claimedBy)) {
            claimedBy = response.clusterId();
            LOG.warn(
                    "{} at {} considers this node a member of its cluster {}, but it belongs to cluster "
                            + "{}, and both have data: see \"A second cluster\" in "
                            + "server-launcher/docs/troubleshooting.md",
                    e.senderId(),
                    e.senderAddress(),
                    otherCluster,
                    ClusterId.shortId(cluster.id()));
        }
        return null;
    }

    /**
     * Returns why this node must stop, or null: a member was recovered as a new cluster from its old directory. If this
     * node kept running, the old cluster could resume as well once enough of its members came back.
     */
    @Nullable
    String checkLeftBehind(@Nullable Configuration members, Envelope e, HelloResponse response) {
        UUID next = response.clusterId();
        boolean recovered = next != null && !next.equals(cluster.id()) && NodeIdentity.isOfGeneration(next);
        if (!recovered || members == null || members.member(e.sender()) == null) {
            return null;
        }
        return e.senderId() + " at " + e.senderAddress() + " was recovered, and continued without " + self.name()
                + " as cluster " + ClusterId.shortId(next) + ": move " + self.directory()
                + " away, and start this node with an empty one; messages that only the old one has can be exported";
    }

    /**
     * Returns why this node must not start its new generation, or null: a former member is serving clients, in the old
     * cluster or because it was also recovered.
     */
    @Nullable
    String checkRecoveryConflict(Envelope e, HelloResponse response) {
        UUID otherCluster = response.clusterId();
        boolean serves = otherCluster != null
                && !otherCluster.equals(cluster.id())
                && !response.leaderId().isEmpty();
        if (!serves
                || cluster.formerPeers().stream()
                        .noneMatch(member -> member.incarnation().equals(e.sender()))) {
            return null;
        }
        return self.name() + " was recovered, but " + e.senderId() + " at " + e.senderAddress() + " serves in cluster "
                + ClusterId.shortId(otherCluster) + ", and only one can continue: move " + self.directory()
                + " away, and start this node with an empty one, or stop the other one first; messages that only one has can be"
                + " exported";
    }

    private void warn(Envelope e, UUID localCluster, UUID senderCluster, long now) {
        if (!senderCluster.equals(warnedCluster)) {
            warnedCluster = senderCluster;
            foreignClusterWarnings.add(
                    e.senderId() + " at " + e.senderAddress() + " belongs to cluster "
                            + ClusterId.shortId(senderCluster) + ", this node to "
                            + ClusterId.shortId(localCluster)
                            + ": its messages are ignored",
                    now);
        }
    }
}
