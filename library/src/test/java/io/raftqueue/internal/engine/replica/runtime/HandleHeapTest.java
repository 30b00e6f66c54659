package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.ClusterTestBase;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A {@code setAsync} loop must be rejected before the heap fills, like a {@code sendAsync} loop, so its batches are
 * counted.
 */
class HandleHeapTest extends ClusterTestBase<ReplicasFixture> {
    private static final int BYTES = 500_000;

    private final CompletableFuture<Void> disk = new CompletableFuture<>();
    private RunningReplica replica;

    @BeforeEach
    void start() {
        cluster = new ReplicasFixture(directory, 1);
        replica = cluster.replica(cluster.awaitLeader());
    }

    @AfterEach
    void unblockRaftThread() {
        disk.complete(null);
    }

    @Test
    void pendingBatchCountsTowardHeapBudget() throws Exception {
        var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a".repeat(BYTES)));
        byte[] batch = CommandCodec.encode(new CommandBatch(new UUID(7, 7), 1, 1, List.of(send)));
        ReplicasFixture.onRaftThread(replica, disk::join);
        var unused = replica.unwrap(RaftHandle.class, Runnable::run).setAsync(batch, 0, batch.length);

        assertThat(CoreProbe.heapInFlight(replica.core)).isGreaterThanOrEqualTo(BYTES);
    }

    /** A pending send of ten bytes was measured at 660 bytes from an embedded caller, and at 580 from a client. */
    @Test
    void pendingSmallSendCountsWithItsObjects() {
        var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("0123456789"));
        ReplicasFixture.onRaftThread(replica, disk::join);
        var unused = replica.submit(send, ReplicasFixture.deadlineIn(Duration.ofSeconds(30)));

        assertThat(CoreProbe.heapInFlight(replica.core)).isGreaterThanOrEqualTo(660);
    }

    @Test
    void batchThatFailsHalfwayReleasesItsHeap() {
        var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a".repeat(BYTES)));
        List<Command> commands = List.of(send, new Command.Purge("not a name"));
        long deadline = ReplicasFixture.deadlineIn(Duration.ofSeconds(30));

        assertThatThrownBy(() -> replica.submitTogether(commands, deadline))
                .isInstanceOf(IllegalArgumentException.class);

        assertThat(CoreProbe.heapInFlight(replica.core)).isZero();
        assertThat(cluster.depth(1)).isZero();
    }
}
