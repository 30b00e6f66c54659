package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.blockRaftThread;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.model.backend.OpenCall;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.protocols.raft.Role;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Once {@code close} returns, the application sees the node as stopped, even if its disk still hangs. */
@Timeout(60)
class CloseWhileDiskHangsTest {
    private static final Duration TIMEOUT = Duration.ofMillis(50);

    private final CompletableFuture<Void> disk = new CompletableFuture<>();
    private RunningReplica replica;
    private RaftHandle handle;

    @TempDir
    Path directory;

    @BeforeEach
    void startAndBlockRaftThread() {
        replica = startStandalone("hanging", directory);
        handle = replica.unwrap(RaftHandle.class, Runnable::run);
        replica.readBarrier(deadlineIn(Duration.ofMinutes(1))).join();
        blockRaftThread(replica, disk);
    }

    @AfterEach
    void unblockAndAwaitClose() {
        disk.complete(null);
        await().atMost(Duration.ofSeconds(50))
                .until(() -> Threads.named("raftqueue-close-hanging").isEmpty());
    }

    /** A backup waits for such a snapshot without a deadline. */
    @Test
    void callWithoutDeadlineFails() {
        CompletableFuture<Void> snapshot = replica.snapshot();

        replica.close(false, TIMEOUT);

        assertThat(snapshot).isCompletedExceptionally();
    }

    @Test
    void callReportedAsNotAppliedNeverStarts() {
        var call = new OpenCall<Void>(
                new CompletableFuture<>(), ignored -> {}, 0, true, deadlineIn(Duration.ofMinutes(1)), 0);
        replica.core.calls().admit(call);

        replica.close(false, TIMEOUT);

        assertThat(call.caller).isCompletedExceptionally();
        assertThat(call.begin()).isFalse();
    }

    /** Otherwise the application would continue leader-only work alongside the next leader. */
    @Test
    void roleListenerIsNotifiedOfStepDown() {
        List<Role> roles = new CopyOnWriteArrayList<>();
        handle.addRoleListener(roles::add);

        replica.close(false, TIMEOUT);

        assertThat(roles).containsExactly(Role.Follower);
        unblockAndAwaitClose();
        assertThat(roles).containsExactly(Role.Follower);
    }
}
