package io.raftqueue.server.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.server.NodeProcess;
import io.raftqueue.server.chaos.Cluster.NotRecoveredException;
import io.raftqueue.server.chaos.HttpConnection.Answer;
import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The checks at the end of every run: the clients stop, the queue is drained, the members agree on the state, and their
 * resource usage is that of idle nodes.
 */
final class Ending {
    private static final Duration PATIENCE = Duration.ofSeconds(120);
    private static final int ANSWER_MILLIS = 60_000;
    private static final String NOT_YET = "the hash does not cover the last entry yet";
    private static final Pattern VALUE = Pattern.compile("\"content\":\"([0-9]+)\"");
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path run;
    private final Cluster cluster;
    private final NetworkLab lab;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private boolean drained;

    Ending(Path run, Cluster cluster, NetworkLab lab, ChaosLog log, ChaosRun.Settings settings) {
        this.run = run;
        this.cluster = cluster;
        this.lab = lab;
        this.log = log;
        this.settings = settings;
    }

    /** Runs the checks. The clients must already have been told to stop. */
    void run(NodeProcess clients) throws IOException, InterruptedException {
        cluster.await(
                "the end of all client calls",
                PATIENCE,
                () -> Stream.concat(
                                Stream.of(clients), cluster.members().stream().map(Place::process))
                        .filter(process -> process.out().stream().anyMatch(line -> line.startsWith("calls=")))
                        .allMatch(process ->
                                process.out().stream().anyMatch(line -> line.startsWith("clients stopped"))));
        log.say("draining");
        drain();
        cluster.await("only the shared queue is left", PATIENCE, this::deleteOtherQueues);
        cluster.await(
                "the same state hash at the same index everywhere",
                PATIENCE,
                () -> hashes().size() == 1 && !hashes().contains(NOT_YET) && cluster.isSettled());
        log.say("state hashes are equal: " + hashes());
        new IdleMembers(cluster, lab, log, settings).check();
    }

    /** Whether the shared queue was drained. */
    boolean drained() {
        return drained;
    }

    /** Drains the shared queue through every node, until each finds it empty. */
    private void drain() throws IOException {
        try (var history = new HistoryWriter(run.resolve("history").resolve("drain"))) {
            for (Place place : cluster.members()) {
                drain(place, history);
            }
        }
        drained = true;
    }

    private static void drain(Place place, HistoryWriter history) throws IOException {
        try (HttpConnection connection = place.connect()) {
            boolean empty = false;
            while (!empty) {
                long number = history.takeBegins();
                long called = System.nanoTime();
                Answer answer =
                        connection.exchange("POST", "/queues/default/receive?max=100&timeout=30s", "", ANSWER_MILLIS);
                Matcher value = VALUE.matcher(answer.body());
                if (answer.status() == 200) {
                    List<Long> values = value.results()
                            .map(found -> Long.valueOf(found.group(1)))
                            .toList();
                    history.took(number, values.get(0));
                    history.tookBesides(called, values.subList(1, values.size()));
                } else if (answer.status() == 204) {
                    history.foundEmpty(number);
                    empty = true;
                } else {
                    throw new NotRecoveredException("the drain got " + answer + " from " + place);
                }
            }
        }
    }

    /** Deletes the queues that clients abandoned after an unknown outcome. Returns whether none was left. */
    private boolean deleteOtherQueues() throws IOException {
        Place place = cluster.any();
        List<String> names = new ArrayList<>();
        for (JsonNode queue :
                JSON.readTree(place.ask("GET", "/queues", ANSWER_MILLIS).body()).path("queues")) {
            names.add(queue.path("name").asText());
        }
        names.remove("default");
        for (String name : names) {
            place.ask("DELETE", "/queues/" + name, ANSWER_MILLIS);
        }
        return names.isEmpty();
    }

    private Set<String> hashes() {
        Set<String> hashes = new HashSet<>();
        for (Place place : cluster.members()) {
            JsonNode stats = place.stats();
            boolean ofTheEnd = stats.path("state_hash_index")
                    .asText()
                    .equals(stats.path("last_log_index").asText());
            hashes.add(
                    ofTheEnd
                            ? stats.path("state_hash_index").asText() + " "
                                    + stats.path("state_hash").asText()
                            : NOT_YET);
        }
        return hashes;
    }
}
