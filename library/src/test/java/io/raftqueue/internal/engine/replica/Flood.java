package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.model.command.Result;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;

/**
 * Sends to one queue until the cluster keeps refusing it. In a healthy cluster the queue must stop at its share of the space
 * that a majority of the voters has: before their watermark, but not much earlier.
 */
final class Flood {
    /** Enough to fill the largest of the small disks. */
    private static final int MAX_MESSAGES = 170;

    /** A leader at its watermark hands over after 3 s. */
    private static final long REFUSING_NANOS = 6_000 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;
    private final NodePlan plan;
    private final NodeTraffic traffic;

    Flood(SimulatedNodes nodes, NodeTraffic traffic) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
        this.plan = oracle.plan;
        this.traffic = traffic;
    }

    /** Returns whether it has sent anything. */
    boolean run() {
        traffic.pass(2_000); // until the members have reported their space
        // The moves and the large state of redrives take space that admission does not see.
        boolean healthy = oracle.members.isHealthy() && !plan.workloads().contains(NodePlan.Workload.REDRIVES);
        Configuration members = nodes.committed.configuration;
        long storedAt = nodes.now;
        int stored = 0;
        while (stored < (plan.watermark() && spaceOfMajority() < 100 * plan.reserveBytes() ? MAX_MESSAGES : 12)) {
            SimulatedMember leader = nodes.servingLeader();
            if (leader == null) {
                break;
            }
            CompletableFuture<Result> send = traffic.queues.sendToBacklog(leader, plan.backlogMessageBytes());
            do {
                traffic.step();
            } while (!send.isDone() && nodes.now - storedAt < 2 * REFUSING_NANOS);
            if (!send.isDone()) {
                break;
            } else if (!send.isCompletedExceptionally()) {
                stored++;
                storedAt = nodes.now;
            } else if (nodes.now - storedAt >= REFUSING_NANOS) {
                if (healthy && members.equals(nodes.committed.configuration) && oracle.members.isUndisturbed()) {
                    judgeRefusal();
                }
                break;
            }
        }
        return stored > 0;
    }

    /** Returns the free bytes above the watermark that a majority of the voters has. */
    private long spaceOfMajority() {
        Configuration members = nodes.committed.configuration;
        return oracle.members.owners(members.voters()).stream()
                .map(m -> m.disk.usableBytes() - plan.watermarkBytes())
                .sorted(Comparator.reverseOrder())
                .skip(members.majority() - 1)
                .findFirst()
                .orElse(0L);
    }

    private void judgeRefusal() {
        nodes.coverage.add(CoverageEvent.SHARE_USED_UP);
        long space = spaceOfMajority();
        nodes.log(() -> "the flood ends with " + space + " bytes above the watermark");
        if (space <= 0) {
            nodes.reportViolation("capacity: one queue has filled the disks of a majority to their watermark");
        } else if (space > 3 * plan.reserveBytes() + oracle.live.bytes() / 10) {
            nodes.reportViolation("capacity: a queue is refused although a majority has " + space + " bytes to spare");
        }
    }
}
