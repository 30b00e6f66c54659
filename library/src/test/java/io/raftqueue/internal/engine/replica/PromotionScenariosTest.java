package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the promotion of learners to voters. */
@Tag("deterministic")
class PromotionScenariosTest {
    private final NodeScenario scenario = new NodeScenario(3);

    private static boolean isAppend(PeerMessage message) {
        return message instanceof PeerMessage.Consensus c && c.envelope().message() instanceof AppendRequest;
    }

    @Test
    void deadLearnerDoesNotBlockNextPromotion() {
        SimulatedMember leader = scenario.leader();
        SimulatedMember doomed = scenario.nodes.join(new Begin.AwaitJoin());
        // The learner catches up before its addition commits, and dies before it can be promoted.
        scenario.network = (to, message) -> to == leader || to == doomed || !isAppend(message);
        scenario.requestChange(leader, Admin.Kind.JOIN, doomed, 30);
        scenario.within(
                1,
                () -> leader.core.consensus.followers(leader.now()).stream()
                        .anyMatch(f -> !f.member().voter() && f.match() > 0));
        scenario.nodes.crash(doomed, false);
        scenario.step(120);
        scenario.network = (to, message) -> true;
        scenario.within(1, () -> leader.core.consensus.configurationCommitted());
        assertThat(leader.leads()).isTrue();

        CompletableFuture<JoinOutcome> next =
                scenario.requestChange(leader, Admin.Kind.JOIN, scenario.nodes.join(new Begin.AwaitJoin()), 30);
        scenario.within(10, next::isDone);

        assertThat(next).isCompletedWithValue(JoinOutcome.VOTER);
    }
}
