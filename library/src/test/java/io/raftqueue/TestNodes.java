package io.raftqueue;

import io.raftqueue.internal.node.TestEngine;
import java.nio.file.Path;

/** {@link RaftNode#temporary} on the {@link TestEngine}. */
public final class TestNodes {
    private TestNodes() {}

    public static RaftNode temporary() {
        return RaftNodeBuilder.temporary(Path.of(System.getProperty("java.io.tmpdir")), TestEngine.SELECTED);
    }
}
