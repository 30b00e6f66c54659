package io.raftqueue.internal.engine.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.NodeIdentity;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which this node was started.
 *
 * @param identity the name and ids of its data directory
 * @param directory the path of the data directory, for messages
 * @param raftAddress where the other members reach it
 * @param httpAddress where clients reach it; empty if it does not serve HTTP
 * @param begin how a node with an empty directory gets into a cluster
 * @param bootstrapAfter how long a joining node looks for a cluster before it bootstraps one; null if it never does
 * @param adoptCluster persists the id of the cluster that the node has entered
 * @param formerAddresses see {@link MembersList#formerAddresses}
 * @param loopbackProblem why other machines cannot connect to it, with the remedy; null if nothing suggests that
 * @param voters how many voters this node keeps while it leads; 0 if it promotes every learner
 */
public record LocalNode(
        NodeIdentity identity,
        String directory,
        String raftAddress,
        String httpAddress,
        Begin begin,
        @Nullable Duration bootstrapAfter,
        Consumer<UUID> adoptCluster,
        Set<String> formerAddresses,
        @Nullable String loopbackProblem,
        int voters) {

    public String name() {
        return identity.name();
    }

    public UUID incarnation() {
        return identity.incarnation();
    }

    /** Returns the names in its {@code members} setting; empty without one. Parses the setting at each call. */
    public Set<String> listed() {
        return Set.copyOf(new MembersList(begin).names().values());
    }

    /** Returns what to append to a report that other members do not respond; usually nothing. */
    public String loopbackAdvice() {
        return loopbackProblem == null ? "" : "; " + loopbackProblem;
    }

    boolean mayBootstrapAlone() {
        return begin instanceof Begin.Bootstrap || bootstrapAfter != null;
    }

    Member asVoter() {
        return new Member(name(), incarnation(), raftAddress, httpAddress, true);
    }
}
