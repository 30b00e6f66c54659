package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.replica.offline.DataFiles;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.fork.ForkChannel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A staging cluster that can reach production. It has the member ids and Raft addresses of production, or a JGroups
 * group of its own.
 */
class SecondClusterTest {
    private static final String REFUSED = "two nodes in the JGroups group have the Raft address";

    @TempDir
    Path directory;

    private ClusterFixture production;
    private ClusterFixture staging;

    @BeforeEach
    void choosePorts() {
        production = fixture("production");
        staging = fixture("staging");
    }

    private ClusterFixture fixture(String name) {
        return new ClusterFixture(directory.resolve(name), 3)
                .on(null)
                .with((node, builder) -> builder.jmx(false).timeout(Stacks.TIMEOUT));
    }

    @AfterEach
    void close() {
        staging.close();
        production.close();
    }

    /** Starts nodes on a stack whose discovery finds both clusters. */
    private void start(ClusterFixture site, int... nodes) throws Exception {
        String tcp =
                Stacks.tcp(IntStream.rangeClosed(1, 3).flatMap(n -> IntStream.of(production.port(n), staging.port(n))));
        for (int node : nodes) {
            JChannel channel = Stacks.channel(tcp, site.port(node));
            site.start(node, builder -> builder.members(production.members()).jgroupsChannel(channel));
        }
    }

    private static void fill(ClusterFixture site, String message) {
        site.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        site.queue(1).send(message);
    }

    private static void awaitProblem(RaftNode node, String problem) {
        await().atMost(Stacks.TIMEOUT)
                .untilAsserted(() -> assertThatThrownBy(() -> node.awaitReady(Duration.ofMillis(100)))
                        .hasMessageContaining(problem));
    }

    private void assertProductionIsIntact() throws InterruptedException {
        production.nodes().forEach(node -> ClusterFixture.awaitVoters(node, 3));
        for (int node = 1; node <= 3; node++) {
            production.queue(node).send("another");
        }
        assertThat(production.queue(3).take()).isEqualTo("order");
    }

    private void assertStagingIsInNoCluster() {
        assertThat(staging.nodes()).allMatch(node -> node.status().members().isEmpty());
    }

    @Test
    @Tag("slow")
    void emptyNodesAreRefusedAndStayOutWhileMembersRestart() throws Exception {
        start(production, 1, 2, 3);
        fill(production, "order");
        start(staging, 1, 2, 3);
        staging.nodes().forEach(node -> awaitProblem(node, REFUSED));

        production.kill(2);
        production.queue(1).send("without node02");
        start(production, 2);
        production.queue(2).send("restarted");
        production.stop(3);
        DataFiles.delete(production.directory(3));
        start(production, 3);

        assertProductionIsIntact();
        assertStagingIsInNoCluster();
    }

    @Test
    @Tag("slow")
    void emptyNodeDoesNotReplaceAMemberThatIsDown() throws Exception {
        start(production, 1, 2, 3);
        fill(production, "order");
        production.stop(3);
        start(staging, 1, 2);
        staging.nodes().forEach(node -> awaitProblem(node, REFUSED));
        start(staging, 3);
        awaitProblem(staging.node(3), REFUSED);

        start(production, 3);
        assertProductionIsIntact();
        assertStagingIsInNoCluster();
    }

    @Test
    @Tag("slow")
    void clustersWithDataKeepTheirOwnMembers() throws Exception {
        start(production, 1, 2, 3);
        fill(production, "order");
        production.close();
        start(staging, 1, 2, 3);
        fill(staging, "test");

        start(production, 1, 2, 3);
        production.queue(1).send("beside staging");
        production.kill(2);
        start(production, 2);

        assertProductionIsIntact();
        assertThat(staging.queue(2).take()).isEqualTo("test");
        assertThat(staging.queue(3).poll()).isNull();
    }

    /** Responses go to the advertised address, where the member itself listens. */
    @ParameterizedTest
    @Tag("slow")
    @EnumSource
    void nodesOnTheRaftPortCannotReplaceMembers(Transport transport) throws Exception {
        fill(production.on(transport).startAll(), "order");
        staging.on(transport);
        for (int node = 1; node <= 2; node++) {
            String elsewhere = staging.raftAddress(node);
            staging.start(node, builder -> builder.members(production.members()).bindAddress(elsewhere));
        }
        String[] partlyShared = production.members();
        partlyShared[2] = staging.members()[2];
        staging.start(3, builder -> builder.members(partlyShared));
        awaitProblem(staging.node(3), "node03 is a member at " + production.raftAddress(3));

        for (int node = 2; node <= 3; node++) {
            production.kill(node);
            await().during(Duration.ofSeconds(4))
                    .atMost(Stacks.TIMEOUT)
                    .untilAsserted(this::assertStagingIsInNoCluster);
            production.start(node);
        }
        assertProductionIsIntact();
        assertStagingIsInNoCluster();
    }

    @Test
    @Tag("slow")
    void clustersInDifferentGroupsDoNotMeet() throws Exception {
        String tcp = Stacks.tcp(IntStream.of(production.port(1), staging.port(2)));
        Path xml = Files.writeString(directory.resolve("stack.xml"), tcp);
        JChannel channel = Stacks.channel(tcp, staging.port(2));
        production.startAt(1, builder -> builder.standalone().jgroupsStack(xml.toString()));
        staging.startAt(
                2, builder -> builder.standalone().jgroupsGroup("staging").jgroupsChannel(channel));

        assertThat(Stacks.channelOf(production.node(1)).getClusterName()).isEqualTo("raftqueue");
        assertThat(channel.getClusterName()).isEqualTo("staging");
        assertThat(channel.getView().size()).isEqualTo(1);
    }

    private RaftNodeBuilder inGroup() {
        return RaftNode.builder()
                .directory(directory.resolve("data"))
                .standalone()
                .jgroupsGroup("shop");
    }

    @Test
    void groupWithoutEffectIsRefused() throws Exception {
        assertThatThrownBy(() -> RaftNode.builder().jgroupsGroup("../shop"))
                .hasMessageContaining("jgroupsGroup \"../shop\" is not usable");
        assertThatThrownBy(inGroup()::start).hasMessageContaining("needs your own JGroups stack");
        assertThatThrownBy(inGroup().jgroupsStack(StackXml.SHIPPED.location())::start)
                .hasMessageContaining("RaftPortTransport finds members by their Raft addresses");
        int port = production.port(1);
        try (JChannel main = Stacks.channel(Stacks.withOnTop(Stacks.tcp(IntStream.of(port)), "<FORK/>"), port)) {
            var fork = new ForkChannel(main.connect("application"), "queue", "queue");
            assertThatThrownBy(inGroup().jgroupsChannel(fork)::start).hasMessageContaining("its own fork stack");
        }
        assertThat(directory.resolve("data")).doesNotExist();
    }
}
