package io.raftqueue.system.chaos;

import io.raftqueue.simulation.TestFiles;
import io.raftqueue.system.chaos.Cluster.NotRecoveredException;
import io.raftqueue.system.faults.NetworkLab;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Performs the manual's procedures exactly, like an operator who relies on {@code /readyz} alone. */
final class Operator {
    /**
     * Time for all members to be ready after a step. It usually takes seconds, but startup can be slow on a busy
     * machine.
     */
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);
    private static final int CHANGE_MILLIS = 30_000;
    private static final String REMEDY = "start it with an empty directory";

    private final Path run;
    private final Cluster cluster;
    private final NetworkLab lab;
    private final Random random;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private final List<RestartInterval> rollingRestarts = new ArrayList<>();
    private ChangeMethod changeMethod = ChangeMethod.HTTP;
    private int copies;
    private Duration longest = Duration.ZERO;

    /** The interval of a rolling restart, in {@link System#nanoTime()}. */
    record RestartInterval(long from, long to) {}

    /** How the membership is changed. */
    private enum ChangeMethod {
        HTTP,
        JMX,
        /** Through the new member's -paddr flag. */
        PADDR;

        ChangeMethod next() {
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
        NodeSlot slot = cluster.anyPreferringTheLeader();
        switch (kind) {
            case ROLLING_RESTART -> rollingRestart();
            case LOST_DIRECTORY -> loseDirectory(slot);
            case OLD_COPY -> restoreOldCopy(slot);
            case ADD -> add(cluster.freeSlot().orElseThrow());
            case REMOVE -> removePermanently(slot);
            case REPLACE -> {
                removePermanently(slot);
                add(slot);
            }
            case REMOVE_AND_RETURN -> removeAndRejoin(slot);
            case MOVE -> move(slot);
            case MOVE_ALL -> moveAll();
            case RESTORE -> restoreElsewhere();
            default -> throw new IllegalArgumentException(kind + " is not an operator step");
        }
        awaitReady("after '" + kind + "'", cluster.members());
    }

    private void awaitReady(String when, List<NodeSlot> slots) throws InterruptedException {
        long start = System.nanoTime();
        for (NodeSlot slot : slots) {
            cluster.await(
                    () -> slot + " ready " + when + ": "
                            + slot.readiness().body().strip(),
                    READY_TIMEOUT.minusNanos(System.nanoTime() - start),
                    () -> {
                        if (!slot.isRunning()) {
                            throw new NotRecoveredException(slot + " exited " + when + ": " + slot.process());
                        }
                        return slot.isReady();
                    });
        }
        Duration took = Duration.ofNanos(System.nanoTime() - start);
        log.info("  ready %s: %s in %d ms".formatted(when, slots, took.toMillis()));
        longest = took.compareTo(longest) > 0 ? took : longest;
    }

    private void stop(NodeSlot slot) throws IOException, InterruptedException {
        log.info("  SIGTERM " + slot);
        int code = slot.terminate(STOP_TIMEOUT);
        if (code != 0 && code != 128 + 15) {
            throw new NotRecoveredException(slot + " exited with " + code + " after SIGTERM");
        }
    }

    private void startAndAwait(NodeSlot slot) throws InterruptedException {
        slot.start();
        awaitReady("after its start", List.of(slot));
    }

    private void rollingRestart() throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (NodeSlot slot : cluster.shuffled()) {
            stop(slot);
            startAndAwait(slot);
        }
        rollingRestarts.add(new RestartInterval(start, System.nanoTime()));
    }

    /** Upgrades members, one at a time, until at most this many run the earlier release. */
    void upgradeAllBut(int remaining) throws IOException, InterruptedException {
        List<NodeSlot> earlier =
                cluster.shuffled().stream().filter(NodeSlot::runsEarlierRelease).toList();
        for (NodeSlot slot : earlier.subList(Math.min(remaining, earlier.size()), earlier.size())) {
            cluster.awaitSettled(READY_TIMEOUT);
            log.info("upgrade of " + slot);
            long start = System.nanoTime();
            stop(slot);
            slot.release(Optional.empty());
            startAndAwait(slot);
            rollingRestarts.add(new RestartInterval(start, System.nanoTime()));
        }
    }

    /** Without another member of its release, the cluster may write a format that the release cannot read. */
    private void upgradeIfLast(NodeSlot joiner) {
        if (cluster.members().stream().noneMatch(other -> !other.equals(joiner) && other.runsEarlierRelease())) {
            joiner.release(Optional.empty());
        }
    }

    private void loseDirectory(NodeSlot slot) throws IOException, InterruptedException {
        log.info("  " + slot + " loses its directory");
        slot.kill();
        slot.wipe();
        settings.hold(random, 2);
        startEmpty(slot);
    }

    /** Starts with the same command line if that leads to the cluster, which the bootstrap node's -leader does not. */
    private void startEmpty(NodeSlot slot) throws InterruptedException {
        List<NodeSlot> others = new ArrayList<>(cluster.members());
        others.remove(slot);
        if (!slot.startMode().leadsToOneOf(others)) {
            slot.startMode(StartMode.through(cluster.otherThan(slot)));
        }
        startAndAwait(slot);
    }

    /**
     * Restores an outdated copy of a directory, which the manual forbids but people do. The other members detect the
     * missing entries, and the node reports the remedy.
     */
    private void restoreOldCopy(NodeSlot slot) throws IOException, InterruptedException {
        Path copy = copyOf(slot);
        settings.hold(random, 3);
        stop(slot);
        slot.wipe();
        log.info("  " + slot + " is restored from its old directory");
        Files.move(copy, slot.directory());
        slot.start();
        cluster.await(
                () -> slot + " is ready or reports the remedy: " + slot.readiness(),
                READY_TIMEOUT,
                () -> slot.isReady() || slot.readiness().body().contains(REMEDY));
        if (!slot.isReady()) {
            stop(slot);
            slot.wipe();
            startEmpty(slot);
        }
    }

    /** Stops the member, copies its directory and starts it again. */
    private Path copyOf(NodeSlot slot) throws IOException, InterruptedException {
        stop(slot);
        Path copy = run.resolve("data").resolve("copy" + ++copies);
        TestFiles.copy(slot.directory(), copy);
        startAndAwait(slot);
        return copy;
    }

    private void add(NodeSlot slot) throws IOException, InterruptedException {
        changeMethod = changeMethod.next();
        slot.rename();
        upgradeIfLast(slot);
        log.info("  " + slot + " is new, added through " + changeMethod);
        slot.startMode(changeMethod == ChangeMethod.PADDR ? StartMode.through(cluster.any()) : StartMode.WAITING);
        slot.start();
        if (changeMethod != ChangeMethod.PADDR) {
            change("join of " + slot, () -> changeMethod == ChangeMethod.HTTP ? joinByHttp(slot) : joinByJmx(slot));
        }
        cluster.members().add(slot);
        awaitReady("after it was added", List.of(slot));
    }

    private boolean joinByHttp(NodeSlot slot) throws IOException {
        String body = "{\"id\":\"%s\",\"address\":\"%s\"}".formatted(slot.id(), slot.raftAddress());
        Response response = cluster.any().request("POST", "/join?timeout=20s", body, CHANGE_MILLIS);
        return done(response, 201, 202);
    }

    private boolean joinByJmx(NodeSlot slot) throws IOException {
        return JmxOperation.call(lab, cluster.any(), "join", slot.id(), slot.raftAddress());
    }

    private void remove(NodeSlot slot) throws InterruptedException {
        changeMethod = changeMethod.next();
        log.info("  " + slot + " is removed by " + (changeMethod == ChangeMethod.JMX ? "JMX" : "HTTP"));
        change("removal of " + slot, () -> {
            NodeSlot target = cluster.otherThan(slot);
            return changeMethod == ChangeMethod.JMX
                    ? JmxOperation.call(lab, target, "remove", slot.id())
                    : done(target.request("DELETE", "/members/" + slot.id() + "?timeout=20s", CHANGE_MILLIS), 204, 404);
        });
        cluster.await(() -> slot + " reports that it was removed", READY_TIMEOUT, slot::reportsRemoved);
    }

    /** Retries a membership change until it is done, because a response may be lost. */
    private void change(String description, Cluster.Condition done) throws InterruptedException {
        cluster.await(() -> description, READY_TIMEOUT, () -> {
            try {
                return done.holds();
            } catch (IOException failure) {
                log.info("  " + description + ": " + brief(failure));
                throw failure;
            }
        });
    }

    /** Returns the end of the error's first line, which may start with a long command. */
    private static String brief(IOException e) {
        String line = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
        return line.substring(Math.max(0, line.length() - 300));
    }

    private boolean done(Response response, int status, int orStatus) throws IOException {
        if (response.status() != status && response.status() != orStatus) {
            throw new IOException(response.toString().strip());
        }
        return true;
    }

    private void removePermanently(NodeSlot slot) throws IOException, InterruptedException {
        remove(slot);
        stop(slot);
        slot.wipe();
        cluster.members().remove(slot);
        awaitReady("without " + slot, cluster.members());
    }

    /** Removes a member and restarts it with its directory and a command line that rejoins. */
    private void removeAndRejoin(NodeSlot slot) throws IOException, InterruptedException {
        remove(slot);
        stop(slot);
        upgradeIfLast(slot);
        settings.hold(random, 2);
        slot.startMode(StartMode.through(cluster.otherThan(slot)));
        slot.start();
        if (slot.isEmbedded()) { // an embedded node does not rejoin automatically, because its log records the removal
            change("return of " + slot, () -> joinByHttp(slot));
        }
        awaitReady("after its return", List.of(slot));
    }

    private void move(NodeSlot from) throws IOException, InterruptedException {
        if (cluster.freeSlot().isEmpty()) {
            removePermanently(cluster.otherThan(from));
        }
        NodeSlot to = cluster.freeSlot().orElseThrow();
        stop(from);
        NodeSlot.rotate(List.of(from, to));
        log.info("  " + to + " moved to " + to.raftAddress());
        cluster.members().set(cluster.members().indexOf(from), to);
        if (to.startMode().flag().startsWith("-members=")) {
            to.startMode(StartMode.members(cluster.members()));
        }
        startAndAwait(to);
    }

    private void moveAll() throws IOException, InterruptedException {
        List<NodeSlot> order = cluster.shuffled();
        for (NodeSlot slot : order) {
            stop(slot);
        }
        NodeSlot.rotate(order);
        log.info("  members swapped addresses: " + order);
        StartMode all = StartMode.members(cluster.members());
        for (NodeSlot slot : order) {
            slot.startMode(all);
            slot.start();
        }
    }

    private void restoreElsewhere() throws IOException, InterruptedException {
        var backup = new Backup(run.resolve("restored" + ++copies), cluster, random, log);
        try (backup) {
            backup.start();
            for (NodeSlot slot : cluster.shuffled()) {
                backup.add(slot, copyOf(slot));
            }
            backup.restore(READY_TIMEOUT);
        }
    }

    List<RestartInterval> rollingRestarts() {
        return rollingRestarts;
    }

    /** Returns the longest time until all members were ready again. */
    Duration longestUntilReady() {
        return longest;
    }
}
