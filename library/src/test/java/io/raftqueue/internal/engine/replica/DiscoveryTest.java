package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.text.ClusterId;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.Admin;
import io.raftqueue.internal.engine.net.PeerMessage.Envelope;
import io.raftqueue.internal.engine.net.PeerMessage.Hello;
import io.raftqueue.internal.engine.net.PeerMessage.HelloResponse;
import io.raftqueue.internal.engine.net.PeerMessage.Presence;
import io.raftqueue.internal.model.spi.VoterStatus.Problem;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How a node that no list names finds its cluster. It is node02, at app2:3001. One application must not become several
 * clusters, and says so if it has.
 */
@Tag("deterministic")
class DiscoveryTest {
    private static final Begin JOIN = new Begin.Join("app:3001");
    private static final UUID OTHER = new UUID(7, 7);

    private final IsolatedCore node = new IsolatedCore();

    private static List<Problem> reported(ReplicaCore core) {
        return new CoreStatusSource(core).view(core.now()).cluster().voters().problems();
    }

    private static List<String> problems(ReplicaCore core) {
        return reported(core).stream().map(Problem::kind).toList();
    }

    private ReplicaCore join(int voters, boolean bootstrap) {
        node.voters = voters;
        node.bootstrapAfter = bootstrap ? Duration.ofSeconds(10) : null;
        node.resolved = List.of("app1:3001", "app2:3001");
        return node.start(JOIN);
    }

    private void respondWithoutLeader(ReplicaCore core) {
        node.receive(
                core, new HelloResponse("node01", "app1:3001", "", IsolatedCore.CLUSTER, false, "", "", "app1:3001"));
    }

    @Test
    void aClusterWithoutLeaderIsNoReasonToAdviseBootstrapping() {
        ReplicaCore core = join(3, false);
        node.advance(core, 20);
        respondWithoutLeader(core);

        assertThat(node.status(core).notReady().get(0))
                .containsSubsequence("keep the remaining volumes", "Deployment", "stop all nodes", "queue recover")
                .doesNotContain("bootstrap");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void bootstrapsAfterProbingForTenSecondsOfWhichAStallIsNoPart(int voters) {
        ReplicaCore core = join(voters, true);
        node.advance(core, 20);
        node.now += Duration.ofMinutes(1).toNanos();
        node.advance(core, 9_800);
        assertThat(node.status(core).clusterId()).isNull();
        assertThat(node.addresses).contains("app1:3001");

        node.advance(core, 3_000);
        assertThat(node.status(core).ready()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneSignOfAClusterForbidsBootstrappingEvenIfItThenGoesSilent(boolean asResponse) {
        ReplicaCore core = join(3, true);
        node.advance(core, 9_000);
        if (asResponse) {
            respondWithoutLeader(core);
        } else {
            node.receive(core, new Hello("app2:3001"));
        }
        node.advance(core, 60_000);

        assertThat(node.status(core).clusterId()).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNodeThatRanAloneWarnsOnceIfItsSettingsNameOthers(boolean withList) throws Exception {
        node.advance(node.start(new Begin.Standalone()), 500);
        node.disk = node.disk.crash(write -> true);
        ReplicaCore onlyItself = node.start(new Begin.Members(List.of("node02=app2:3001")));
        node.advance(onlyItself, 15_000);
        assertThat(problems(onlyItself)).isEmpty();
        node.disk = node.disk.crash(write -> true);

        try (var logged =
                new LoggedLines(Class.forName("io.raftqueue.internal.engine.membership.MembershipProblems"))) {
            ReplicaCore core =
                    node.start(withList ? new Begin.Members(List.of("node01=app1:3001", "node02=app2:3001")) : JOIN);
            node.advance(core, 15_000);

            assertThat(problems(core)).containsExactly("cluster-of-one");
            assertThat(logged.drain()).singleElement().asString().startsWith("WARN The directory of node02");
            assertThat(node.status(core).ready()).isTrue();
        }
    }

    @Test
    void anotherClusterUnderTheNameIsReportedUntilItIsGone() {
        ReplicaCore core = join(3, true);
        node.advance(core, 13_000);
        assertThat(problems(core)).isEmpty();
        node.advance(core, 10_000);

        for (int probe = 0; probe < 3; probe++) {
            assertThat(problems(core)).containsExactly("too-few-voters");
            assertThat(node.addresses).contains("app1:3001");
            node.addresses.clear();
            core.receive(new Envelope(
                    OTHER,
                    IsolatedCore.LEADER,
                    "node01",
                    "app1:3001",
                    IsolatedCore.SELF,
                    new HelloResponse("node01", "app1:3001", "", OTHER, false, "", "", "app1:3001")));
            node.advance(core, 5_100);
        }
        assertThat(problems(core)).containsExactly("two-clusters", "too-few-voters");
        assertThat(reported(core).get(0).description())
                .contains(": node02 is in cluster ")
                .endsWith("but node01 at app1:3001 is in cluster " + ClusterId.shortId(OTHER));

        node.advance(core, 30_000);
        assertThat(problems(core)).containsExactly("too-few-voters");
    }

    /** Returns the problems of a cluster that has received these messages from another one, every second for 20 s. */
    private List<String> problemsAfter(UUID target, PeerMessage... messages) {
        ReplicaCore core = node.start(new Begin.Standalone());
        for (int second = 0; second < 20; second++) {
            node.advance(core, 1_000);
            for (PeerMessage message : messages) {
                core.receive(new Envelope(OTHER, IsolatedCore.THIRD, "other", "other:3001", target, message));
            }
        }
        return problems(core);
    }

    /** The other cluster keeps sending to its dead member. Only if that had this node's name are the two related. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void inheritingAnAddressFromAnotherClusterIsAProblemOnlyWithTheSameName(boolean sameName) {
        var response = new HelloResponse("other", "other:3001", "", OTHER, sameName, "", "", "other:3001");
        assertThat(problemsAfter(IsolatedCore.SELF, new Presence(false), response))
                .isEqualTo(sameName ? List.of("two-clusters") : List.of());
    }

    @Test
    void theNodeThatInheritedTheAddressOfADeadMemberIsNoProblem() {
        assertThat(problemsAfter(IsolatedCore.SELF, new Hello("app2:3001"))).isEmpty();
    }

    @Test
    void aClusterThatLooksForItsInstancesHereIsAProblem() {
        assertThat(problemsAfter(null, new Hello("app2:3001"))).containsExactly("two-clusters");
    }

    @Test
    void onlyTheAddressesOfNonMembersAreProbedAgain() {
        ReplicaCore core = join(3, false);
        node.resolved = List.of("127.0.0.2:3001", "127.0.0.3:3001");
        node.receiveCommitted(core, IsolatedCore.voters(1));
        node.receive(
                core,
                new HelloResponse("node01", "app1:3001", "", IsolatedCore.CLUSTER, true, "", "", "127.0.0.2:3001"));
        node.advance(core, 100);

        assertThat(node.addresses).contains("127.0.0.3:3001").doesNotContain("127.0.0.2:3001");
    }

    private ReplicaCore start(Begin begin) {
        node.voters = 3;
        return node.start(begin);
    }

    private List<String> recipients(Class<? extends PeerMessage> type) {
        return IntStream.range(0, node.sentMessages.size())
                .filter(i -> type.isInstance(node.sentMessages.get(i)))
                .mapToObj(node.addresses::get)
                .toList();
    }

    private void respond(ReplicaCore core, int number, String probed, UUID cluster, String leader) {
        String id = "node0" + number;
        String address = "app" + number + ":3001";
        core.receive(new PeerMessage.Envelope(
                cluster,
                new UUID(0, number),
                id,
                address,
                IsolatedCore.SELF,
                new HelloResponse(id, address, "", cluster, false, leader, leader.isEmpty() ? "" : address, probed)));
        node.endOfBatch(core);
    }

    /** Its name sorts first, which would make a listed node bootstrap the cluster. */
    @Test
    void anUnlistedNodeNeverBootstrapsAndJoinsThroughTheList() {
        ReplicaCore core =
                start(new Begin.Members(List.of("node03=app3:3001", "node04=app4:3001", "node05=app5:3001")));
        for (int second = 0; second < 5; second++) {
            IntStream.rangeClosed(3, 5).forEach(n -> respond(core, n, "app" + n + ":3001", null, ""));
            node.advance(core, 1_000);
        }
        assertThat(node.status(core).clusterId()).isNull();
        assertThat(node.status(core).notReady().get(0)).contains("waiting for node03 at app3:3001 to bootstrap it");

        respond(core, 4, "app4:3001", IsolatedCore.CLUSTER, "node04");
        assertThat(recipients(Admin.class)).containsExactly("app4:3001");

        node.advance(core, 6_000);
        respond(core, 4, "app4:3001", IsolatedCore.CLUSTER, "");
        assertThat(node.status(core).notReady().get(0)).contains("has no leader: start its members");
    }

    @Test
    void eachAttemptTriesAllCurrentAddressesAndAsksOneThatHasALeader() {
        node.resolved = List.of("127.0.0.2:3001", "127.0.0.3:3001");
        ReplicaCore core = start(new Begin.Join("app:3001"));
        node.advance(core, 20);
        respond(core, 3, "127.0.0.3:3001", null, "");
        assertThat(recipients(Hello.class)).containsExactlyElementsOf(node.resolved);
        assertThat(recipients(Admin.class)).isEmpty();
        assertThat(node.status(core).notReady())
                .containsExactly("in no cluster yet: waiting for a member at app:3001 to add this node; tried"
                        + " 127.0.0.2:3001, 127.0.0.3:3001; if the cluster is new, start one separate instance that"
                        + " bootstraps it");

        node.resolved = List.of("127.0.0.2:3001", "127.0.0.4:3001", "127.0.0.5:3001");
        node.advance(core, 1_000);
        assertThat(recipients(Hello.class)).endsWith("127.0.0.2:3001", "127.0.0.4:3001", "127.0.0.5:3001");
        respond(core, 4, "127.0.0.4:3001", IsolatedCore.CLUSTER, "node04");
        respond(core, 5, "127.0.0.5:3001", IsolatedCore.CLUSTER, "node04");
        assertThat(recipients(Admin.class)).containsExactly("app4:3001");
    }

    @Test
    void withoutTheOptionANodeAsksOnlyTheGivenAddress() {
        node.resolved = List.of("127.0.0.2:3001", "127.0.0.3:3001");
        node.advance(node.start(new Begin.Join("app:3001")), 20);
        assertThat(node.addresses).containsExactly("app:3001");
    }
}
