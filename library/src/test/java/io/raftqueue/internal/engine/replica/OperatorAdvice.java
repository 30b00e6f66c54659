package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.net.PeerMessage.Admin;

/**
 * Simulates an operator who follows the advice of members that cannot proceed. A stop without useful advice is a
 * violation.
 */
final class OperatorAdvice {
    private static final long RETRY_INTERVAL_NANOS = 5_000 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final OperatorActions operator;
    private long requestedAt;

    OperatorAdvice(SimulatedNodes nodes, OperatorActions operator) {
        this.nodes = nodes;
        this.operator = operator;
    }

    void follow() {
        for (SimulatedMember m : nodes.members) {
            if (m.stopped) {
                followStopMessage(m);
            } else if (m.up && m.core.membership.cluster().joinProblem() != null) {
                follow(m, m.core.membership.cluster().joinProblem().text());
            }
        }
    }

    /** A member may stop only after older backups were restored, when it holds more data than they do. */
    private void followStopMessage(SimulatedMember m) {
        String reason = nodes.stops.get(nodes.stops.size() - 1);
        if (reason.contains("restored from older copies") && reason.contains("start this server with an empty one")) {
            operator.startEmpty(m);
        } else {
            nodes.reportViolation(NodeSchedule.STOPPED + reason);
        }
    }

    private void follow(SimulatedMember m, String rejection) {
        if (rejection.contains("was restored from an older copy")
                && rejection.contains("start it with an empty directory")) {
            operator.startEmpty(m);
        } else if (rejection.contains("remove " + m.name + " first")) { // the backups predate the member's move
            request(Admin.Kind.REMOVE, m);
        } else if (rejection.contains("join it again") && operator.leaving != m) {
            request(Admin.Kind.JOIN, m);
        }
    }

    private void request(Admin.Kind kind, SimulatedMember target) {
        SimulatedMember leader = nodes.servingLeader();
        if (leader != null && nodes.now - requestedAt > RETRY_INTERVAL_NANOS) {
            requestedAt = nodes.now;
            OperatorActions.request(leader, kind, target);
        }
    }
}
