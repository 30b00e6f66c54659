package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.node.ClusterTestBase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Members restart with their data directories at different addresses. */
class MovedMembersScenariosTest extends ClusterTestBase<ClusterFixture> {
    @Test
    @Tag("deterministic")
    void newHttpAddressAloneIsAnnounced() {
        var scenario = new NodeScenario(3);
        SimulatedMember moved = scenario.followers().get(0);
        scenario.nodes.crash(moved, false);
        moved.httpAddress = "moved:3000";
        scenario.nodes.start(moved);

        scenario.advance(5);

        assertThat(scenario.nodes.members)
                .map(member -> member.core.consensus.member(moved.incarnation()).httpAddress())
                .containsOnly("moved:3000");
    }

    /** Its list shares no address with its stored cluster, so it cannot tell its directory from a copy. */
    @Test
    @Tag("deterministic")
    void memberWithAnotherListAnswersALeaderThatContactsIt() {
        var scenario = new NodeScenario(3);
        SimulatedMember leader = scenario.leader();
        SimulatedMember moved = scenario.followers().get(0);
        scenario.nodes.crash(moved, false);
        moved.address = "moved:3001";
        moved.begin = new Begin.Members(List.of(moved.name + "=moved:3001", leader.name + "=unknown:3001"));
        scenario.nodes.start(moved);
        scenario.sendInTurn(leader, 1, 10, 10);
        long missed = leader.core.log.lastIndex();
        scenario.advance(5);
        assertThat(moved.core.log.lastIndex()).isLessThan(missed);

        scenario.awaitChange(leader, Admin.Kind.JOIN, moved, 10).join();

        scenario.within(10, () -> moved.core.log.lastIndex() >= missed);
    }

    @Test
    @Tag("slow")
    void allMembersMoveAndReconnectThroughNewMemberList() throws Exception {
        try (var before = ClusterFixture.started(directory, 3)) {
            before.queue(1).send("kept");
            before.stopAll();
        }
        cluster = ClusterFixture.started(directory, 3); // the same directories, other ports
        cluster.node(1).awaitReady(TIMEOUT);
        assertThat(cluster.queue(2).poll()).isEqualTo("kept");
        awaitRecorded(1, 2, 3);
    }

    /** This happens, for example, when container addresses are reassigned. */
    @Test
    @Tag("slow")
    void swappedAddressesSurviveLeaderFailure() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        List<Integer> others = new ArrayList<>(List.of(1, 2, 3));
        others.remove(Integer.valueOf(leader));
        int one = others.get(0);
        int other = others.get(1);
        cluster.queue(leader).send("kept");
        cluster.stop(one);
        cluster.stop(other);
        try (RaftNode first = startAt(cluster.raftAddress(other), one);
                RaftNode second = startAt(cluster.raftAddress(one), other)) {
            first.awaitReady(TIMEOUT);
            second.awaitReady(TIMEOUT);
            await().until(() -> cluster.raftAddress(other).equals(recorded(second, first.id()))
                    && cluster.raftAddress(one).equals(recorded(second, second.id())));
            cluster.kill(leader);
            first.awaitReady(TIMEOUT);
            assertThat(second.queue("orders", PayloadCodec.string()).poll()).isEqualTo("kept");
        }
    }

    @Test
    @Tag("slow")
    void membersWithSwappedAddressesReconnectWithoutThird() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).send("kept");
        cluster.stopAll();
        try (RaftNode first = startAt(cluster.raftAddress(2), 1);
                RaftNode second = startAt(cluster.raftAddress(1), 2)) {
            first.awaitReady(TIMEOUT);
            assertThat(second.queue("orders", PayloadCodec.string()).poll()).isEqualTo("kept");
        }
    }

    private RaftNode startAt(String address, int node) {
        return outsider(ClusterFixture.id(node), cluster.directory(node), address)
                .start();
    }

    private void awaitRecorded(int... nodes) {
        for (int node : nodes) {
            await().until(() -> cluster.raftAddress(node).equals(recorded(cluster.node(1), ClusterFixture.id(node))));
        }
    }

    private static String recorded(RaftNode at, String id) {
        return at.status().members().stream()
                .filter(member -> member.id().equals(id))
                .map(MemberStatus::raftAddress)
                .findFirst()
                .orElseThrow();
    }
}
