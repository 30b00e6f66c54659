package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The final phase of a {@link NodeSchedule}. It drains the queues, because a lost message would otherwise go
 * undetected.
 */
final class NodeRecovery {
    private static final int ROUNDS = 1200;

    private final SimulatedNodes nodes;
    private final NodeDelivery delivery;
    private final RandomGenerator random;
    private final NodeQueues queues;
    private final List<SimulatedMember> activeMembers = new ArrayList<>();

    NodeRecovery(SimulatedNodes nodes, NodeDelivery delivery, RandomGenerator random, NodeQueues queues) {
        this.queues = queues;
        this.nodes = nodes;
        this.delivery = delivery;
        this.random = random;
    }

    /**
     * Heals all faults. Within two minutes all calls must complete, the queues must be empty and all members must
     * agree.
     */
    void run() {
        nodes.log(() -> "-- all faults end");
        nodes.network.heal();
        for (SimulatedMember m : nodes.members) {
            m.disk.capacity(Long.MAX_VALUE / 4);
            m.disk.faultIn(0, SimulatedDisk.Fault.POWER_CUT);
            m.paused = false;
            if (!m.up) {
                nodes.start(m);
            }
        }
        int emptied = 0;
        for (int i = 0; i < ROUNDS && nodes.violations.isEmpty(); i++) {
            SimulatedMember leader = nodes.servingLeader();
            nodes.advance(leader == null ? 250 : 100);
            delivery.deliverAll();
            nodes.processResults();
            leader = nodes.servingLeader();
            if (leader == null || !allCallsCompleted(leader)) {
                continue;
            }
            if (emptied < 2 || !isEmpty(leader)) {
                emptied = drain(leader) ? emptied + 1 : 0;
            } else if (agree(leader)) {
                new IdleClusterCheck(nodes, delivery).run(activeMembers);
                return;
            }
        }
        if (nodes.violations.isEmpty()) {
            nodes.reportViolation(describeStuck());
        }
    }

    private boolean allCallsCompleted(SimulatedMember leader) {
        activeMembers.clear();
        Configuration c = leader.core.consensus.configuration();
        for (SimulatedMember m : nodes.members) {
            if (m.up && c != null && c.member(m.incarnation()) != null) {
                activeMembers.add(m);
            }
        }
        nodes.clients.abandonCallsOutside(activeMembers);
        return nodes.clients.calls.isEmpty() && queues.allCallsCompleted(activeMembers);
    }

    private static boolean isEmpty(SimulatedMember leader) {
        return leader.core.stateWatcher.all().stream().allMatch(queue -> queue.depth() == 0);
    }

    /** Returns whether the queues are empty. Issues concurrent takes, one more than each queue should satisfy. */
    private boolean drain(SimulatedMember leader) {
        boolean empty = queues.drain(leader, activeMembers);
        for (int queue = 0; queue < NodeClients.QUEUES.size(); queue++) {
            ReplicatedQueueStats stats = leader.core.state().stats(NodeClients.QUEUES.get(queue));
            long depth = stats == null ? 0 : stats.depth();
            empty &= depth == 0;
            for (long i = Math.min(depth, 8); i >= 0; i--) {
                SimulatedMember at = depth == 0 ? leader : activeMembers.get(random.nextInt(activeMembers.size()));
                nodes.clients.takeWithoutTimeout(9, at, queue);
            }
        }
        return empty;
    }

    private String describeStuck() {
        return NodeSchedule.STUCK + "two minutes after all faults ended, " + nodes.clients.calls.size()
                + " calls are open or members differ: "
                + nodes.members.stream()
                        .filter(m -> m.up)
                        .map(m -> m.name + " " + m.core.consensus.role() + "@"
                                + m.core.consensus.term() + " commit "
                                + m.core.consensus.commitIndex() + " last " + m.core.log.lastIndex())
                        .toList();
    }

    private boolean agree(SimulatedMember leader) {
        return activeMembers.stream()
                .allMatch(m ->
                        m.core.state().appliedIndex() == leader.core.state().appliedIndex()
                                && m.core.state().hash() == leader.core.state().hash());
    }
}
