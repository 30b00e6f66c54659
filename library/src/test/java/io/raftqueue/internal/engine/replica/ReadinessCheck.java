package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * A platform stops the next instance as soon as a new one is ready. So a standby must not become ready beside a voter that it
 * could replace, and that was dead before the standby started.
 */
final class ReadinessCheck {
    /** A leader may not notice a restart this quick, and then knows the standby as caught up from before. */
    private static final long UNNOTICED_NANOS = 3_500 * SimulatedNodes.MILLI;

    private final SimulatedNodes nodes;
    private final NodeOracle oracle;

    /** For each member, the start of the latest run in which it has been ready or a voter. */
    private final Map<SimulatedMember, Long> confirmedRun = new HashMap<>();

    private final Map<SimulatedMember, Long> tickedAt = new HashMap<>();

    ReadinessCheck(SimulatedNodes nodes) {
        this.nodes = nodes;
        this.oracle = nodes.oracle;
    }

    void onTick(SimulatedMember m) {
        tickedAt.put(m, nodes.now);
        if (oracle.plan.voters() == 0 || Objects.equals(confirmedRun.get(m), m.startedAt)) {
            return;
        }
        Member own = m.core.consensus.member(m.incarnation());
        if (own != null && (own.voter() || m.facade().status().view().cluster().mayStandBy())) {
            boolean restarted = confirmedRun.put(m, m.startedAt) != null;
            if (!own.voter() && !oracle.members.hasOutdatedReport(m)) {
                requireNoDeadVoter(m, own, restarted);
            }
        }
    }

    private void requireNoDeadVoter(SimulatedMember standby, Member own, boolean restarted) {
        Configuration members = standby.core.consensus.configuration();
        for (Member voter : members.voters()) {
            SimulatedMember dead = nodes.members.stream()
                    .filter(m -> m.name.equals(voter.id()) && !m.up)
                    .findAny()
                    .orElse(null);
            if (dead != null
                    && standby.startedAt - tickedAt.getOrDefault(dead, 0L) > (restarted ? UNNOTICED_NANOS : 0)
                    && members.equals(nodes.committed.configuration)
                    && oracle.members.maySwap(members, voter, own)) {
                nodes.reportViolation("voters: " + standby.name + " stands by although " + voter.id() + " is dead");
            }
        }
    }
}
