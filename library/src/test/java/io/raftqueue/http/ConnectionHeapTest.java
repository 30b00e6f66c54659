package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.internal.http.server.Limits;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Connections, waits and bodies are charged to a small heap budget, and the client that holds the most gives way. */
class ConnectionHeapTest {
    private static final int HEAP = 1 << 20;

    @AutoClose
    private static final RaftNode NODE = RaftNode.temporary();

    private final HeapBudget budget = new HeapBudget(HEAP);
    private final List<RawHttp> clients = new ArrayList<>();
    private HttpAdapter http;

    @BeforeAll
    static void createQueues() {
        List.of("crowded", "quiet")
                .forEach(name -> NODE.queue(name, String.class).changeSettings(Map.of("lease", "1m")));
    }

    private void start(int maxRequests) {
        Duration never = Duration.ofHours(1);
        http = HttpAdapter.builder(NODE)
                .address("localhost:0")
                .tuned(l ->
                        new Limits(l.bodyBytes(), l.bodyMemory(), maxRequests, l.connections(), never, never, budget))
                .start();
    }

    @AfterEach
    void stop() throws IOException {
        for (RawHttp client : clients) {
            client.close();
        }
        http.close();
        assertThat(charged()).isZero();
    }

    private long charged() {
        return budget.limits().budget() - budget.free();
    }

    private RawHttp connect(String request) throws IOException {
        var client = new RawHttp(http.address());
        clients.add(client);
        client.write(request);
        return client;
    }

    private RawHttp poll(String queue) throws IOException {
        return connect("POST /queues/" + queue + "/receive?wait=10m HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n");
    }

    private void assertRefusesTheCrowdedQueue() throws IOException {
        RawHttp refused =
                await().until(this::answeredClient, Optional::isPresent).orElseThrow();
        RawHttp.assertStatus(429, refused.read(), "\"code\":\"too-many-waits\"", "\"queue\":\"crowded\"");
    }

    private Optional<RawHttp> answeredClient() throws IOException {
        for (RawHttp client : clients) {
            if (client.socket.getInputStream().available() > 0) {
                return Optional.of(client);
            }
        }
        return Optional.empty();
    }

    private static void assertReceives(RawHttp quiet) throws IOException {
        NODE.queue("quiet", String.class).send("served");
        assertThat(quiet.read().text()).contains("served");
    }

    @ParameterizedTest
    @CsvSource({"16, 13", "16384, 56"}) // by their number, and by their heap
    void theWaitsOfOneQueueLeaveRoomForAnother(int maxRequests, int polls) throws IOException {
        start(maxRequests);
        for (int i = 0; i < polls; i++) {
            poll("crowded");
        }
        assertRefusesTheCrowdedQueue();
        assertReceives(poll("quiet"));
    }

    @Test
    void aGrowingStateEndsTheWaitsOfTheLargestQueue() throws IOException {
        start(16_384);
        RawHttp quiet = poll("quiet");
        for (int i = 0; i < 40; i++) {
            poll("crowded");
        }
        await().until(() -> http.inFlightCount() == 41);
        assertThat(answeredClient()).isEmpty();

        try (HeapShare state = budget.share()) {
            state.add(HEAP / 8 * 5);

            assertRefusesTheCrowdedQueue();
            await().until(() -> budget.free() > 0);
            assertReceives(quiet);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 20001\r\n\r\n", "Unfinished: "})
    void stalledRequestsAreChargedAndEvicted(String lastHeader) throws IOException {
        start(16_384);
        String stalled = "POST /queues/crowded/messages HTTP/1.1\r\nHost: x\r\n" + lastHeader + "x".repeat(20_000);
        RawHttp first = connect(stalled);
        await().until(() -> charged() > 20_000);
        for (int i = 0; i < 30; i++) {
            connect(stalled);
        }

        assertThat(first.read()).isNull();
        await().until(() ->
                RawHttp.once(http.address(), "POST /queues/other/messages", "a").status() == 201);
        await().until(() -> charged() <= HEAP / 2);
    }

    @Test
    void finishedRequestsAndClosedConnectionsReleaseTheirHeap() throws IOException {
        start(16_384);
        RawHttp client = poll("quiet");
        assertReceives(client);
        for (int i = 0; i < 20; i++) {
            client.write("POST /queues/other/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 50000\r\n\r\n"
                    + "x".repeat(50_000));
            assertThat(client.read().status()).isEqualTo(201);
        }
        await().untilAsserted(() -> assertThat(charged()).isBetween(1L, 4_000L));
        client.close();
        await().until(() -> charged() == 0);
    }
}
