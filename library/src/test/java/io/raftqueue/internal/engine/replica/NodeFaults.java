package io.raftqueue.internal.engine.replica;

import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/** Injects the faults that the plan of a {@link NodeSchedule} has drawn, and ends them at random. */
final class NodeFaults {
    private static final Set<NodeFault> OUTAGES =
            Set.of(NodeFault.KILL, NodeFault.POWER_CUT, NodeFault.PAUSE, NodeFault.PARTITION, NodeFault.SLOW_DISK);

    private static final Set<NodeFault> THREATS_TO_COPIES =
            Set.of(NodeFault.DAMAGE, NodeFault.READ_ERROR, NodeFault.FULL_DISK, NodeFault.WIPE, NodeFault.REMOVAL);

    final MemberFaults membership;
    final DiskFaults disks;
    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final RandomGenerator random;
    private final NodeTraffic traffic;
    private final LeaderFaults leaders;
    private final Rollouts rollouts;

    NodeFaults(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.random = nodes.random;
        this.traffic = traffic;
        this.leaders = new LeaderFaults(nodes, traffic.delivery);
        this.disks = new DiskFaults(nodes, traffic);
        this.membership = new MemberFaults(nodes, traffic);
        this.rollouts = new Rollouts(nodes, traffic, membership);
    }

    /** Injects a fault, ends one, or lets a member do some housekeeping early. */
    void step() {
        int roll = random.nextInt(100);
        SimulatedMember m = nodes.any();
        if (roll < 50) {
            injectSeveral(m);
        } else if (roll < 70) {
            heal(1 + random.nextInt(3));
        } else if (SimulatedNodes.isRunning(m) && roll < 94) {
            nodes.coverage.add(CoverageEvent.SNAPSHOT);
            nodes.run(m, () -> m.core.snapshots.take());
            m.dirty = true;
        } else if (SimulatedNodes.isRunning(m)) {
            m.diskTasks.add(m.core.log::reclaim);
        }
    }

    /** Injects a fault beside an activity of this member: into it, into the leader, or anywhere. */
    void interrupt(SimulatedMember busy) {
        inject(near(busy));
    }

    /** Troubles come together, so each fault may bring another. */
    void injectSeveral(SimulatedMember first) {
        inject(first);
        while (random.nextInt(3) == 0 && nodes.violations.isEmpty()) {
            inject(near(first));
        }
    }

    private SimulatedMember near(SimulatedMember m) {
        SimulatedMember leader = nodes.servingLeader();
        int roll = random.nextInt(3);
        return roll == 0 ? m : roll == 1 && leader != null ? leader : nodes.any();
    }

    private void inject(SimulatedMember m) {
        injectOneOf(oracle.plan.faults(), m);
    }

    private void injectOneOf(List<NodeFault> kinds, SimulatedMember m) {
        if (kinds.isEmpty() || m.retired) {
            return;
        }
        NodeFault fault = kinds.get(random.nextInt(kinds.size()));
        nodes.log(() -> "fault: " + fault + " at " + m.name);
        Runnable record = oracle.prepareRecord(fault);
        if (inject(fault, m)) {
            record.run();
            if (fault == NodeFault.SLOW_LINK || (OUTAGES.contains(fault) && random.nextInt(3) == 0)) {
                leaveBehind(m);
            }
        }
    }

    /** Sends messages that this member misses, and injects further faults before the leader has noticed that it lags. */
    private void leaveBehind(SimulatedMember lagging) {
        SimulatedMember leader = nodes.servingLeader();
        if (leader == null || leader == lagging) {
            return;
        }
        for (int i = random.nextInt(12); i > 0 && NodeTraffic.acceptsCalls(leader); i--) {
            var unused = traffic.queues.sendToBacklog(leader, oracle.plan.backlogMessageBytes());
            traffic.step(10);
        }
        List<NodeFault> kinds = oracle.plan.faults().stream()
                .filter(THREATS_TO_COPIES::contains)
                .toList();
        for (int i = random.nextInt(5); i > 0 && nodes.violations.isEmpty(); i--) {
            injectOneOf(kinds, random.nextBoolean() ? leader : nodes.any());
        }
        if (random.nextBoolean()) { // the leader must then read them from its disk
            nodes.network.dropAllOf(lagging.slot);
        }
    }

    /** Returns whether the fault has happened. One that waits for a disk operation is recorded when it hits. */
    private boolean inject(NodeFault fault, SimulatedMember m) {
        return switch (fault) {
            case KILL -> crash(m, false);
            case POWER_CUT -> crash(m, true);
            case GRACEFUL_SHUTDOWN -> shutDown(m);
            case PAUSE -> pause(m);
            case FULL_RESTART -> membership.restartAll();
            case PARTITION -> partition(m);
            case CONNECTION_RESET -> resetConnections(m);
            case SLOW_LINK -> slowDownLink(m);
            case CORRELATED_FAILURE -> failTogether(m, nodes.any());
            case UNREPLICATED_TAIL -> random.nextInt(5) == 0 ? leaders.isolateSuccessive() : leaders.cutOffWithTail();
            case POWER_CUT_IN_A_BARE_MAJORITY -> leaders.powerCutInBareMajority();
            case LEADERSHIP_TRANSFER -> leaders.transfer();
            case WRITE_ERROR -> disks.armWriteError(m);
            case READ_ERROR -> disks.armReadError(m);
            case SLOW_DISK -> disks.slowDown(m);
            case FULL_DISK -> disks.fill(m);
            case FLOOD -> disks.flood();
            case DAMAGE -> disks.damage(m);
            case DAMAGE_AT_START -> disks.damageAtStart(m);
            case WIPE -> membership.wipe(m);
            case LOST_MACHINE -> membership.lose(m);
            case JOIN -> membership.join(m);
            case REMOVAL -> membership.remove(m);
            case ROLLOUT -> rollouts.replace(m);
        };
    }

    /** Ends each fault with a probability of one in this many, except for damage. */
    void heal(int oneIn) {
        endOutages(oneIn);
        for (SimulatedMember m : nodes.members) {
            if (oracle.plan.freesDisks() && random.nextInt(2 * oneIn) == 0) {
                m.disk.deleteForeignFiles();
            }
        }
        if (random.nextInt(oneIn) == 0) {
            membership.recallOne();
        }
    }

    /** Like {@link #heal}, but frees no disk space. */
    void endOutages(int oneIn) {
        if (random.nextInt(oneIn) == 0) {
            nodes.log(() -> "the network heals");
            nodes.network.heal();
        }
        for (SimulatedMember m : List.copyOf(nodes.members)) {
            if (!m.retired && random.nextInt(oneIn) == 0) {
                m.paused = false;
                disks.speedUp(m);
                nodes.network.speedUp(m.slot);
                if (!m.up) {
                    nodes.start(m);
                }
            }
        }
    }

    private boolean crash(SimulatedMember m, boolean powerCut) {
        if (!m.up) {
            return false;
        }
        nodes.crash(m, powerCut);
        nodes.breakSomeConnections(m);
        return true;
    }

    private boolean shutDown(SimulatedMember m) {
        if (SimulatedNodes.isRunning(m)) {
            nodes.shutDown(m);
        }
        return m.shutdown != null;
    }

    private boolean pause(SimulatedMember m) {
        m.paused = m.up;
        if (m.paused && random.nextBoolean()) {
            traffic.pass(1_000 + random.nextInt(6_000));
            m.paused = false;
        }
        return m.up;
    }

    private boolean partition(SimulatedMember a) {
        SimulatedMember spared = nodes.any();
        boolean oneWay = random.nextInt(4) == 0;
        nodes.coverage.add(oneWay ? CoverageEvent.ONE_WAY : CoverageEvent.PARTITION);
        for (SimulatedMember other : nodes.members) {
            if (other != a && (other != spared || random.nextInt(3) == 0)) {
                nodes.network.cut(a.slot, other.slot);
                if (!oneWay) {
                    nodes.network.cut(other.slot, a.slot);
                }
            }
        }
        return true;
    }

    /** The member goes on running, and reconnects at once. */
    private boolean resetConnections(SimulatedMember m) {
        if (m.up) {
            nodes.network.dropAllOf(m.slot);
            nodes.breakSomeConnections(m);
        }
        return m.up;
    }

    private boolean slowDownLink(SimulatedMember m) {
        if (nodes.network.inboundBytesPerSecond[m.slot] != 0) {
            return false;
        }
        nodes.network.inboundBytesPerSecond[m.slot] = (1L + random.nextInt(3)) * oracle.plan.backlogMessageBytes();
        return true;
    }

    /** The first member returns, so the cluster should survive, unless it has given up on that one in the meantime. */
    private boolean failTogether(SimulatedMember first, SimulatedMember second) {
        if (!first.up || first == second) {
            return false;
        }
        first.paused = true;
        traffic.pass(random.nextInt(4_000));
        if (second.up) {
            nodes.crash(second, true);
        }
        traffic.pass(random.nextInt(4_000));
        first.paused = false;
        return true;
    }
}
