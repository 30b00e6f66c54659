package io.raftqueue.internal.engine.replica;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A platform that knows nothing of votes: it stops an old instance permanently once a new one is ready. In a healthy cluster
 * the new one must become ready, and the stop must leave a majority. Instances that keep their names are restarted instead.
 */
final class Rollouts {
    private static final long READY_MILLIS = 90_000;
    private static final long GRACE_PERIOD_MILLIS = 35_000;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final RandomGenerator random;
    private final NodeTraffic traffic;
    private final MemberFaults membership;

    Rollouts(SimulatedNodes nodes, NodeTraffic traffic, MemberFaults membership) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.random = nodes.random;
        this.traffic = traffic;
        this.membership = membership;
    }

    /** Replaces this instance, some more after it, or all of them at once. */
    boolean replace(SimulatedMember first) {
        if (!SimulatedNodes.isRunning(first)) {
            return false;
        }
        if (oracle.plan.voters() == 0 || oracle.members.isListed(first)) {
            nodes.shutDown(first);
            var unused = traffic.within(GRACE_PERIOD_MILLIS, () -> !first.up);
            if (!first.up) {
                nodes.start(first);
            }
            return true;
        }
        List<SimulatedMember> old = new ArrayList<>(nodes.members);
        old.removeIf(m -> !m.up || oracle.members.isListed(m));
        if (old.size() <= membership.freeSlots() && random.nextInt(4) == 0) {
            return replace(old, true);
        }
        Collections.rotate(old, -old.indexOf(first));
        int replaced = 0;
        for (int count = 1 + random.nextInt(old.size()); replaced < count && membership.freeSlots() > 0; replaced++) {
            if (!replace(List.of(old.get(replaced)), random.nextInt(3) == 0)) {
                break;
            }
        }
        return replaced > 0;
    }

    private boolean replace(List<SimulatedMember> old, boolean gracefully) {
        boolean healthy = oracle.members.isHealthy();
        List<SimulatedMember> successors =
                old.stream().map(any -> membership.add()).toList();
        if (!traffic.within(
                healthy ? READY_MILLIS : 10_000, () -> successors.stream().allMatch(NodeHealthCheck::isReady))) {
            if (healthy && oracle.members.isHealthy()) {
                nodes.reportViolation(NodeSchedule.STUCK + "a new instance is not ready: " + nodes.describeMembers());
            }
            return false;
        }
        healthy &= oracle.members.isHealthy();
        if (random.nextInt(4) == 0) { // a lingering pod, whose kill may come right after that of another
            traffic.pass(random.nextInt(4_000));
        }
        int pauseMillis = random.nextInt(3) == 0 ? random.nextInt(14_000) : 0;
        successors.forEach(m -> m.paused = m.up && pauseMillis > 0);
        for (SimulatedMember m : old) {
            if (m.up && gracefully) {
                nodes.shutDown(m);
            } else if (m.up) {
                nodes.crash(m, true);
                nodes.breakSomeConnections(m);
            }
        }
        long resumeAt = nodes.now + pauseMillis * SimulatedNodes.MILLI;
        var unused = traffic.within(GRACE_PERIOD_MILLIS, () -> {
            successors.forEach(m -> m.paused &= nodes.now < resumeAt);
            return old.stream().noneMatch(m -> m.up);
        });
        successors.forEach(m -> m.paused = false);
        return retire(old, healthy && oracle.members.isHealthyWithout(old));
    }

    private boolean retire(List<SimulatedMember> old, boolean healthy) {
        Predicate<SimulatedMember> stays = m -> !old.contains(m);
        if (healthy && !oracle.members.hasLostListedMajority() && !oracle.budget.canElect(stays)) {
            if (oracle.members.needsVoterThatHasJustClosed(stays)) {
                oracle.excuse(Excuse.UNFINISHED_SWAP);
            } else {
                nodes.reportViolation("voters: the majority has left with "
                        + old.stream().map(m -> m.name).toList() + ", although their successors were ready");
            }
        }
        if (old.stream().anyMatch(m -> m.up)
                || !oracle.budget.hasMajority(stays.and(oracle.budget::canStart))
                || !oracle.budget.hasCopies(stays)) {
            return false;
        }
        nodes.coverage.add(CoverageEvent.INSTANCE_REPLACED);
        old.forEach(membership::retire);
        return true;
    }
}
