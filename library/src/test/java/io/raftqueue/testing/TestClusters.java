package io.raftqueue.testing;

import io.raftqueue.internal.node.TestTransport;

/** {@link TestCluster#start(int)} on the {@link TestTransport}. */
public final class TestClusters {
    private TestClusters() {}

    public static TestCluster start(int nodes) {
        return TestCluster.start(nodes, TestTransport.SELECTED);
    }
}
