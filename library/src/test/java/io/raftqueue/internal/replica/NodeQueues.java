package io.raftqueue.internal.replica;

import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.QueueFigures;
import java.util.List;

/**
 * Exercises the short-lived queues of a {@link NodeSchedule}. They are purged, deleted and bounded, and their messages
 * range from empty to several kilobytes and are taken in batches or returned. Ordering is checked on the other queues.
 */
final class NodeQueues {
    private static final int QUEUES = 3;
    private static final int SIZES = 14;
    private static final int PATIENCE_MILLIS = 120_000;
    private static final double RETURNS = 0.3;

    private final SimulatedNodes nodes;
    private final NodeRandom random;
    private final LoadClients clients;

    NodeQueues(SimulatedNodes nodes, NodeRandom random) {
        this.nodes = nodes;
        this.random = random;
        clients = new LoadClients(nodes, PATIENCE_MILLIS);
        clients.returns = RETURNS;
    }

    void call(SimulatedMember at) {
        String queue = "passing" + random.nextInt(QUEUES);
        int dice = random.nextInt(100);
        nodes.log(() -> "a client calls " + queue + " at " + at.name);
        if (dice < 50) {
            clients.send(at, queue, size());
        } else if (dice < 60) {
            clients.send(at, queue, size(), 0, size());
        } else if (dice < 90) {
            clients.take(at, queue, 1 + random.nextInt(4));
        } else if (dice < 94) {
            clients.submit(at, new Command.Configure(queue, (long) random.nextInt(4), null));
        } else if (dice < 97) {
            clients.submit(at, new Command.Purge(queue));
        } else {
            clients.submit(at, new Command.DeleteQueue(queue));
        }
    }

    private int size() {
        return random.nextInt(1 << random.nextInt(SIZES));
    }

    boolean answered(List<SimulatedMember> askable) {
        clients.giveUpCallsElsewhere(askable);
        return clients.waiting() == 0 && (nodes.workers == null || nodes.workers.answered(askable));
    }

    /** Returns whether the queues are empty, and takes from those that are not. */
    boolean drain(SimulatedMember leader, List<SimulatedMember> askable) {
        clients.returns = 0;
        boolean empty = nodes.workers == null || nodes.workers.drain(leader, askable);
        for (QueueFigures queue : leader.core.stored.all()) {
            boolean others =
                    NodeClients.QUEUES.contains(queue.name()) || queue.name().equals(NodeWorkers.QUEUE);
            if (queue.depth() > 0 && !others) {
                empty = false;
                clients.take(askable.get(random.nextInt(askable.size())), queue.name(), 100);
            }
        }
        return empty;
    }

    void judge() {
        clients.requireCommitted(nodes.committed::hasNumber);
        clients.requireNothingLost();
        if (nodes.workers != null) {
            nodes.workers.judge();
        }
    }
}
