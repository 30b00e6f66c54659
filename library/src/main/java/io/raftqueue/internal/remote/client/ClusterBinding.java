package io.raftqueue.internal.remote.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.text.ClusterId;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster that a client uses. The client binds to the first cluster that serves it, and servers of other clusters
 * reject its requests. It follows a new cluster, as after a restore, only when every address that has served it names
 * that cluster, so that one wrong address cannot move it. Thread-safe.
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

    /** The addresses that have served this epoch. */
    @GuardedBy("this")
    private final BitSet served = new BitSet();

    /** The other cluster that an address named in its latest response. */
    @GuardedBy("this")
    private final Map<Integer, UUID> named = new HashMap<>();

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
        named.remove(server);
        return true;
    }

    /** Records that a server rejected a request because it is in this other cluster. */
    synchronized void onRejected(int server, UUID other) {
        UUID own = epoch.cluster;
        if (own == null || own.equals(other)) {
            return;
        }
        named.put(server, other);
        BitSet unconfirmed = (BitSet) served.clone();
        named.forEach(
                (address, cluster) -> unconfirmed.set(address, unconfirmed.get(address) && !cluster.equals(other)));
        if (unconfirmed.isEmpty()) {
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
}
