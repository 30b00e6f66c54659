package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk.Fault;
import java.util.random.RandomGenerator;

/** The faults of a {@link NodeSchedule} that aim at the leader and its uncommitted entries. Each returns whether it happened. */
final class LeaderFaults {
    private final SimulatedNodes nodes;
    private final RandomGenerator random;
    private final NodeDelivery delivery;

    LeaderFaults(SimulatedNodes nodes, NodeDelivery delivery) {
        this.nodes = nodes;
        this.random = nodes.random;
        this.delivery = delivery;
    }

    boolean transfer() {
        SimulatedMember leader = nodes.servingLeader();
        if (leader != null) {
            leader.core.membership.reachability().transferLeadership(any -> true, leader.now());
        }
        return leader != null;
    }

    boolean cutOffWithTail() {
        for (SimulatedMember m : nodes.members) {
            if (m.leads() && SimulatedNodes.isRunning(m)) {
                for (int entries = 1 << random.nextInt(5); entries > 0 && m.up; entries--) {
                    nodes.clients.send(0, m);
                    nodes.clients.take(0, m);
                    nodes.run(m, m::flush);
                }
                if (m.up && random.nextBoolean()) {
                    nodes.isolate(m);
                } else if (m.up) {
                    nodes.crash(m, random.nextBoolean());
                    nodes.breakSomeConnections(m);
                }
                return true;
            }
        }
        return false;
    }

    /**
     * Isolates successive leaders with unreplicated entries and reconnects them later (Raft paper, figures 7 and 8), so
     * that the logs diverge over many terms and old entries reappear.
     */
    boolean isolateSuccessive() {
        nodes.coverage.add(CoverageEvent.LEADERS_CUT_OFF_IN_A_ROW);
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
                return deposed != null;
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
        return true;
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
    boolean powerCutInBareMajority() {
        SimulatedMember leader = nodes.servingLeader();
        Configuration c = leader == null ? null : leader.core.consensus.configuration();
        if (leader == null || c == null) {
            return false;
        }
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
            return false;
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
        for (int i = random.nextInt(8); i > 0; i--) {
            nodes.advance(20 + random.nextInt(200));
            delivery.deliverAll();
            nodes.processResults();
        }
        return true;
    }
}
