package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.health.HealthIssue;
import java.util.ArrayList;
import java.util.List;

/**
 * The final phase of a {@link NodeSchedule}. It drains the queues, because a lost message would otherwise go undetected: first
 * on the disks as they are, and then with all faults healed.
 */
final class NodeRecovery {
    private static final long DRAIN_NANOS = 120_000 * SimulatedNodes.MILLI;
    private static final long MEMBERSHIP_MILLIS = 150_000;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final NodeTraffic traffic;
    private final NodeFaults faults;
    private final NodeQueues queues;
    private final List<SimulatedMember> activeMembers = new ArrayList<>();

    NodeRecovery(SimulatedNodes nodes, NodeTraffic traffic, NodeFaults faults) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.traffic = traffic;
        this.faults = faults;
        this.queues = traffic.queues;
    }

    /** Returns whether the queues were drained, so that the histories are complete. */
    boolean run() {
        nodes.log(() -> "-- all outages end");
        faults.endOutages(1);
        if (hasLostCommittedMajority() && !oracle.budget.canElect(m -> true)) {
            oracle.excuse(Excuse.MAJORITY_LOST);
            if (!oracle.plan.reckless()) {
                nodes.reportViolation("voters: the majority is gone, although no fault has overdrawn the budget");
            }
            return false;
        }
        new FullDiskDrain(nodes, traffic).run();
        nodes.log(() -> "-- all disks are enlarged");
        for (SimulatedMember m : nodes.members) {
            m.disk.deleteForeignFiles();
            m.disk.capacity(Long.MAX_VALUE / 4);
        }
        var unused = traffic.within(
                10_000,
                () -> { // the last chance for the errors that wait for a member to catch up
                    nodes.supervise();
                    return nodes.members.stream().allMatch(m -> m.retired || oracle.custody.isCaughtUp(m));
                });
        faults.disks.disarm();
        if (!converge() && !(undoExcusedDamage() && converge()) && !(removeMembersOfUnknownRelease() && converge())) {
            explainStuck();
            return false;
        }
        awaitMembership();
        if (nodes.violations.isEmpty() && converge()) {
            new IdleClusterCheck(nodes, traffic.delivery).run(activeMembers);
            activeMembers.forEach(this::requireNoIssues);
            return true;
        }
        explainStuck();
        return false;
    }

    /** A pending change may still have a majority, whose leader then commits it. */
    private boolean hasLostCommittedMajority() {
        Configuration committed = nodes.committed.configuration;
        return oracle.members.owners(committed.voters()).size() < committed.majority();
    }

    /** Within two minutes all calls must complete, the queues must be empty and all members must agree. */
    private boolean converge() {
        int emptied = 0;
        for (long end = nodes.now + DRAIN_NANOS; nodes.now < end && nodes.violations.isEmpty(); ) {
            nodes.supervise();
            traffic.step(nodes.servingLeader() == null ? 250 : 100);
            SimulatedMember leader = nodes.servingLeader();
            if (leader == null || !allCallsCompleted(leader)) {
                continue;
            }
            if (emptied < 2 || !isEmpty(leader)) {
                emptied = drain(leader) ? emptied + 1 : 0;
            } else if (agree(leader)) {
                return true;
            }
        }
        return false;
    }

    /**
     * If damage has taken the last copy of a body or a majority of the logs, some member must say so. The bits are then restored,
     * as after a fault of a cable, and everything must still be there.
     */
    private boolean undoExcusedDamage() {
        FaultBudget budget = oracle.budget;
        if (!nodes.violations.isEmpty() || !budget.hasMajority(m -> true)) {
            return false;
        } else if (!budget.hasMajority(budget::canStart)) {
            oracle.excuse(Excuse.DAMAGE_WITHOUT_A_LEADER);
        } else if (budget.hasLostLastCopy()) {
            oracle.excuse(Excuse.LAST_COPY);
            if (nodes.members.stream().noneMatch(this::reportsDamage) && anyFlips()) {
                nodes.reportViolation("loss: no member reports the damage: " + nodes.describeMembers());
            }
        } else {
            return false;
        }
        for (SimulatedMember m : nodes.members) {
            if (!m.retired) {
                nodes.crash(m, false);
                m.disk.undoFlips();
                oracle.custody.onDamaged(m);
            }
        }
        return true;
    }

    /** A lost member whose release the leader does not know blocks the workloads' newer commands, until it is removed. */
    private boolean removeMembersOfUnknownRelease() {
        SimulatedMember leader = nodes.servingLeader();
        List<Member> lost = nodes.committed.configuration.members().stream()
                .filter(member -> oracle.custody.ownerOf(member) == null)
                .toList();
        if (leader == null || leader.core.membership.formatLevel() == CommandCodec.LEVEL || lost.isEmpty()) {
            return false;
        }
        oracle.excuse(Excuse.UNKNOWN_RELEASE);
        for (Member member : lost) {
            nodes.run(leader, () -> leader.requestChange(Admin.Kind.REMOVE, member.id(), "", DRAIN_NANOS));
        }
        return true;
    }

    private boolean anyFlips() {
        return nodes.members.stream()
                .anyMatch(m -> !m.retired && oracle.custody.view(m).hasDamage());
    }

    private boolean reportsDamage(SimulatedMember m) {
        return (!m.up && !m.retired && oracle.custody.view(m).hasDamage())
                || m.search != null
                || (m.up
                        && NodeHealthCheck.issuesOf(m).stream()
                                .anyMatch(issue -> issue.kind().equals("damaged-files")));
    }

    private void explainStuck() {
        if (!nodes.violations.isEmpty()) {
            return;
        }
        if (oracle.plan.reckless() && hasLostCommittedMajority()) {
            oracle.excuse(Excuse.MAJORITY_LOST);
        } else if (oracle.members.isBlockedByUnforeseeableFailure()) {
            oracle.excuse(Excuse.PENDING_CHANGE);
        } else if (oracle.members.isBlockedByOvertakenPromotion()) {
            oracle.excuse(Excuse.OVERTAKEN_PROMOTION);
        } else if (!oracle.budget.hasMajority(oracle.budget::canStart) && oracle.budget.hasMajority(m -> true)) {
            oracle.excuse(Excuse.DAMAGE_WITHOUT_A_LEADER);
        } else if (oracle.budget.hasLostLastCopy()) {
            oracle.excuse(Excuse.LAST_COPY);
        } else if (oracle.custody.leaderNeedsUnappliedCopy(nodes.members)) {
            oracle.excuse(Excuse.COPY_NOT_APPLIED);
        } else {
            nodes.reportViolation(NodeSchedule.STUCK + "two minutes after all faults ended, "
                    + nodes.clients.calls.size() + " calls are open or members differ: " + nodes.describeMembers());
        }
    }

    /** The instances must be ready members again, and the votes with those that run. A removed one may stay out. */
    private void awaitMembership() {
        boolean settled = traffic.within(MEMBERSHIP_MILLIS, () -> {
            nodes.supervise();
            return !faults.membership.mayStillChange() && hasFinalMembers(nodes.committed.configuration);
        });
        if (!settled && nodes.violations.isEmpty()) {
            nodes.reportViolation(NodeSchedule.STUCK + "the members do not settle: " + nodes.describeMembers());
        }
    }

    private boolean hasFinalMembers(Configuration committed) {
        List<SimulatedMember> present = oracle.members.owners(committed.members());
        int target = oracle.plan.voters();
        for (SimulatedMember m : nodes.members) {
            // A removal also cancels a join that is under way.
            boolean returns = target > 0 && m.up && m.core.consensus.configuration() != null;
            boolean expected = !m.retired && (returns || !faults.membership.dismissed.contains(m));
            if (m.shutdown != null) {
                return false;
            }
            if (present.contains(m) ? !NodeHealthCheck.isReady(m) : expected) {
                return false;
            }
        }
        if (target == 0) {
            return present.stream().allMatch(m -> committed.isVoter(m.incarnation()));
        }
        for (Member member : committed.members()) {
            boolean gone = oracle.custody.ownerOf(member) == null;
            if (gone && !member.voter() && !oracle.members.isListed(member)) {
                return false;
            }
            for (Member standby : committed.members()) {
                SimulatedMember candidate = standby.voter() ? null : oracle.custody.ownerOf(standby);
                if (candidate != null && member.voter() && oracle.members.maySwap(committed, member, standby)) {
                    boolean yields = oracle.members.isListed(standby) && !oracle.members.isListed(member);
                    if (gone || yields || committed.voters().size() < target) {
                        return false;
                    }
                }
            }
        }
        return committed.voters().size() <= target;
    }

    private void requireNoIssues(SimulatedMember m) {
        List<String> gone = nodes.members.stream()
                .filter(other -> !activeMembers.contains(other))
                .map(other -> other.name)
                .toList();
        for (HealthIssue issue : NodeHealthCheck.issuesOf(m)) {
            if (issue.subjects().isEmpty() || !gone.containsAll(issue.subjects())) {
                nodes.reportViolation("health: " + m.name + " still reports: " + issue.description());
            }
        }
    }

    private boolean allCallsCompleted(SimulatedMember leader) {
        activeMembers.clear();
        Configuration c = leader.core.consensus.configuration();
        for (SimulatedMember m : nodes.members) {
            if (m.up && m.shutdown == null && c != null && c.member(m.incarnation()) != null) {
                activeMembers.add(m);
            }
        }
        nodes.clients.abandonCallsOutside(activeMembers);
        return activeMembers.contains(leader)
                && nodes.clients.calls.isEmpty()
                && queues.allCallsCompleted(activeMembers);
    }

    private static boolean isEmpty(SimulatedMember leader) {
        return leader.core.stateWatcher.all().stream().allMatch(queue -> queue.totalMessages() == 0);
    }

    /** Returns whether the queues are empty. Issues concurrent takes, one more than each queue should satisfy. */
    private boolean drain(SimulatedMember leader) {
        boolean empty = queues.drain(leader, activeMembers);
        for (int queue = 0; queue < NodeClients.QUEUES.size(); queue++) {
            ReplicatedQueueStats stats = leader.core.state().stats(NodeClients.QUEUES.get(queue));
            long depth = stats == null ? 0 : stats.depth();
            empty &= depth == 0;
            for (long i = Math.min(depth, 8); i >= 0; i--) {
                SimulatedMember at =
                        depth == 0 ? leader : activeMembers.get(nodes.random.nextInt(activeMembers.size()));
                nodes.clients.takeWithoutTimeout(9, at, queue);
            }
        }
        return empty;
    }

    private boolean agree(SimulatedMember leader) {
        return activeMembers.stream()
                .allMatch(m ->
                        m.core.state().appliedIndex() == leader.core.state().appliedIndex()
                                && m.core.state().hash() == leader.core.state().hash());
    }
}
