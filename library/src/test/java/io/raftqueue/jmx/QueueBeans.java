package io.raftqueue.jmx;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.spi.InternalNode;

/** Gives the tests of other packages the MBean of a queue, without the wait for its registration. */
public final class QueueBeans {
    private QueueBeans() {}

    public static QueueMXBean of(RaftNode node, String queue) {
        return new QueueBean(InternalNode.of(node), queue);
    }
}
