package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Exercises the backlog and the short-lived queues of a {@link NodeSchedule}. The latter are purged, deleted and bounded, and their messages
 * range from empty to several kilobytes and are taken in batches or returned. Ordering is checked on the other queues.
 */
final class NodeQueues {
    /** A queue whose messages stay long enough to be compacted, transferred and damaged. */
    static final String BACKLOG = "backlog";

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
        if (roll < 20) {
            var unused = sendToBacklog(at, backlogSize());
        } else if (roll < 24) {
            var unused = takeFromBacklog(at, 1 + random.nextInt(3));
        } else if (roll < 55) {
            clients.send(at, queue, size());
        } else if (roll < 63) {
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

    /** Returns a size that either fills segments, or leaves a few bytes in one for compaction. */
    int backlogSize() {
        return random.nextBoolean() ? nodes.oracle.plan.backlogMessageBytes() : random.nextInt(400);
    }

    CompletableFuture<Result> sendToBacklog(SimulatedMember at, int bytes) {
        return clients.send(at, BACKLOG, bytes);
    }

    CompletableFuture<Result> takeFromBacklog(SimulatedMember at, int max) {
        return clients.take(at, BACKLOG, max);
    }

    /** Sends a small message to a queue of its own, which nobody consumes before the end. */
    CompletableFuture<Result> probe(SimulatedMember at) {
        return clients.send(at, "probes", 0);
    }

    void stopReturning() {
        clients.returnRatio = 0;
    }

    private int size() {
        return random.nextInt(1 << random.nextInt(SIZES));
    }

    boolean allCallsCompleted(List<SimulatedMember> activeMembers) {
        clients.abandonCallsOutside(activeMembers);
        return clients.waiting() == 0 && nodes.workers.stream().allMatch(each -> each.answered(activeMembers));
    }

    /** Returns whether the queues are empty, and takes from those that are not. */
    boolean drain(SimulatedMember leader, List<SimulatedMember> activeMembers) {
        stopReturning();
        boolean empty = true;
        for (SimulatedWorkers workers : nodes.workers) {
            empty &= workers.drain(leader, activeMembers);
        }
        for (ReplicatedQueueStats queue : leader.core.stateWatcher.all()) {
            boolean others = NodeClients.QUEUES.contains(queue.name())
                    || nodes.workers.stream().anyMatch(each -> each.owns(queue.name()));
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
        nodes.workers.forEach(SimulatedWorkers::verify);
    }
}
