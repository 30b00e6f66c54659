package io.raftqueue.internal.engine.jgroups.stack;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides which node of a JGroups group holds a Raft address. On a port, only one process can listen at an address. In
 * a view, any node can announce it, such as one of a second cluster that has the same member list.
 *
 * <ul>
 * <li>Frames go to and come from the holder only. That is the claimant that answers; of several, one of this node's
 *     cluster; and of those, the one that has answered longest.
 * <li>A node without a cluster looks like a member that lost its disk, and would replace it. So it is refused if
 *     another node runs at its address. It is also refused if another address has more claimants than its own: then two
 *     clusters are present, and the member at its address may merely be down. It stays refused, and says so in its
 *     announcements, so that it never fills the gap of a restart.
 * </ul>
 *
 * Time is counted in pings, so a pause of this process silences nobody. Thread-safe.
 *
 * @param <N> another node
 */
final class AddressClaims<N> {
    static final int PINGS_UNTIL_SILENT = 6;

    /** A crashed node and its successor both seem to run until the first is silent. */
    private static final int PINGS_UNTIL_CERTAIN = PINGS_UNTIL_SILENT + 2;

    private static final class Claim {
        final String address;

        /** As of the node's last frame. */
        @Nullable
        UUID cluster;

        int unanswered;

        /** Pings since it appeared or was last silent, up to {@link #PINGS_UNTIL_CERTAIN}. */
        int age;

        boolean refused;

        Claim(String address) {
            this.address = address;
        }

        boolean answers() {
            return unanswered < PINGS_UNTIL_SILENT;
        }
    }

    private final String ownAddress;

    /** Ordered by how long they have answered. */
    @GuardedBy("this")
    private final Map<N, Claim> claims = new LinkedHashMap<>();

    /** As of this node's last frame. */
    @GuardedBy("this")
    private @Nullable UUID ownCluster;

    /** The duplicate address that bars this node from entering a cluster. */
    @GuardedBy("this")
    private @Nullable String barredBy;

    @GuardedBy("this")
    private boolean refused;

    AddressClaims(String ownAddress) {
        this.ownAddress = ownAddress;
    }

    /**
     * Records an announcement.
     *
     * @param answer whether it answers a ping
     * @param nodeRefused whether that node says that it was refused
     */
    synchronized void onAnnouncement(N node, String address, boolean answer, boolean nodeRefused) {
        Claim claim = claims.computeIfAbsent(node, unused -> new Claim(address));
        claim.refused |= nodeRefused;
        if (answer) {
            if (!claim.answers()) {
                claims.remove(node);
                claims.put(node, claim);
            }
            claim.unanswered = 0;
        }
        if (address.equals(ownAddress) && !claim.refused) {
            barredBy = address;
        }
    }

    synchronized void remove(N node) {
        claims.remove(node);
    }

    /** Counts a ping to each node. Returns an address at which two nodes certainly run, or null. */
    synchronized @Nullable String onPing() {
        for (Claim claim : claims.values()) {
            claim.unanswered++;
            claim.age = claim.answers() ? Math.min(claim.age + 1, PINGS_UNTIL_CERTAIN) : 0;
        }
        if (barredBy == null) {
            barredBy = addressWithMoreClaimantsThan(claimants(ownAddress, 0), PINGS_UNTIL_CERTAIN);
        }
        return addressWithMoreClaimantsThan(1, PINGS_UNTIL_CERTAIN);
    }

    /** Whether this node, which is in this cluster or in none, may send a frame. */
    synchronized boolean maySend(@Nullable UUID cluster) {
        ownCluster = cluster;
        refused |= cluster == null && barredBy != null;
        return !refused && (cluster != null || !isOutnumbered(ownAddress));
    }

    /** Whether to accept a frame of that node, which is in this cluster or in none. */
    synchronized boolean mayReceive(N node, @Nullable UUID cluster) {
        Claim claim = claims.get(node);
        if (claim == null || refused) {
            return false;
        }
        claim.cluster = cluster;
        return node.equals(holder(claim.address)) && (cluster != null || !isOutnumbered(claim.address));
    }

    /** Returns the duplicate address for which this node was refused, or null. */
    synchronized @Nullable String refusedFor() {
        return refused ? barredBy : null;
    }

    /** Returns the other node that holds the address, which may be silent, or null. */
    synchronized @Nullable N holder(String address) {
        N holder = null;
        int best = -1;
        for (Map.Entry<N, Claim> entry : claims.entrySet()) {
            Claim claim = entry.getValue();
            int rank = (claim.answers() ? 2 : 0) + (ownCluster != null && ownCluster.equals(claim.cluster) ? 1 : 0);
            if (rank > best && mayHold(claim, address)) {
                holder = entry.getKey();
                best = rank;
            }
        }
        return holder;
    }

    /** Returns the nodes that could hold the address. */
    synchronized List<N> candidates(String address) {
        return claims.entrySet().stream()
                .filter(entry -> mayHold(entry.getValue(), address))
                .map(Map.Entry::getKey)
                .toList();
    }

    synchronized boolean answers(N node) {
        return unanswered(node) < PINGS_UNTIL_SILENT;
    }

    /** Returns the number of pings since the node's last answer. */
    synchronized int unanswered(N node) {
        Claim claim = claims.get(node);
        return claim == null ? Integer.MAX_VALUE : claim.unanswered;
    }

    private boolean mayHold(Claim claim, String address) {
        return !claim.refused && claim.address.equals(address) && !address.equals(ownAddress);
    }

    @GuardedBy("this")
    private boolean isOutnumbered(String address) {
        return addressWithMoreClaimantsThan(claimants(address, 0), 0) != null;
    }

    @GuardedBy("this")
    private @Nullable String addressWithMoreClaimantsThan(int count, int minAge) {
        for (Claim claim : claims.values()) {
            if (claimants(claim.address, minAge) > count) {
                return claim.address;
            }
        }
        return null;
    }

    /** Counts the running nodes with this address, including refused ones and this one. */
    @GuardedBy("this")
    private int claimants(String address, int minAge) {
        int count = address.equals(ownAddress) ? 1 : 0;
        for (Claim claim : claims.values()) {
            count += claim.answers() && claim.age >= minAge && claim.address.equals(address) ? 1 : 0;
        }
        return count;
    }
}
