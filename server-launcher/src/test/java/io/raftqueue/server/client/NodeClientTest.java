package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.simulation.StubServer;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The server at an address may not be a node, and may misbehave. */
@Timeout(60)
class NodeClientTest {
    @Test
    void stalledBodyTimesOut() throws Exception {
        byte[] beginning = StubServer.lastResponse(200, new byte[] {'{'}, 99);
        try (var server = StubServer.withRule((connection, request) -> beginning)) {
            assertThatThrownBy(() -> new NodeClient(Duration.ofSeconds(1))
                            .get(
                                    new HostPort(
                                            "127.0.0.1", server.socketAddress().getPort()),
                                    "/stats"))
                    .isInstanceOfSatisfying(
                            IOException.class,
                            e -> assertThat(NodeClient.reason(e)).isEqualTo("no response in time"));
        }
    }
}
