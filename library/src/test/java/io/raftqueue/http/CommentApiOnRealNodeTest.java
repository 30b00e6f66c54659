package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.TestNodes;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the same contract against a node with a log and Raft. */
@Tag("slow")
class CommentApiOnRealNodeTest extends CommentApiTest {
    @Override
    RaftNode startNode() throws InterruptedException {
        RaftNode node = TestNodes.temporary();
        node.awaitReady(Duration.ofSeconds(60));
        return node;
    }

    @Test
    void statsHaveTheKeysOfTheGoProgram() throws IOException {
        String stats = RawHttp.once(http.address(), "GET /stats", null).text();

        for (String key : ("applied_index commit_index fsm_pending last_contact last_log_index last_log_term"
                        + " last_snapshot_index last_snapshot_term latest_configuration latest_configuration_index"
                        + " num_peers protocol_version protocol_version_max protocol_version_min"
                        + " snapshot_version_max snapshot_version_min state term")
                .split(" ")) {
            assertThat(stats).contains("\"" + key + "\":\"");
        }
        assertThat(stats)
                .contains("\"state\":\"Leader\"", "\"num_peers\":\"0\"")
                .containsPattern(
                        "\"latest_configuration\":\"\\[\\{Suffrage:Voter ID:node01 Address:localhost:[0-9]+}]\"");
    }
}
