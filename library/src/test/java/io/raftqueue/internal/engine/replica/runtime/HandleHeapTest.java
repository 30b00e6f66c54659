package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A {@code setAsync} loop must be rejected before the heap fills, like a {@code sendAsync} loop, so its batches are
 * counted.
 */
@Timeout(60)
class HandleHeapTest {
    private static final int BYTES = 500_000;

    @Test
    void pendingBatchCountsTowardHeapBudget(@TempDir Path directory) throws Exception {
        try (var cluster = new ReplicasFixture(directory, 1)) {
            RunningReplica replica = cluster.replica(cluster.awaitLeader());
            var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a".repeat(BYTES)));
            byte[] batch = CommandCodec.encode(new CommandBatch(new UUID(7, 7), 1, 1, List.of(send)));
            var disk = new CompletableFuture<Void>();
            CoreProbe.environment(replica.core).raftThread().accept(disk::join);
            try {
                var unused = replica.unwrap(RaftHandle.class, Runnable::run).setAsync(batch, 0, batch.length);

                assertThat(CoreProbe.heapInFlight(replica.core)).isGreaterThanOrEqualTo(BYTES);
            } finally {
                disk.complete(null);
            }
        }
    }

    /** A pending send of ten bytes was measured at 660 bytes from an embedded caller, and at 580 from a client. */
    @Test
    void pendingSmallSendCountsWithItsObjects(@TempDir Path directory) {
        try (var cluster = new ReplicasFixture(directory, 1)) {
            RunningReplica replica = cluster.replica(cluster.awaitLeader());
            var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("0123456789"));
            var disk = new CompletableFuture<Void>();
            CoreProbe.environment(replica.core).raftThread().accept(disk::join);
            try {
                var unused = replica.submit(send, ReplicasFixture.deadlineIn(Duration.ofSeconds(30)));

                assertThat(CoreProbe.heapInFlight(replica.core)).isGreaterThanOrEqualTo(660);
            } finally {
                disk.complete(null);
            }
        }
    }

    @Test
    void batchThatFailsHalfwayReleasesItsHeap(@TempDir Path directory) {
        try (var cluster = new ReplicasFixture(directory, 1)) {
            RunningReplica replica = cluster.replica(cluster.awaitLeader());
            var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a".repeat(BYTES)));
            List<Command> commands = List.of(send, new Command.Purge("not a name"));
            long deadline = ReplicasFixture.deadlineIn(Duration.ofSeconds(30));

            assertThatThrownBy(() -> replica.submitTogether(commands, deadline))
                    .isInstanceOf(IllegalArgumentException.class);

            assertThat(CoreProbe.heapInFlight(replica.core)).isZero();
            assertThat(cluster.depth(1)).isZero();
        }
    }
}
