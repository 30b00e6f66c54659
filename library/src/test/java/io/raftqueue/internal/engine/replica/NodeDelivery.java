package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/** Delivers the messages of a {@link SimulatedNodes} cluster, with delays, reordering, duplication and loss. */
final class NodeDelivery {
    /** The maximum number of messages that a member receives from one link per round. */
    private static final int MAX_PER_ROUND = 8;

    private final SimulatedNodes nodes;
    private final RandomGenerator random;
    private final List<DelayedMessage> delayed = new ArrayList<>();

    private record DelayedMessage(int from, int to, PeerMessage.Envelope message) {}

    NodeDelivery(SimulatedNodes nodes, RandomGenerator random) {
        this.nodes = nodes;
        this.random = random;
    }

    /**
     * A join believes the newest response from an address, which design-membership.md states as a limit. Other messages
     * may be this late.
     */
    private boolean introducesLostDirectory(DelayedMessage old) {
        return old.message().message() instanceof PeerMessage.HelloResponse
                && !old.message().sender().equals(nodes.members.get(old.from()).incarnation());
    }

    /** Delivers one message from a random link. */
    void deliverOne() {
        if (!delayed.isEmpty() && random.nextInt(40) == 0) {
            DelayedMessage old = delayed.remove(random.nextInt(delayed.size()));
            if (!nodes.network.isCut(old.from(), old.to()) && !introducesLostDirectory(old)) {
                nodes.coverage.add(CoverageEvent.LATE);
                nodes.network.enqueueMessage(old.from(), old.to(), old.message());
            }
        }
        int n = nodes.members.size();
        int start = random.nextInt(n * n);
        for (int i = 0; i < n * n; i++) {
            int from = (start + i) % (n * n) / n;
            int to = (start + i) % n;
            SimulatedMember m = nodes.members.get(to);
            if (nodes.network.pending(from, to) && !m.paused) {
                int roll = random.nextInt(100);
                PeerMessage.Envelope message = nodes.network.poll(from, to, roll < 4);
                if (roll >= 98) {
                    return; // lost
                }
                if (roll >= 94 && roll < 96) {
                    delayed.add(new DelayedMessage(from, to, message));
                }
                if (roll >= 96) {
                    nodes.network.enqueueMessage(from, to, message);
                }
                receive(m, message, random.nextInt(5) > 0);
                return;
            }
        }
    }

    private void receive(SimulatedMember m, PeerMessage.Envelope message, boolean flush) {
        if (m.up) {
            nodes.run(m, () -> {
                m.receive(message);
                if (flush) {
                    m.flush();
                }
            });
        }
    }

    /** Delivers all in-flight messages in order, and the messages that they trigger, until the cluster is quiescent. */
    void deliverAll() {
        deliverUntil(() -> false);
    }

    /** Like {@link #deliverAll}, but ends after the first round that meets the condition. */
    void deliverUntil(BooleanSupplier done) {
        for (int round = 0; round < 400 && !done.getAsBoolean(); round++) {
            boolean progressed = false;
            for (SimulatedMember m : List.copyOf(nodes.members)) {
                for (int from = 0; from < nodes.members.size() && SimulatedNodes.isRunning(m); from++) {
                    for (int i = 0;
                            i < MAX_PER_ROUND && SimulatedNodes.isRunning(m) && nodes.network.pending(from, m.slot);
                            i++) {
                        receive(m, nodes.network.poll(from, m.slot, false), false);
                        progressed = true;
                    }
                }
                if (SimulatedNodes.isRunning(m) && (m.dirty || m.hasDiskWork() || !m.raftTasks.isEmpty())) {
                    progressed = true;
                    nodes.run(m, () -> {
                        m.diskWork();
                        m.flush();
                    });
                }
            }
            if (!progressed) {
                return;
            }
        }
    }
}
