package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.text.NodeOption;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.membership.MembersList;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements each {@link OperatorStep} of an {@link OperatorSchedule}. */
final class OperatorActions {
    private static final int VOTERS = OperatorSchedule.VOTERS;
    private static final long STALL_NANOS = 10_000 * SimulatedNodes.MILLI;

    private final OperatorSchedule schedule;
    private final SimulatedNodes nodes;
    private final NodeRandom random;
    private final LoadClients clients;
    private final SimulatedDisk[] backups = new SimulatedDisk[VOTERS];
    /** The members' addresses at the time of the backups. */
    private List<String> addressesInBackups = List.of();

    private int moves;
    /** The member that is being removed deliberately. */
    @Nullable
    SimulatedMember leaving;

    OperatorActions(OperatorSchedule schedule) {
        this.schedule = schedule;
        this.nodes = schedule.nodes;
        this.random = schedule.random;
        this.clients = schedule.clients;
    }

    private void stop(SimulatedMember m) {
        if (m.up) {
            if (random.nextBoolean()) {
                m.core.membership.reachability().transferLeadership(any -> true, m.now());
                schedule.advance(1_000);
            }
            nodes.crash(m, random.nextInt(4) == 0);
        }
    }

    void restart() {
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.advance(random.nextInt(5_000));
        nodes.start(m);
    }

    private void stopAll() {
        nodes.members.forEach(this::stop);
    }

    private void startAll() {
        int first = random.nextInt(VOTERS);
        for (int i = 0; i < VOTERS; i++) {
            nodes.start(nodes.members.get((first + i) % VOTERS));
            schedule.advance(random.nextInt(3_000));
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
            schedule.advance(random.nextInt(3_000));
            nodes.start(m);
            schedule.within("ready again after a restart", () -> schedule.ready(m));
            if (clients.failed > failed) {
                nodes.reportViolation("rolling restart: " + (clients.failed - failed)
                        + " calls failed at the others, the first: " + clients.firstFailure);
            }
        }
    }

    void backUp() {
        clients.onBackup();
        addressesInBackups = addresses();
        for (SimulatedMember m : nodes.members) {
            stop(m);
            backups[m.slot] = m.disk.killed();
            nodes.start(m);
            schedule.within("ready again after its backup", () -> schedule.ready(m));
            schedule.advance(random.nextInt(3_000));
        }
    }

    private void restoreBackup(SimulatedMember m) {
        m.disk = backups[m.slot].killed();
        m.stopped = false;
    }

    /** Restores the backup with a restore marker, as documented, and sometimes skews the machine's clock. */
    private void restoreWithMarker(SimulatedMember m) {
        restoreBackup(m);
        m.disk.put("restored", new byte[0]);
        if (random.nextInt(3) == 0) {
            m.wallClockOffset = random.nextInt(200_000) - 100_000L;
        }
    }

    private void ensureBackups() {
        if (backups[0] == null) {
            backUp();
            schedule.advance(5_000);
        }
    }

    void restoreOne() {
        ensureBackups();
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.advance(random.nextInt(5_000));
        restoreBackup(m);
        nodes.start(m);
    }

    void restoreMajority() {
        ensureBackups();
        stopAll();
        nodes.restored();
        clients.onRestore();
        SimulatedMember other = schedule.any();
        nodes.members.stream().filter(m -> m != other).forEach(this::restoreWithMarker);
        wipe(other);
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
        if (addresses().equals(addressesInBackups)) {
            return;
        }
        schedule.advance(15_000);
        for (SimulatedMember m : nodes.members) {
            if (m.up && schedule.notReady(m).stream().anyMatch(OperatorActions::asksForAddresses)) {
                stop(m);
                m.begin = currentMembers();
                nodes.start(m);
            }
        }
    }

    private static boolean asksForAddresses(String reason) {
        return reason.contains(NodeOption.MEMBERS.toString())
                || reason.contains("join through another one")
                || reason.contains("waiting to be added");
    }

    /** Restores a backup beside the one surviving disk, which has the messages sent since the backups. */
    void restoreBesideSurvivor() {
        backUp(); // a backup from before a disk replacement has no vote
        schedule.advance(random.nextInt(8_000));
        SimulatedMember survivor = schedule.any();
        stopAll();
        nodes.restored();
        clients.onRestore();
        SimulatedMember other = neighbour(survivor);
        nodes.members.stream().filter(m -> m != survivor && m != other).forEach(this::restoreWithMarker);
        wipe(other);
        startAll();
    }

    void restoreAll() {
        ensureBackups();
        stopAll();
        nodes.restored();
        clients.onRestore();
        nodes.members.forEach(this::restoreWithMarker);
        startAll();
        correctRestoredAddresses();
    }

    void replaceDirectory() {
        SimulatedMember m = schedule.any();
        stop(m);
        schedule.advance(random.nextInt(3_000));
        startEmpty(m);
    }

    void startEmpty(SimulatedMember m) {
        wipe(m);
        nodes.start(m);
    }

    /** Wipes the directory and keeps the command line, however stale, except that -leader is replaced by -paddr. */
    private void wipe(SimulatedMember m) {
        clients.abandonCalls(m); // it may still be running, and its calls end with it
        m.wipe();
        if (m.begin instanceof Begin.Bootstrap) {
            m.begin = new Begin.Join(neighbour(m).address);
        }
    }

    private SimulatedMember neighbour(SimulatedMember m) {
        return nodes.members.get((m.slot + 1) % VOTERS);
    }

    /** Restarts with unchanged command lines after a majority of the disks is lost. No member may report ready. */
    void restartUnchangedAfterMajorityLoss() {
        stopAll();
        schedule.open = false;
        List<SimulatedMember> lost = new ArrayList<>(nodes.members);
        lost.remove(schedule.any());
        List<SimulatedDisk> originalDisks = lost.stream().map(m -> m.disk).toList();
        lost.forEach(SimulatedMember::wipe);
        startAll();
        schedule.advance(20_000);
        for (SimulatedMember m : nodes.members) {
            if (schedule.ready(m)) {
                nodes.reportViolation("lost majority: " + m.name + " reports ready although most disks are gone");
            } else if (m.stopped && nodes.stops.stream().noneMatch(reason -> belongsElsewhere(m, reason))) {
                nodes.reportViolation(NodeSchedule.STOPPED + nodes.stops);
            }
        }
        stopAll();
        for (int i = 0; i < lost.size(); i++) {
            lost.get(i).disk = originalDisks.get(i);
            lost.get(i).stopped = false;
        }
        schedule.open = true;
        startAll();
    }

    private static boolean belongsElsewhere(SimulatedMember m, String reason) {
        return reason.startsWith(m.name + ": ")
                && reason.contains(m.name + " belongs to cluster")
                && reason.contains("start it");
    }

    void startUnableToReachPeers() {
        SimulatedMember m = schedule.any();
        stop(m);
        for (SimulatedMember other : nodes.members) {
            nodes.network.cut(m.slot, other.slot);
        }
        nodes.start(m);
        schedule.advance(8_000);
        requireNotReady(m, "cannot reach any peer");
        nodes.network.heal();
    }

    void stallAllDisks() {
        nodes.members.forEach(m -> m.setFsyncLatency(STALL_NANOS));
        schedule.advance(8_000);
        nodes.members.forEach(m -> requireNotReady(m, "has a stalled disk, like all members"));
        nodes.members.forEach(m -> m.setFsyncLatency(0));
    }

    private void requireNotReady(SimulatedMember m, String problem) {
        if (schedule.ready(m)) {
            nodes.reportViolation("ready: reported by " + m.name + ", which " + problem);
        }
    }

    private void move(SimulatedMember m) {
        moves++;
        setAddress(m, "host" + m.slot + ":" + (4000 + moves));
    }

    /** Changes the member's address. In a -members list, only the member's own entry is updated. */
    private static void setAddress(SimulatedMember m, String address) {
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
        startAtNewAddress(m);
    }

    /**
     * Moves the member and starts it. If its list has no current address of another member, it cannot tell its directory
     * from a copy in another environment. It must then report that, and the operator supplies the current -members.
     */
    private void startAtNewAddress(SimulatedMember m) {
        move(m);
        nodes.start(m);
        if (m.begin instanceof Begin.Members && !listsAnotherMember(m)) {
            schedule.within(
                    "a report of the outdated list of " + m.name,
                    () -> schedule.notReady(m).stream()
                            .allMatch(reason -> reason.contains("members lists other addresses")));
            if (!schedule.ready(m)) {
                stop(m);
                m.begin = currentMembers();
                nodes.start(m);
            }
        }
    }

    private boolean listsAnotherMember(SimulatedMember m) {
        Set<String> listed = new MembersList(m.begin).contacts();
        return nodes.members.stream().anyMatch(other -> other != m && other.up && listed.contains(other.address));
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
        SimulatedMember other = neighbour(one);
        stop(one);
        stop(other);
        String address = one.address;
        setAddress(one, other.address);
        setAddress(other, address);
        nodes.start(one);
        schedule.advance(random.nextInt(3_000));
        nodes.start(other);
    }

    private Begin currentMembers() {
        return new Begin.Members(
                nodes.members.stream().map(m -> m.name + "=" + m.address).toList());
    }

    void removeAndRejoin() {
        SimulatedMember m = schedule.any();
        SimulatedMember via = neighbour(m);
        leaving = m;
        CompletableFuture<?> removed = request(via, Admin.Kind.REMOVE, m);
        schedule.within("the removal of " + m.name, removed::isDone);
        schedule.advance(2_000);
        stop(m);
        leaving = null;
        m.begin = new Begin.Join(via.address);
        nodes.start(m);
        request(via, Admin.Kind.JOIN, m); // as -paddr does
    }

    void replaceByAnother() {
        replaceByAnother(schedule.any());
    }

    private void replaceByAnother(SimulatedMember m) {
        SimulatedMember via =
                nodes.members.stream().filter(o -> o != m && o.up).findFirst().orElseThrow();
        remove(m, via);
        stop(m);
        leaving = null;
        m.wipe();
        m.name = "node" + m.slot + "after" + nodes.now / SimulatedNodes.MILLI;
        m.begin = new Begin.Join(via.address);
        Arrays.fill(backups, null); // the backups belong to the previous membership
        nodes.start(m);
        schedule.within("the replacement is ready", () -> schedule.ready(m));
    }

    /** Keeps one member down while the others change. It may also be removed, move or lose its directory. */
    void missAllChanges() {
        SimulatedMember absent = schedule.any();
        stop(absent);
        schedule.advance(5_000);
        boolean removed = random.nextBoolean();
        if (removed) {
            remove(absent, neighbour(absent));
            leaving = null;
        }
        for (SimulatedMember m : nodes.members) {
            if (m != absent && removed && random.nextBoolean()) { // otherwise there would be no majority without it
                replaceByAnother(m);
            } else if (m != absent) {
                stop(m);
                startAtNewAddress(m);
                schedule.within("ready at its new address", () -> schedule.ready(m));
            }
        }
        boolean moves = random.nextBoolean();
        if (moves) {
            move(absent);
            absent.begin = currentMembers(); // because all members have moved
        }
        if (!moves && random.nextBoolean()) {
            wipe(absent);
        }
        nodes.start(absent);
        if (removed) {
            request(neighbour(absent), Admin.Kind.JOIN, absent);
        }
    }

    private void remove(SimulatedMember m, SimulatedMember via) {
        leaving = m;
        CompletableFuture<JoinOutcome> removed = request(via, Admin.Kind.REMOVE, m);
        schedule.within("the removal of " + m.name, removed::isDone);
        if (removed.isCompletedExceptionally()) {
            nodes.reportViolation("removal of " + m.name + ": " + failureOf(removed));
        }
    }

    static CompletableFuture<JoinOutcome> request(SimulatedMember via, Admin.Kind kind, SimulatedMember target) {
        via.dirty = true;
        return via.requestChange(kind, target.name, target.address, 30_000_000_000L);
    }
}
