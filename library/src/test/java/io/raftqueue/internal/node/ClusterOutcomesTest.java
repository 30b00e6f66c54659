package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.MessageOutcome;
import io.raftqueue.MessageOutcome.State;
import io.raftqueue.NodeFigure;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RedriveOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.engine.jgroups.raft.HostNode;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.testing.TestClock;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Outcomes on real members, with their logs and snapshots. */
@Tag("gate")
class ClusterOutcomesTest extends ClusterTestBase<ClusterFixture> {
    private static final Duration LONG = Duration.ofMinutes(2);

    @Test
    void waitsSurviveAFailoverAndResultsARestart() throws InterruptedException {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        int follower = cluster.follower();
        RaftQueue<String> queue = cluster.awaitQueue(follower);
        queue.changeSettings(Map.of("keepOutcomes", "1h"));
        long id = queue.send("job");
        await().until(() -> recordedLimits(follower) == 3);
        HttpAdapter first = Loopback.serve(cluster.node(leader));
        try (HttpAdapter second = Loopback.serve(cluster.node(follower));
                RaftQueueClient client = Loopback.connect(first.address(), second.address())) {
            RaftQueue<String> remote = client.queue(queue.name(), PayloadCodec.string());
            List<CompletableFuture<MessageOutcome>> waits =
                    List.of(remote.outcomeAsync(id, LONG), queue.outcomeAsync(id, LONG));
            assertThat(remote.outcome(id).state()).isEqualTo(State.READY);
            cluster.kill(leader);
            Delivery<String> job = queue.withTimeout(LONG).lease();
            job.setResult(42);
            job.ack();
            assertThat(waits).map(each -> each.join().result(Integer.class)).containsExactly(42, 42);
        } finally {
            first.close();
        }
        cluster.node(follower).snapshot().join();
        cluster.stop(follower);
        cluster.start(leader);
        cluster.start(follower);
        for (int node : List.of(leader, follower)) {
            assertThat(cluster.awaitQueue(node).withTimeout(LONG).outcome(id).result(Integer.class))
                    .isEqualTo(42);
        }
    }

    @Test
    void nearlyFullDiskAcknowledgesWithoutTheResult() throws InterruptedException {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        long id;
        try (RaftNode node =
                RaftNode.builder().directory(directory).standalone().start()) {
            RaftQueue<String> queue = node.queue("jobs", PayloadCodec.string());
            queue.changeSettings(Map.of("keepOutcomes", "1h"));
            id = queue.send("job");
        }
        try (RaftNode node = RaftNode.builder()
                .directory(directory)
                .standalone()
                .diskWatermarkBytes(Long.MAX_VALUE)
                .start()) {
            await().until(() -> node.status().figures().getOrDefault(NodeFigure.SENDS_REFUSED.key(), 0.0) == 1.0);
            RaftQueue<String> queue = node.queue("jobs", PayloadCodec.string());
            Delivery<String> job = queue.lease();
            job.setResult("dropped");
            job.ack();

            assertThat(queue.outcome(id).state()).isEqualTo(State.UNKNOWN);
            assertThat(InternalNode.of(node)
                            .rawQueues()
                            .stats("jobs")
                            .outcomes()
                            .forgotten())
                    .isEqualTo(1);
        }
    }

    /** Returns how many members have recorded their limit for outcomes, according to the state of this one. */
    private long recordedLimits(int node) {
        var snapshot = new ByteArrayOutputStream();
        ((HostNode) cluster.backend(node)).state().join().writeTo((bytes, count) -> snapshot.write(bytes, 0, count));
        return QueueState.restore(snapshot.toByteArray())
                .outcomeBudget()
                .limits()
                .size();
    }

    @Test
    void idleNodeMovesAndExpiresOutcomes() throws InterruptedException {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> queue = node.queue("jobs", PayloadCodec.string());
            node.queue("failed", PayloadCodec.string()).changeSettings(Map.of("lease", "1m"));
            queue.changeSettings(Map.of("keepOutcomes", "1h", "deadLetterQueue", "failed"));
            long id = queue.send("job");
            queue.lease().reject("no such customer");
            await().until(() -> "failed".equals(queue.outcome(id).movedTo()));
            queue.deadLetters().redrive(RedriveOptions.all());
            await().until(() -> "jobs".equals(queue.outcome(id).movedTo()));
            assertThat(queue.outcome(id).error()).isEqualTo("no such customer");
            assertThat(queue.outcome(queue.outcome(id).movedId()).state()).isEqualTo(State.READY);

            TestClock.of(node).advance(Duration.ofMinutes(62));
            assertThat(queue.outcome(id).state()).isEqualTo(State.UNKNOWN);
        }
    }
}
