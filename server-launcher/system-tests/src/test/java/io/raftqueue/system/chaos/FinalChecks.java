package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.system.chaos.Cluster.NotRecoveredException;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The checks at the end of every run: the clients stop, the queue is drained, the members agree on the state, and their
 * resource usage is that of idle nodes.
 */
final class FinalChecks {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int RESPONSE_TIMEOUT_MILLIS = 60_000;

    private final Path run;
    private final Cluster cluster;
    private final NetworkLab lab;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private boolean drained;

    FinalChecks(Path run, Cluster cluster, NetworkLab lab, ChaosLog log, ChaosRun.Settings settings) {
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
                TIMEOUT,
                () -> Stream.concat(
                                Stream.of(clients),
                                cluster.members().stream()
                                        .filter(NodeSlot::isEmbedded)
                                        .map(NodeSlot::process))
                        .allMatch(process ->
                                process.out().stream().anyMatch(line -> line.startsWith("clients stopped"))));
        log.info("draining");
        drain();
        cluster.await("only the shared queue is left", TIMEOUT, this::deleteOtherQueues);
        cluster.await(
                "the same state hash at the same index everywhere",
                TIMEOUT,
                () -> cluster.stats().hasEqualState() && cluster.isSettled());
        log.info("state hashes are equal: "
                + cluster.members().get(0).stats().path("state_hash").asText());
        new IdleMembers(cluster, lab, log, settings).check();
    }

    /** Whether the shared queue was drained. */
    boolean drained() {
        return drained;
    }

    /** Drains the shared queue through every node, until each finds it empty. */
    private void drain() throws IOException {
        try (var history = new HistoryWriter(run.resolve("history").resolve("drain"))) {
            for (NodeSlot slot : cluster.members()) {
                drain(slot, history);
            }
        }
        drained = true;
    }

    private static void drain(NodeSlot slot, HistoryWriter history) throws IOException {
        try (HttpConnection connection = slot.connect()) {
            boolean empty = false;
            while (!empty) {
                long number = history.takeStarted();
                long called = System.nanoTime();
                Response response = connection.exchange(
                        "POST", "/queues/default/receive?max=100&timeout=30s", "", RESPONSE_TIMEOUT_MILLIS);

                if (response.status() == 200) {
                    List<Long> values = response.numbers();
                    history.took(number, values.get(0));
                    history.tookAdditional(called, values.subList(1, values.size()));
                } else if (response.status() == 204) {
                    history.foundEmpty(number);
                    empty = true;
                } else {
                    throw new NotRecoveredException("the drain got " + response + " from " + slot);
                }
            }
        }
    }

    /** Deletes the queues that clients abandoned after an unknown outcome. Returns whether none was left. */
    private boolean deleteOtherQueues() throws IOException {
        NodeSlot slot = cluster.any();
        List<String> names = new ArrayList<>();
        for (JsonNode queue :
                slot.request("GET", "/queues", RESPONSE_TIMEOUT_MILLIS).json().path("queues")) {
            names.add(queue.path("name").asText());
        }
        names.remove("default");
        for (String name : names) {
            slot.request("DELETE", "/queues/" + name, RESPONSE_TIMEOUT_MILLIS);
        }
        return names.isEmpty();
    }
}
