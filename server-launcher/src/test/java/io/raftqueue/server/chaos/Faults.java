package io.raftqueue.server.chaos;

import io.raftqueue.server.faults.NetworkLab;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Injects and reverts each kind of fault. Operator steps are in {@link Operator}. */
final class Faults {
    private static final Duration RECOVERY = Duration.ofSeconds(120);
    private static final int SNAPSHOT_MILLIS = 30_000;

    private final Cluster cluster;
    private final NetworkLab lab;
    private final Random random;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private final Operator operator;
    private final List<Lasting> lasting = new ArrayList<>();

    /** A fault that stays active while others are injected. */
    private record Lasting(String what, long until, Undo undo) {}

    private interface Undo {
        void undo() throws IOException;
    }

    Faults(
            Cluster cluster,
            Operator operator,
            NetworkLab lab,
            Random random,
            ChaosLog log,
            ChaosRun.Settings settings) {
        this.cluster = cluster;
        this.lab = lab;
        this.random = random;
        this.log = log;
        this.settings = settings;
        this.operator = operator;
    }

    /**
     * Returns the fault to inject for a drawn one: adding and removing members alternate, whatever the order of the
     * deck.
     */
    FaultKind possible(FaultKind drawn) {
        return drawn != FaultKind.ADD && drawn != FaultKind.REMOVE
                ? drawn
                : cluster.freePlace().isPresent() ? FaultKind.ADD : FaultKind.REMOVE;
    }

    /**
     * Injects one fault and reverts it, except for slow disks and clock jumps, which stay active while others are
     * injected.
     */
    void strike(FaultKind kind) throws IOException, InterruptedException {
        switch (kind) {
            case KILL_FOLLOWER -> killAndRestart(List.of(cluster.otherThan(cluster.awaitLeader(RECOVERY))), false);
            case KILL_LEADER -> killAndRestart(List.of(cluster.awaitLeader(RECOVERY)), false);
            case KILL_ALL -> killAndRestart(cluster.shuffled(), random.nextInt(4) == 0);
            case KILL_MAJORITY ->
                killAndRestart(cluster.shuffled().subList(0, cluster.members().size() / 2 + 1), false);
            case FREEZE -> freeze(cluster.anyPreferringTheLeader());
            case PARTITION -> cut(cluster.anyPreferringTheLeader(), "isolated", lab::isolate);
            case ONE_WAY -> oneWay();
            case BRIDGE -> cut(cluster.anyPreferringTheLeader(), "sees both halves", lab::bridge);
            case SLOW_FSYNC -> slowFsync();
            case CLOCK_JUMP -> clockJump();
            case SNAPSHOT -> snapshot();
            default -> operator.step(kind);
        }
    }

    private void hold(int atMostSeconds) throws InterruptedException {
        settings.hold(random, atMostSeconds);
    }

    private void killAndRestart(List<Place> victims, boolean oneByOne) throws IOException, InterruptedException {
        log.say("  kill " + victims);
        for (Place victim : victims) {
            victim.kill();
            if (oneByOne) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(300));
            }
        }
        hold(3);
        List<Place> order = new ArrayList<>(victims);
        Collections.shuffle(order, random);
        order.forEach(Place::start);
    }

    /** Freezes the member, usually for a few seconds and occasionally for up to a minute. */
    private void freeze(Place place) throws IOException, InterruptedException {
        int seconds = random.nextInt(6) == 0 ? 60 : 6;
        log.say("  SIGSTOP " + place);
        place.process().freeze();
        try {
            TimeUnit.SECONDS.sleep(1);
            hold(seconds - 1);
        } finally {
            place.process().thaw();
        }
    }

    private interface Cut {
        void of(int place);
    }

    private void cut(Place place, String how, Cut cut) throws InterruptedException {
        log.say("  " + place + " " + how);
        cut.of(place.number());
        try {
            hold(12);
        } finally {
            lab.heal();
        }
    }

    private void oneWay() throws InterruptedException {
        Place place = cluster.anyPreferringTheLeader();
        switch (random.nextInt(3)) {
            case 0 -> cut(place, "cannot send", lab::mute);
            case 1 -> cut(place, "cannot receive", lab::deafen);
            default -> {
                Place other = cluster.otherThan(place);
                cut(place, "cannot send to " + other, number -> lab.cut(number, other.number()));
            }
        }
    }

    private void slowFsync() {
        Place place = cluster.anyPreferringTheLeader();
        Duration by = Duration.ofMillis(50 + random.nextInt(400));
        log.say("  fsync of " + place + " takes " + by.toMillis() + " ms more");
        place.disk.orElseThrow().slowFsync(by);
        goesOn("fsync of " + place, () -> place.disk.orElseThrow().heal());
    }

    private void clockJump() throws IOException {
        Place place = cluster.anyPreferringTheLeader();
        Duration by = Duration.ofSeconds((random.nextBoolean() ? 1 : -1) * (1 + random.nextInt(7_200)));
        log.say("  clock of " + place + " jumps by " + by.toSeconds() + " s");
        place.clock.orElseThrow().jump(by);
        goesOn("clock of " + place, () -> place.clock.orElseThrow().jump(Duration.ZERO));
    }

    private void goesOn(String what, Undo undo) {
        int seconds = settings.brief() ? 5 : 10 + random.nextInt(20);
        lasting.add(new Lasting(what, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds), undo));
    }

    /** Reverts the active faults that have expired, or all of them. */
    void undo(boolean all) throws IOException {
        for (Lasting fault : List.copyOf(lasting)) {
            if (all || fault.until() - System.nanoTime() < 0) {
                log.say("  reverted: " + fault.what());
                fault.undo().undo();
                lasting.remove(fault);
            }
        }
    }

    /** Requests a snapshot from every running member. */
    private void snapshot() {
        for (Place place : cluster.shuffled()) {
            String answer;
            try {
                answer = "HTTP "
                        + place.ask("POST", "/snapshot", SNAPSHOT_MILLIS).status();
            } catch (IOException down) {
                answer = "none, " + down.getMessage();
            }
            log.say("  snapshot of " + place + ": " + answer);
        }
    }
}
