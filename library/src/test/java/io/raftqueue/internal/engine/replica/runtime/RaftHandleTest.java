package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.node.ClusterTestBase;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jgroups.protocols.raft.Log;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the node as seen through jgroups-raft's {@code RaftHandle}. */
class RaftHandleTest extends ClusterTestBase<ReplicasFixture> {
    private RaftHandle handle(int member) {
        return cluster.replica(member).unwrap(RaftHandle.class, Runnable::run);
    }

    @Test
    void setAsyncWorksOnLeader() throws Exception {
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        byte[] batch = CommandCodec.encode(
                new CommandBatch(new UUID(7, 7), 1, 1, List.of(new Command.Send(QUEUE, body("a")))));
        byte[] response = handle(leader).setAsync(batch, 0, batch.length).get(60, TimeUnit.SECONDS);
        assertThat(ResultCodec.decode(response)).hasSize(1).first().isInstanceOf(Result.Sent.class);
        assertThat(cluster.depth(cluster.follower())).isEqualTo(1);
        assertThatThrownBy(() -> handle(cluster.follower())
                        .setAsync(batch, 0, batch.length)
                        .join())
                .isInstanceOf(CompletionException.class)
                .hasMessageContaining("not leader");
        assertThatThrownBy(() -> handle(leader).getAsync(batch, 0, batch.length))
                .isInstanceOf(UnsupportedOperationException.class);
        cluster.send(leader, "b").join();
        assertThat(cluster.depth(leader)).isEqualTo(2);
    }

    @Test
    void handleReportsActualState() throws Exception {
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        cluster.send(leader, "a").join();
        RaftHandle leaderHandle = handle(leader);
        for (int i = 1; i <= 3; i++) {
            RaftHandle handle = handle(i);
            await().untilAsserted(() -> {
                assertThat(handle.leader()).isEqualTo(leaderHandle.channel().getAddress());
                assertThat(handle.currentTerm())
                        .isEqualTo(leaderHandle.currentTerm())
                        .isPositive();
                assertThat(handle.commitIndex())
                        .isEqualTo(leaderHandle.commitIndex())
                        .isPositive();
            });
            assertThat(handle.isLeader()).isEqualTo(i == leader);
            assertThat(handle.raft().members()).containsExactlyInAnyOrder("node01", "node02", "node03");
        }
        var state = new ByteArrayOutputStream();
        leaderHandle.stateMachine().writeContentTo(new DataOutputStream(state));
        var in = new DataInputStream(new ByteArrayInputStream(state.toByteArray()));
        QueueState read = QueueState.restore(in.readNBytes(in.readInt()));
        assertThat(read.appliedIndex()).isPositive();
        assertThat(in.read()).isEqualTo(-1);
    }

    @Test
    void listenerIsNotifiedOfNewLeader() {
        cluster = new ReplicasFixture(directory, 3);
        int leader = cluster.awaitLeader();
        Queue<Role> roles = new ConcurrentLinkedQueue<>();
        for (int i = 1; i <= 3; i++) {
            if (i != leader) {
                handle(i).addRoleListener(roles::add);
            }
        }
        cluster.stop(leader);
        await().until(() -> roles.contains(Role.Leader));
    }

    @Test
    void theLogCanBeReadButNotChanged() {
        cluster = new ReplicasFixture(directory, 1);
        int leader = cluster.awaitLeader();
        cluster.send(leader, "a").join();
        RaftHandle handle = handle(leader);
        Log log = handle.log();
        List<ThrowingCallable> changes = List.of(
                () -> log.deleteAllEntriesStartingFrom(1),
                () -> log.append(1, LogEntries.create(new LogEntry(1, new byte[1]))),
                () -> log.currentTerm(99),
                () -> log.votedFor(null),
                () -> log.commitIndex(1),
                () -> log.setSnapshot(ByteBuffer.allocate(1)),
                () -> log.truncate(1),
                () -> log.reinitializeTo(1, new LogEntry(1, new byte[1])),
                log::delete,
                log::close);

        assertThat(changes).allSatisfy(change -> assertThatThrownBy(change).hasMessageContaining("can only be read"));

        cluster.send(leader, "b").join();
        assertThat(cluster.depth(leader)).isEqualTo(2);
        await().untilAsserted(() -> assertThat(log.commitIndex()).isEqualTo(log.lastAppended()));
        assertThat(log.get(log.lastAppended()).term()).isEqualTo(handle.currentTerm());
    }

    @Test
    void unsupportedOperationsNameTheAlternative() {
        cluster = new ReplicasFixture(directory, 1);
        RaftHandle handle = handle(cluster.awaitLeader());
        assertThatThrownBy(handle::snapshot).hasMessageContaining("takes its snapshots itself");
        assertThatThrownBy(handle.raft()::snapshotAsync).hasMessageContaining("takes its snapshots itself");
        assertThatThrownBy(() -> handle.addServer("node04")).hasMessageContaining("RaftNode.join");
        assertThatThrownBy(() -> handle.removeServer("node01")).hasMessageContaining("RaftNode.remove");
        assertThatThrownBy(() -> handle.stateMachine().apply(new byte[1], 0, 1, true))
                .hasMessageContaining("RaftHandle.setAsync");
    }

    @Test
    @Tag("gate")
    void listenerOfADeposedLeaderSeesThatItNoLongerLeads() {
        cluster = new ReplicasFixture(directory, 2);
        RaftHandle handle = handle(cluster.awaitLeader());
        Queue<String> seen = new ConcurrentLinkedQueue<>();
        handle.addRoleListener(role -> seen.add(role + " " + handle.isLeader()));

        cluster.stop(cluster.follower());

        await().until(() -> !seen.isEmpty());
        assertThat(seen).first().isEqualTo("Follower false");
    }
}
