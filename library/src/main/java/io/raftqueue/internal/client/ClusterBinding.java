package io.raftqueue.internal.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.client.http.ConnectionPool.Failures;
import java.net.InetSocketAddress;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster that a client uses. The client binds to the first cluster that serves it, and servers of other clusters
 * reject its requests. It follows a new cluster, as after a restore, only when it has tried every address without finding
 * its own, and every server that has served it names the new one, so that one wrong address cannot move it. A host name
 * needs a majority of its IPv4 or of its IPv6 addresses for that, because one version may be unused. Thread-safe.
 */
final class ClusterBinding {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterBinding.class);

    /**
     * A period in which the client uses one cluster.
     *
     * @param number starts at 1, and grows when the client follows a new cluster
     */
    record Epoch(int number, @Nullable UUID cluster) {}

    /** Thrown for a request that was meant for a cluster that the client has left. */
    static final class ClusterChangedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        ClusterChangedException() {
            super("the cluster has been replaced by another", null, false, false);
        }
    }

    private final Runnable onChange;

    /** The servers that have served this epoch. */
    @GuardedBy("this")
    private final BitSet served = new BitSet();

    /** The other cluster that each IP address of a server has named since the client's own last responded. */
    @GuardedBy("this")
    private final Map<Integer, Map<InetSocketAddress, UUID>> named = new HashMap<>();

    @GuardedBy("this")
    private List<Failures> atFirstRejection = List.of();

    private volatile Epoch epoch = new Epoch(1, null);

    /** @param onChange runs before the first request to a new cluster, and must not block */
    ClusterBinding(Runnable onChange) {
        this.onChange = onChange;
    }

    Epoch epoch() {
        return epoch;
    }

    /**
     * Records that a server executed a request. Returns false if it is in another cluster, which is possible for
     * concurrent first requests and for a response that was delayed.
     */
    synchronized boolean onServed(int server, @Nullable UUID cluster) {
        if (epoch.cluster == null) {
            epoch = new Epoch(epoch.number, cluster);
        } else if (cluster != null && !cluster.equals(epoch.cluster)) {
            return false;
        }
        served.set(server);
        named.clear();
        return true;
    }

    /** Records a response that did not serve the client, but shows that this cluster still exists. */
    synchronized void onResponse(@Nullable UUID cluster) {
        if (cluster != null && cluster.equals(epoch.cluster)) {
            named.clear();
        }
    }

    /** Records that a server rejected a request because it is in this other cluster. Takes the failures of all servers. */
    synchronized void onRejected(int server, InetSocketAddress address, UUID other, List<Failures> failures) {
        UUID own = epoch.cluster;
        if (own == null || own.equals(other)) {
            return;
        }
        atFirstRejection = named.isEmpty() ? failures : atFirstRejection;
        named.computeIfAbsent(server, unused -> new HashMap<>()).put(address, other);
        boolean replaced = true;
        for (int i = 0; i < failures.size(); i++) {
            replaced &= isReplaced(i, failures.get(i), other);
        }
        if (replaced) {
            LOG.warn(
                    "the servers that were cluster {} are now cluster {}, which was probably restored or recreated;"
                            + " continuing with it. Messages that were received from the old cluster can no longer be"
                            + " acknowledged or returned",
                    ClusterId.shortId(own),
                    ClusterId.shortId(other));
            named.clear();
            onChange.run();
            epoch = new Epoch(epoch.number + 1, other);
        }
    }

    @GuardedBy("this")
    private boolean isReplaced(int server, Failures host, UUID other) {
        Map<InetSocketAddress, UUID> clusters = named.getOrDefault(server, Map.of());
        List<InetSocketAddress> naming = host.addresses().stream()
                .filter(address -> other.equals(clusters.get(address)))
                .toList();
        boolean majority = naming.stream()
                .anyMatch(address -> 2 * countOfVersion(address, naming) > countOfVersion(address, host.addresses()));
        boolean allTried = host.oldest() > atFirstRejection.get(server).latest();
        return allTried ? majority || !served.get(server) : majority && naming.equals(host.addresses());
    }

    private static long countOfVersion(InetSocketAddress example, List<InetSocketAddress> addresses) {
        Class<?> version = example.getAddress().getClass();
        return addresses.stream()
                .filter(each -> version.isInstance(each.getAddress()))
                .count();
    }
}
