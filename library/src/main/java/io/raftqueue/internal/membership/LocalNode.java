package io.raftqueue.internal.membership;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.NodeIdentity;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * The settings with which this node was started.
 *
 * @param identity the name and ids of its data directory
 * @param directory the path of the data directory, for messages
 * @param raftAddress where the other members reach it
 * @param httpAddress where clients reach it; empty if it does not serve HTTP
 * @param begin how a node with an empty directory gets into a cluster
 * @param adoptCluster persists the id of the cluster that the node has entered
 */
public record LocalNode(
        NodeIdentity identity,
        String directory,
        String raftAddress,
        String httpAddress,
        Begin begin,
        Consumer<UUID> adoptCluster) {

    public String name() {
        return identity.name();
    }

    public UUID incarnation() {
        return identity.incarnation();
    }

    Member asVoter() {
        return new Member(name(), incarnation(), raftAddress, httpAddress, true);
    }
}
