package io.raftqueue.system.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.Processes;
import io.raftqueue.system.harness.ThreeNodeCluster;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Many clients concurrently request large messages from a node with a small heap, and never read the responses. */
class SlowReadersIT {
    private static final int MESSAGES = 40;
    private static final int READERS = 120;
    private static final String REQUEST_SUFFIX = " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
    private static final List<String> REQUESTS = List.of(
            ("GET /queues/large/messages?limit=100" + REQUEST_SUFFIX).repeat(4),
            "POST /queues/large/receive?max=100" + REQUEST_SUFFIX,
            "POST /queues/large/lease?max=100" + REQUEST_SUFFIX);

    @RegisterExtension
    final Processes processes = new Processes();

    @Test
    @Tag("slow")
    void slowReadersNeitherExhaustMemoryNorLoseMessages() throws Exception {
        int http = processes.freePort();
        NodeProcess node = processes.start(
                "-leader -id=node01 -dir=./tmp/node01 -raddr=localhost:%d -haddr=localhost:%d"
                        .formatted(processes.freePort(), http),
                Map.of(),
                List.of("-Xmx128m"));
        node.awaitLine("node01 is leader of .*");
        for (int i = 0; i < MESSAGES; i++) {
            assertThat(node.post("/queues/large/messages", "é".repeat(500_000)).status())
                    .isEqualTo(201);
        }
        List<Socket> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            var reader = new Socket();
            reader.setReceiveBufferSize(4_096);
            reader.connect(new InetSocketAddress("localhost", http));
            reader.getOutputStream().write(REQUESTS.get(i % REQUESTS.size()).getBytes(StandardCharsets.US_ASCII));
            readers.add(reader);
        }
        for (int i = 0; i < 100; i++) {
            assertThat(node.post("/send", ThreeNodeCluster.comment("meanwhile")).status())
                    .isEqualTo(201);
        }
        for (Socket reader : readers) {
            reader.close();
        }
        await("all messages are requeued")
                .atMost(NodeProcess.TIMEOUT)
                .until(() -> node.get("/queues/large").json().path("depth").asInt() == MESSAGES);
        assertThat(node.warnings()).isEmpty();
    }
}
