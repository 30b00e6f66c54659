package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.deadlineIn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Role;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.simulation.Threads;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The methods that {@code handle.raft()} inherits from jgroups-raft are harmless and report accurate values. */
class HandleProtocolTest {
    private static final String ID = "protocol";

    private final String address = ReplicasFixture.freeAddresses(1).get(0);
    private RunningReplica replica;
    private RaftHandle handle;

    @TempDir
    Path directory;

    @BeforeEach
    void startAndSend() {
        replica = ReplicasFixture.start(ID, directory, new Begin.Standalone(), address, List.of());
        handle = replica.unwrap(RaftHandle.class, Runnable::run);
        var send = new Command.Send(ReplicasFixture.QUEUE, ReplicasFixture.body("a"));
        replica.submit(send, deadlineIn(Duration.ofSeconds(30))).join();
    }

    @AfterEach
    void close() {
        replica.close(true, Duration.ofSeconds(5));
    }

    private static long raftThreads() {
        return Threads.named("raftqueue-raft-" + ID).size();
    }

    @Test
    void processingQueueIsEmpty() {
        assertThat(handle.raft().processingQueueSize()).isZero();
    }

    @Test
    void secondStartCreatesNoRaftThread() throws Exception {
        long before = raftThreads();

        handle.raft().start();

        assertThat(raftThreads()).isEqualTo(before);
    }

    @Test
    void stoppingTheProtocolStopsTheNode() {
        handle.raft().stop();

        await().until(() -> replica.status().role() == Role.SHUTDOWN);
    }

    @Test
    void majorityIsOneBeforeTheNodeHasJoined() {
        String free = ReplicasFixture.freeAddresses(1).get(0);
        RunningReplica waiting =
                ReplicasFixture.start("waiting", directory.resolve("waiting"), new Begin.AwaitJoin(), free, List.of());
        try {
            assertThat(waiting.unwrap(RaftHandle.class, Runnable::run).raft().majority())
                    .isEqualTo(1);
        } finally {
            waiting.close();
        }
    }

    @Test
    void settingTermIsRejectedAndNodeRestarts() {
        assertThatThrownBy(() -> handle.raft().currentTerm(Long.MAX_VALUE)).hasMessageContaining("elections");
        replica.close();

        startAndSend();
    }

    @Test
    void consensusStateChangesAreRejected() {
        RAFT raft = handle.raft();
        Address self = handle.channel().getAddress();
        List<ThrowingCallable> changes = List.of(
                () -> handle.raftId("A"),
                () -> raft.log(handle.log()),
                () -> raft.setMembers("A,B"),
                () -> raft.setAsync(new byte[1], 0, 1, true, null),
                raft::createNewTerm,
                () -> raft.votedFor(self),
                () -> raft.leader(self),
                () -> raft.setLeaderAndTerm(self),
                () -> raft.trySetLeaderAndTerm(self, 99));

        assertThat(changes)
                .allSatisfy(change -> assertThatThrownBy(change).isInstanceOf(UnsupportedOperationException.class));
        assertThat(handle.raftId(ID).raftId()).isEqualTo(ID);
    }

    @Test
    void protocolReportsActualState() {
        RAFT raft = handle.raft();
        raft.enableLogCache();

        assertThat(raft.majority()).isEqualTo(1);
        assertThat(raft.currentLogSize()).isPositive();
        assertThat(raft.dumpLog()).startsWith("index=1,");
        assertThat(raft.dumpLog(1)).hasLineCount(1);
        assertThat(raft.toString()).contains(ID).doesNotContain("commit=0", "leader=null", "term=0");
        await().untilAsserted(() -> assertThat(handle.log().commitIndex())
                .isEqualTo(handle.commitIndex())
                .isEqualTo(replica.stack.log.lastIndex()));
        replica.close();
        assertThat(handle.leader()).as("leader after close").isNull();
    }
}
