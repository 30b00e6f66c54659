package io.raftqueue.internal.replica;

import io.raftqueue.internal.net.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Delivers the messages of a {@link SimulatedNodes} cluster, with delays, reordering, duplication and loss. */
final class NodeDelivery {
    /** The maximum number of messages that a member receives from one link per round. */
    private static final int AT_ONCE = 8;

    private final SimulatedNodes nodes;
    private final RandomGenerator random;
    private final List<Late> late = new ArrayList<>();

    private record Late(int from, int to, PeerMessage.Envelope message) {}

    NodeDelivery(SimulatedNodes nodes, RandomGenerator random) {
        this.nodes = nodes;
        this.random = random;
    }

    /** Delivers one message from a random link. */
    void one() {
        if (!late.isEmpty() && random.nextInt(40) == 0) {
            Late old = late.remove(random.nextInt(late.size()));
            if (!nodes.network.isCut(old.from(), old.to())) {
                nodes.happened.add(Happening.LATE);
                nodes.network.again(old.from(), old.to(), old.message());
            }
        }
        int n = nodes.members.size();
        int start = random.nextInt(n * n);
        for (int i = 0; i < n * n; i++) {
            int from = (start + i) % (n * n) / n;
            int to = (start + i) % n;
            SimulatedMember m = nodes.members.get(to);
            if (nodes.network.pending(from, to) && !m.paused) {
                int luck = random.nextInt(100);
                PeerMessage.Envelope message = nodes.network.poll(from, to, luck < 4);
                if (luck >= 98) {
                    return; // lost
                }
                if (luck >= 94 && luck < 96) {
                    late.add(new Late(from, to, message));
                }
                if (luck >= 96) {
                    nodes.network.again(from, to, message);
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
    void all() {
        for (int round = 0; round < 400; round++) {
            boolean moved = false;
            for (SimulatedMember m : List.copyOf(nodes.members)) {
                for (int from = 0; from < nodes.members.size() && SimulatedNodes.runs(m); from++) {
                    for (int i = 0; i < AT_ONCE && SimulatedNodes.runs(m) && nodes.network.pending(from, m.slot); i++) {
                        receive(m, nodes.network.poll(from, m.slot, false), false);
                        moved = true;
                    }
                }
                if (SimulatedNodes.runs(m) && (m.dirty || m.hasDiskWork() || !m.raftTasks.isEmpty())) {
                    moved = true;
                    nodes.run(m, () -> {
                        m.diskWork();
                        m.flush();
                    });
                }
            }
            if (!moved) {
                return;
            }
        }
    }
}
