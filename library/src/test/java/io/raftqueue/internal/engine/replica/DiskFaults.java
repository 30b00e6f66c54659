package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.disk.ReadFaults.Kind;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Trigger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** The faults of a {@link NodeSchedule} that hit disks. */
final class DiskFaults {
    /**
     * The operations, as verb and file, that can start the countdown to a write error. Without them nearly every error would
     * hit an append, and none the few steps after a file is published or deleted.
     */
    private static final List<String> TRIGGERS = List.of(
            " ",
            " ",
            "rename log-",
            "delete log-",
            "rename snapshot-",
            " " + DiskView.INCOMING_SNAPSHOT,
            "rename " + DiskView.INCOMING_SNAPSHOT,
            " carried-",
            " repair-state",
            " raft-state",
            " damaged-",
            " FORMAT");

    private static final List<Fault> WRITE_ERRORS = List.of(
            Fault.POWER_CUT, Fault.IO_ERROR, Fault.IO_ERROR, Fault.NO_MEMORY, Fault.NO_SPACE, Fault.SHORT_WRITE);

    private static final List<Kind> READ_ERRORS =
            List.of(Kind.FAIL_ONCE, Kind.FAIL_FOR_A_WHILE, Kind.FLIP_A_BIT_ONCE, Kind.READ_ZEROS_ONCE);

    private static final List<String> DAMAGED_KINDS = List.of(
            "log-.*seg",
            "log-.*seg",
            "log-.*seg",
            "log-.*idx",
            "carried-.*seg",
            ".*offsets",
            "snapshot-.*snap",
            "repair-state");

    private static final int REPAIR_STATE_BYTES = 50;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final RandomGenerator random;
    private final NodeTraffic traffic;

    DiskFaults(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.random = nodes.random;
        this.traffic = traffic;
    }

    private <T> T oneOf(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    boolean armWriteError(SimulatedMember m) {
        String[] trigger = oneOf(TRIGGERS).split(" ", -1);
        for (SimulatedMember each : oneOrAll(m)) {
            each.disk.onFault(fault -> {
                nodes.log(() -> "a write of " + each.name + " meets " + fault);
                oracle.onWriteFault(each);
            });
            int delay = 1 + random.nextInt(4 << random.nextInt(4));
            each.disk.faultAfter(new Trigger(trigger[0], trigger[1], delay, oneOf(WRITE_ERRORS)));
        }
        return false;
    }

    /** Machines of one kind, with the same programs, fail alike. */
    private List<SimulatedMember> oneOrAll(SimulatedMember m) {
        return random.nextInt(4) == 0 ? nodes.members : List.of(m);
    }

    boolean armReadError(SimulatedMember m) {
        m.disk.readFaults().end();
        m.disk.readFaults().onFault(() -> oracle.onReadFault(m));
        m.disk.readFaults().injectIn(1 + random.nextInt(1 << random.nextInt(7)), oneOf(READ_ERRORS));
        return false;
    }

    /** Cancels the errors that have not hit yet, and ends those that repeat. */
    void disarm() {
        for (SimulatedMember m : nodes.members) {
            m.disk.faultIn(0, Fault.POWER_CUT).faultAfter(null);
            m.disk.readFaults().end();
        }
    }

    boolean slowDown(SimulatedMember m) {
        m.setFsyncLatency((random.nextBoolean() ? 300 : 100_000) * SimulatedNodes.MILLI);
        return true;
    }

    void speedUp(SimulatedMember m) {
        m.disk.readFaults().end();
        if (m.hasSlowDisk()) {
            m.setFsyncLatency(0);
            var unused = m.disk.drainFsyncNanos();
            m.blockedUntil = nodes.now;
        }
    }

    boolean fill(SimulatedMember m) {
        long free = random.nextBoolean() ? 0 : random.nextLong(4 * oracle.plan.reserveBytes());
        for (SimulatedMember each : oneOrAll(m)) {
            nodes.log(() -> each.name + " has at most " + free + " bytes left");
            each.disk.fillAllBut(free);
        }
        return true;
    }

    boolean flood() {
        return new Flood(nodes, traffic).run();
    }

    boolean damage(SimulatedMember m) {
        // Some kinds of files may be absent.
        return (random.nextBoolean() && damageRarestBody(m))
                || damage(m, oneOf(DAMAGED_KINDS))
                || damage(m, oneOf(DAMAGED_KINDS));
    }

    /** A repair has the least choice for a body that some member lacks. */
    private boolean damageRarestBody(SimulatedMember m) {
        BitSet rare = new BitSet();
        for (SimulatedMember other : oracle.members.owners(nodes.committed.configuration.voters())) {
            rare.or(other == m ? new BitSet() : oracle.custody.withoutCleanCopy(List.of(other)));
        }
        List<String> newestFirst = new ArrayList<>(m.disk.names());
        Collections.reverse(newestFirst);
        for (String file : newestFirst) {
            if (file.matches("(log|carried)-.*seg") && !mayLookTorn(m.disk, file)) {
                for (var marker : m.disk.markerPositions(file).entrySet()) {
                    if (rare.get(marker.getValue())) {
                        return flip(m, file, marker.getKey() - 1);
                    }
                }
            }
        }
        return false;
    }

    private boolean damage(SimulatedMember m, String kind) {
        List<String> files = m.disk.names().stream()
                .filter(name -> name.matches(kind) && !name.startsWith("damaged-") && !mayLookTorn(m.disk, name))
                .toList();
        if (files.isEmpty()) {
            return false;
        }
        // Consumers reach the oldest messages first, and the newest have the fewest copies.
        String file = oneOf(List.of(files.get(0), files.get(files.size() - 1), oneOf(files), oneOf(files)));
        int size = file.equals("repair-state") ? REPAIR_STATE_BYTES : m.disk.bytes(file).length;
        if (size == 0) {
            return false;
        }
        List<Integer> liveBodies = m.disk.markerPositions(file).entrySet().stream()
                .filter(marker -> oracle.live.markers().get(marker.getValue()))
                .map(marker -> marker.getKey() - 1)
                .toList();
        int at = liveBodies.isEmpty() || random.nextInt(3) == 0 ? random.nextInt(size) : oneOf(liveBodies);
        return flip(m, file, at);
    }

    private boolean flip(SimulatedMember m, String file, int at) {
        int mask = random.nextBoolean() ? 0xFF : 1 << random.nextInt(Byte.SIZE);
        boolean done = oracle.custody.tryDamage(m, file, at, mask, oracle.budget::allowsPresentState);
        nodes.log(() -> m.name + (done ? " gets" : " is spared") + " flipped bits in " + file + " at " + at);
        return done;
    }

    /** A start cannot tell damage in the last entries from a torn write, so only later entries make a segment a target. */
    private static boolean mayLookTorn(SimulatedDisk disk, String name) {
        return name.startsWith("log-")
                && name.endsWith(".seg")
                && !disk.names().contains(DiskView.indexOf(name))
                && disk.durableFiles().stream()
                        .filter(later ->
                                later.name().startsWith("log-") && later.name().compareTo(name) > 0)
                        .allMatch(later -> later.markers().isEmpty());
    }

    /** The other faults hit the rejoin at random steps. */
    boolean damageAtStart(SimulatedMember m) {
        if (!NodeTraffic.acceptsCalls(m) || oracle.custody.view(m).hasDamage() || !oracle.budget.survivesLossOf(m)) {
            return false;
        }
        nodes.crash(m, false);
        nodes.breakSomeConnections(m);
        m.disk = m.disk.killed();
        StartupDamage kind = oneOf(List.of(StartupDamage.values()));
        nodes.log(() -> m.name + " gets damage in " + kind);
        kind.apply(m.disk);
        oracle.custody.onDamaged(m);
        nodes.start(m);
        if (random.nextBoolean()) {
            m.disk.faultIn(random.nextInt(120), Fault.POWER_CUT);
        }
        return true;
    }
}
