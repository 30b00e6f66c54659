package io.raftqueue.internal.engine.jgroups.stack;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onFailure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Engine;
import io.raftqueue.NodeDirectory;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Tls;
import io.raftqueue.Transport;
import io.raftqueue.internal.engine.replica.offline.DataFiles;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestAuthority;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The two transports accept the same IDs but never mix, and data moves between them by backup. */
class TransportChoiceTest {
    @TempDir
    Path directory;

    @AutoClose
    private ClusterFixture cluster;

    @BeforeEach
    void choosePorts() {
        cluster = new ClusterFixture(directory, 3).with((node, builder) -> builder.timeout(Stacks.TIMEOUT));
    }

    private static Transport other(Transport transport) {
        return transport == Transport.DIRECT ? Transport.JGROUPS : Transport.DIRECT;
    }

    private static Map<Path, Integer> contents(Path data) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.list(data)) {
            for (Path file : files.filter(each -> !each.endsWith("LOCK")).toList()) {
                hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return hashes;
    }

    @ParameterizedTest
    @EnumSource
    void directoryKeepsItsTransportAndBackupMovesToTheOther(Transport transport) throws Exception {
        cluster.on(transport).startAt(1, RaftNodeBuilder::standalone);
        cluster.queue(1).send("kept");
        cluster.stop(1);
        assertThat(cluster.directory(1).resolve("FORMAT"))
                .hasContent(transport == Transport.DIRECT ? "raftqueue-data 1" : "raftqueue-data 3");
        assertThat(NodeDirectory.at(cluster.directory(1)).contents().messages()).isEqualTo(1);

        Map<Path, Integer> before = contents(cluster.directory(1));
        assertThatThrownBy(() -> cluster.on(other(transport)).startAt(1, RaftNodeBuilder::standalone))
                .hasMessageContainingAll("a cluster on the " + transport + " transport", "take a backup");
        assertThat(contents(cluster.directory(1))).isEqualTo(before);

        RaftNode restarted = cluster.on(null).startAt(1, RaftNodeBuilder::standalone);
        assertThat(restarted.status().stats()).containsEntry("transport", transport.toString());
        var backup = new ByteArrayOutputStream();
        restarted.backup(backup);
        cluster.stop(1);

        NodeDirectory.at(cluster.directory(2)).restore(new ByteArrayInputStream(backup.toByteArray()));
        RaftNode restored = cluster.on(other(transport)).startAt(2, RaftNodeBuilder::standalone);
        assertThat(restored.status().stats())
                .containsEntry("transport", other(transport).toString());
        assertThat(cluster.queue(2).take()).isEqualTo("kept");
    }

    /** Starts a node on the wrong transport, and waits until it stops with the remedy. */
    private void assertStops(int node, Transport right, UnaryOperator<RaftNodeBuilder> mode) {
        var failure = new CompletableFuture<Throwable>();
        cluster.on(other(right)).startAt(node, builder -> mode.apply(builder).listener(onFailure(failure::complete)));
        assertThat(failure.orTimeout(1, TimeUnit.MINUTES).join())
                .hasMessageContaining("start it with transport(Transport." + right.name());
        cluster.on(right).stop(node);
    }

    @ParameterizedTest
    @CsvSource({"DIRECT,false", "JGROUPS,false", "DIRECT,true", "JGROUPS,true"})
    @Tag("slow")
    void joinOfTheOtherTransportIsRefusedUntilCorrected(Transport transport, boolean tls) throws Exception {
        if (tls) {
            var authority = new TestAuthority("shop");
            cluster.with((node, builder) -> builder.tls(
                    Tls.pem(authority.member(ClusterFixture.id(node)).writeTo(directory.resolve(node + ".pem")))));
        }
        RaftNode first = cluster.on(transport).bootstrap();
        assertStops(2, transport, builder -> builder.join(cluster.raftAddress(1)));

        cluster.on(other(transport)).startAt(2, RaftNodeBuilder::awaitJoin);
        assertThatThrownBy(() -> first.join("node02", cluster.raftAddress(2), Stacks.TIMEOUT)
                        .join())
                .hasMessageContaining("start it with transport(Transport." + transport.name());
        assertThat(first.status().members()).hasSize(1);

        cluster.stop(2);
        cluster.on(transport).startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        ClusterFixture.awaitVoters(first, 2);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void onlyTheMistakenMemberStops(Transport transport) {
        cluster.on(transport).start(1);
        cluster.start(2);
        assertStops(3, transport, builder -> builder.members(cluster.members()));
        ClusterFixture.awaitVoters(cluster.start(3), 3);
        cluster.queue(3).send("kept");

        // With its disk, a member loses the record of its transport. It must not start a second cluster.
        cluster.stop(3);
        DataFiles.delete(cluster.directory(3));
        assertStops(3, transport, RaftNodeBuilder::bootstrap);
        cluster.start(3);
        assertThat(cluster.queue(3).poll()).isEqualTo("kept");
    }

    @Test
    @Tag("slow")
    void recoverSeesTheOtherMembersAndKeepsTheTransport() throws Exception {
        cluster.on(Transport.JGROUPS).startAll().queue(1).send("kept");
        cluster.stop(1);
        cluster.awaitLeader();
        NodeDirectory survivor = NodeDirectory.at(cluster.directory(1));
        assertThatThrownBy(() -> survivor.recover(contents -> true)).hasMessageContaining("is alive");

        cluster.kill(2);
        cluster.kill(3);
        assertThat(survivor.recover(contents -> true)).isTrue();
        assertThat(cluster.on(null).start(1).status().stats()).containsEntry("transport", "jgroups");
        assertThat(cluster.queue(1).take()).isEqualTo("kept");
    }

    @ParameterizedTest
    @EnumSource
    void olderNameSelectsAndReportsTheTransport(Engine engine) {
        RaftNode node =
                cluster.on(null).startAt(1, builder -> builder.standalone().engine(engine));
        assertThat(node.status().stats())
                .containsEntry("engine", engine.toString())
                .containsEntry("transport", engine == Engine.BUILT_IN ? "direct" : "jgroups");
    }

    /** A JGroups address holds at most 255 bytes of an ID, and jgroups-raft decodes them in the platform's charset. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"JGROUPS,2", "JGROUPS,84", "JGROUPS,128", "DIRECT,128"})
    void everyValidIdJoinsAndCommits(Transport transport, int length) throws InterruptedException {
        String firstId = "甲".repeat(length);
        String secondId = "乙".repeat(length);
        try (RaftNode first = builderAt(1, transport).id(firstId).bootstrap().start();
                RaftNode second =
                        builderAt(2, transport).id(secondId).awaitJoin().start()) {
            first.awaitReady(Stacks.TIMEOUT);
            first.join(secondId, cluster.raftAddress(2), Duration.ofSeconds(20)).join();
            ClusterFixture.awaitVoters(first, 2);
            second.queue("orders", String.class).send("one");

            assertThat(first.queue("orders", String.class).poll()).isEqualTo("one");
            assertThat(first.unwrap(RaftHandle.class).raft().members()).containsExactly(firstId, secondId);
        }
    }

    private RaftNodeBuilder builderAt(int node, Transport transport) {
        return RaftNode.builder()
                .transport(transport)
                .directory(cluster.directory(node))
                .raftAddress(cluster.raftAddress(node));
    }
}
