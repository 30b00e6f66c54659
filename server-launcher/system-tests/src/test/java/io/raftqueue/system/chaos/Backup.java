package io.raftqueue.system.chaos;

import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.chaos.Cluster.NotRecoveredException;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.Response;
import io.raftqueue.system.harness.Launch;
import io.raftqueue.system.harness.NodeProcess;
import io.raftqueue.system.traffic.ClientThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * A backup made as the server manual describes: each member's directory is copied while that member is stopped. It is
 * restored as a second cluster in a separate network with the same addresses. Messages acknowledged before the first
 * member was stopped must be present, intact and in order; later messages must form a prefix of those sent.
 */
final class Backup implements AutoCloseable {
    private static final int REQUIRED_MESSAGES = 30;
    private static final int TIMEOUT_MILLIS = 30_000;

    private final Path run;
    private final String queue;
    private final Cluster cluster;
    private final Random random;
    private final ChaosLog log;
    private final List<NodeSlot> originals = new ArrayList<>();
    private final List<Path> copies = new ArrayList<>();
    private final List<NodeSlot> restored = new ArrayList<>();
    /** Acknowledged messages of a single sender, in send order. */
    private final List<String> acknowledged = new ArrayList<>();

    private final Set<String> unknown = new HashSet<>();
    private final long first;
    private final ClientThreads sender = new ClientThreads();

    Backup(Path run, Cluster cluster, Random random, ChaosLog log) {
        this.run = run;
        this.queue = "/queues/" + run.getFileName();
        this.cluster = cluster;
        this.random = random;
        this.log = log;
        this.first = random.nextInt(1_000_000) * 1_000L;
    }

    /** Sends the messages that the backup must contain, then keeps sending in the background. */
    void start() throws InterruptedException {
        cluster.await("messages for the backup", Duration.ofSeconds(60), () -> {
            send();
            return acknowledged.size() >= REQUIRED_MESSAGES;
        });
        sender.repeat("sends during the backup", 50, this::send);
    }

    private void send() {
        String text = TestPayloads.unique(first + acknowledged.size() + unknown.size());
        try {
            Response response = cluster.any().request("POST", queue + "/messages", text, TIMEOUT_MILLIS);
            if (response.status() == 201) {
                acknowledged.add(text);
            } else if (!response.isNotApplied()) {
                unknown.add(text);
            }
        } catch (HttpConnection.NotConnectedException e) {
            Clients.pause(100);
        } catch (IOException e) {
            unknown.add(text);
        }
    }

    void add(NodeSlot place, Path copy) {
        originals.add(place);
        copies.add(copy);
    }

    /**
     * Restores the newest copies on a bare majority of the members and starts the others empty, as the manual
     * describes.
     */
    void restore(Duration timeout) throws IOException, InterruptedException {
        sender.stop();
        int used = originals.size() / 2 + 1;
        verify(copies.get(random.nextInt(copies.size())));
        Files.createDirectories(run.resolve("scratch"));
        Files.createDirectories(run.resolve("data"));
        try (var lab = NetworkLab.open(cluster.slots().size())) {
            try {
                for (int i = 0; i < originals.size(); i++) {
                    int newest = originals.size() - 1 - i;
                    NodeSlot original = originals.get(newest);
                    var place = new NodeSlot(run, lab, original.number(), false, original.secrets, 0, log);
                    place.copyIdentityOf(original);
                    restored.add(place);
                    if (i < used) {
                        Files.move(copies.get(newest), place.directory());
                    } else {
                        place.startMode(StartMode.through(restored.get(0)));
                    }
                }
                log.info("  restored elsewhere: " + restored.subList(0, used) + ", empty: "
                        + restored.subList(used, restored.size()));
                restored.forEach(NodeSlot::start);
                cluster.await(
                        () -> "restored members ready: " + readiness(),
                        timeout,
                        () -> restored.stream().allMatch(NodeSlot::isReady));
                check("restored", restored.get(random.nextInt(restored.size())), REQUIRED_MESSAGES);
                checkNoDuplicates(restored.get(random.nextInt(restored.size())));
            } finally {
                for (NodeSlot place : restored) {
                    place.close();
                }
            }
        }
        check("not restored", cluster.any(), acknowledged.size());
        cluster.await("the queue of the backup deleted", timeout, () -> {
            int status = cluster.any().request("DELETE", queue, TIMEOUT_MILLIS).status();
            return status == 204 || status == 404;
        });
    }

    private String readiness() {
        return restored.stream()
                .map(place -> place + (place.isRunning() ? " " + place.readiness() : " exited: " + place.process()))
                .toList()
                .toString();
    }

    private void verify(Path copy) throws InterruptedException {
        try (NodeProcess command = NodeProcess.start(run.getParent(), "log verify " + copy, Launch.plain())) {
            if (command.awaitExit(Duration.ofSeconds(60)) != 0) {
                throw new NotRecoveredException("a copy is damaged: " + command);
            }
        }
    }

    /** Drains the backup's queue in this cluster and compares it with what was sent. */
    private void check(String label, NodeSlot place, int minimum) throws IOException {
        List<String> found = new ArrayList<>();
        List<String> batch;
        do {
            Response response = place.request("POST", queue + "/receive?max=100", TIMEOUT_MILLIS);
            if (response.status() != 200 && response.status() != 204) {
                throw new NotRecoveredException("the " + label + " cluster responded with " + response);
            }
            batch = TestPayloads.in(response);
            found.addAll(batch);
        } while (!batch.isEmpty());
        List<String> known =
                found.stream().filter(text -> !unknown.contains(text)).toList();
        boolean valid = known.size() >= minimum
                && known.size() <= acknowledged.size()
                && known.equals(acknowledged.subList(0, known.size()));
        log.info("  %s: %d of %d messages, %d before the copies"
                .formatted(label, known.size(), acknowledged.size(), REQUIRED_MESSAGES));
        if (!valid) {
            throw new NotRecoveredException("%s: of %d messages, the first %d are required, but found %d: %s"
                    .formatted(
                            label,
                            acknowledged.size(),
                            minimum,
                            known.size(),
                            known.stream().map(TestPayloads::brief).toList()));
        }
    }

    /** Checks that the queue shared by the other clients has no duplicates. */
    private static void checkNoDuplicates(NodeSlot place) throws IOException {
        Set<Long> values = new HashSet<>();
        Response response;
        do {
            response = place.request("POST", "/queues/default/receive?max=100", TIMEOUT_MILLIS);
            for (long value : response.numbers()) {
                if (!values.add(value)) {
                    throw new NotRecoveredException("duplicate in the restored cluster: " + value);
                }
            }
        } while (response.status() == 200);
    }

    @Override
    public void close() throws IOException, InterruptedException {
        sender.stop();
        for (Path copy : copies) {
            TestFiles.delete(copy);
        }
        TestFiles.delete(run);
    }
}
