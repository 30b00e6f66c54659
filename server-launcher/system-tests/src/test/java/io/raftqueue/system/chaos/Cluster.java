package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.ClusterStats;
import io.raftqueue.system.harness.Secrets;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The members of the cluster, plus one spare slot for members that join and leave. */
final class Cluster implements AutoCloseable {
    private static final long POLL_MILLIS = 100;

    private final List<NodeSlot> slots = new ArrayList<>();
    private final List<NodeSlot> members = new ArrayList<>();
    private final Random random;

    /**
     * @param rate the total sends per second of the clients in the embedded members
     */
    Cluster(Path run, NetworkLab lab, int nodes, Optional<Secrets> secrets, int rate, Random random, ChaosLog log)
            throws IOException {
        this.random = random;
        int programs = (nodes + 1) / 3;
        for (int i = 0; i < lab.nodes(); i++) {
            boolean embedded = i % 3 == 1 && i < nodes;
            slots.add(new NodeSlot(run, lab, i, embedded, secrets, Math.max(1, rate / programs), log));
        }
        members.addAll(slots.subList(0, nodes));
    }

    /** Starts the initial members, with either -members or -leader and -paddr, and waits until they form a cluster. */
    void bootstrap(Duration timeout) throws InterruptedException {
        if (random.nextBoolean()) {
            StartMode all = StartMode.members(members);
            members.forEach(slot -> slot.startMode(all));
        } else {
            members.forEach(slot -> slot.startMode(StartMode.through(members.get(0))));
            members.get(0).startMode(StartMode.LEADER);
        }
        members.forEach(NodeSlot::start);
        awaitSettled(timeout);
    }

    /** Returns the number of processes that were killed or stopped with SIGTERM. */
    int processesEnded() {
        return slots.stream().mapToInt(NodeSlot::processesEnded).sum();
    }

    List<NodeSlot> slots() {
        return slots;
    }

    List<NodeSlot> members() {
        return members;
    }

    /** Returns a slot without a member, if there is one. */
    Optional<NodeSlot> freeSlot() {
        return slots.stream().filter(slot -> !members.contains(slot)).findFirst();
    }

    List<NodeSlot> shuffled() {
        List<NodeSlot> slots = new ArrayList<>(members);
        Collections.shuffle(slots, random);
        return slots;
    }

    NodeSlot any() {
        return members.get(random.nextInt(members.size()));
    }

    /** Returns the leader, if there is one, half of the time, and otherwise a random member. */
    NodeSlot anyPreferringTheLeader() {
        return random.nextBoolean() ? currentLeader().orElseGet(this::any) : any();
    }

    NodeSlot otherThan(NodeSlot slot) {
        List<NodeSlot> others = new ArrayList<>(members);
        others.remove(slot);
        return others.get(random.nextInt(others.size()));
    }

    Optional<NodeSlot> currentLeader() {
        List<NodeSlot> asked = List.copyOf(members);
        return statsOf(asked).newestLeader().map(asked::get);
    }

    ClusterStats stats() {
        return statsOf(members);
    }

    private static ClusterStats statsOf(List<NodeSlot> slots) {
        return new ClusterStats(slots.stream()
                .map(slot -> slot.isRunning() ? slot.stats() : MissingNode.getInstance())
                .toList());
    }

    NodeSlot awaitLeader(Duration timeout) throws InterruptedException {
        await("a leader", timeout, () -> currentLeader().isPresent());
        return currentLeader().orElseGet(this::any);
    }

    /** Waits until every member is running, is a voter and has caught up, and all agree on the configuration. */
    void awaitSettled(Duration timeout) throws InterruptedException {
        await("all members up, voters, caught up", timeout, this::isSettled);
    }

    boolean isSettled() {
        ClusterStats cluster = stats();
        String configuration =
                cluster.stats().get(0).path("latest_configuration").asText();
        return cluster.isFormed(members.size())
                && cluster.isUnanimous()
                && members.stream()
                        .allMatch(member ->
                                configuration.contains("ID:" + member.id() + " Address:" + member.raftAddress() + "}")
                                        && member.isReady());
    }

    interface Condition {
        boolean holds() throws IOException;
    }

    void await(String description, Duration timeout, Condition condition) throws InterruptedException {
        await(() -> description, timeout, condition);
    }

    /**
     * @param description evaluated only on timeout
     */
    void await(Supplier<String> description, Duration timeout, Condition condition) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!holds(condition)) {
            if (System.nanoTime() > deadline) {
                throw new NotRecoveredException(
                        "not within " + timeout.toSeconds() + " s: " + description.get() + "; " + this);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    /** Evaluates the condition, treating an I/O error as false. */
    private static boolean holds(Condition condition) {
        try {
            return condition.holds();
        } catch (IOException unavailable) {
            return false;
        }
    }

    /** Thrown when the cluster does not recover in time. */
    static final class NotRecoveredException extends RuntimeException {
        private static final long serialVersionUID = 1;

        NotRecoveredException(String message) {
            super(message);
        }
    }

    @Override
    public String toString() {
        var text = new StringBuilder();
        for (NodeSlot slot : members) {
            JsonNode stats = slot.isRunning() ? slot.stats() : null;
            text.append(slot).append(": ");
            if (stats == null) {
                text.append("down; ");
            } else {
                text.append("%s term %s leader %s commit %s applied %s voters %d; "
                        .formatted(
                                stats.path("state").asText("no response"),
                                stats.path("term").asText(),
                                stats.path("leader").asText(),
                                stats.path("commit_index").asText(),
                                stats.path("applied_index").asText(),
                                ClusterStats.voters(stats)));
            }
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException, InterruptedException {
        for (NodeSlot slot : slots) {
            slot.close();
        }
    }
}
