package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.TestNodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the same contract against a node with a log and Raft. */
@Tag("slow")
class CommentApiOnRealNodeTest extends CommentApiTest {
    @Override
    RaftNode startNode() {
        RaftNode node = TestNodes.temporary();
        try {
            node.awaitReady(Duration.ofSeconds(60));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        return node;
    }

    @Test
    void statsHaveTheKeysOfTheGoProgram() throws IOException {
        String stats =
                RawHttp.once(address(), "GET /stats HTTP/1.1", List.of(), null).text();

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

    @Test
    void disconnectsDuringLongPollsLoseNoMessage() throws IOException {
        for (int i = 0; i < 20; i++) {
            var disconnecting = new RawHttp(address());
            disconnecting.write("GET /receive?wait=60s HTTP/1.1\r\nHost: x\r\n\r\n");
            await().until(() -> inFlightCount() == 1);
            disconnecting.close();
            await().until(() -> inFlightCount() == 0);
        }
        RawHttp.once(address(), "POST /send HTTP/1.1", List.of(), "{}".getBytes(StandardCharsets.UTF_8));

        assertThat(RawHttp.once(address(), "GET /recieve HTTP/1.1", List.of(), null)
                        .header("Message-Id"))
                .isEqualTo("1");
    }
}
