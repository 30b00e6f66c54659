package io.raftqueue.jmx;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.InternalNode;

/** Gives the tests of other packages the MBean of a queue, without the wait for its registration. */
public final class QueueBeans {
    private QueueBeans() {}

    public static QueueMXBean of(RaftNode node, String queue) {
        InternalNode internal = InternalNode.of(node);
        return new QueueBean(internal, HealthMonitor.of(internal), queue);
    }
}
