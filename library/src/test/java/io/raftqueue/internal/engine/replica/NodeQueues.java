package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.List;

/**
 * Exercises the short-lived queues of a {@link NodeSchedule}. They are purged, deleted and bounded, and their messages
 * range from empty to several kilobytes and are taken in batches or returned. Ordering is checked on the other queues.
 */
final class NodeQueues {
    private static final int QUEUES = 3;
    private static final int SIZES = 14;
    private static final int TIMEOUT_MILLIS = 120_000;
    private static final double RETURN_RATIO = 0.3;

    private final SimulatedNodes nodes;
    private final NodeRandom random;
    private final LoadClients clients;

    NodeQueues(SimulatedNodes nodes, NodeRandom random) {
        this.nodes = nodes;
        this.random = random;
        clients = new LoadClients(nodes, TIMEOUT_MILLIS);
        clients.returnRatio = RETURN_RATIO;
    }

    void call(SimulatedMember at) {
        String queue = "passing" + random.nextInt(QUEUES);
        int roll = random.nextInt(100);
        nodes.log(() -> "a client calls " + queue + " at " + at.name);
        if (roll < 50) {
            clients.send(at, queue, size());
        } else if (roll < 60) {
            clients.send(at, queue, size(), 0, size());
        } else if (roll < 90) {
            clients.take(at, queue, 1 + random.nextInt(4));
        } else if (roll < 94) {
            clients.submit(at, new Command.Configure(queue, (long) random.nextInt(4), null));
        } else if (roll < 97) {
            clients.submit(at, new Command.Purge(queue));
        } else {
            clients.submit(at, new Command.DeleteQueue(queue));
        }
    }

    private int size() {
        return random.nextInt(1 << random.nextInt(SIZES));
    }

    boolean allCallsCompleted(List<SimulatedMember> activeMembers) {
        clients.abandonCallsOutside(activeMembers);
        return clients.waiting() == 0 && (nodes.workers == null || nodes.workers.answered(activeMembers));
    }

    /** Returns whether the queues are empty, and takes from those that are not. */
    boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        clients.returnRatio = 0;
        boolean empty = nodes.workers == null || nodes.workers.drain(leader, activeMembers);
        for (ReplicatedQueueStats queue : leader.core.stateWatcher.all()) {
            boolean others = NodeClients.QUEUES.contains(queue.name())
                    || (nodes.workers != null && nodes.workers.owns(queue.name()));
            if (queue.depth() > 0 && !others) {
                empty = false;
                clients.take(activeMembers.get(random.nextInt(activeMembers.size())), queue.name(), 100);
            }
        }
        return empty;
    }

    void verify() {
        clients.requireCommitted(nodes.committed::hasNumber);
        clients.requireNothingLost();
        if (nodes.workers != null) {
            nodes.workers.verify();
        }
    }
}
