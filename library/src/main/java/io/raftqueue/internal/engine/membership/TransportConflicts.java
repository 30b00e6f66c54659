package io.raftqueue.internal.engine.membership;

import io.raftqueue.MembershipException;
import io.raftqueue.Transport;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.engine.net.PeerNetwork;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds out that a node without data was started with another transport than its cluster. Owned by the Raft thread. */
record TransportConflicts(LocalNode self, PeerNetwork network, ClusterIdentity cluster, Discovery discovery) {
    /** Returns why this node must stop, or null. */
    @Nullable
    MembershipException check() {
        if (network.pollClaim()
                && (cluster.id() == null || (cluster.mayBeInWrongCluster() && cluster.everythingApplied()))) {
            return conflict(
                    "the cluster that has a member at " + self.raftAddress(),
                    cluster.id() == null ? "" : ", on an empty directory and without " + NodeOption.BOOTSTRAP);
        }
        if (cluster.id() == null) {
            Collection<String> contacted = discovery.contactAddresses();
            List<String> foreign =
                    contacted.stream().filter(network::usesOtherTransport).toList();
            // A minority of a static membership is itself mistaken, and must not stop the others.
            if (2 * foreign.size() > contacted.size()) {
                return conflict("the cluster at " + String.join(", ", foreign), "");
            }
        }
        return null;
    }

    private MembershipException conflict(String otherCluster, String furtherRemedy) {
        Transport other = network.transport() == Transport.DIRECT ? Transport.JGROUPS : Transport.DIRECT;
        return new MembershipException(
                MembershipException.Reason.CONFLICT,
                self.name() + " uses the " + network.transport() + " transport, but " + otherCluster + " uses " + other
                        + ": " + remedy(other) + furtherRemedy);
    }

    static String remedy(Transport wanted) {
        return "start it with " + NodeOption.TRANSPORT.with(wanted);
    }
}
