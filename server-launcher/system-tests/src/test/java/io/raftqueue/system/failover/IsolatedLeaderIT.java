package io.raftqueue.system.failover;

import static io.raftqueue.system.harness.NodeProcess.assertStatus;
import static io.raftqueue.system.harness.Waits.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.server.client.NodeClient.Response;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.ClusterStats;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.harness.ProcessCluster;
import io.raftqueue.system.harness.ProcessFixture;
import io.raftqueue.system.traffic.ClientThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A leader that is partitioned from both followers but reachable by clients must never acknowledge a write or serve a
 * read through any API. Local stats ({@code /stats}, {@code /metrics}, {@code GET /queues}) are exempt. Runs for four
 * seconds by default; use {@code -Dqueue.drill.seconds=30} for a long run. Requires root.
 */
@Tag("machine")
class IsolatedLeaderIT extends ProcessFixture {
    private static final int SECONDS = Integer.getInteger("queue.drill.seconds", 4);

    private interface Request {
        Response to(NodeProcess node) throws Exception;
    }

    /** The response status of each send to the isolated node. */
    private final Map<String, Integer> sends = new ConcurrentHashMap<>();

    private final AtomicInteger numbers = new AtomicInteger();

    private Map<String, Request> requests() {
        Map<String, Request> all = new LinkedHashMap<>();
        all.put("POST /send", this::send);
        all.put("GET /recieve", node -> node.get("/recieve?timeout=1s"));
        all.put("GET /receive?wait", node -> node.get("/receive?wait=200ms&timeout=1s"));
        all.put("POST messages", node -> node.post("/queues/other/messages?timeout=1s", "isolated"));
        all.put("POST batch", node -> node.post("/queues/other/messages:batch?timeout=1s", "[1,2]"));
        all.put("POST receive", node -> node.post("/queues/default/receive?max=2&timeout=1s", ""));
        all.put("POST receive, empty", node -> node.post("/queues/empty/receive?timeout=1s", ""));
        all.put("POST receive, none", node -> node.post("/queues/none/receive?timeout=1s", ""));
        all.put("browse", node -> node.get("/queues/default/messages?timeout=1s"));
        all.put("browse, empty", node -> node.get("/queues/empty/messages?timeout=1s"));
        all.put("purge", node -> node.delete("/queues/other/messages?timeout=1s"));
        all.put("DELETE queue", node -> node.delete("/queues/empty?timeout=1s"));
        return all;
    }

    private Response send(NodeProcess node) throws Exception {
        String content = "isolated " + numbers.incrementAndGet();
        Response response = node.post("/send?timeout=1s", ProcessCluster.comment(content));
        sends.put(content, response.status());
        return response;
    }

    @Test
    void servesNothingOverHttp() throws Exception {
        try (var lab = NetworkLab.openOrSkip()) {
            var cluster = new ProcessCluster(processes, lab).startAll();
            int leader = cluster.leader();
            assertStatus(201, cluster.node(leader).post("/queues/empty/messages", "x"));
            assertStatus(200, cluster.node(leader).post("/queues/empty/receive", ""));
            var expected = new ArrayList<String>();
            for (int i = 0; i < 5; i++) {
                expected.add("before " + i);
                cluster.store(leader, "before " + i);
            }

            lab.isolate(leader);
            List<String> served = requestWhileIsolated(cluster, leader, expected);
            lab.heal();

            assertThat(served).as("served by an isolated leader").isEmpty();
            assertThat(sends).as("sends were attempted").isNotEmpty();
            sends.forEach((content, status) -> {
                if (status == 504) {
                    expected.add(content); // outcome unknown to the caller; the library retries it until it is applied
                }
            });
            assertThat(drainWhenHealed(cluster, leader))
                    .as("acknowledged and unknown-outcome sends appear once, rejected sends never")
                    .containsExactlyInAnyOrderElementsOf(expected);
        }
    }

    /**
     * Returns the requests that the leader served after it was isolated. Checks that the other nodes serve in the
     * meantime.
     */
    private List<String> requestWhileIsolated(ProcessCluster cluster, int leader, List<String> expected)
            throws Exception {
        Set<String> served = ConcurrentHashMap.newKeySet();
        ClientThreads clients = processes.register(new ClientThreads());
        requests()
                .forEach((name, request) -> clients.repeat(name, 10, () -> {
                    Response response = request.to(cluster.node(leader));
                    if (response.status() != 503 && response.status() != 504) {
                        served.add(name + ": " + response);
                    }
                }));
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        for (int i = 0; System.nanoTime() < until; i++, clients.pause(20)) {
            int other = (leader + 1 + i % 2) % 3;
            assertThat(cluster.send(other, "meanwhile " + i).status())
                    .as("the others serve")
                    .isEqualTo(201);
            expected.add("meanwhile " + i);
            assertThat(cluster.receive(other)).as("the others serve").isEqualTo(expected.remove(0));
        }
        clients.stop();
        return List.copyOf(served);
    }

    /**
     * Drains at the healed node, because messages it took for timed-out callers go to its next callers. A final send
     * orders the drain after its pending calls.
     */
    private static List<String> drainWhenHealed(ProcessCluster cluster, int healed) throws Exception {
        cluster.store(healed, "last");
        List<String> all = cluster.drain(healed);
        assertThat(all.remove("last")).isTrue();
        return all;
    }

    @Test
    void servesNothingThroughJavaApi() throws Exception {
        try (var lab = NetworkLab.openOrSkip()) {
            List<NodeProcess> nodes = new ArrayList<>();
            String members = "n0=%s,n1=%s,n2=%s".formatted(lab.raftAddress(0), lab.raftAddress(1), lab.raftAddress(2));
            for (int i = 0; i < 3; i++) {
                nodes.add(processes.start(
                        "n%d tmp/n%d %s %s %s".formatted(i, i, lab.raftAddress(i), lab.httpAddress(i), members),
                        Launch.in(lab, i).running(IsolatedMember.class)));
            }
            for (NodeProcess node : nodes) {
                awaitSuccessfulCalls(node, 0);
            }
            int isolated = eventually("a leader")
                    .until(() -> ClusterStats.of(nodes).newestLeader(), Optional::isPresent)
                    .orElseThrow();
            NodeProcess leader = nodes.get(isolated);

            lab.isolate(isolated);
            long cut = System.currentTimeMillis();
            TimeUnit.SECONDS.sleep(SECONDS);
            eventually("every method is refused")
                    .untilAsserted(() -> assertThat(calls(leader, "refused")
                                    .filter(c -> c.began > cut)
                                    .map(Call::method))
                            .containsAll(ALL));
            long end = System.currentTimeMillis();
            lab.heal();

            awaitSuccessfulCalls(leader, end);
            assertThat(calls(leader, "answered").filter(c -> c.began > cut && c.ended < end))
                    .as("served by an isolated leader, between %d and %d", cut, end)
                    .isEmpty();
        }
    }

    private static final Set<String> ALL =
            Set.of("send", "sendAll", "poll", "pollOfNothing", "pollAndWait", "peek", "browse", "size", "purge");

    private record Call(String method, long began, long ended) {}

    private static Stream<Call> calls(NodeProcess node, String outcome) {
        return node.out().stream()
                .map(line -> line.split(" "))
                .filter(words -> words[0].equals(outcome))
                .map(words -> {
                    long began = Long.parseLong(words[2]);
                    return new Call(words[1], began, outcome.equals("answered") ? Long.parseLong(words[3]) : began);
                });
    }

    private static void awaitSuccessfulCalls(NodeProcess node, long since) {
        await("every method succeeds since " + since)
                .atMost(Duration.ofSeconds(60))
                .until(() -> calls(node, "answered")
                        .filter(c -> c.began > since)
                        .map(Call::method)
                        .collect(Collectors.toSet())
                        .containsAll(ALL));
    }
}
