package io.raftqueue.server.chaos;

import io.raftqueue.server.chaos.Cluster.NotRecoveredException;
import io.raftqueue.server.chaos.HttpConnection.Answer;
import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Performs the manual's procedures exactly, like an operator who relies on {@code /readyz} alone. */
final class Operator {
    /**
     * Time for all members to be ready after a step. It usually takes seconds, but startup can be slow on a busy
     * machine.
     */
    private static final Duration READY = Duration.ofSeconds(120);

    private static final Duration STOPPED = Duration.ofSeconds(30);
    private static final int CHANGE_MILLIS = 30_000;
    private static final String ADVICE = "start it with an empty directory";

    private final Path run;
    private final Cluster cluster;
    private final NetworkLab lab;
    private final Random random;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private final List<Restarts> rollingRestarts = new ArrayList<>();
    private Way way = Way.HTTP;
    private int copies;
    private Duration longest = Duration.ZERO;

    /** The interval of a rolling restart, in {@link System#nanoTime()}. */
    record Restarts(long from, long to) {}

    /** How the membership is changed. */
    private enum Way {
        HTTP,
        JMX,
        /** Through the new member's -paddr flag. */
        PADDR;

        Way next() {
            return values()[(ordinal() + 1) % values().length];
        }
    }

    Operator(Path run, Cluster cluster, NetworkLab lab, Random random, ChaosLog log, ChaosRun.Settings settings) {
        this.run = run;
        this.cluster = cluster;
        this.lab = lab;
        this.random = random;
        this.log = log;
        this.settings = settings;
    }

    /** Performs a step and waits until all members are ready. */
    void step(FaultKind kind) throws IOException, InterruptedException {
        Place place = cluster.anyPreferringTheLeader();
        switch (kind) {
            case ROLLING_RESTART -> rollingRestart();
            case LOST_DIRECTORY -> loseDirectory(place);
            case OLD_COPY -> putBackOldCopy(place);
            case ADD -> add(cluster.freePlace().orElseThrow());
            case REMOVE -> removeForGood(place);
            case REPLACE -> {
                removeForGood(place);
                add(place);
            }
            case REMOVE_AND_RETURN -> removeAndReturn(place);
            case MOVE -> move(place);
            case MOVE_ALL -> moveAll();
            case RESTORE -> restoreElsewhere();
            default -> throw new IllegalArgumentException(kind + " is not an operator step");
        }
        awaitReady("after '" + kind + "'", cluster.members());
    }

    private void awaitReady(String when, List<Place> places) throws InterruptedException {
        long began = System.nanoTime();
        for (Place place : places) {
            cluster.await(
                    () -> place + " ready " + when + ": "
                            + place.readiness().body().strip(),
                    READY.minusNanos(System.nanoTime() - began),
                    () -> {
                        if (!place.isRunning()) {
                            throw new NotRecoveredException(place + " exited " + when + ": " + place.process());
                        }
                        return place.isReady();
                    });
        }
        Duration took = Duration.ofNanos(System.nanoTime() - began);
        log.say("  ready %s: %s in %d ms".formatted(when, places, took.toMillis()));
        longest = took.compareTo(longest) > 0 ? took : longest;
    }

    private void stop(Place place) throws IOException, InterruptedException {
        log.say("  SIGTERM " + place);
        int code = place.terminate(STOPPED);
        if (code != 0 && code != 128 + 15) {
            throw new NotRecoveredException(place + " exited with " + code + " after SIGTERM");
        }
    }

    private void startAndAwait(Place place) throws InterruptedException {
        place.start();
        awaitReady("after its start", List.of(place));
    }

    private void rollingRestart() throws IOException, InterruptedException {
        long began = System.nanoTime();
        for (Place place : cluster.shuffled()) {
            stop(place);
            startAndAwait(place);
        }
        rollingRestarts.add(new Restarts(began, System.nanoTime()));
    }

    private void loseDirectory(Place place) throws IOException, InterruptedException {
        log.say("  " + place + " loses its directory");
        place.kill();
        place.wipe();
        settings.hold(random, 2);
        startEmpty(place);
    }

    /** Starts with the same command line if that leads to the cluster, which the bootstrap node's -leader does not. */
    private void startEmpty(Place place) throws InterruptedException {
        List<Place> others = new ArrayList<>(cluster.members());
        others.remove(place);
        if (!place.begin().leadsToOneOf(others)) {
            place.begin(Begin.through(cluster.otherThan(place)));
        }
        startAndAwait(place);
    }

    /**
     * Restores an outdated copy of a directory, which the manual forbids but people do. The other members detect the
     * missing entries, and the node reports the remedy.
     */
    private void putBackOldCopy(Place place) throws IOException, InterruptedException {
        Path copy = copyOf(place);
        settings.hold(random, 3);
        stop(place);
        place.wipe();
        log.say("  " + place + " is restored from its old directory");
        Files.move(copy, place.directory());
        place.start();
        cluster.await(
                () -> place + " is ready or reports the remedy: " + place.readiness(),
                READY,
                () -> place.isReady() || place.readiness().body().contains(ADVICE));
        if (!place.isReady()) {
            stop(place);
            place.wipe();
            startEmpty(place);
        }
    }

    /** Stops the member, copies its directory and starts it again. */
    private Path copyOf(Place place) throws IOException, InterruptedException {
        stop(place);
        Path copy = run.resolve("data").resolve("copy" + ++copies);
        Place.copy(place.directory(), copy);
        startAndAwait(place);
        return copy;
    }

    private void add(Place place) throws IOException, InterruptedException {
        way = way.next();
        place.rename();
        log.say("  " + place + " is new, added through " + way);
        place.begin(way == Way.PADDR ? Begin.through(cluster.any()) : Begin.WAITING);
        place.start();
        if (way != Way.PADDR) {
            change("join of " + place, () -> way == Way.HTTP ? joinByHttp(place) : joinByJmx(place));
        }
        cluster.members().add(place);
        awaitReady("after it was added", List.of(place));
    }

    private boolean joinByHttp(Place place) throws IOException {
        String body = "{\"id\":\"%s\",\"address\":\"%s\"}".formatted(place.id(), place.raftAddress());
        Answer answer = cluster.any().ask("POST", "/join?timeout=20s", body, CHANGE_MILLIS);
        return done(answer, 201, 202);
    }

    private boolean joinByJmx(Place place) throws IOException {
        return JmxOperation.call(lab, cluster.any(), "join", place.id(), place.raftAddress());
    }

    private void remove(Place place) throws InterruptedException {
        way = way.next();
        log.say("  " + place + " is removed by " + (way == Way.JMX ? "JMX" : "HTTP"));
        change("removal of " + place, () -> {
            Place asked = cluster.otherThan(place);
            return way == Way.JMX
                    ? JmxOperation.call(lab, asked, "remove", place.id())
                    : done(asked.ask("DELETE", "/members/" + place.id() + "?timeout=20s", CHANGE_MILLIS), 204, 404);
        });
        cluster.await(() -> place + " reports that it was removed", READY, place::saysRemoved);
    }

    /** Retries a membership change until it is done, because a response may be lost. */
    private void change(String what, Cluster.Condition done) throws InterruptedException {
        cluster.await(() -> what, READY, () -> {
            try {
                return done.holds();
            } catch (IOException notNow) {
                log.say("  " + what + ": " + brief(notNow));
                throw notNow;
            }
        });
    }

    /** Returns the end of the error's first line, which may start with a long command. */
    private static String brief(IOException e) {
        String line = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
        return line.substring(Math.max(0, line.length() - 300));
    }

    private boolean done(Answer answer, int status, int orStatus) throws IOException {
        if (answer.status() != status && answer.status() != orStatus) {
            throw new IOException(answer.toString().strip());
        }
        return true;
    }

    private void removeForGood(Place place) throws IOException, InterruptedException {
        remove(place);
        stop(place);
        place.wipe();
        cluster.members().remove(place);
        awaitReady("without " + place, cluster.members());
    }

    /** Removes a member and restarts it with its directory and a command line that rejoins. */
    private void removeAndReturn(Place place) throws IOException, InterruptedException {
        remove(place);
        stop(place);
        settings.hold(random, 2);
        place.begin(Begin.through(cluster.otherThan(place)));
        place.start();
        if (place.isEmbedded()) { // an embedded node does not rejoin automatically, because its log records the removal
            change("return of " + place, () -> joinByHttp(place));
        }
        awaitReady("after its return", List.of(place));
    }

    private void move(Place from) throws IOException, InterruptedException {
        if (cluster.freePlace().isEmpty()) {
            removeForGood(cluster.otherThan(from));
        }
        Place to = cluster.freePlace().orElseThrow();
        stop(from);
        Place.rotate(List.of(from, to));
        log.say("  " + to + " moved to " + to.raftAddress());
        cluster.members().set(cluster.members().indexOf(from), to);
        if (to.begin().flag().startsWith("-members=")) {
            to.begin(Begin.members(cluster.members()));
        }
        startAndAwait(to);
    }

    private void moveAll() throws IOException, InterruptedException {
        List<Place> order = cluster.shuffled();
        for (Place place : order) {
            stop(place);
        }
        Place.rotate(order);
        log.say("  members swapped addresses: " + order);
        Begin all = Begin.members(cluster.members());
        for (Place place : order) {
            place.begin(all);
            place.start();
        }
    }

    private void restoreElsewhere() throws IOException, InterruptedException {
        var backup = new Backup(run.resolve("restored" + ++copies), cluster, random, log);
        try (backup) {
            backup.begin();
            for (Place place : cluster.shuffled()) {
                backup.add(place, copyOf(place));
            }
            backup.restore(READY);
        }
    }

    List<Restarts> rollingRestarts() {
        return rollingRestarts;
    }

    /** Returns the longest time until all members were ready again. */
    Duration longestUntilReady() {
        return longest;
    }
}
