package io.raftqueue.system.chaos;

import io.raftqueue.system.faults.NetworkLab;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/** Injects and reverts each kind of fault. Operator steps are in {@link Operator}. */
final class FaultInjector {
    private static final Duration RECOVERY = Duration.ofMinutes(2);
    private static final int REQUEST_MILLIS = 30_000;

    private final Cluster cluster;
    private final NetworkLab lab;
    private final Random random;
    private final ChaosLog log;
    private final ChaosRun.Settings settings;
    private final Operator operator;
    private final List<ActiveFault> activeFaults = new ArrayList<>();

    /** A fault that stays active while others are injected. */
    private record ActiveFault(String description, long until, Runnable undo) {}

    FaultInjector(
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
    FaultKind resolve(FaultKind drawn) {
        return drawn != FaultKind.ADD && drawn != FaultKind.REMOVE
                ? drawn
                : cluster.freeSlot().isPresent() ? FaultKind.ADD : FaultKind.REMOVE;
    }

    /**
     * Injects one fault and reverts it, except for slow disks and clock jumps, which stay active while others are
     * injected.
     */
    void inject(FaultKind kind) throws IOException, InterruptedException {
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
            case FORCED_ELECTIONS -> forceElections();
            case CLOCK_JUMP -> clockJump();
            case SNAPSHOT -> snapshot();
            default -> operator.step(kind);
        }
    }

    private void hold(int atMostSeconds) throws InterruptedException {
        settings.hold(random, atMostSeconds);
    }

    private void killAndRestart(List<NodeSlot> victims, boolean oneByOne) throws IOException, InterruptedException {
        log.info("  kill " + victims);
        for (NodeSlot victim : victims) {
            victim.kill();
            if (oneByOne) {
                TimeUnit.MILLISECONDS.sleep(random.nextInt(300));
            }
        }
        hold(3);
        List<NodeSlot> order = new ArrayList<>(victims);
        Collections.shuffle(order, random);
        order.forEach(NodeSlot::start);
    }

    /** Freezes the member, usually for a few seconds and occasionally for up to a minute. */
    private void freeze(NodeSlot slot) throws IOException, InterruptedException {
        int seconds = random.nextInt(6) == 0 ? 60 : 6;
        log.info("  SIGSTOP " + slot);
        slot.process().freeze();
        try {
            TimeUnit.SECONDS.sleep(1);
            hold(seconds - 1);
        } finally {
            slot.process().thaw();
        }
    }

    private void cut(NodeSlot slot, String description, IntConsumer cut) throws InterruptedException {
        log.info("  " + slot + " " + description);
        cut.accept(slot.number());
        try {
            hold(12);
        } finally {
            lab.heal();
        }
    }

    private void oneWay() throws InterruptedException {
        NodeSlot slot = cluster.anyPreferringTheLeader();
        switch (random.nextInt(3)) {
            case 0 -> cut(slot, "cannot send", lab::dropOutgoing);
            case 1 -> cut(slot, "cannot receive", lab::dropIncoming);
            default -> {
                NodeSlot other = cluster.otherThan(slot);
                cut(slot, "cannot send to " + other, number -> lab.cut(number, other.number()));
            }
        }
    }

    private void slowFsync() {
        NodeSlot slot = cluster.anyPreferringTheLeader();
        Duration by = Duration.ofMillis(50 + random.nextInt(400));
        log.info("  fsync of " + slot + " takes " + by.toMillis() + " ms more");
        slot.disk.orElseThrow().slowFsync(by);
        keepActive("fsync of " + slot, () -> slot.disk.orElseThrow().heal());
    }

    private void clockJump() {
        NodeSlot slot = cluster.anyPreferringTheLeader();
        Duration by = Duration.ofSeconds((random.nextBoolean() ? 1 : -1) * (1L + random.nextInt(7_200)));
        log.info("  clock of " + slot + " jumps by " + by.toSeconds() + " s");
        slot.clock.orElseThrow().jump(by);
        keepActive("clock of " + slot, () -> slot.clock.orElseThrow().jump(Duration.ZERO));
    }

    private void keepActive(String description, Runnable undo) {
        int seconds = settings.brief() ? 5 : 10 + random.nextInt(20);
        activeFaults.add(new ActiveFault(description, System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds), undo));
    }

    /** Reverts the active faults that have expired, or all of them. */
    void undo(boolean all) {
        for (ActiveFault fault : List.copyOf(activeFaults)) {
            if (all || fault.until() - System.nanoTime() < 0) {
                log.info("  reverted: " + fault.description());
                fault.undo().run();
                activeFaults.remove(fault);
            }
        }
    }

    /** Changes the leader repeatedly while entries are in flight, which makes stock jgroups-raft lose them. */
    private void forceElections() throws InterruptedException {
        List<NodeSlot> members = cluster.shuffled();
        members.forEach(slot -> slot.disk.orElseThrow().slowFsync(Duration.ofMillis(20)));
        try {
            for (int left = settings.brief() ? 3 : 15; left > 0; left--) {
                NodeSlot leader = cluster.awaitLeader(RECOVERY);
                NodeSlot next = cluster.otherThan(leader);
                log.info("  election of " + next + ": " + post(leader, "/members/" + next.id() + "/lead"));
            }
        } finally {
            members.forEach(slot -> slot.disk.orElseThrow().heal());
        }
    }

    /** Requests a snapshot from every running member. */
    private void snapshot() {
        for (NodeSlot slot : cluster.shuffled()) {
            log.info("  snapshot of " + slot + ": " + post(slot, "/snapshot"));
        }
    }

    private static String post(NodeSlot slot, String path) {
        try {
            return "HTTP " + slot.request("POST", path, REQUEST_MILLIS).status();
        } catch (IOException down) {
            return "none, " + down.getMessage();
        }
    }
}
