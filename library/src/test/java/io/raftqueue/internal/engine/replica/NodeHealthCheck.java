package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.model.health.HealthIssue;
import io.raftqueue.internal.model.health.NodeIssues;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares the health issues of each running member with the injected faults. Each issue must have a cause, and each lasting
 * fault that the member has met must have an issue. A difference counts once it has outlasted the product's timeouts.
 */
final class NodeHealthCheck {
    private static final long INTERVAL_NANOS = 2_000 * SimulatedNodes.MILLI;
    private static final long TOLERANCE_NANOS = 12_000 * SimulatedNodes.MILLI;
    private static final Set<String> NO_LEADER = Set.of("no-leader", "majority-lost");
    private static final Set<String> AWAY = Set.of("member-away", "standby-away");
    private static final Set<String> NO_SPACE = Set.of("sends-refused", "disk-nearly-full");

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final MemberLedger ledger;

    /** When each difference was first seen. */
    private final Map<String, Long> differences = new TreeMap<>();

    private long checkedAt;

    NodeHealthCheck(SimulatedNodes nodes) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.ledger = oracle.members;
        this.checkedAt = nodes.now;
    }

    static boolean isReady(SimulatedMember m) {
        return m.up && m.facade().status().status().ready();
    }

    static List<HealthIssue> issuesOf(SimulatedMember m) {
        return NodeIssues.of(m.facade().status().status());
    }

    /** Returns whether a difference is waiting to be settled. */
    boolean check() {
        if (nodes.now - checkedAt >= INTERVAL_NANOS) {
            checkedAt = nodes.now;
            Set<String> found = new TreeSet<>();
            for (SimulatedMember m : ledger.owners(nodes.committed.configuration.members())) {
                if (SimulatedNodes.isRunning(m)
                        && !m.isSlow()
                        && m.shutdown == null
                        && m.core.consensus.configuration() != null) {
                    compare(m, issuesOf(m), found);
                }
            }
            differences.keySet().retainAll(found);
            for (String difference : found) {
                if (nodes.now - differences.computeIfAbsent(difference, first -> nodes.now) >= TOLERANCE_NANOS) {
                    nodes.reportViolation("health: " + difference + ": " + nodes.describeMembers());
                }
            }
        }
        return !differences.isEmpty();
    }

    private void compare(SimulatedMember m, List<HealthIssue> issues, Set<String> found) {
        for (HealthIssue issue : issues) {
            nodes.coverage.add(CoverageEvent.HEALTH_ISSUE);
            if (!hasCause(m, issue)) {
                found.add(m.name + " reports " + issue.kind() + issue.subjects() + " without a cause");
            }
        }
        boolean leaderless = reports(issues, NO_LEADER, null) || reports(issues, Set.of("removed"), null);
        for (Member member : m.core.consensus.configuration().members()) {
            SimulatedMember other = oracle.custody.ownerOf(member);
            boolean silent = other == null || !other.up || other.paused || nodes.network.isCut(other.slot, m.slot);
            if (silent && !leaderless && !reports(issues, AWAY, member.id())) {
                found.add(m.name + " does not report that " + member.id() + " is away");
            }
        }
        if (reports(issues, Set.of("removed"), null)) {
            return;
        }
        if (m.disk.usableBytes() < oracle.plan.watermarkBytes() && !reports(issues, NO_SPACE, null)) {
            found.add(m.name + " does not report its full disk");
        }
        DiskView view = oracle.custody.view(m);
        if (view.recordsDamage()
                && !oracle.hadReadFault(m)
                && isReady(m)
                && !reports(issues, Set.of("damaged-files"), null)) {
            found.add(m.name + " does not report its damage");
        }
        if (isReady(m) && nodes.members.stream().noneMatch(other -> other.leads() && !other.paused)) {
            found.add(m.name + " is ready without a leader");
        }
    }

    private static boolean reports(List<HealthIssue> issues, Set<String> kinds, @Nullable String subject) {
        return issues.stream()
                .anyMatch(issue -> kinds.contains(issue.kind())
                        && (subject == null || issue.subjects().contains(subject)));
    }

    private boolean hasCause(SimulatedMember m, HealthIssue issue) {
        return switch (issue.kind()) {
            case "member-away", "standby-away" ->
                issue.subjects().stream().allMatch(name -> !isInContact(m, name) || !oracle.custody.isCaughtUp(m));
            case "no-leader", "majority-lost", "removed" -> !followsLeader(m);
            case "not-ready" ->
                !followsLeader(m) || oracle.hadDiskFault(m) || !nodes.committed.configuration.isVoter(m.incarnation());
            case "sends-refused" ->
                nodes.members.stream().anyMatch(other -> isLowOnSpace(other, 1) || hasOutdatedLackOfSpace(other));
            case "disk-nearly-full" -> isLowOnSpace(m, 2);
            case "damaged-files" -> oracle.hadDiskFault(m) || oracle.wasDamagedLately(m);
            default -> false;
        };
    }

    private boolean isInContact(SimulatedMember m, String name) {
        return ledger.owners(nodes.committed.configuration.members()).stream()
                .anyMatch(other -> other.name.equals(name)
                        && ledger.works(other)
                        && ledger.areConnected(m, other)
                        && oracle.custody.isCaughtUp(other));
    }

    private boolean followsLeader(SimulatedMember m) {
        SimulatedMember leader = nodes.servingLeader();
        Configuration committed = nodes.committed.configuration;
        // A damaged leader sends no snapshot until its repair ends.
        List<SimulatedMember> working = ledger.workingVoters(committed).stream()
                .filter(voter -> leader == null || !oracle.hadDiskFault(leader) || oracle.custody.isCaughtUp(voter))
                .toList();
        return working.size() >= committed.majority()
                && working.contains(leader)
                && ledger.pending().isEmpty()
                && ledger.works(m)
                && ledger.areConnected(m, leader)
                && oracle.custody.isCaughtUp(m);
    }

    /** A disk that hangs delays the check that would find its space again. */
    private static boolean hasOutdatedLackOfSpace(SimulatedMember m) {
        return m.up && m.hasSlowDisk() && m.core.disk.stats().belowWatermark();
    }

    /** The watermark grows by a released reserve, and by a large snapshot. */
    private boolean isLowOnSpace(SimulatedMember m, int times) {
        return m.disk.usableBytes() < times * (oracle.plan.watermarkBytes() + 2 * oracle.plan.reserveBytes());
    }
}
