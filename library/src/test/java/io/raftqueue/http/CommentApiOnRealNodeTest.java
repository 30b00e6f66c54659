package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.TestNodes;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Runs the same contract against a node with a log and Raft. */
@Tag("slow")
class CommentApiOnRealNodeTest extends CommentApiTest {
    @Override
    RaftNode startNode() throws InterruptedException {
        RaftNode node = TestNodes.temporary();
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }
}
