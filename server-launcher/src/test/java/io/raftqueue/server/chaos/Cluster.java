package io.raftqueue.server.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** The members of the cluster, plus one spare slot for members that join and leave. */
final class Cluster implements AutoCloseable {
    private static final long LOOK_MILLIS = 100;

    private final List<Place> places = new ArrayList<>();
    private final List<Place> members = new ArrayList<>();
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
            places.add(new Place(run, lab, i, embedded, secrets, Math.max(1, rate / programs), log));
        }
        members.addAll(places.subList(0, nodes));
    }

    /** Starts the initial members, with either -members or -leader and -paddr, and waits until they form a cluster. */
    void begin(Duration patience) throws InterruptedException {
        if (random.nextBoolean()) {
            Begin all = Begin.members(members);
            members.forEach(place -> place.begin(all));
        } else {
            members.forEach(place -> place.begin(Begin.through(members.get(0))));
            members.get(0).begin(Begin.LEADER);
        }
        members.forEach(Place::start);
        awaitSettled(patience);
    }

    /** Returns the number of processes that were killed or stopped with SIGTERM. */
    int processesEnded() {
        return places.stream().mapToInt(Place::processesEnded).sum();
    }

    List<Place> places() {
        return places;
    }

    List<Place> members() {
        return members;
    }

    /** Returns a slot without a member, if there is one. */
    Optional<Place> freePlace() {
        return places.stream().filter(place -> !members.contains(place)).findFirst();
    }

    List<Place> shuffled() {
        List<Place> places = new ArrayList<>(members);
        Collections.shuffle(places, random);
        return places;
    }

    Place any() {
        return members.get(random.nextInt(members.size()));
    }

    /** Returns the leader, if there is one, half of the time, and otherwise a random member. */
    Place anyPreferringTheLeader() {
        return random.nextBoolean() ? leaderNow().orElseGet(this::any) : any();
    }

    Place otherThan(Place place) {
        List<Place> others = new ArrayList<>(members);
        others.remove(place);
        return others.get(random.nextInt(others.size()));
    }

    Optional<Place> leaderNow() {
        Optional<Place> found = Optional.empty();
        long term = -1;
        for (Place place : members) {
            JsonNode stats = place.isRunning() ? place.stats() : null;
            if (stats != null
                    && stats.path("state").asText().equals("Leader")
                    && stats.path("term").asLong() > term) {
                term = stats.path("term").asLong();
                found = Optional.of(place);
            }
        }
        return found;
    }

    Place awaitLeader(Duration patience) throws InterruptedException {
        await("a leader", patience, () -> leaderNow().isPresent());
        return leaderNow().orElseGet(this::any);
    }

    /** Waits until every member is running, is a voter and has caught up, and all agree on the configuration. */
    void awaitSettled(Duration patience) throws InterruptedException {
        await("all members up, voters, caught up", patience, this::isSettled);
    }

    boolean isSettled() {
        Set<String> views = new HashSet<>();
        for (Place place : members) {
            if (!place.isRunning()) {
                return false;
            }
            JsonNode stats = place.stats();
            String configuration = stats.path("latest_configuration").asText();
            views.add(stats.path("cluster").asText() + stats.path("leader").asText() + configuration);
            boolean allThere = members.stream()
                    .allMatch(m -> configuration.contains("ID:" + m.id() + " Address:" + m.raftAddress() + "}"));
            if (configuration.split("Suffrage:Voter", -1).length - 1 != members.size()
                    || !allThere
                    || !place.isReady()) {
                return false;
            }
        }
        return views.size() == 1;
    }

    interface Condition {
        boolean holds() throws IOException;
    }

    void await(String what, Duration patience, Condition condition) throws InterruptedException {
        await(() -> what, patience, condition);
    }

    /**
     * @param description evaluated only on timeout
     */
    void await(Supplier<String> what, Duration patience, Condition condition) throws InterruptedException {
        long deadline = System.nanoTime() + patience.toNanos();
        while (!holds(condition)) {
            if (System.nanoTime() > deadline) {
                throw new NotRecoveredException(
                        "not within " + patience.toSeconds() + " s: " + what.get() + "; " + this);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
    }

    /** Evaluates the condition, treating an I/O error as false. */
    private static boolean holds(Condition condition) {
        try {
            return condition.holds();
        } catch (IOException notNow) {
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
        for (Place place : members) {
            JsonNode stats = place.isRunning() ? place.stats() : null;
            text.append(place).append(": ");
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
                                stats.path("latest_configuration").asText().split("Suffrage:Voter", -1).length - 1));
            }
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException, InterruptedException {
        for (Place place : places) {
            place.close();
        }
    }
}
