package io.raftqueue.internal.replica;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.net.PeerMessage.Admin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements each {@link OperatorStep} of an {@link OperatorSchedule}. */
final class OperatorHands {
    private static final int VOTERS = OperatorSchedule.VOTERS;
    private static final long HANGS_NANOS = 10_000 * SimulatedNodes.MILLI;

    private final OperatorSchedule schedule;
    private final SimulatedNodes nodes;
    private final NodeRandom random;
    private final LoadClients clients;
    private final SimulatedDisk[] copies = new SimulatedDisk[VOTERS];
    /** The members' addresses at the time of the backups. */
    private List<String> addressesInCopies = List.of();

    private int moves;
    /** The member that is being removed deliberately. */
    @Nullable
    SimulatedMember leaving;

    OperatorHands(OperatorSchedule schedule) {
        this.schedule = schedule;
        this.nodes = schedule.nodes;
        this.random = schedule.random;
        this.clients = schedule.clients;
    }

    private void stop(SimulatedMember m) {
        if (m.up) {
            if (random.nextBoolean()) {
                m.core.membership.reach().handOver(any -> true, m.now());
                schedule.passes(1_000);
            }
            nodes.crash(m, random.nextInt(4) == 0);
        }
    }

    void restart() {
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.passes(random.nextInt(5_000));
        nodes.start(m);
    }

    private void stopAll() {
        nodes.members.forEach(this::stop);
    }

    private void startAll() {
        int first = random.nextInt(VOTERS);
        for (int i = 0; i < VOTERS; i++) {
            nodes.start(nodes.members.get((first + i) % VOTERS));
            schedule.passes(random.nextInt(3_000));
        }
    }

    void restartAll() {
        stopAll();
        startAll();
    }

    /** Restarts the members one by one. Clients of the other members may see an election, but no failed calls. */
    void rollingRestart() {
        for (SimulatedMember m : nodes.members) {
            int failed = clients.failed;
            stop(m);
            schedule.passes(random.nextInt(3_000));
            nodes.start(m);
            schedule.within("ready again after a restart", () -> schedule.ready(m));
            if (clients.failed > failed) {
                nodes.wrong("rolling restart: " + (clients.failed - failed) + " calls failed at the others, the first: "
                        + clients.firstFailure);
            }
        }
    }

    void backUp() {
        clients.copied();
        addressesInCopies = addresses();
        for (SimulatedMember m : nodes.members) {
            stop(m);
            copies[m.slot] = m.disk.killed();
            nodes.start(m);
            schedule.within("ready again after its backup", () -> schedule.ready(m));
            schedule.passes(random.nextInt(3_000));
        }
    }

    private void putBack(SimulatedMember m) {
        m.disk = copies[m.slot].killed();
        m.stopped = false;
    }

    /** Restores the backup with a restore marker, as documented, and sometimes skews the machine's clock. */
    private void putBackMarked(SimulatedMember m) {
        putBack(m);
        m.disk.put("restored", new byte[0]);
        if (random.nextInt(3) == 0) {
            m.wallError = random.nextInt(200_000) - 100_000;
        }
    }

    private void needCopies() {
        if (copies[0] == null) {
            backUp();
            schedule.passes(5_000);
        }
    }

    void restoreOne() {
        needCopies();
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.passes(random.nextInt(5_000));
        putBack(m);
        nodes.start(m);
    }

    void restoreMajority() {
        needCopies();
        stopAll();
        nodes.restored();
        clients.restored();
        SimulatedMember other = schedule.any();
        nodes.members.stream().filter(m -> m != other).forEach(this::putBackMarked);
        empty(other);
        startAll();
        correctRestoredAddresses();
    }

    private List<String> addresses() {
        return nodes.members.stream().map(m -> m.address).toList();
    }

    /**
     * Backups from before a move contain the old addresses, so members may be unable to find each other. Only then, and
     * only for a member that reports it, does the operator supply the current -members.
     */
    private void correctRestoredAddresses() {
        if (addresses().equals(addressesInCopies)) {
            return;
        }
        schedule.passes(15_000);
        for (SimulatedMember m : nodes.members) {
            if (m.up && schedule.notReady(m).stream().anyMatch(OperatorHands::asksForAddresses)) {
                stop(m);
                m.begin = currentMembers();
                nodes.start(m);
            }
        }
    }

    private static boolean asksForAddresses(String reason) {
        return reason.contains("-members")
                || reason.contains("join through another one")
                || reason.contains("waiting to be added");
    }

    /** Restores a backup beside the one surviving disk, which has the messages sent since the backups. */
    void restoreBesideSurvivor() {
        backUp(); // a backup from before a disk replacement has no vote
        schedule.passes(random.nextInt(8_000));
        SimulatedMember survivor = schedule.any();
        stopAll();
        nodes.restored();
        clients.restored();
        SimulatedMember other = neighbour(survivor);
        nodes.members.stream().filter(m -> m != survivor && m != other).forEach(this::putBackMarked);
        empty(other);
        startAll();
    }

    void restoreAll() {
        needCopies();
        stopAll();
        nodes.restored();
        clients.restored();
        nodes.members.forEach(this::putBackMarked);
        startAll();
        correctRestoredAddresses();
    }

    void replaceDirectory() {
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.passes(random.nextInt(3_000));
        startEmpty(m);
    }

    void startEmpty(SimulatedMember m) {
        empty(m);
        nodes.start(m);
    }

    /** Wipes the directory and keeps the command line, however stale, except that -leader is replaced by -paddr. */
    private void empty(SimulatedMember m) {
        clients.unanswered(m); // it may still be running, and its calls end with it
        m.wipe();
        if (m.begin instanceof Begin.Bootstrap) {
            m.begin = joinsNeighbour(m);
        }
    }

    private SimulatedMember neighbour(SimulatedMember m) {
        return nodes.members.get((m.slot + 1) % VOTERS);
    }

    private Begin joinsNeighbour(SimulatedMember m) {
        return new Begin.Join(neighbour(m).address);
    }

    /** Restarts with unchanged command lines after a majority of the disks is lost. No member may report ready. */
    void sameLinesAfterLoss() {
        stopAll();
        schedule.open = false;
        List<SimulatedMember> lost = new ArrayList<>(nodes.members);
        lost.remove(schedule.any());
        List<SimulatedDisk> found = lost.stream().map(m -> m.disk).toList();
        lost.forEach(SimulatedMember::wipe);
        startAll();
        schedule.passes(20_000);
        for (SimulatedMember m : nodes.members) {
            if (schedule.ready(m)) {
                nodes.wrong("lost majority: " + m.name + " reports ready although most disks are gone");
            } else if (m.stopped && nodes.stops.stream().noneMatch(why -> belongsElsewhere(m, why))) {
                nodes.wrong(NodeSchedule.STOPPED + nodes.stops);
            }
        }
        stopAll();
        for (int i = 0; i < lost.size(); i++) {
            lost.get(i).disk = found.get(i);
            lost.get(i).stopped = false;
        }
        schedule.open = true;
        startAll();
    }

    private static boolean belongsElsewhere(SimulatedMember m, String why) {
        return why.startsWith(m.name + ": ")
                && why.contains(m.name + " belongs to cluster")
                && why.contains("start it");
    }

    void startWhereNobodyIsReached() {
        SimulatedMember m = schedule.any();
        stop(m);
        for (SimulatedMember other : nodes.members) {
            nodes.network.cut(m.slot, other.slot);
        }
        nodes.start(m);
        schedule.passes(8_000);
        requireNotReady(m, "cannot reach any peer");
        nodes.network.heal();
    }

    void disksStandStill() {
        nodes.members.forEach(m -> m.disk.forcesTake(() -> HANGS_NANOS));
        schedule.passes(8_000);
        nodes.members.forEach(m -> requireNotReady(m, "has a stalled disk, like all members"));
        nodes.members.forEach(m -> m.disk.forcesTake(() -> 0));
    }

    private void requireNotReady(SimulatedMember m, String trouble) {
        if (schedule.ready(m)) {
            nodes.wrong("ready: reported by " + m.name + ", which " + trouble);
        }
    }

    private void move(SimulatedMember m) {
        moves++;
        settle(m, "host" + m.slot + ":" + (4000 + moves));
    }

    /** Changes the member's address. In a -members list, only the member's own entry is updated. */
    private static void settle(SimulatedMember m, String address) {
        m.address = address;
        if (m.begin instanceof Begin.Members fixed) {
            m.begin = new Begin.Members(fixed.members().stream()
                    .map(member -> member.startsWith(m.name + "=") ? m.name + "=" + address : member)
                    .toList());
        }
    }

    void moveOne() {
        SimulatedMember m = schedule.any();
        stop(m);
        move(m);
        nodes.start(m);
    }

    /** Moves all members and puts the new addresses on each command line. */
    void moveAll() {
        stopAll();
        nodes.members.forEach(this::move);
        nodes.members.forEach(m -> m.begin = currentMembers());
        startAll();
    }

    void exchangeAddresses() {
        SimulatedMember one = schedule.any();
        SimulatedMember other = nodes.members.get((one.slot + 1) % VOTERS);
        stop(one);
        stop(other);
        String address = one.address;
        settle(one, other.address);
        settle(other, address);
        nodes.start(one);
        schedule.passes(random.nextInt(3_000));
        nodes.start(other);
    }

    private Begin currentMembers() {
        return new Begin.Members(
                nodes.members.stream().map(m -> m.name + "=" + m.address).toList());
    }

    void removeAndBringBack() {
        SimulatedMember m = schedule.any();
        SimulatedMember asked = nodes.members.get((m.slot + 1) % VOTERS);
        leaving = m;
        CompletableFuture<?> removed = request(asked, Admin.Kind.REMOVE, m);
        schedule.within("the removal of " + m.name, removed::isDone);
        schedule.passes(2_000);
        stop(m);
        leaving = null;
        m.begin = new Begin.Join(asked.address);
        nodes.start(m);
        request(asked, Admin.Kind.JOIN, m); // as -paddr does
    }

    void replaceByAnother() {
        replaceByAnother(schedule.any());
    }

    private void replaceByAnother(SimulatedMember m) {
        SimulatedMember asked =
                nodes.members.stream().filter(o -> o != m && o.up).findFirst().orElseThrow();
        remove(m, asked);
        stop(m);
        leaving = null;
        m.wipe();
        m.name = "node" + m.slot + "after" + nodes.now / SimulatedNodes.MILLI;
        m.begin = new Begin.Join(asked.address);
        Arrays.fill(copies, null); // the backups belong to the previous membership
        nodes.start(m);
        schedule.within("the replacement is ready", () -> schedule.ready(m));
    }

    /** Keeps one member down while the others change. It may also be removed, move or lose its directory. */
    void missAllChanges() {
        SimulatedMember away = schedule.any();
        stop(away);
        schedule.passes(5_000);
        boolean removed = random.nextBoolean();
        if (removed) {
            remove(away, neighbour(away));
            leaving = null;
        }
        for (SimulatedMember m : nodes.members) {
            if (m != away && removed && random.nextBoolean()) { // otherwise there would be no majority without it
                replaceByAnother(m);
            } else if (m != away) {
                stop(m);
                move(m);
                nodes.start(m);
                schedule.within("ready at its new address", () -> schedule.ready(m));
            }
        }
        boolean moves = random.nextBoolean();
        if (moves) {
            move(away);
            away.begin = currentMembers(); // because all members have moved
        }
        if (!moves && random.nextBoolean()) {
            empty(away);
        }
        nodes.start(away);
        if (removed) {
            request(neighbour(away), Admin.Kind.JOIN, away);
        }
    }

    private void remove(SimulatedMember m, SimulatedMember asked) {
        leaving = m;
        CompletableFuture<JoinOutcome> removed = request(asked, Admin.Kind.REMOVE, m);
        schedule.within("the removal of " + m.name, removed::isDone);
        if (removed.isCompletedExceptionally()) {
            nodes.wrong("removal of " + m.name + ": "
                    + removed.handle((done, why) -> why).join());
        }
    }

    static CompletableFuture<JoinOutcome> request(SimulatedMember asked, Admin.Kind kind, SimulatedMember whom) {
        CompletableFuture<JoinOutcome> outcome = new CompletableFuture<>();
        asked.core
                .membership
                .requests()
                .add(kind, whom.name, whom.address, false, outcome, asked.now() + 30_000_000_000L, asked.now());
        asked.dirty = true;
        return outcome;
    }
}
