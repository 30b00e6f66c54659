package io.raftqueue.internal.model.health;

import io.raftqueue.NodeStatus;
import java.util.List;

/** Gives the simulation of whole nodes access to {@link NodeHealth}. */
public final class NodeIssues {
    private NodeIssues() {}

    public static List<HealthIssue> of(NodeStatus status) {
        return NodeHealth.of(status, 0);
    }
}
