package io.raftqueue.internal.engine.replica;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/** The faults and requests of a {@link NodeSchedule} that change who is a member. */
final class MemberFaults {
    private static final long CHANGE_TIMEOUT_NANOS = 5_000 * SimulatedNodes.MILLI;
    private static final int MAX_MEMBERS_WITHOUT_OPTION = 7;
    private static final Begin SERVICE = new Begin.Join(SimulatedNodes.SERVICE);

    /** The members whose removal was requested, so that they need not be members in the end. */
    final Set<SimulatedMember> dismissed = new HashSet<>();

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final NodePlan plan;
    private final RandomGenerator random;
    private final NodeTraffic traffic;
    private long requestsEndAt;

    MemberFaults(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.plan = oracle.plan;
        this.random = nodes.random;
        this.traffic = traffic;
    }

    /** Starts the members of the plan. */
    void bootstrap() {
        for (int i = 0; i < plan.members(); i++) {
            create();
        }
        SimulatedMember first = nodes.members.get(0);
        Begin afterwards = first.begin;
        first.begin = plan.listed() ? afterwards : new Begin.Bootstrap();
        nodes.members.forEach(nodes::start);
        var unused = traffic.within(40_000, () -> nodes.servingLeader() != null);
        first.begin = afterwards;
    }

    private SimulatedMember create() {
        int slot = nodes.members.size();
        int listed = plan.voters() == 0 ? plan.members() : plan.voters();
        Begin begin = plan.listed() && (slot < listed || plan.voters() > 0)
                ? new Begin.Members(IntStream.range(0, listed)
                        .mapToObj(i -> "node" + i + "=" + SimulatedNodes.address(i))
                        .toList())
                : SERVICE;
        var member = new SimulatedMember(nodes, slot, "node" + slot, begin);
        member.voters = plan.voters();
        member.clockRate = 0.9 + random.nextInt(21) / 100.0;
        nodes.members.add(member);
        return member;
    }

    int freeSlots() {
        return (plan.voters() == 0 ? MAX_MEMBERS_WITHOUT_OPTION : NodeSchedule.SLOTS) - nodes.members.size();
    }

    /** Starts an instance with a new name and an empty disk. */
    SimulatedMember add() {
        SimulatedMember member = create();
        nodes.start(member);
        return member;
    }

    /** Adds an instance, or asks for the join of one that is a member already, or was removed. */
    boolean join(SimulatedMember other) {
        SimulatedMember via = nodes.any();
        if (freeSlots() > 0 && random.nextBoolean()) {
            var unused = add();
        } else if (NodeTraffic.acceptsCalls(via)) {
            request(via, Admin.Kind.JOIN, other);
        } else {
            return false;
        }
        runBriefly();
        return true;
    }

    /**
     * Removes this member, or a working follower, which the cluster may well need. It never uses force, so it needs no budget:
     * the leader has to refuse a removal that would do harm.
     */
    boolean remove(SimulatedMember any) {
        SimulatedMember via = nodes.any();
        List<SimulatedMember> needed = oracle.members.workingVoters(nodes.committed.configuration).stream()
                .filter(m -> !m.leads())
                .toList();
        SimulatedMember other =
                needed.isEmpty() || random.nextBoolean() ? any : needed.get(random.nextInt(needed.size()));
        // Most removals wait for some trouble, because each leaves a smaller cluster to the later faults.
        if (!NodeTraffic.acceptsCalls(via) || (oracle.members.isHealthy() && random.nextInt(4) > 0)) {
            return false;
        }
        dismissed.add(other);
        request(via, Admin.Kind.REMOVE, other);
        runBriefly();
        return true;
    }

    /** Asks for the join of a removed member, so that a schedule can have many removals. */
    void recallOne() {
        SimulatedMember leader = nodes.servingLeader();
        for (SimulatedMember m : nodes.members) {
            if (leader != null
                    && m.up
                    && dismissed.contains(m)
                    && leader.core.consensus.member(m.incarnation()) == null) {
                request(leader, Admin.Kind.JOIN, m);
                return;
            }
        }
    }

    private void request(SimulatedMember via, Admin.Kind kind, SimulatedMember target) {
        String address = kind == Admin.Kind.JOIN ? target.address : "";
        nodes.run(via, () -> via.requestChange(kind, target.name, address, CHANGE_TIMEOUT_NANOS));
        requestsEndAt = nodes.now + 2 * CHANGE_TIMEOUT_NANOS; // a leader counts the timeout from the request's arrival
    }

    /** Whether a request may still begin a change, such as a removal that waits for a repair. */
    boolean mayStillChange() {
        return nodes.now < requestsEndAt;
    }

    /** Runs a few rounds, so that the next fault hits in the middle of a membership change. */
    private void runBriefly() {
        for (int i = random.nextInt(8); i > 0; i--) {
            traffic.step(20 + random.nextInt(200));
        }
        SimulatedMember leader = nodes.servingLeader();
        if (leader != null && plan.faults().contains(NodeFault.PARTITION) && random.nextInt(4) == 0) {
            for (int i = random.nextInt(12); i > 0; i--) {
                traffic.delivery.deliverOne();
            }
            nodes.isolate(leader);
        }
    }

    boolean wipe(SimulatedMember m) {
        if (m.core == null || !oracle.budget.survivesLossOf(m)) {
            return false;
        }
        nodes.wipe(m);
        nodes.breakSomeConnections(m);
        // With its list, it could form a second cluster, alone or with other empty members.
        m.begin = plan.voters() == 0 && (plan.members() < 3 || random.nextBoolean()) ? SERVICE : m.begin;
        nodes.start(m);
        return true;
    }

    boolean lose(SimulatedMember m) {
        if (m.core == null || !oracle.budget.allowsLossOf(m)) {
            return false;
        }
        nodes.crash(m, true);
        retire(m);
        return true;
    }

    void retire(SimulatedMember m) {
        nodes.log(() -> m.name + " is gone permanently");
        m.retired = true;
        m.retiredAt = nodes.now;
        m.stopped = true;
    }

    /** The listed members must be able to restart alone, wherever a swap has got to. */
    boolean restartAll() {
        boolean onlyListed = plan.listed() && plan.voters() > 0 && random.nextBoolean();
        Predicate<SimulatedMember> returns = m -> !onlyListed || oracle.members.isListed(m);
        boolean allListedHaveTheirLogs = nodes.members.stream()
                .filter(oracle.members::isListed)
                .allMatch(m -> m.core != null && !dismissed.contains(m) && oracle.custody.hasKeptFirstLog(m));
        List<SimulatedMember> all =
                nodes.members.stream().filter(m -> !m.retired).toList();
        all.forEach(m -> nodes.crash(m, true));
        if (oracle.budget.hasMajority(returns.and(oracle.budget::canStart)) && oracle.budget.hasCopies(returns)) {
            all.stream().filter(returns.negate()).forEach(this::retire);
        } else if (onlyListed && allListedHaveTheirLogs && !oracle.budget.hasMajority(returns)) {
            nodes.reportViolation("voters: the listed members have no majority without the others");
        }
        all.forEach(nodes::start);
        return true;
    }
}
