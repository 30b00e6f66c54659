package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerNetwork;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages to other nodes. The address in a node's last message takes precedence over the configuration, because
 * a member may have moved. Owned by the Raft thread.
 */
final class Peers {
    private static final int MAX_ADDRESSES = 64;

    private final LocalNode self;
    private final PeerNetwork network;
    private final Consensus consensus;
    private final ClusterIdentity cluster;
    /** The addresses of the most recent senders. */
    private final Map<UUID, String> lastAddresses = mostRecent();

    /**
     * The {@linkplain LocalNode#formerAddresses former addresses} to which nothing is sent, until a message arrives from there.
     * Concurrent, because the thread that builds the node's status reads it.
     */
    private final Set<String> avoided = ConcurrentHashMap.newKeySet();

    Peers(LocalNode self, PeerNetwork network, Consensus consensus, ClusterIdentity cluster) {
        this.self = self;
        this.network = network;
        this.consensus = consensus;
        this.cluster = cluster;
        avoided.addAll(self.formerAddresses());
    }

    /** Returns a map that forgets its least recently used keys, so that strangers cannot fill the heap. */
    static <K, V> Map<K, V> mostRecent() {
        return new LinkedHashMap<>(MAX_ADDRESSES, 0.75f, true) {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
                return size() > MAX_ADDRESSES;
            }
        };
    }

    void recordAddress(UUID peer, String raftAddress) {
        lastAddresses.put(peer, raftAddress);
        allow(raftAddress);
    }

    /** Lets this node contact the address, even if it is a former one. */
    void allow(String raftAddress) {
        avoided.remove(raftAddress);
    }

    /** @param to null if it is not known which node listens at this address */
    void send(String raftAddress, @Nullable UUID to, PeerMessage message) {
        if (avoided.contains(raftAddress)) {
            return;
        }
        network.send(
                raftAddress,
                new Envelope(cluster.id(), self.incarnation(), self.name(), self.raftAddress(), to, message));
    }

    void send(UUID to, PeerMessage message) {
        send(to, consensus.member(to), message);
    }

    /** Sends nothing if the address is not known, neither from {@code record} nor from a message. */
    void send(UUID to, @Nullable Member record, PeerMessage message) {
        String lastAddress = lastAddresses.get(to);
        String address = lastAddress != null ? lastAddress : record != null ? record.raftAddress() : null;
        if (address != null) {
            send(address, to, message);
        }
    }

    /** See {@link PeerNetwork#resolve}. */
    List<String> resolve(String raftAddress) {
        return network.resolve(raftAddress);
    }

    /** Whether senders are authenticated. */
    boolean areAuthenticated() {
        return network.authenticatesPeers();
    }

    /** Returns the format level of whichever node listens at this address, or 0 if it is not known. */
    int formatLevelAt(String raftAddress) {
        return network.formatLevel(raftAddress);
    }

    /** Why messages to it fail, or null if they do not. */
    @Nullable
    String connectionProblem(Member member) {
        return connectionProblem(address(member));
    }

    @Nullable
    String connectionProblem(String raftAddress) {
        return avoided.contains(raftAddress)
                ? "not contacted, because members lists other addresses"
                : network.connectionProblem(raftAddress);
    }

    /** Returns why the node at this address cannot join, if it uses the other transport; otherwise null. */
    @Nullable
    String transportConflict(String raftAddress) {
        return network.usesOtherTransport(raftAddress)
                ? "this cluster uses the " + network.transport() + " transport, and the node at " + raftAddress
                        + " does not: " + TransportConflicts.remedy(network.transport())
                : null;
    }

    String address(Member member) {
        String lastAddress = lastAddresses.get(member.incarnation());
        return lastAddress != null ? lastAddress : member.raftAddress();
    }
}
