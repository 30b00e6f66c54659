package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.simulation.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real nodes, accessed only over HTTP. */
@Tag("gate")
class HttpClusterTest {
    @TempDir
    Path directory;

    private ClusterFixture cluster;
    private final List<HttpAdapter> https = new ArrayList<>();

    @BeforeEach
    void choosePorts() {
        cluster = new ClusterFixture(directory, 3);
    }

    @AfterEach
    void stop() {
        https.forEach(HttpAdapter::close);
        cluster.close();
    }

    private void startCluster() throws IOException {
        start(true);
        for (int i = 1; i < 3; i++) {
            start(false);
            // Join through the newest member, a follower: any node accepts joins.
            assertStatus(201, join(i - 1, "node0" + (i + 1), cluster.raftAddress(i + 1)));
        }
    }

    private void start(boolean first) throws IOException {
        RaftNode node =
                cluster.startAt(https.size() + 1, first ? RaftNodeBuilder::bootstrap : RaftNodeBuilder::awaitJoin);
        https.add(Loopback.serve(node));
    }

    @Test
    void orderIsPreservedAcrossNodes() throws IOException {
        startCluster();
        for (int i = 0; i < 30; i++) {
            assertStatus(201, send(i % 3, "c" + i));
        }
        for (int i = 0; i < 30; i++) {
            assertThat(get((i + 1) % 3, "/recieve").text()).isEqualTo("{\"Data\":{\"content\":\"c" + i + "\"}}\n");
        }
        for (int i = 0; i < 3; i++) {
            assertThat(get(i, "/recieve").text()).isEqualTo("{\"Data\":{}}\n");
            int node = i;
            await().untilAsserted(
                            () -> assertThat(get(node, "/readyz").status()).isEqualTo(200));
            assertThat(get(i, "/stats").text()).contains("\"num_peers\":\"2\"");
            assertThat(get(i, "/members").text()).contains("\"node01\"", "\"node02\"", "\"node03\"");
        }
    }

    @Test
    void aReceiverWaitsOnOneNodeForAMessageSentThroughAnother() throws IOException {
        startCluster();
        try (var receiver = RawHttp.begin(https.get(1).address(), "GET /receive?wait=20s")) {
            send(2, "late");

            assertThat(receiver.read().text()).isEqualTo("{\"Data\":{\"content\":\"late\"}}\n");
        }
    }

    @Test
    void messageSentDuringShutdownIsDeliveredOrKept() throws Exception {
        long seed = System.nanoTime();
        var random = new Random(seed);
        startCluster();
        assertStatus(201, send(0, "makes the queue"));
        assertThat(get(1, "/recieve").text()).contains("makes the queue");
        int delivered = 0;
        int rounds = 150;
        for (int i = 0; i < rounds; i++) {
            String content = "m" + i;
            HttpAdapter closing = Loopback.serve(cluster.node(2));
            String path = random.nextBoolean() ? "GET /recieve?wait=20s" : "POST /queues/default/receive?wait=20s";
            Future<Integer> sent = CompletableFuture.completedFuture(0);
            try (var waiter = new RawHttp(closing.address())) {
                waiter.write(
                        path + " HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n");
                assertStatus(100, waiter.read()); // the server has admitted the request
                waiter.write("0\r\n\r\n"); // the end of an empty body
                // Close before, during and after the send, wake-up and removal. The first two rounds force one outcome
                // each, whatever the speed of the machine.
                LockSupport.parkNanos(random.nextInt(4_000_000));
                if (i == 0) {
                    closing.close();
                }
                sent = Threads.runOnNewThread(() -> send(2, content).status());
                if (i == 1) {
                    sent.get();
                }
                LockSupport.parkNanos(random.nextInt(12_000_000));
                closing.close();

                String got = waiter.read().text();
                assertThat(sent.get()).isEqualTo(201);
                if (got.contains("\"" + content + "\"")) {
                    delivered++;
                } else {
                    assertThat(got).as("seed " + seed + ", round " + i).isIn("{\"Data\":{}}\n", "");
                    assertThat(get(0, "/recieve").text())
                            .as("seed " + seed + ", round " + i + ": it was not delivered, so others can receive it")
                            .contains("\"" + content + "\"");
                }
            } finally {
                closing.close();
                sent.get();
            }
        }
        assertThat(delivered).as("seed " + seed + ": both outcomes occurred").isBetween(1, rounds - 1);
    }

    @Test
    void joinIsIdempotentAndInvalidJoinsChangeNothing() throws IOException {
        startCluster();
        List<List<String>> members = membership();

        assertStatus(201, join(2, "node02", cluster.raftAddress(2)));
        assertStatus(409, join(1, "node02", "localhost:" + FreePorts.one()));
        var unreachable = request(
                0, "POST /join?timeout=2s", "{\"id\":\"node04\",\"address\":\"localhost:" + FreePorts.one() + "\"}");
        assertStatus(502, unreachable, "urn:raftqueue:not-applied:unreachable");

        assertThat(membership()).isEqualTo(members);
    }

    /** Omits roles, terms and reachability, which a pause of one node changes. */
    private List<List<String>> membership() throws IOException {
        JsonNode members = get(0, "/members").json().required("members");
        return List.of(
                members.findValuesAsText("id"),
                members.findValuesAsText("raftAddress"),
                members.findValuesAsText("voter"));
    }

    @Test
    void onlyKnownMembersCanBeRemoved() throws IOException {
        startCluster();
        assertStatus(404, request(1, "DELETE /members/node09", null));
        assertStatus(204, request(1, "DELETE /members/node03", null));

        await().untilAsserted(() ->
                assertThat(get(0, "/members").text()).contains("node02").doesNotContain("node03"));
        assertStatus(201, send(1, "still"));
    }

    @Test
    void failoverDelaysRequestsAndMinorityFailsThem() throws IOException {
        startCluster();
        https.get(0).close();
        cluster.stop(1);

        assertStatus(201, send(1, "after the leader"));
        assertThat(get(2, "/recieve").text()).contains("after the leader");

        https.get(1).close();
        cluster.stop(2);
        long start = System.nanoTime();
        var rejected = request(2, "POST /send?timeout=1s", "{\"content\":\"lost?\"}");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(9));
        // A leader that has not yet noticed its isolation has appended the entry, so the outcome is unknown.
        assertThat(rejected.status()).isIn(503, 504);
        assertThat(rejected.text())
                .contains(
                        rejected.status() == 503
                                ? "urn:raftqueue:not-applied:no-leader"
                                : "urn:raftqueue:may-have-been-applied:outcome-unknown");

        await().untilAsserted(() -> {
            var later = request(2, "GET /recieve?timeout=200ms", null);
            assertStatus(503, later);
            assertThat(later.header("Retry-After")).isEqualTo("1");
        });
        await().untilAsserted(() -> {
            assertStatus(503, get(2, "/readyz"));
            assertThat(get(2, "/readyz").text()).contains("[-] ");
        });
        assertStatus(200, get(2, "/livez"));
        assertStatus(200, get(2, "/stats"));
    }

    @Test
    void unjoinedNodeReportsNotReady() throws IOException {
        start(false);

        assertStatus(200, get(0, "/stats"));
        assertThat(get(0, "/").text()).contains("id: node01\n", "leader: none known\n");
        assertThat(get(0, "/readyz").text()).contains("[-] member: ", "[-] leader: ");
        for (String change : List.of("POST /send", "PUT /queues/q", "DELETE /queues/q", "POST /queues/q/messages")) {
            var response = request(0, change + "?timeout=100ms", change.equals("POST /send") ? "{}" : "");
            assertThat(response.status()).as(change).isEqualTo(503);
            assertThat(response.text()).contains("urn:raftqueue:not-applied:no-leader", "leader unknown");
        }
    }

    private RawHttp.RawResponse send(int node, String content) throws IOException {
        return request(node, "POST /send", "{\"content\":\"" + content + "\"}");
    }

    private RawHttp.RawResponse join(int through, String id, String address) throws IOException {
        return request(through, "POST /join?timeout=20s", "{\"id\":\"" + id + "\",\"address\":\"" + address + "\"}");
    }

    private RawHttp.RawResponse get(int node, String path) throws IOException {
        return request(node, "GET " + path, null);
    }

    private RawHttp.RawResponse request(int node, String line, String body) throws IOException {
        return RawHttp.once(https.get(node).address(), line, body);
    }
}
