package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster is bootstrapped only once, even if its initial members lose their data. */
@Tag("deterministic")
class BootstrapScenariosTest {
    /**
     * The cluster has grown enough to survive without its initial members. They lose their directories and restart with
     * their original command lines, which list no other members.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void wipedInitialMembersRejoinExistingCluster(int initialMembers) {
        NodeScenario scenario = grownCluster(initialMembers);
        List<SimulatedMember> lost = List.copyOf(scenario.nodes.members.subList(0, initialMembers));
        lost.forEach(scenario.nodes::wipe);
        scenario.awaitLeader();
        lost.forEach(scenario.nodes::start);

        assertSingleCluster(scenario);
    }

    /** After a cluster-wide power cut, the first node starts well before the others. */
    @Test
    void wipedInitialMembersWaitForLateStarters() {
        NodeScenario scenario = grownCluster(3);
        List<SimulatedMember> all = scenario.nodes.members;
        all.subList(3, 7).forEach(m -> scenario.nodes.crash(m, false));
        all.subList(0, 3).forEach(scenario.nodes::wipe);
        for (SimulatedMember m : all) {
            scenario.nodes.start(m);
            scenario.advance(1);
        }

        assertSingleCluster(scenario);
    }

    @Test
    void stallDoesNotCountTowardBootstrapWait() {
        NodeScenario scenario = grownCluster(2);
        List<SimulatedMember> lost = List.copyOf(scenario.nodes.members.subList(0, 2));
        lost.forEach(scenario.nodes::wipe);
        scenario.awaitLeader();
        lost.forEach(scenario.nodes::start);
        lost.get(0).paused = true;
        scenario.advance(5);
        lost.get(0).paused = false;

        assertSingleCluster(scenario);
    }

    /** The older cluster's requests arrive in time, but its responses do not. */
    @Test
    void contactedInitialMemberAwaitsProbeResponse() {
        NodeScenario scenario = grownCluster(1);
        SimulatedMember lost = scenario.nodes.members.get(0);
        scenario.nodes.wipe(lost);
        scenario.awaitLeader();
        scenario.nodes.network.oneWayNanos = 400 * SimulatedNodes.MILLI;
        scenario.nodes.start(lost);

        assertSingleCluster(scenario);
    }

    /** A node that bootstrapped by mistake must not acknowledge a message that it will later discard. */
    @Test
    void mistakenBootstrapNodeAwaitsProbeResponse() {
        NodeScenario scenario = grownCluster(2);
        SimulatedMember lost = scenario.nodes.members.get(0);
        scenario.nodes.wipe(lost);
        scenario.awaitLeader();
        scenario.nodes.toleratesStops = true;
        scenario.nodes.network.oneWayNanos = 400 * SimulatedNodes.MILLI;
        lost.begin = new Begin.Bootstrap();
        scenario.nodes.start(lost);
        CompletableFuture<Result> send = scenario.send(lost, 10, 10);
        scenario.advance(10);

        assertThat(lost.stopped).isTrue();
        assertThat(send).isNotDone();
    }

    /** Stopping it would discard messages that it has acknowledged. */
    @Test
    void mistakenClusterThatHasMessagesKeepsRunningAndWarns() {
        NodeScenario scenario = grownCluster(1);
        SimulatedMember lost = scenario.nodes.members.get(0);
        scenario.nodes.allowsSecondCluster = true;
        scenario.nodes.wipe(lost);
        scenario.nodes.isolate(lost);
        lost.begin = new Begin.Bootstrap();
        scenario.nodes.start(lost);
        scenario.awaitResult(scenario.send(lost, 10, 10));

        try (var lines = new LoggedLines("io.raftqueue.internal.engine.membership.MessageFilter")) {
            scenario.nodes.network.heal();
            scenario.advance(5);

            assertThat(lines.drain())
                    .filteredOn(line -> line.contains("and both have data"))
                    .hasSize(1);
        }
        assertThat(scenario.nodes.stops).isEmpty();
    }

    /** Returns a cluster that has grown beyond its initial members and holds one message. */
    private static NodeScenario grownCluster(int initialMembers) {
        NodeScenario scenario = new NodeScenario(initialMembers);
        int all = 2 * initialMembers + 1;
        while (scenario.nodes.members.size() < all) {
            scenario.nodes.join(new Begin.Join(SimulatedNodes.address(0)));
        }
        scenario.within(60, () -> voters(scenario.leader()) == all);
        scenario.awaitResult(scenario.send(scenario.leader(), 10, 10));
        return scenario;
    }

    private static void assertSingleCluster(NodeScenario scenario) {
        scenario.advance(30);
        List<SimulatedMember> all = scenario.nodes.members;
        SimulatedMember survivor = all.get(all.size() - 1);
        assertThat(all)
                .allSatisfy(m -> assertThat(m.core.membership.cluster().id())
                        .as(m.name)
                        .isEqualTo(survivor.core.membership.cluster().id()));
        assertThat(voters(survivor)).isEqualTo(all.size());
        assertThat(scenario.nodes.violations).isEmpty();
    }

    /** Two nodes bootstrap with the same third node, which can belong to only one cluster. */
    @Test
    void mismatchedMemberListReportsOtherCluster() {
        NodeScenario scenario = new NodeScenario(1);
        scenario.network = (to, message) -> !(message instanceof PeerMessage.InitialConfiguration);
        SimulatedMember a = start(scenario, "a", "a=host1:3001", "b=host2:3001");
        SimulatedMember b = start(scenario, "b", "b=host2:3001", "c=host3:3001");
        start(scenario, "c", "b=host2:3001", "c=host3:3001");
        scenario.within(30, b.core::ready);
        scenario.advance(10);

        assertThat(a.core.consensus.leader()).isNull();
        assertThat(a.core.membership.joinProblem().text()).contains("b at host2:3001 is in cluster");
    }

    private static SimulatedMember start(NodeScenario scenario, String name, String... members) {
        var member = new SimulatedMember(
                scenario.nodes, scenario.nodes.members.size(), name, new Begin.Members(List.of(members)));
        scenario.nodes.members.add(member);
        scenario.nodes.start(member);
        return member;
    }

    private static int voters(SimulatedMember m) {
        return m.core.consensus.configuration().voters().size();
    }
}
