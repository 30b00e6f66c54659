package io.raftqueue.internal.replica;

import io.raftqueue.internal.net.PeerMessage.Admin;

/**
 * Simulates an operator who follows the advice of members that cannot proceed. A stop without useful advice is a
 * violation.
 */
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

    /** A member may stop only after older backups were restored, when it holds more data than they do. */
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
        } else if (refusal.contains("remove " + m.name + " first")) { // the backups predate the member's move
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
