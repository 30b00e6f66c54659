package io.raftqueue.system.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What some nodes report about their cluster.
 *
 * @param stats each node's response to GET /stats, or a missing node if it gave none
 */
public record ClusterStats(List<JsonNode> stats) {
    /** Asks the nodes that are running. */
    public static ClusterStats of(List<NodeProcess> nodes) throws InterruptedException {
        var stats = new ArrayList<JsonNode>();
        for (NodeProcess node : nodes) {
            stats.add(node.isAlive() ? node.stats() : MissingNode.getInstance());
        }
        return new ClusterStats(stats);
    }

    /** Returns the number of voters in one node's configuration. */
    public static int voters(JsonNode stats) {
        return votersIn(stats.path("latest_configuration").asText());
    }

    /** Counts the voters in a text with one configuration. */
    public static int votersIn(String text) {
        return text.split("Suffrage:Voter", -1).length - 1;
    }

    /** Returns the indexes of the nodes that consider themselves the leader. */
    public List<Integer> leaders() {
        return IntStream.range(0, stats.size())
                .filter(node -> stats.get(node).path("state").asText().equals("Leader"))
                .boxed()
                .toList();
    }

    /** Returns the index of the leader with the highest term. */
    public Optional<Integer> newestLeader() {
        return leaders().stream()
                .max(Comparator.comparingLong(
                        node -> stats.get(node).path("term").asLong()));
    }

    /** Whether every node knows a leader and this many voters. */
    public boolean isFormed(int voters) {
        return stats.stream()
                .allMatch(node ->
                        voters(node) == voters && !node.path("leader").asText().isEmpty());
    }

    /** Whether all nodes report the same state hash, and it covers the last entry of every log. */
    public boolean hasEqualState() {
        return stats.stream()
                        .allMatch(node -> node.path("state_hash_index")
                                .asText()
                                .equals(node.path("last_log_index").asText()))
                && agreeOn("state_hash_index", "state_hash");
    }

    /** Whether all nodes report the same cluster, leader and configuration. */
    public boolean isUnanimous() {
        return agreeOn("cluster", "leader", "latest_configuration");
    }

    /** Whether each of these fields has one value on all nodes. */
    public boolean agreeOn(String... fields) {
        return Stream.of(fields)
                .allMatch(field ->
                        stats.stream().map(node -> node.path(field)).distinct().count() == 1);
    }
}
