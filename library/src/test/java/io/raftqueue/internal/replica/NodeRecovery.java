package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.log.disk.SimulatedDisk;
import io.raftqueue.internal.queue.QueueFigures;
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
    private final List<SimulatedMember> askable = new ArrayList<>();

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
        for (int i = 0; i < ROUNDS && nodes.verdicts.isEmpty(); i++) {
            SimulatedMember leader = nodes.serving();
            nodes.advance(leader == null ? 250 : 100);
            delivery.all();
            nodes.settle();
            leader = nodes.serving();
            if (leader == null || !answered(leader)) {
                continue;
            }
            if (emptied < 2 || !isEmpty(leader)) {
                emptied = drain(leader) ? emptied + 1 : 0;
            } else if (agree(leader)) {
                new NodeRest(nodes, delivery).run(askable);
                return;
            }
        }
        if (nodes.verdicts.isEmpty()) {
            nodes.wrong(stuck());
        }
    }

    private boolean answered(SimulatedMember leader) {
        askable.clear();
        Configuration c = leader.core.consensus.configuration();
        for (SimulatedMember m : nodes.members) {
            if (m.up && c != null && c.member(m.incarnation()) != null) {
                askable.add(m);
            }
        }
        nodes.clients.giveUpCallsElsewhere(askable);
        return nodes.clients.calls.isEmpty() && queues.answered(askable);
    }

    private static boolean isEmpty(SimulatedMember leader) {
        return leader.core.stored.all().stream().allMatch(queue -> queue.depth() == 0);
    }

    /** Returns whether the queues are empty. Issues concurrent takes, one more than each queue should satisfy. */
    private boolean drain(SimulatedMember leader) {
        boolean empty = queues.drain(leader, askable);
        for (int queue = 0; queue < NodeClients.QUEUES.size(); queue++) {
            QueueFigures figures = leader.core.state().figures(NodeClients.QUEUES.get(queue));
            long depth = figures == null ? 0 : figures.depth();
            empty &= depth == 0;
            for (long i = Math.min(depth, 8); i >= 0; i--) {
                SimulatedMember at = depth == 0 ? leader : askable.get(random.nextInt(askable.size()));
                nodes.clients.takePatiently(9, at, queue);
            }
        }
        return empty;
    }

    private String stuck() {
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
        return askable.stream()
                .allMatch(m ->
                        m.core.state().appliedIndex() == leader.core.state().appliedIndex()
                                && m.core.state().hash() == leader.core.state().hash());
    }
}
