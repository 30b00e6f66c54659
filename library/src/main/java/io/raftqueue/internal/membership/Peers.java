package io.raftqueue.internal.membership;

import io.raftqueue.internal.consensus.Consensus;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.Envelope;
import io.raftqueue.internal.net.PeerNetwork;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to other nodes. The address in a node's last message takes precedence over the configuration, because
 * a member may have moved. Owned by the Raft thread.
 */
final class Peers {
    private static final int REMEMBERED = 64;

    private final LocalNode self;
    private final PeerNetwork network;
    private final Consensus consensus;
    private final ClusterIdentity cluster;
    /** The addresses of the most recent senders. */
    private final Map<UUID, String> heardAt = new LinkedHashMap<>(64, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<UUID, String> eldest) {
            return size() > REMEMBERED;
        }
    };

    Peers(LocalNode self, PeerNetwork network, Consensus consensus, ClusterIdentity cluster) {
        this.self = self;
        this.network = network;
        this.consensus = consensus;
        this.cluster = cluster;
    }

    void heard(UUID peer, String raftAddress) {
        heardAt.put(peer, raftAddress);
    }

    /** @param to null if it is not known which node listens at this address */
    void send(String raftAddress, @Nullable UUID to, PeerMessage message) {
        network.send(
                raftAddress,
                new Envelope(cluster.id(), self.incarnation(), self.name(), self.raftAddress(), to, message));
    }

    void send(UUID to, PeerMessage message) {
        send(to, consensus.member(to), message);
    }

    /** Sends nothing if the address is not known, neither from {@code record} nor from a message. */
    void send(UUID to, @Nullable Member record, PeerMessage message) {
        String heard = heardAt.get(to);
        String address = heard != null ? heard : record != null ? record.raftAddress() : null;
        if (address != null) {
            send(address, to, message);
        }
    }

    /** Whether senders are authenticated. */
    boolean areVerified() {
        return network.verifies();
    }

    int formatLevel(Member member) {
        return network.formatLevel(address(member));
    }

    /** Why messages to it fail, or null if they do not. */
    @Nullable
    String trouble(Member member) {
        return network.trouble(address(member));
    }

    @Nullable
    String trouble(String raftAddress) {
        return network.trouble(raftAddress);
    }

    private String address(Member member) {
        String heard = heardAt.get(member.incarnation());
        return heard != null ? heard : member.raftAddress();
    }
}
