package io.raftqueue.system.harness;

/** A {@link ProcessCluster} of the default size. */
public final class ThreeNodeCluster extends ProcessCluster {
    public ThreeNodeCluster(Processes processes) {
        super(processes);
    }
}
