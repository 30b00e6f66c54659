package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MemberStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.ClusterFixture;
import io.raftqueue.simulation.TestFiles;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members that restart with another list than the one that their cluster has recorded. */
class MembersListTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @AutoClose
    private ClusterFixture production;

    @BeforeEach
    void start() {
        production = ClusterFixture.started(directory.resolve("production"), 3);
    }

    private static Stream<String> addresses(RaftNode node) {
        return node.status().members().stream().map(MemberStatus::raftAddress);
    }

    /** Two copies have a majority, record their new addresses, and go on to miss the third member. */
    @Test
    @Tag("gate")
    void copiesWithAnotherListNeverContactTheOriginalCluster() throws Exception {
        production.close();
        try (var staging = new ClusterFixture(directory.resolve("staging"), 3);
                var third = ServerSocketChannel.open()) {
            third.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), production.port(3)))
                    .configureBlocking(false);
            TestFiles.copy(production.directory(1), staging.directory(1));
            TestFiles.copy(production.directory(2), staging.directory(2));

            for (int start = 0; start < 2; start++) {
                RaftNode first = staging.start(1);
                await().untilAsserted(() -> assertThat(first.status().notReady())
                        .anyMatch(reason -> reason.contains(production.raftAddress(3) + " (")));
                staging.start(2).awaitReady(TIMEOUT);
                first.awaitReady(TIMEOUT);
                assertThat(addresses(first))
                        .containsExactlyInAnyOrder(
                                staging.raftAddress(1), staging.raftAddress(2), production.raftAddress(3));
                staging.kill(1);
                staging.kill(2);
                assertThat(third.accept()).as("a connection from staging").isNull();
            }
        }
    }

    @Test
    @Tag("slow")
    void theListCanChangeFromNamesToAddressesNodeByNode() throws Exception {
        String[] numeric = Stream.of(production.members())
                .map(member -> member.replace("localhost", "127.0.0.1"))
                .toArray(String[]::new);

        for (int node = 1; node <= 3; node++) {
            production.stop(node);
            RaftNode moved = production.start(node, builder -> builder.members(numeric));
            moved.awaitReady(TIMEOUT);
            moved.queue("orders", String.class).send("order");
        }

        assertThat(addresses(production.node(3))).allMatch(address -> address.startsWith("127.0.0.1:"));
    }

    @Test
    @Tag("gate")
    void aShortenedListIsReportedWithItsRemedy() {
        production.close();
        try (var log = new LoggedLines("io.raftqueue.internal.engine.membership.MembersList")) {
            RaftNode node =
                    production.start(1, builder -> builder.members(production.members()[0]));

            String remedy = "queue members remove node02";
            assertThat(log.drain()).singleElement().asString().contains("WARN", "node02, node03", remedy);
            await().untilAsserted(
                            () -> assertThat(node.status().notReady()).anyMatch(reason -> reason.contains(remedy)));
        }
    }
}
