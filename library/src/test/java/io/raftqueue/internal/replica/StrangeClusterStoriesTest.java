package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.MembershipException.Reason;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.node.ClusterFixture;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** When two clusters come into contact, neither may damage the other's data. */
@Timeout(180)
class StrangeClusterStoriesTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    private static void servesOn(RaftNode node, RaftQueue<String> queue) {
        await().during(Duration.ofMillis(2_500)) // members of the other cluster make contact every second
                .until(() -> !node.status().failed());
        assertThat(queue.poll()).isEqualTo("kept");
    }

    /** Both clusters have a node01, as in the manual's walkthrough. */
    @Test
    @Tag("slow")
    void aMistypedJoinChangesNothingInEitherCluster() throws Exception {
        try (var ours = new ClusterFixture(directory.resolve("ours"), 1);
                var theirs = ClusterFixture.started(directory.resolve("theirs"), 3)) {
            RaftNode node = ours.bootstrap();
            ours.queue(1).send("kept");
            MembershipAssertions.assertRefused(
                    Reason.CONFLICT,
                    "belongs to cluster",
                    () -> node.join("node02", theirs.raftAddress(2), PATIENCE).join());
            servesOn(node, ours.queue(1));
        }
    }

    /** The old cluster's members do not know that node01's address has been reassigned. */
    @Test
    @Tag("slow")
    void aClusterOfThePastThatIsSwitchedOnTakesNothingFromTheOneThatWorks() throws Exception {
        try (var past = ClusterFixture.started(directory.resolve("past"), 3)) {
            for (int node = 1; node <= 3; node++) {
                past.stop(node);
            }
            try (RaftNode node = RaftNode.builder()
                    .id("node01")
                    .directory(directory.resolve("now"))
                    .raftAddress(past.raftAddress(1))
                    .bootstrap()
                    .start()) {
                RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
                queue.send("kept");
                past.start(2);
                past.start(3);
                await().atMost(PATIENCE).until(() -> past.awaitLeader() > 1);
                servesOn(node, queue);
            }
        }
    }
}
