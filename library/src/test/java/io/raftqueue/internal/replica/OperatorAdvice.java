package io.raftqueue.internal.replica;

import io.raftqueue.internal.net.PeerMessage.Admin;

/** The operator reads what members say that cannot go on, and does it. Whoever says nothing helpful is a verdict. */
final class OperatorAdvice {
    private static final long AGAIN_NANOS = 5_000 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final OperatorHands hands;
    private long askedAt;

    OperatorAdvice(SimulatedNodes nodes, OperatorHands hands) {
        this.nodes = nodes;
        this.hands = hands;
    }

    void heed() {
        for (SimulatedMember m : nodes.members) {
            if (m.stopped) {
                heedLastWords(m);
            } else if (m.up && m.core.membership.cluster().refusal() != null) {
                heed(m, m.core.membership.cluster().refusal());
            }
        }
    }

    /** Only where older copies were put back may a member have to stop: it still holds more than they do. */
    private void heedLastWords(SimulatedMember m) {
        String why = nodes.stops.get(nodes.stops.size() - 1);
        if (why.contains("restored from older copies") && why.contains("start this server with an empty one")) {
            hands.startEmpty(m);
        } else {
            nodes.wrong(NodeSchedule.STOPPED + why);
        }
    }

    private void heed(SimulatedMember m, String refusal) {
        if (refusal.contains("was restored from an older copy")
                && refusal.contains("start it with an empty directory")) {
            hands.startEmpty(m);
        } else if (refusal.contains("remove " + m.name + " first")) { // the copies are of a time before it moved
            ask(Admin.Kind.REMOVE, m);
        } else if (refusal.contains("join it again") && hands.leaving != m) {
            ask(Admin.Kind.JOIN, m);
        }
    }

    private void ask(Admin.Kind kind, SimulatedMember whom) {
        SimulatedMember leader = nodes.serving();
        if (leader != null && nodes.now - askedAt > AGAIN_NANOS) {
            askedAt = nodes.now;
            OperatorHands.request(leader, kind, whom);
        }
    }
}
