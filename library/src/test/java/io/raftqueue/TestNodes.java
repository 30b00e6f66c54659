package io.raftqueue;

import io.raftqueue.internal.node.TestTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Nodes for tests, and their options. */
public final class TestNodes {
    private TestNodes() {}

    /** {@link RaftNode#temporary} on the {@link TestTransport}. */
    public static RaftNode temporary() {
        return RaftNodeBuilder.temporary(Path.of(System.getProperty("java.io.tmpdir")), TestTransport.SELECTED);
    }

    /** Returns the builder's default limits, without a disk watermark, listeners or TLS. */
    public static NodeOptions options(
            String id, Path directory, NodeOptions.Begin begin, String address, Duration timeout, boolean fsync) {
        return new NodeOptions(
                id, directory, begin, address, null, "", timeout, 1 << 20, 16 << 20, 0, fsync, false, List.of());
    }
}
