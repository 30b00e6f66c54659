package io.raftqueue.internal.engine.jgroups.stack;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.Transport;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Path;
import java.time.Duration;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A JGroups address holds at most 255 bytes of an ID, and jgroups-raft decodes them in the platform's charset. */
@Tag("slow")
class NodeIdsTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({"JGROUPS,2", "JGROUPS,84", "JGROUPS,128", "DIRECT,128"})
    void everyValidIdJoinsAndCommits(Transport transport, int length) throws InterruptedException {
        String firstId = "甲".repeat(length);
        String secondId = "乙".repeat(length);
        try (var places = new ClusterFixture(directory, 2);
                RaftNode first =
                        builder(places, 1, transport).id(firstId).bootstrap().start();
                RaftNode second =
                        builder(places, 2, transport).id(secondId).awaitJoin().start()) {
            first.awaitReady(Stacks.TIMEOUT);
            first.join(secondId, places.raftAddress(2), Duration.ofSeconds(20)).join();
            ClusterFixture.awaitVoters(first, 2);
            second.queue("orders", String.class).send("one");

            assertThat(first.queue("orders", String.class).poll()).isEqualTo("one");
            assertThat(first.unwrap(RaftHandle.class).raft().members()).containsExactly(firstId, secondId);
        }
    }

    private static RaftNodeBuilder builder(ClusterFixture places, int node, Transport transport) {
        return RaftNode.builder()
                .transport(transport)
                .directory(places.directory(node))
                .raftAddress(places.raftAddress(node));
    }
}
