package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.AccessFile;
import io.raftqueue.simulation.Resources;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Operators enforce tokens once the counter of insufficient tokens stops increasing, so it must include the roles that
 * only a request's body reveals, and nothing that would be served.
 */
class PreferModeRolesTest {
    private static final String COUNTER = "raftqueue_http_unprepared_total{why=\"tokenless\"} ";

    @AutoClose
    private final Resources resources = new Resources();

    private final RaftNode node = resources.add(RaftNode.temporary());
    private HttpAdapter http;
    private String operator;
    private String sender;
    private String owner;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        Path access = directory.resolve("access.txt");
        operator = AccessFile.addToken(access, "ops", List.of("admin"));
        sender = AccessFile.addToken(access, "shop", List.of("send", "orders"));
        owner = AccessFile.addToken(access, "owner", List.of("admin", "orders"));
        http = resources.add(HttpAdapter.builder(node)
                .address("localhost:0")
                .tls(Https.tls().prefer())
                .access(access)
                .start());
        node.queue("other", PayloadCodec.string()).send("m");
    }

    @Test
    void javaClientWithoutTheRoleIsCounted() throws IOException {
        try (RaftQueueClient client = Loopback.connect(http, sender)) {
            client.queue("other", PayloadCodec.string()).send("m");
            long afterSend = counted();
            assertThat(afterSend).isPositive();

            assertThat(client.queue("other", PayloadCodec.string()).size()).isEqualTo(2);
            assertThat(counted()).isGreaterThan(afterSend);
        }
    }

    @Test
    void javaClientWithinItsRolesIsNotCounted() throws IOException {
        try (RaftQueueClient client = Loopback.connect(http, sender)) {
            client.queue("orders", PayloadCodec.string()).send("m");
            assertThat(client.queues()).isNotEmpty();
        }

        assertThat(counted()).isZero();
    }

    @Test
    void sendToSeveralQueuesIsCountedOnce() throws IOException {
        String sends = """
                {"sends":[{"queue":"orders","payload":1},{"queue":"a","payload":2},{"queue":"b","payload":3}]}""";

        assertStatus(201, request("POST /messages", sender, sends));

        assertThat(counted()).isEqualTo(1);
    }

    @Test
    void deadLetterQueueWithoutTheSendRoleIsCounted() throws IOException {
        assertStatus(201, request("PUT /queues/orders", owner, "{\"deadLetterQueue\":\"other\"}"));

        assertThat(counted()).isEqualTo(1);
    }

    private RawHttp.RawResponse request(String request, String token, String body) throws IOException {
        return RawHttp.once(
                http.address(), request, body, "Authorization: Bearer " + token, "Content-Type: application/json");
    }

    private long counted() throws IOException {
        return request("GET /metrics", operator, "")
                .text()
                .lines()
                .filter(line -> line.startsWith(COUNTER))
                .mapToLong(line -> Long.parseLong(line.substring(COUNTER.length())))
                .findFirst()
                .orElseThrow();
    }
}
