package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks liveness while faults last. No new fault is injected, and those in effect stay. As long as a majority of the committed
 * voters works, sends must succeed, and standbys must replace the voters that are lost.
 */
final class QuietPeriod {
    private static final long SECOND = 1_000 * SimulatedNodes.MILLI;
    private static final long SEND_NANOS = 30 * SECOND;
    private static final long SEND_BESIDE_REPAIR_NANOS = 90 * SECOND;
    private static final long SWAP_NANOS = 90 * SECOND;

    /** Ends a period in which the demands keep starting anew, because a member works only now and then. */
    private static final long MAX_NANOS = 240 * SECOND;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final MemberLedger ledger;
    private final NodeTraffic traffic;
    private final NodeHealthCheck health;

    /** Since when a send has been owed. */
    private long sendOwedSince;

    private long swapOwedSince;

    QuietPeriod(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.ledger = oracle.members;
        this.traffic = traffic;
        this.health = new NodeHealthCheck(nodes);
    }

    /** Lasts at least this long, and then until all demands are met or excused. */
    void run(long minMillis) {
        nodes.log(() -> "-- a quiet period begins: " + nodes.describeMembers());
        long start = nodes.now;
        long minEnd = start + minMillis * SimulatedNodes.MILLI;
        sendOwedSince = start;
        swapOwedSince = start;
        boolean open = true;
        boolean besideRepair = false;
        while ((nodes.now < minEnd || open) && nodes.now - start < MAX_NANOS && nodes.violations.isEmpty()) {
            Configuration committed = nodes.committed.configuration;
            List<SimulatedMember> working = ledger.workingVoters(committed);
            boolean majority = working.size() >= committed.majority();
            besideRepair |= nodes.members.stream().anyMatch(m -> !m.retired && oracle.hadDiskFault(m));
            traffic.probe(majority ? working : nodes.members);
            traffic.step();
            sendOwedSince = majority ? Math.max(sendOwedSince, traffic.servedAt()) : nodes.now;
            Member lost = majority ? replaceableVoter(committed, working) : null;
            swapOwedSince = lost == null ? nodes.now : swapOwedSince;
            if (nodes.now - sendOwedSince > (besideRepair ? SEND_BESIDE_REPAIR_NANOS : SEND_NANOS)) {
                fail("no send succeeds", working, besideRepair);
                return;
            } else if (nodes.now - swapOwedSince > SWAP_NANOS) {
                fail("no standby replaces " + lost.id(), working, besideRepair);
                return;
            }
            if (traffic.servedAt() > start
                    && working.size() < committed.members().size()) {
                nodes.coverage.add(CoverageEvent.SERVED_DURING_A_FAULT);
            }
            open = health.check() || lost != null || (majority && traffic.servedAt() < minEnd - SECOND);
        }
    }

    /** Returns a voter that does not respond to the leader, and whose vote a working standby may take; or null. */
    private @Nullable Member replaceableVoter(Configuration committed, List<SimulatedMember> working) {
        SimulatedMember leader = nodes.servingLeader();
        if (oracle.plan.voters() == 0 || !working.contains(leader)) {
            return null;
        }
        for (Member standby : committed.members()) {
            SimulatedMember candidate = oracle.custody.ownerOf(standby);
            if (standby.voter()
                    || candidate == null
                    || !ledger.works(candidate)
                    || !working.stream().allMatch(m -> ledger.areConnected(m, candidate))) {
                continue;
            }
            for (Member voter : committed.voters()) {
                SimulatedMember m = oracle.custody.ownerOf(voter);
                boolean lost = m == null || !m.up || m.paused || !ledger.areConnected(m, leader);
                if ((lost || ledger.storesNothing(leader, voter)) && ledger.maySwap(committed, voter, standby)) {
                    nodes.coverage.add(CoverageEvent.SWAP_DEMANDED);
                    return voter;
                }
            }
        }
        return null;
    }

    void fail(String what, List<SimulatedMember> working, boolean besideRepair) {
        if (ledger.isBlockedByUnforeseeableFailure()) {
            oracle.excuse(Excuse.PENDING_CHANGE);
        } else if (ledger.isBlockedByOvertakenPromotion()) {
            oracle.excuse(Excuse.OVERTAKEN_PROMOTION);
        } else if (besideRepair && lacksCopies(m -> reaches(m, working))) {
            oracle.excuse(oracle.budget.hasCopies(m -> true) ? Excuse.COPIES_UNREACHABLE : Excuse.LAST_COPY);
        } else if (nodes.members.stream().anyMatch(m -> m.leads() && cannotRepairForFollower(m, working))) {
            oracle.excuse(Excuse.COPIES_UNREACHABLE);
        } else if (oracle.custody.leaderNeedsUnappliedCopy(
                nodes.members.stream().filter(m -> reaches(m, working)).toList())) {
            oracle.excuse(Excuse.COPY_NOT_APPLIED);
        } else if (nodes.members.stream().anyMatch(m -> m.leads() && m.hasSlowDisk() && !supplies(m, working))) {
            oracle.excuse(Excuse.LEADER_CANNOT_SEND);
        } else if (nodes.members.stream().anyMatch(m -> m.leads() && nodes.network.inboundBytesPerSecond[m.slot] > 0)) {
            oracle.excuse(Excuse.SLOW_LEADER);
        } else {
            nodes.reportViolation(NodeSchedule.STUCK + what + ", although "
                    + working.stream().map(m -> m.name).toList() + " work: " + nodes.describeMembers());
        }
    }

    /** Sends need no old body, so a lasting read error blocks them only through a member that has to catch up. */
    private boolean lacksCopies(Predicate<SimulatedMember> reachable) {
        boolean oneLags = nodes.members.stream().filter(reachable).anyMatch(m -> !oracle.custody.isCaughtUp(m));
        return oneLags ? !oracle.budget.canReadCopies(reachable) : !oracle.budget.hasCopies(reachable);
    }

    /** Whether a damaged leader can commit only after it has sent its snapshot, and is cut off from the copies that this needs. */
    private boolean cannotRepairForFollower(SimulatedMember leader, List<SimulatedMember> working) {
        List<SimulatedMember> followers = working.stream()
                .filter(m -> m != leader && ledger.areConnected(leader, m))
                .toList();
        long withoutSnapshot = followers.stream()
                .filter(m -> m.core.log.lastIndex() >= leader.core.log.snapshotIndex())
                .count();
        Configuration own = leader.core.consensus.configuration();
        long responding = ledger.owners(own.voters()).stream()
                .filter(m -> m.up && !m.paused && ledger.areConnected(leader, m))
                .count();
        return !leader.paused
                && responding >= own.majority() // otherwise it must step down
                && oracle.custody.view(leader).hasDamage()
                && withoutSnapshot < followers.size()
                && withoutSnapshot + 1 < nodes.committed.configuration.majority()
                && !oracle.budget.canReadCopies(m -> m == leader || reaches(m, List.of(leader)));
    }

    /** Whether these members could commit the leader's entries without its disk. */
    private boolean supplies(SimulatedMember leader, List<SimulatedMember> working) {
        return working.stream().allMatch(m -> oracle.custody.isCaughtUp(m) && ledger.areConnected(leader, m));
    }

    private boolean reaches(SimulatedMember m, List<SimulatedMember> working) {
        return m.up && !m.paused && !m.isSlow() && working.stream().allMatch(other -> ledger.areConnected(m, other));
    }
}
