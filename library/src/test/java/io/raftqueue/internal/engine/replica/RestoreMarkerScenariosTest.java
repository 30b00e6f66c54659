package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** After a restore, message IDs jump far ahead exactly once, and not again at a later election. */
@Tag("deterministic")
class RestoreMarkerScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3, 0);

    private long send() {
        return ((Result.Sent) scenario.awaitResult(scenario.send(scenario.leader(), 1_000, 30))).firstId();
    }

    /** One restored member starts after the others have moved on and written a snapshot. */
    @Test
    void snapshotClearsRestoreMarker() {
        SimulatedMember late = scenario.followers().get(0);
        long held = late.core.log.lastIndex();
        scenario.nodes.crash(late, false);
        late.disk.put("restored", new byte[0]);
        scenario.elect(scenario.followers().get(0));
        for (int i = 0; i < 20; i++) {
            send();
        }
        scenario.apply(new Command.Take(NodeScenario.QUEUE, 20));
        scenario.compact(scenario.leader(), held);
        long before = send();

        scenario.nodes.start(late);
        scenario.within(
                60,
                () -> late.core.state().appliedIndex()
                        == scenario.leader().core.state().appliedIndex());
        scenario.elect(late);

        assertThat(send()).isEqualTo(before + 1);
        scenario.within(10, () -> !late.disk.list().contains("restored"));
    }

    /** A former candidate may receive the notice after another member has become leader and recorded the restore. */
    @Test
    void followerIgnoresLateRestoreNotice() {
        long before = send();
        SimulatedMember follower = scenario.followers().get(0);
        follower.core.received(scenario.leader().incarnation(), new PeerMessage.Restored());
        scenario.elect(follower);
        assertThat(send()).isEqualTo(before + 1);
    }

    /**
     * The member's log has the entry that records the restore, but the member does not know yet that it is committed.
     */
    @Test
    void restartDoesNotRecordRestoreTwice() {
        SimulatedMember restarted = scenario.followers().get(0);
        scenario.killAll();
        for (SimulatedMember member : scenario.nodes.members) {
            member.disk.put("restored", new byte[0]);
            scenario.nodes.start(member);
        }
        long held = restarted.core.log.lastIndex();
        // The member receives no pre-votes, so another one is elected.
        scenario.network = (to, message) -> to != restarted
                || (restarted.core.log.lastIndex() == held
                        && !(message instanceof PeerMessage.Consensus c
                                && c.envelope().message() instanceof RaftMessage.PreVoteResponse));
        scenario.within(30, () -> restarted.core.log.lastIndex() > held);
        assertThat(restarted.leads()).isFalse();
        assertThat(restarted.core.state().appliedIndex()).isLessThanOrEqualTo(held);
        scenario.nodes.crash(restarted, false);
        scenario.network = (to, message) -> true;
        scenario.nodes.start(restarted);
        scenario.awaitLeader();
        long before = send();

        scenario.elect(restarted);

        assertThat(send()).isEqualTo(before + 1);
    }
}
