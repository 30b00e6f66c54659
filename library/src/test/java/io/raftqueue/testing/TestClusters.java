package io.raftqueue.testing;

import io.raftqueue.internal.node.TestEngine;

/** {@link TestCluster#start(int)} on the {@link TestEngine}. */
public final class TestClusters {
    private TestClusters() {}

    public static TestCluster start(int nodes) {
        return TestCluster.start(nodes, TestEngine.SELECTED);
    }
}
