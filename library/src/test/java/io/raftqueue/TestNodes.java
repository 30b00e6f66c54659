package io.raftqueue;

import io.raftqueue.internal.node.TestTransport;
import java.nio.file.Path;

/** {@link RaftNode#temporary} on the {@link TestTransport}. */
public final class TestNodes {
    private TestNodes() {}

    public static RaftNode temporary() {
        return RaftNodeBuilder.temporary(Path.of(System.getProperty("java.io.tmpdir")), TestTransport.SELECTED);
    }
}
