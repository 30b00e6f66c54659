package io.raftqueue.server.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.text.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The server at an address may not be a node, and may misbehave. */
@Timeout(60)
class NodeClientTest {
    @Test
    void stalledBodyTimesOut() throws Exception {
        try (var server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            var stalling = new Thread(() -> {
                try (Socket client = server.accept()) {
                    client.getOutputStream()
                            .write("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{"
                                    .getBytes(StandardCharsets.US_ASCII));
                    client.getInputStream().transferTo(java.io.OutputStream.nullOutputStream());
                } catch (IOException ended) {
                    // closed by the client
                }
            });
            stalling.setDaemon(true);
            stalling.start();

            assertThatThrownBy(() -> new NodeClient(Duration.ofSeconds(1))
                            .get(new HostPort("127.0.0.1", server.getLocalPort()), "/stats"))
                    .isInstanceOfSatisfying(
                            IOException.class,
                            e -> assertThat(NodeClient.reason(e)).isEqualTo("no response in time"));
        }
    }
}
