package io.raftqueue.system.harness;

/** The base of tests with three nodes on the loopback interface. Each test has its own, and starts them itself. */
public abstract class ThreeNodeFixture extends ProcessFixture {
    protected final ProcessCluster cluster = new ProcessCluster(processes);
}
