package io.raftqueue.system.load;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessFixture;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Many clients concurrently request large messages from a node with a small heap, and never read the responses. */
class SlowReadersIT extends ProcessFixture {
    private static final int MESSAGES = 40;
    private static final int READERS = 120;
    private static final String REQUEST_SUFFIX = " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n";
    private static final List<String> REQUESTS = List.of(
            ("GET /queues/large/messages?limit=100" + REQUEST_SUFFIX).repeat(4),
            "POST /queues/large/receive?max=100" + REQUEST_SUFFIX,
            "POST /queues/large/lease?max=100" + REQUEST_SUFFIX);

    @Test
    @Tag("slow")
    void slowReadersNeitherExhaustMemoryNorLoseMessages() throws Exception {
        NodeProcess node = processes.startSingleNode(Launch.plain().withJvmFlags("-Xmx128m"));
        for (int i = 0; i < MESSAGES; i++) {
            assertStatus(201, node.post("/queues/large/messages", "é".repeat(500_000)));
        }
        List<Socket> readers = new ArrayList<>();
        for (int i = 0; i < READERS; i++) {
            var reader = new Socket();
            reader.setReceiveBufferSize(4_096);
            reader.connect(new InetSocketAddress("localhost", node.http().port()));
            reader.getOutputStream().write(REQUESTS.get(i % REQUESTS.size()).getBytes(StandardCharsets.US_ASCII));
            readers.add(reader);
        }
        for (int i = 0; i < 100; i++) {
            assertStatus(201, node.send("meanwhile"));
        }
        for (Socket reader : readers) {
            reader.close();
        }
        eventually("all messages are requeued")
                .until(() -> node.get("/queues/large").json().path("depth").asInt() == MESSAGES);
        assertThat(node.warnings()).isEmpty();
    }
}
