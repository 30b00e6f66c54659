package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Consumes the backlog through one member while the disks are still full. All members run and are connected, so only a lack of
 * space that deployment.md admits, or damage, may stop it.
 */
final class FullDiskDrain {
    private static final long PROGRESS_NANOS = 90_000 * SimulatedNodes.MILLI;

    private record Shortage(Excuse excuse, Predicate<SimulatedMember> affects) {}

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final NodePlan plan;
    private final NodeTraffic traffic;

    FullDiskDrain(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.plan = oracle.plan;
        this.traffic = traffic;
    }

    void run() {
        List<SimulatedMember> members = oracle.members.owners(nodes.committed.configuration.members());
        if (members.stream().allMatch(oracle.members::hasRoom) || nodes.committed.depth(NodeQueues.BACKLOG) == 0) {
            return;
        }
        List<SimulatedMember> damaged =
                members.stream().filter(oracle::hadDiskFault).toList();
        List<SimulatedMember> choice = damaged.isEmpty() ? members : damaged;
        SimulatedMember consumer = choice.get(nodes.random.nextInt(choice.size()));
        nodes.log(() -> "-- " + consumer.name + " drains the backlog on full disks: " + nodes.describeMembers());
        traffic.queues.stopReturning();
        CompletableFuture<Result> take = null;
        long takenAt = 0;
        long progressAt = nodes.now;
        for (long depth = nodes.committed.depth(NodeQueues.BACKLOG); depth > 0 && nodes.violations.isEmpty(); ) {
            if (nodes.committed.configuration.members().stream().noneMatch(m -> m.id().equals(consumer.name))) {
                return;
            }
            if ((take == null || take.isDone() || consumer.startedAt >= takenAt)
                    && NodeTraffic.acceptsCalls(consumer)) {
                takenAt = nodes.now;
                take = traffic.queues.takeFromBacklog(consumer, 4);
            }
            traffic.step();
            nodes.supervise();
            long left = nodes.committed.depth(NodeQueues.BACKLOG);
            progressAt = left < depth ? nodes.now : progressAt;
            depth = left;
            if (nodes.now - progressAt > PROGRESS_NANOS) {
                fail(consumer);
                return;
            }
        }
        nodes.coverage.add(CoverageEvent.DRAINED_WHILE_FULL);
    }

    private void fail(SimulatedMember consumer) {
        FaultBudget budget = oracle.budget;
        if (!budget.hasMajority(m -> true)) {
            return; // no disk is to blame, so the recovery judges this
        } else if (!budget.hasMajority(budget::canStart)) {
            oracle.excuse(Excuse.DAMAGE_WITHOUT_A_LEADER);
            return;
        } else if (budget.hasLostLastCopy()) {
            oracle.excuse(Excuse.LAST_COPY);
            return;
        } else if (oracle.custody.leaderNeedsUnappliedCopy(nodes.members)) {
            oracle.excuse(Excuse.COPY_NOT_APPLIED);
            return;
        }
        Predicate<SimulatedMember> isShort = m -> false;
        for (Shortage shortage : List.of(
                new Shortage(Excuse.RESERVE_USED_UP, this::hasUsedUpReserve),
                new Shortage(Excuse.NO_SPACE_FOR_ENTRY, this::lacksSpaceForEntry),
                new Shortage(Excuse.NO_SPACE_FOR_SNAPSHOT, this::lacksSpaceForSnapshot),
                new Shortage(Excuse.NO_SPACE_FOR_REPAIR, this::lacksSpaceForRepair))) {
            isShort = isShort.or(shortage.affects());
            if (blocks(consumer, isShort)) {
                oracle.excuse(shortage.excuse());
                return;
            }
        }
        nodes.reportViolation(
                NodeSchedule.STUCK + consumer.name + " cannot drain the full disks: " + nodes.describeMembers());
    }

    /** Whether the consumer is short of space in this way, or nothing commits because too many voters are. */
    private boolean blocks(SimulatedMember consumer, Predicate<SimulatedMember> isShort) {
        SimulatedMember leader = nodes.servingLeader();
        boolean commits =
                leader != null && leader.core.log.lastIndex() == nodes.committed.size() && !isShort.test(leader);
        if (commits && consumer.up && oracle.custody.isCaughtUp(consumer) && !consumer.core.consensus.isDiskFull()) {
            return (isShort.test(consumer) && oracle.hadDiskFault(consumer)) || !oracle.budget.hasCopies(m -> m.up);
        }
        boolean leaderStays = leader != null
                && isShort.test(leader)
                && oracle.members.workingVoters(nodes.committed.configuration).isEmpty();
        return isShort.test(consumer)
                || leaderStays
                || !oracle.budget.hasMajority(isShort.negate().and(oracle.budget::canStart))
                || !oracle.budget.hasCopies(m -> m.up);
    }

    /** A small entry needs a segment, and must leave room for a snapshot. */
    private boolean hasUsedUpReserve(SimulatedMember m) {
        long reserve = m.disk.names().contains("reserve") ? plan.reserveBytes() : 0;
        return hadLessSpace(m) && m.disk.usableBytes() + reserve < 3 * plan.marginBytes();
    }

    /** Sends are admitted by the space of a majority, so they can fill a disk that is smaller than the others. */
    private boolean hadLessSpace(SimulatedMember m) {
        return m.disk.hasForeignFiles() || plan.disks() == NodePlan.Disks.MIXED;
    }

    /** Only small entries may use the reserve. */
    boolean lacksSpaceForEntry(SimulatedMember m) {
        long bytes =
                Math.max(oracle.members.uncommittedBytes(), hadLessSpace(m) ? oracle.members.nextEntryBytes(m) : 0);
        // Only the log knows the room in its segments. Its answer can narrow the excuse, but not widen it.
        return bytes > plan.marginBytes()
                && m.disk.usableBytes() < bytes + 2 * plan.reserveBytes() + plan.segmentBytes()
                && !(m.up && m.core.log.hasSpaceFor(bytes));
    }

    private boolean lacksSpaceForSnapshot(SimulatedMember m) {
        long needed = oracle.members.snapshotBytes() + 2 * plan.reserveBytes();
        boolean mayMakeRoom = m.disk.usableBytes() + m.disk.used() >= needed + 3 * plan.reserveBytes()
                && nodes.members.stream().noneMatch(oracle::hadDiskFault);
        return !oracle.custody.isCaughtUp(m) && m.disk.usableBytes() < needed && !mayMakeRoom;
    }

    /** Bodies from other members may use half of a released reserve. */
    private boolean lacksSpaceForRepair(SimulatedMember m) {
        long kept = plan.reserveBytes() / 2 + plan.marginBytes();
        return oracle.hadDiskFault(m) && m.disk.usableBytes() < kept + oracle.custody.uncleanBytes(m);
    }
}
