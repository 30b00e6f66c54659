package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.JoinOutcome;
import io.raftqueue.MembershipException.Reason;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A join that would harm the cluster or the node changes nothing, and reports why. */
@Tag("deterministic")
class JoinRejectionsTest {
    private final NodeScenario scenario = new NodeScenario(2);

    private void assertRejected(Reason reason, String text, String id, String address) {
        SimulatedMember via = scenario.followers().get(0);
        long before = scenario.leader().core.consensus.configurationIndex();
        var join = new CompletableFuture<JoinOutcome>();
        new ReplicaFacade(via.core)
                .changeMembership(Admin.Kind.JOIN, id, address, false, join, via.now() + 5_000_000_000L);
        scenario.within(6, join::isDone);

        MembershipAssertions.assertRejected(reason, text, join::join);
        assertThat(scenario.leader().core.consensus.configurationIndex()).isEqualTo(before);
    }

    @Test
    void addressMustHaveTheNamedNode() {
        assertRejected(Reason.UNREACHABLE, "no RaftQueue node responds at host2:3001", "node2", "host2:3001");
        assertRejected(Reason.CONFLICT, "node0 is a member at host0:3001: give that address", "node0", "host2:3001");

        SimulatedMember waiting = scenario.nodes.join(new Begin.AwaitJoin());
        assertRejected(Reason.CONFLICT, "the node at host2:3001 is node2, not node7", "node7", waiting.address);

        waiting.address = "alias:3001"; // it still advertises the address with which it started
        assertRejected(Reason.CONFLICT, "responds at alias:3001, but advertises host2:3001", "node2", "alias:3001");
    }

    @Test
    void memberOfAnotherClusterIsNotAdded() {
        scenario.nodes.allowsSecondCluster = true;
        SimulatedMember foreign = scenario.nodes.join(new Begin.Bootstrap());
        scenario.within(5, foreign.core::ready);

        assertRejected(Reason.CONFLICT, "its data directory holds that cluster's data", foreign.name, foreign.address);
    }

    /** It asks a follower, which must relay the leader's reason. */
    @Test
    void nodeWithTheIdOfARunningMemberLearnsWhyItIsNotAdded() {
        var duplicate = new SimulatedMember(
                scenario.nodes, 2, "node0", new Begin.Join(scenario.followers().get(0).address));
        scenario.nodes.members.add(duplicate);
        scenario.nodes.start(duplicate);

        scenario.advance(2);

        assertThat(duplicate.core.membership.joinProblem().text())
                .startsWith("the cluster rejected this node: node0 is a member at host0:3001, and runs there");
    }

    @Test
    void newNodeDoesNotDisplaceAMemberFromItsAddress() {
        SimulatedMember third = scenario.nodes.join();
        scenario.advance(3);
        scenario.nodes.wipe(third);
        third.name = "other";
        third.begin = new Begin.AwaitJoin();
        scenario.nodes.start(third);

        assertRejected(Reason.CONFLICT, "host2:3001 is the address of member node2", "other", third.address);
    }

    @Test
    void eighthVoterIsNotAdded() {
        var seven = new NodeScenario(new SimulatedNodes(1, 8), 7);

        var join = seven.awaitChange(seven.leader(), Admin.Kind.JOIN, seven.nodes.join(new Begin.AwaitJoin()), 5);

        MembershipAssertions.assertRejected(Reason.CONFLICT, "has 7 members, which is the maximum", join::join);
    }

    @Test
    void requestThatNoLeaderReceivedIsKnownToHaveFailed() {
        SimulatedMember waiting = scenario.nodes.join(new Begin.AwaitJoin());

        var joins = Stream.generate(() -> scenario.requestChange(waiting, Admin.Kind.JOIN, scenario.leader(), 1))
                .limit(257)
                .toList();
        assertThatThrownBy(() -> joins.get(256).getNow(null)).hasMessageContaining("256 joins and removals already");
        var join = joins.get(0);
        scenario.within(2, join::isDone);

        assertThatThrownBy(join::join).hasCauseInstanceOf(NoLeaderException.class);
    }
}
