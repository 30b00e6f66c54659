package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.NodeClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A point-in-time view of a whole cluster.
 *
 * @param members the members as seen by the node that responded
 * @param stats the stats of that node
 * @param nodes the state that each member reports, by id; members that did not respond are absent
 */
record ClusterView(JsonNode members, JsonNode stats, JsonNode queues, Map<String, Node> nodes) {
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final String PREFIX = "raftqueue_";
    private static final String BUILD = PREFIX + "build_info{version=\"";

    /**
     * The state that a node reports.
     *
     * @param notReady why the node is not ready; null if it is
     * @param metrics values by their names in {@code /metrics}, without the prefix
     * @param problems the problems listed in {@code /overview}; a missing node if the release does not report them
     */
    record Node(String release, @Nullable String notReady, Map<String, Double> metrics, JsonNode problems) {
        double metric(String name) {
            return metrics.getOrDefault(name, -1.0);
        }

        /** Returns 0 if the node's release lacks the metric. */
        long queueMetric(String name, String queue) {
            return (long) Math.max(0, metric(series(name, queue)));
        }
    }

    /**
     * @throws io.raftqueue.server.client.terminal.CommandFailure if no node responds
     */
    static ClusterView fetch(ClusterClient client, ExecutorService threads) throws InterruptedException {
        JsonNode members = client.get("/members").json().path("members");
        JsonNode stats = client.get("/stats").json();
        JsonNode queues = client.get("/queues").json().path("queues");
        var pending = new TreeMap<String, CompletableFuture<Node>>();
        // This node responded, though perhaps not at its advertised address. Only it is asked about the queues.
        ServerAddress server = client.server();
        pending.put(stats.path("id").asText(), fetchAsync(threads, client.node(), server, "/overview"));
        for (JsonNode member : members) {
            HostPort address = address(member.path("httpAddress").asText(""));
            if (address != null
                    && member.path("reachable").asBoolean()
                    && !member.path("self").asBoolean()) {
                pending.put(
                        member.path("id").asText(),
                        fetchAsync(threads, client.node(), client.node().address(address), "/overview?queue="));
            }
        }
        var nodes = new TreeMap<String, Node>();
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        for (Map.Entry<String, CompletableFuture<Node>> entry : pending.entrySet()) {
            try {
                nodes.put(
                        entry.getKey(),
                        entry.getValue().get(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS));
            } catch (ExecutionException | TimeoutException unreachable) {
                // Unreachable from this machine, or hung. The member list still shows how the other nodes see it.
            }
        }
        return new ClusterView(members, stats, queues, nodes);
    }

    private static @Nullable HostPort address(String http) {
        try {
            return HostPort.parse(http, HostPort.Use.CONNECT);
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static CompletableFuture<Node> fetchAsync(
            ExecutorService threads, NodeClient client, ServerAddress node, String overview) {
        return CompletableFuture.supplyAsync(() -> fetchNode(client, node, overview), threads);
    }

    private static Node fetchNode(NodeClient client, ServerAddress node, String overview) {
        try {
            String notReady = StatusCommand.notReady(client.get(node, "/readyz"));
            JsonNode found = client.get(node, overview).json();
            // The metrics of many queues are megabytes, so they are fetched only from a release that has no other
            // source.
            return isSufficient(found)
                    ? node(notReady, found)
                    : node(notReady, client.get(node, "/metrics").body(), found.path("troubles"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException("the request to " + node + " was interrupted", e);
        }
    }

    private static boolean isSufficient(JsonNode overview) {
        JsonNode first = overview.path("queues").path(0);
        return overview.has("release") && overview.has("figures") && (first.isMissingNode() || first.has("failed"));
    }

    static Node node(@Nullable String notReady, JsonNode overview) {
        var values = new HashMap<String, Double>();
        overview.path("figures")
                .properties()
                .forEach(figure -> values.put(figure.getKey(), figure.getValue().asDouble()));
        for (JsonNode queue : overview.path("queues")) {
            String name = queue.path("name").asText();
            values.put(series("blocked", name), queue.path("blocked").asDouble());
            values.put(series("failed_total", name), queue.path("failed").asDouble());
            for (String field : UsageReport.FIELDS) {
                if (queue.has(field)) {
                    values.put(series(field, name), queue.path(field).asDouble());
                }
            }
        }
        return new Node(overview.path("release").asText(""), notReady, values, overview.path("troubles"));
    }

    private static String series(String metric, String queue) {
        return "queue_" + metric + "{queue=\"" + queue + "\"}";
    }

    /**
     * @param metrics in the Prometheus text format
     */
    static Node node(@Nullable String notReady, String metrics, JsonNode problems) {
        String release = "";
        var values = new HashMap<String, Double>();
        for (String line : metrics.lines().toList()) {
            if (line.startsWith(BUILD)) {
                release = line.substring(BUILD.length(), line.indexOf('"', BUILD.length()));
            } else if (line.startsWith(PREFIX) && (line.indexOf('{') < 0 || line.startsWith(PREFIX + "queue_"))) {
                int blank = line.indexOf(' ');
                values.put(line.substring(PREFIX.length(), blank), Double.parseDouble(line.substring(blank + 1)));
            }
        }
        return new Node(release, notReady, values, problems);
    }
}
