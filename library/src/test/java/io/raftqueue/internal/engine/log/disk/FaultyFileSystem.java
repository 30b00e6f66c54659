package io.raftqueue.internal.engine.log.disk;

/** The machine's file system with the passing faults that {@link PathFaults} injects. */
public final class FaultyFileSystem extends ForwardingFileSystem {
    private final PathFaults faults = new PathFaults(this);

    @Override
    public PathFaults provider() {
        return faults;
    }
}
