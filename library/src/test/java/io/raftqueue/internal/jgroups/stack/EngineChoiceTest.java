package io.raftqueue.internal.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Engine;
import io.raftqueue.NodeDirectory;
import io.raftqueue.NodeListener;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Tls;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.internal.replica.offline.DataFiles;
import io.raftqueue.simulation.TestAuthority;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The two engines never mix, and data moves between them by backup. */
@Timeout(180)
class EngineChoiceTest {
    @TempDir
    Path directory;

    private ClusterFixture cluster;

    @BeforeEach
    void choosePorts() {
        cluster = new ClusterFixture(directory, 3).with((node, builder) -> builder.timeout(Stacks.TIMEOUT));
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static Engine other(Engine engine) {
        return engine == Engine.BUILT_IN ? Engine.JGROUPS_RAFT : Engine.BUILT_IN;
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
    void directoryKeepsItsEngineAndBackupMovesToTheOther(Engine engine) throws Exception {
        cluster.on(engine).startAt(1, RaftNodeBuilder::standalone);
        cluster.queue(1).send("kept");
        cluster.stop(1);
        assertThat(cluster.directory(1).resolve("FORMAT"))
                .hasContent(engine == Engine.BUILT_IN ? "raftqueue-data 1" : "raftqueue-data 3");
        assertThat(NodeDirectory.at(cluster.directory(1)).contents().messages()).isEqualTo(1);

        Map<Path, Integer> before = contents(cluster.directory(1));
        assertThatThrownBy(() -> cluster.on(other(engine)).startAt(1, RaftNodeBuilder::standalone))
                .hasMessageContainingAll("a cluster of the " + engine + " engine", "take a backup");
        assertThat(contents(cluster.directory(1))).isEqualTo(before);

        RaftNode restarted = cluster.on(null).startAt(1, RaftNodeBuilder::standalone);
        assertThat(restarted.status().stats()).containsEntry("engine", engine.toString());
        var backup = new ByteArrayOutputStream();
        restarted.backup(backup);
        cluster.stop(1);

        NodeDirectory.at(cluster.directory(2)).restore(new ByteArrayInputStream(backup.toByteArray()));
        RaftNode restored = cluster.on(other(engine)).startAt(2, RaftNodeBuilder::standalone);
        assertThat(restored.status().stats())
                .containsEntry("engine", other(engine).toString());
        assertThat(cluster.queue(2).take()).isEqualTo("kept");
    }

    /** Starts a node on the wrong engine, and waits until it stops with the remedy. */
    private void assertStops(int node, Engine right, UnaryOperator<RaftNodeBuilder> mode) {
        var failure = new CompletableFuture<Throwable>();
        cluster.on(other(right))
                .startAt(
                        node,
                        builder -> mode.apply(builder).listener(new NodeListener() {
                            @Override
                            public void failed(Throwable cause) {
                                failure.complete(cause);
                            }
                        }));
        assertThat(failure.orTimeout(1, TimeUnit.MINUTES).join())
                .hasMessageContaining("start it with -engine=" + right);
        cluster.on(right).stop(node);
    }

    @ParameterizedTest
    @CsvSource({"BUILT_IN,false", "JGROUPS_RAFT,false", "BUILT_IN,true", "JGROUPS_RAFT,true"})
    @Tag("slow")
    void joinOfTheOtherEngineIsRefusedUntilCorrected(Engine engine, boolean tls) throws Exception {
        if (tls) {
            var authority = new TestAuthority("shop");
            cluster.with((node, builder) -> builder.tls(
                    Tls.pem(authority.member(ClusterFixture.id(node)).writeTo(directory.resolve(node + ".pem")))));
        }
        RaftNode first = cluster.on(engine).bootstrap();
        assertStops(2, engine, builder -> builder.join(cluster.raftAddress(1)));

        cluster.on(other(engine)).startAt(2, RaftNodeBuilder::awaitJoin);
        assertThatThrownBy(() -> first.join("node02", cluster.raftAddress(2), Stacks.TIMEOUT)
                        .join())
                .hasMessageContaining("start it with -engine=" + engine);
        assertThat(first.status().members()).hasSize(1);

        cluster.stop(2);
        cluster.on(engine).startAt(2, builder -> builder.join(cluster.raftAddress(1)));
        ClusterFixture.awaitVoters(first, 2);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void onlyTheMistakenMemberStops(Engine engine) {
        cluster.on(engine).start(1);
        cluster.start(2);
        assertStops(3, engine, builder -> builder.members(cluster.members()));
        ClusterFixture.awaitVoters(cluster.start(3), 3);
        cluster.queue(3).send("kept");

        // With its disk, a member loses the record of its engine. It must not start a second cluster.
        cluster.stop(3);
        DataFiles.delete(cluster.directory(3));
        assertStops(3, engine, RaftNodeBuilder::bootstrap);
        cluster.start(3);
        assertThat(cluster.queue(3).poll()).isEqualTo("kept");
    }

    @Test
    @Tag("slow")
    void recoverSeesTheOtherMembersAndKeepsTheEngine() throws Exception {
        cluster.on(Engine.JGROUPS_RAFT).startAll().queue(1).send("kept");
        cluster.stop(1);
        cluster.awaitLeader();
        NodeDirectory survivor = NodeDirectory.at(cluster.directory(1));
        assertThatThrownBy(() -> survivor.recover(contents -> true)).hasMessageContaining("is alive");

        cluster.kill(2);
        cluster.kill(3);
        assertThat(survivor.recover(contents -> true)).isTrue();
        assertThat(cluster.on(null).start(1).status().stats()).containsEntry("engine", "jgroups-raft");
        assertThat(cluster.queue(1).take()).isEqualTo("kept");
    }

    @Test
    void untestedReleaseIsRefused() throws IOException {
        Path code = directory.resolve(TestedVersion.RAFT_CLASS);
        Path metadata = directory.resolve(TestedVersion.METADATA);
        Files.createDirectories(code.getParent());
        Files.createDirectories(metadata.getParent());
        try (var loader = new java.net.URLClassLoader(
                        new java.net.URL[] {directory.toUri().toURL()}, null);
                InputStream tested = getClass().getClassLoader().getResourceAsStream(TestedVersion.RAFT_CLASS)) {
            Files.copy(tested, code);
            TestedVersion.check(loader);

            Files.writeString(code, "other code");
            assertThatThrownBy(() -> TestedVersion.check(loader)).hasMessageContaining("an unknown version");
            Files.writeString(metadata, "version=1.1.5.Final");
            assertThatThrownBy(() -> TestedVersion.check(loader))
                    .hasMessageContainingAll("has 1.1.5.Final", "depend on");
        }
    }
}
