package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.Role.CANDIDATE;
import static io.raftqueue.Role.FOLLOWER;
import static io.raftqueue.Role.LEADER;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onRaftThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.ClosedException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NodeOptions;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.RaftNode;
import io.raftqueue.StorageFullException;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.TestTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.core.ConditionFactory;
import org.jgroups.protocols.raft.RAFT.RoleChange;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * However an application uses a {@code RaftHandle}, even from callbacks, every call completes and the node is not
 * blocked.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HandleCallbacksTest {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

    private final ConditionFactory fastAwait = await().pollInterval(Duration.ofMillis(5));
    private final CompletableFuture<Void> disk = new CompletableFuture<>();
    private final List<Role> roles = new CopyOnWriteArrayList<>();
    private RunningReplica replica;
    private RaftNode node;
    private RaftHandle handle;

    @TempDir
    Path directory;

    private void start(Duration timeout, long watermark) throws InterruptedException {
        String address = ReplicasFixture.freeAddresses(1).get(0);
        var options = new NodeOptions(
                "node01",
                directory,
                new Begin.Standalone(),
                address,
                null,
                "",
                timeout,
                1 << 20,
                16 << 20,
                watermark,
                false,
                false,
                List.of());
        node = MemberNode.withBackend(
                options,
                Clock.SYSTEM,
                nodeOptions -> replica = new RunningReplica(
                        nodeOptions,
                        new TransportChoice(TestTransport.SELECTED, null),
                        Timing.DEFAULT,
                        HeapBudget.ofThisProcess(),
                        0));
        node.awaitReady(DEFAULT_TIMEOUT);
        handle = node.unwrap(RaftHandle.class);
    }

    @AfterEach
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void close() {
        disk.complete(null);
        node.close();
    }

    private CompletableFuture<byte[]> set() {
        var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a"));
        byte[] batch = CommandCodec.encode(new CommandBatch(new UUID(7, 7), 1, 1, List.of(send)));
        return handle.raft().setAsync(batch, 0, batch.length, null);
    }

    private void changeRole(io.raftqueue.Role from, io.raftqueue.Role to) {
        onRaftThread(replica, () -> replica.roleChanged(from, to, 1));
    }

    @Test
    void aCallbackMayCallAgainAndCloseTheNode() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        onRaftThread(replica, disk::join); // so that the callback is registered before the result arrives
        CompletableFuture<Void> closed = set().thenRun(() -> {
            set().join();
            node.close();
        });
        disk.complete(null);

        fastAwait.until(closed::isDone);
        assertThat(closed).isCompleted();
        assertThatThrownBy(set()::join).hasCauseInstanceOf(ClosedException.class);
    }

    @Test
    void callTimesOutWhileDiskHangs() throws InterruptedException {
        start(Duration.ofMillis(100), 0);
        onRaftThread(replica, disk::join);
        CompletableFuture<byte[]> call = set();

        fastAwait.until(call::isDone);
        assertThatThrownBy(call::join).hasCauseInstanceOf(NoLeaderException.class);
        disk.complete(null);
        node.awaitReady(DEFAULT_TIMEOUT);
        assertThat(node.queues()).as("the call was reported as not applied").isEmpty();
    }

    @Test
    void nearlyFullDiskRejectsSends() throws InterruptedException {
        start(DEFAULT_TIMEOUT, Long.MAX_VALUE / 2);
        fastAwait.until(() -> !"".equals(node.status().stats().get("sends_refused")));

        assertThatThrownBy(set()::join).hasCauseInstanceOf(StorageFullException.class);
    }

    @Test
    void aRoleListenerMayCallAndCloseTheNode() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        handle.addRoleListener(role -> {
            set().join();
            node.close();
            roles.add(role);
        });
        changeRole(LEADER, FOLLOWER);

        fastAwait.until(() -> roles.contains(Role.Follower));
    }

    @Test
    void aRoleListenerMayRemoveItself() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        handle.addRoleListener(new RoleChange() {
            @Override
            public void roleChanged(Role role) {
                handle.removeRoleListener(this);
            }
        });
        handle.addRoleListener(role -> {}).addRoleListener(roles::add);
        changeRole(LEADER, FOLLOWER);

        fastAwait.until(() -> !roles.isEmpty() || node.status().failed());
        assertThat(node.status().failed()).isFalse();
    }

    /** jgroups-raft reports a candidate as a follower. */
    @Test
    void roleListenerReceivesOnlyChangesInOrder() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        handle.addRoleListener(roles::add);
        changeRole(LEADER, FOLLOWER);
        changeRole(FOLLOWER, CANDIDATE);
        changeRole(CANDIDATE, LEADER);

        fastAwait.until(() -> roles.contains(Role.Leader));
        assertThat(roles).containsExactly(Role.Follower, Role.Leader);
    }

    /** Otherwise the application would continue leader-only work. */
    @Test
    void roleListenerIsNotifiedWhenLeaderFails() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        handle.addRoleListener(roles::add);
        onRaftThread(replica, () -> {
            throw new IllegalStateException("broken");
        });

        fastAwait.until(() -> roles.contains(Role.Follower));
    }

    /** This is how a jgroups-raft application shuts down. */
    @Test
    void closingChannelStopsNodeAndFailsCalls() throws InterruptedException {
        start(DEFAULT_TIMEOUT, 0);
        var waiting = node.queue("empty", PayloadCodec.string()).pollAsync(Duration.ofHours(1));
        node.awaitReady(DEFAULT_TIMEOUT);
        handle.channel().close();

        fastAwait.until(waiting::isDone);
        assertThatThrownBy(waiting::join).hasCauseInstanceOf(NodeFailedException.class);
        assertThat(node.status().notReady()).singleElement().asString().contains("channel");
        assertThat(handle.isLeader()).isFalse();
    }
}
