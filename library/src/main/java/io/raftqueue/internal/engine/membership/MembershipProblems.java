package io.raftqueue.internal.engine.membership;

import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.model.spi.VoterStatus.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects and logs that a cluster, though it may be ready, is not the one that its settings describe. Owned by the Raft thread. */
final class MembershipProblems {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipProblems.class);
    /** Each condition also occurs briefly in normal operation: while a cluster forms, a vote moves or an address is reused. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Another cluster is forgotten after it has missed several probes. */
    private static final long EXPIRY_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final LocalNode self;
    private List<Problem> current = List.of();
    /** Whether the settings name other nodes, and this one has been the only member since it started. */
    private boolean alone;

    private @Nullable Long tooFewSince;
    private @Nullable String otherCluster;
    private long otherSince;
    private long otherSeenAt;

    MembershipProblems(LocalNode self) {
        this.self = self;
        this.alone = !new MembersList(self.begin()).contacts().stream().allMatch(self.raftAddress()::equals);
    }

    List<Problem> current() {
        return current;
    }

    /** Records a message from a node of another cluster. */
    void onOtherCluster(Envelope e, long now) {
        otherSince = otherCluster == null ? now : otherSince;
        otherSeenAt = now;
        otherCluster = e.senderId() + " at " + e.senderAddress() + " is in cluster " + ClusterId.shortId(e.clusterId());
    }

    void tick(@Nullable Configuration members, long now) {
        boolean member = members != null && members.member(self.incarnation()) != null;
        alone &= members != null && member && members.members().size() == 1;
        int voters =
                members == null || self.voters() == 0 ? 0 : members.voters().size();
        otherCluster = now - otherSeenAt < EXPIRY_NANOS ? otherCluster : null;
        List<Problem> found = new ArrayList<>();
        if (members != null && otherCluster != null && otherSeenAt - otherSince >= GRACE_NANOS) {
            found.add(new Problem(
                    "two-clusters",
                    "Two clusters share a name or an address: " + self.name() + " is in cluster "
                            + ClusterId.shortId(members.clusterId()) + ", but " + otherCluster,
                    "If they should be one, stop the nodes of one, export its messages, and let them join with empty"
                            + " directories. Otherwise correct the addresses."));
        }
        if (!alone && !(member && voters < self.voters())) {
            tooFewSince = null;
        } else if (tooFewSince == null) {
            tooFewSince = now;
        } else if (now - tooFewSince >= GRACE_NANOS && alone) {
            found.add(new Problem(
                    "cluster-of-one",
                    "The directory of " + self.name() + " holds a cluster of one member, although its settings"
                            + " name other nodes: no message is replicated",
                    "Only a node with an empty directory joins a cluster. Keep one directory, export the messages"
                            + " of the others, and start their nodes with empty ones."));
        } else if (now - tooFewSince >= GRACE_NANOS) {
            found.add(new Problem(
                    "too-few-voters",
                    "The cluster has only " + voters + " of " + self.voters() + " voters",
                    "Start more instances. If they are running, check that they are ready, and in this cluster."));
        }
        for (Problem problem : found) {
            if (current.stream().noneMatch(known -> known.kind().equals(problem.kind()))) {
                LOG.warn("{}", problem);
            }
        }
        current = List.copyOf(found);
    }
}
