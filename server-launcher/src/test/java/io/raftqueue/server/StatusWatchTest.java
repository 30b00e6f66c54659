package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.RaftNode;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.client.http.ServerAddresses;
import io.raftqueue.server.client.ClientCredentials;
import io.raftqueue.server.client.ClusterClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests what {@code queue status} reports about a cluster, above all with {@code --watch}. */
class StatusWatchTest {
    private static JsonNode json(String text) throws IOException {
        return new ObjectMapper().readTree(text.replace('\'', '"'));
    }

    private static ClusterView.Node node(String release, String notReady, String problems) throws IOException {
        String metrics = "# HELP x\nraftqueue_build_info{version=\"" + release + "\"} 1\nraftqueue_disk_free_bytes "
                + (5L << 30) + "\n";
        return ClusterView.node(notReady, metrics, json(problems));
    }

    private static JsonNode queue(String name, long ready, long taken, int dead, long age) throws IOException {
        return json(("{'name':'%s','depth':%d,'leased':0,'delayed':0,'dead':%d,'sent':9,'taken':%d,'acked':0,"
                        + "'oldestAge':'%dms','settings':{'maxMessages':0,'paused':false}}")
                .formatted(name, ready, dead, taken, age));
    }

    private static JsonNode members(boolean third) throws IOException {
        var all = new ArrayList<String>();
        for (int i = 1; i <= 3; i++) {
            all.add("{'id':'node0%d','role':'Follower','voter':true,'reachable':%b,'lag':null}"
                    .formatted(i, i < 3 || third));
        }
        return json(all.toString());
    }

    private static List<String> problems(JsonNode round) {
        var all = new ArrayList<String>();
        round.path("wrong").forEach(text -> all.add(text.asText()));
        return all;
    }

    @Test
    void healthyClusterHasNoProblems() throws IOException {
        var watch = new StatusWatch(null, null, Duration.ZERO);
        var view = new ClusterView(
                members(true),
                json("{'cluster':'3f2a','leader':'node01'}"),
                json("[" + queue("orders", 2, 5, 0, 90_000) + "]"),
                Map.of("node01", node("0.2.0", null, "[]"), "node02", node("0.2.0", null, "[]")));
        JsonNode round = watch.report(view);
        assertThat(problems(round)).isEmpty();
        assertThat(StatusWatch.lines(round))
                .contains("no problems found")
                .anyMatch(line -> line.matches("node01 +Follower +0.2.0 +- +5.0 GiB +- +-"))
                .anyMatch(line -> line.matches("orders +2 +0 +0 +0 +90s +0 +0"));
    }

    @Test
    void problemsAreSortedBySeverityAndDeduplicated() throws IOException {
        String unreachable = "{'grave':true,'what':'node03 is not reached','cure':'Start it again.'}";
        String slow = "{'grave':false,'what':'The disk of node01 is slow','cure':'Check what else is writing to it.'}";
        var view = new ClusterView(
                members(false),
                json("{'cluster':'3f2a','leader':'node01'}"),
                json("[]"),
                new TreeMap<>(Map.of(
                        "node01", node("0.3.0", null, "[" + slow + "," + unreachable + "]"),
                        "node02", node("0.2.0", null, "[" + unreachable + "]"))));
        assertThat(problems(new StatusWatch(null, null, Duration.ZERO).report(view)))
                .containsExactly(
                        "node03 is not reached. Start it again.",
                        "The disk of node01 is slow. Check what else is writing to it.",
                        "The nodes run different releases: node02 0.2.0; node01 0.3.0. Finish the upgrade.");
    }

    /** Releases that predate this command report less. */
    @Test
    void fallsBackToStatusOfOlderNodes() throws IOException {
        ClusterView.Node older = ClusterView.node("no leader", "", MissingNode.getInstance());
        var view = new ClusterView(
                members(false), json("{'sends_refused':'node02 is full'}"), json("[]"), Map.of("node01", older));
        assertThat(problems(new StatusWatch(null, null, Duration.ZERO).report(view)))
                .startsWith(
                        "node01 does not serve: no leader",
                        "node03 is not reached: one more failure stops the queue",
                        "sends are refused, receives go on: node02 is full")
                .last()
                .asString()
                .contains("upgrade");
    }

    @Test
    void showsProblemsReportedByRealNode() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http =
                        HttpAdapter.builder(node).address("localhost:0").start()) {
            node.awaitReady(Duration.ofSeconds(60));
            node.configureQueue("orders", settings -> settings.paused(true), Duration.ofSeconds(10))
                    .join();
            var client = new ClusterClient(
                    ServerAddresses.parse(List.of(http.address())).all(), ClientCredentials.NONE);
            // A round omits a node that takes more than two seconds to respond.
            await().untilAsserted(() -> {
                JsonNode round =
                        new StatusWatch(client, null, Duration.ZERO).report(ClusterView.fetch(client, threads));
                assertThat(problems(round))
                        .contains("orders is paused: 0 messages waiting. Resume when the workers can continue.");
                assertThat(round.at("/members/0/diskFreeBytes").asLong()).isPositive();
            });
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void shortageIsShownOnceAndItsQueueComesFirst() throws Exception {
        String overview = "{'release':'1','figures':{'state_heap_bytes':9,'http_connections':77},"
                + "'queues':[{'name':'old','heapBytes':1},{'name':'big','heapBytes':52428800}],"
                + "'troubles':[{'kind':'heap-short','grave':%s,'what':'%s','cure':'Purge.','queues':['big']}]}";
        var view = new ClusterView(
                members(true),
                json("{'id':'node01'}"),
                json("[{'name':'old','oldestAge':'9000ms'},{'name':'big','oldestAge':'0ms'}]"),
                Map.of(
                        "node01", ClusterView.node(null, json(overview.formatted(false, "Filling"))),
                        "node02", ClusterView.node(null, json(overview.formatted(true, "Short")))));

        String screen = String.join("\n", StatusWatch.lines(new StatusWatch(null, null, Duration.ZERO).report(view)));

        assertThat(screen)
                .containsSubsequence("! Short. Purge.", "CONNECTIONS", "77", "HEAP", "big", "50 MiB", "old")
                .doesNotContain("Filling");
        assertThat(UsageReport.lines(json(overview.formatted(true, "Short"))))
                .last()
                .asString()
                .containsSubsequence("big", "50 MiB");
    }

    @Test
    void reportsImpactOfUnreachableMembers() {
        assertThat(shortage(true, true, true)).isNull();
        assertThat(shortage(true, false, true)).isEqualTo("n2 is not reached: one more failure stops the queue");
        assertThat(shortage(true, false, true, true, true)).isEqualTo("n2 is not reached: a majority is left");
        assertThat(shortage(false, false, true, true, true))
                .isEqualTo("n1, n2 are not reached: one more failure stops the queue");
        assertThat(shortage(false, false, true))
                .isNull(); // no quorum: the node is not serving, which is reported earlier
    }

    @Test
    void accessFilesThatDifferAreNamed() {
        assertThat(AccessFiles.difference("n1", Map.of("n1", "", "n2", ""))).isNull();
        assertThat(AccessFiles.difference("n1", new TreeMap<>(Map.of("n1", "a", "n2", "b", "n3", "", "n4", "a"))))
                .isEqualTo("the access file of n2, n3 differs from that of n1: give all nodes the same one");
    }

    private static @Nullable String shortage(boolean... reachable) {
        var members = new ObjectMapper().createArrayNode();
        for (boolean reached : reachable) {
            members.addObject()
                    .put("id", "n" + members.size())
                    .put("voter", true)
                    .put("reachable", reached);
        }
        return StatusCommand.quorumWarning(members);
    }
}
