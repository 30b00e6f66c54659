package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.random.RandomGenerator;

/** Injects the faults of a {@link NodeSchedule}. */
final class NodeFaults {
    private static final long CHANGE_TIMEOUT_NANOS = 5_000 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final RandomGenerator random;
    private final NodeDelivery delivery;
    private boolean wiped;
    private long removalRequestedAt = -3_600_000 * SimulatedNodes.MILLI;

    NodeFaults(SimulatedNodes nodes, RandomGenerator random, NodeDelivery delivery) {
        this.nodes = nodes;
        this.delivery = delivery;
        this.random = random;
    }

    void inject(int roll) {
        SimulatedMember m = nodes.any();
        if (roll < 16) {
            if (!m.up) {
                nodes.start(m);
            } else if (random.nextInt(3) > 0) {
                nodes.crash(m, random.nextBoolean());
                breakLinks(m);
            }
        } else if (roll < 20) {
            if (m.up) {
                int in = 1 + random.nextInt(30);
                m.disk.faultIn(in, in % 3 == 0 ? Fault.IO_ERROR : in % 3 == 1 ? Fault.NO_MEMORY : Fault.POWER_CUT);
            }
        } else if (roll < 30) {
            partition();
        } else if (roll < 40) {
            nodes.network.heal();
        } else if (roll < 60) {
            if (SimulatedNodes.isRunning(m)) {
                nodes.coverage.add(CoverageEvent.SNAPSHOT);
                nodes.run(m, () -> m.core.snapshots.take());
                m.dirty = true;
            }
        } else if (roll < 66) {
            if (SimulatedNodes.isRunning(m)) {
                m.diskTasks.add(m.core.log::reclaim);
            }
        } else if (roll < 82) {
            membership();
        } else if (roll < 90) {
            int kind = random.nextInt(6);
            if (kind == 0) {
                isolateSuccessiveLeaders();
            } else if (kind == 1) {
                powerCutInBareMajority();
            } else {
                cutOffLeaderWithTail();
            }
        } else if (roll < 94) {
            m.paused = !m.paused;
            nodes.coverage.add(CoverageEvent.FROZEN);
        } else if (roll < 97) {
            if (m.leads() && SimulatedNodes.isRunning(m)) {
                nodes.coverage.add(CoverageEvent.TRANSFER);
                m.core.membership.reachability().transferLeadership(any -> true, m.now());
            }
        } else {
            boolean full = random.nextBoolean();
            m.disk.capacity(full ? 30_000 + random.nextInt(200_000) : Long.MAX_VALUE / 4);
            if (full) {
                nodes.coverage.add(CoverageEvent.DISK_FULL);
            }
        }
    }

    private void breakLinks(SimulatedMember gone) {
        for (SimulatedMember o : nodes.members) {
            if (SimulatedNodes.isRunning(o) && random.nextBoolean()) {
                nodes.coverage.add(CoverageEvent.LINK_BROKE);
                nodes.run(o, () -> o.task(() -> o.core.peerLost(gone.incarnation())));
                o.dirty = true;
            }
        }
    }

    private void partition() {
        SimulatedMember a = nodes.any();
        SimulatedMember b = nodes.any();
        boolean oneWay = random.nextInt(4) == 0;
        nodes.coverage.add(oneWay ? CoverageEvent.ONE_WAY : CoverageEvent.PARTITION);
        for (SimulatedMember o : nodes.members) {
            if (o != a && (o != b || random.nextInt(3) == 0)) {
                nodes.network.cut(a.slot, o.slot);
                if (!oneWay) {
                    nodes.network.cut(o.slot, a.slot);
                }
            }
        }
        nodes.log(() -> "partition around " + a.name);
    }

    private void cutOffLeaderWithTail() {
        for (SimulatedMember m : nodes.members) {
            if (m.leads() && SimulatedNodes.isRunning(m)) {
                nodes.clients.send(0, m);
                nodes.clients.take(0, m);
                nodes.run(m, m::flush);
                if (m.up && random.nextBoolean()) {
                    nodes.isolate(m);
                } else if (m.up) {
                    nodes.crash(m, random.nextBoolean());
                    breakLinks(m);
                }
                return;
            }
        }
    }

    /**
     * Isolates successive leaders with unreplicated entries and reconnects them later (Raft paper, figures 7 and 8), so
     * that the logs diverge over many terms and old entries reappear.
     */
    private void isolateSuccessiveLeaders() {
        nodes.coverage.add(CoverageEvent.DETHRONED);
        SimulatedMember deposed = null;
        for (int round = 2 + random.nextInt(3); round > 0; round--) {
            SimulatedMember leader = null;
            for (int i = 0; i < 12 && leader == null; i++) {
                nodes.advance(100 + random.nextInt(300));
                delivery.deliverAll();
                nodes.processResults(); // callers read taken bodies immediately, not seconds later
                leader = nodes.servingLeader();
            }
            if (leader == null) {
                return;
            }
            SimulatedMember m = leader;
            if (deposed != null && SimulatedNodes.isRunning(deposed) && random.nextBoolean()) {
                attemptStaleRead(deposed, m);
            }
            deposed = m;
            for (int i = 1 + random.nextInt(3); i > 0 && m.up; i--) {
                nodes.clients.send(0, m, 0, random.nextBoolean() ? 8 : 1200, 120_000);
                nodes.run(m, m::flush);
            }
            for (int i = random.nextInt(4); i > 0; i--) {
                delivery.deliverOne();
            }
            nodes.network.heal();
            if (m.up) {
                nodes.isolate(m);
            }
        }
        if (random.nextBoolean()) {
            nodes.network.heal();
        }
    }

    /** Writes to the new leader, then reads from a deposed leader that still believes that it leads. */
    private void attemptStaleRead(SimulatedMember deposed, SimulatedMember leader) {
        nodes.clients.send(0, leader, 0, 8, 120_000);
        nodes.run(leader, leader::flush);
        delivery.deliverAll();
        nodes.processResults();
        if (SimulatedNodes.isRunning(deposed)) {
            nodes.clients.read(deposed);
            nodes.run(deposed, deposed::flush);
        }
    }

    /**
     * Leaves a bare majority connected and cuts the power of one of its members during a write. The others then
     * continue without it.
     */
    private void powerCutInBareMajority() {
        SimulatedMember leader = nodes.servingLeader();
        Configuration c = leader == null ? null : leader.core.consensus.configuration();
        if (leader == null || c == null) {
            return;
        }
        nodes.coverage.add(CoverageEvent.THIN_MAJORITY);
        nodes.network.heal();
        int others = c.majority() - 1;
        SimulatedMember victim = null;
        for (SimulatedMember m : nodes.members) {
            if (m != leader && SimulatedNodes.isRunning(m) && c.isVoter(m.incarnation()) && others > 0) {
                others--;
                victim = victim == null || random.nextBoolean() ? m : victim;
            } else if (m != leader) {
                nodes.isolate(m);
            }
        }
        if (victim == null) {
            return;
        }
        victim.disk.faultIn(1 + random.nextInt(4), Fault.POWER_CUT);
        nodes.clients.send(0, leader, 0, 8, 120_000);
        nodes.run(leader, leader::flush);
        delivery.deliverAll();
        nodes.processResults();
        nodes.network.heal();
        if (leader.up) {
            nodes.isolate(leader);
        }
        if (!victim.up && random.nextInt(4) > 0) {
            nodes.start(victim);
        }
        runBriefly();
    }

    private void membership() {
        if (nodes.promises != null && !wiped && wipe()) {
            return;
        }
        if (!wiped && nodes.damage == null && random.nextInt(6) == 0 && wipe()) {
            return;
        }
        SimulatedMember m = nodes.any();
        SimulatedMember other = nodes.any();
        if (!SimulatedNodes.isRunning(m) || m.core.membership.cluster().id() == null) {
            return;
        }
        if (nodes.members.size() < SimulatedNodes.SLOTS - 1 && random.nextInt(3) == 0) {
            nodes.coverage.add(CoverageEvent.JOINED);
            nodes.join();
            runBriefly();
        } else if (mayRemove(other)) {
            nodes.run(m, () -> m.requestChange(Admin.Kind.REMOVE, other.name, "", CHANGE_TIMEOUT_NANOS));
            removalRequestedAt = nodes.now;
            nodes.coverage.add(CoverageEvent.REMOVAL);
            nodes.log(() -> m.name + " is asked to remove " + other.name);
            runBriefly();
        } else {
            nodes.run(m, () -> m.requestChange(Admin.Kind.JOIN, other.name, other.address, CHANGE_TIMEOUT_NANOS));
        }
    }

    /** Runs a few rounds, so that the next fault hits in the middle of a membership change. */
    private void runBriefly() {
        int until = random.nextInt(8);
        for (int i = 0; i < until; i++) {
            nodes.advance(20 + random.nextInt(200));
            delivery.deliverAll();
        }
        if (random.nextInt(4) == 0) {
            for (int i = random.nextInt(12); i > 0; i--) {
                delivery.deliverOne();
            }
            SimulatedMember leader = nodes.servingLeader();
            if (leader != null) {
                nodes.isolate(leader);
            }
        }
    }

    /** Returns whether the removal is safe, that is, a correct Raft implementation would keep its quorum. */
    private boolean mayRemove(SimulatedMember other) {
        for (SimulatedMember m : nodes.members) {
            Configuration c = m.up ? m.core.consensus.configuration() : null;
            if (c != null && (c.voters().size() < 3 || !c.voters().stream().allMatch(this::isUp))) {
                return false;
            }
            if (!m.up) {
                return false;
            }
        }
        return other.up;
    }

    private boolean isUp(Member member) {
        return nodes.members.stream().anyMatch(m -> m.up && m.incarnation().equals(member.incarnation()));
    }

    private boolean wipe() {
        SimulatedMember victim = nodes.any();
        Configuration c = victim.up ? victim.core.consensus.configuration() : null;
        boolean removing = nodes.now - removalRequestedAt < 10_000 * SimulatedNodes.MILLI;
        if (removing
                || c == null
                || !c.isVoter(victim.incarnation())
                || c.voters().size() < 3) {
            return false;
        }
        for (SimulatedMember m : nodes.members) {
            boolean same = m.up
                    && c.equals(m.core.consensus.configuration())
                    && m.core.consensus.configurationCommitted()
                    && m.core.log.durableIndex() >= m.core.consensus.configurationIndex();
            if (!same) {
                return false;
            }
        }
        wiped = true;
        if (nodes.promises != null) {
            damageLog(victim);
            return true;
        }
        nodes.wipe(victim);
        breakLinks(victim);
        nodes.start(victim);
        return true;
    }

    /** The other faults hit the rejoin at random steps, and a power cut is aimed at its first ones. */
    private void damageLog(SimulatedMember victim) {
        nodes.crash(victim, false);
        StartupDamage.values()[random.nextInt(StartupDamage.values().length)].apply(victim.disk);
        victim.disk = victim.disk.killed(); // so that the damage outlasts a power cut
        breakLinks(victim);
        nodes.start(victim);
        victim.disk.faultIn(random.nextInt(120), Fault.POWER_CUT);
    }
}
