package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower with a call in progress fsyncs on another thread, and acknowledges exactly what is durable. */
class LogSyncTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final IsolatedCore node = new IsolatedCore();
    private final Queue<Runnable> fsyncs = new ArrayDeque<>();
    private ReplicaCore core;

    @BeforeEach
    void startFollowerWithACall() {
        node.fsyncs = fsyncs::add;
        core = node.start(new Begin.Join("app1:3001"));
        node.receiveCommitted(core, IsolatedCore.threeVoters(1));
        long deadline = node.now + TIMEOUT.toNanos();
        var call = new Submission(new Command.Purge("q"), new CompletableFuture<>(), late -> {}, deadline, node.now);
        assertThat(core.calls.admit(call)).isTrue();
        core.session.add(call);
    }

    private static AppendRequest append(long index) {
        return new AppendRequest(
                1, index - 1, 1, 1, 0, List.of(new Entry(index, 1, true, 0, InternalEntryCodec.noOp())));
    }

    private long acknowledged() {
        long durable = 0;
        for (PeerMessage message : node.sentMessages) {
            if (message instanceof PeerMessage.Consensus c
                    && c.envelope().message() instanceof AppendResponse response) {
                durable = response.durable();
            }
        }
        return durable;
    }

    /** Two fsyncs in a row may outlast the leader's quorum timeout, where one does not. */
    @Test
    void overdueFsyncIsAcknowledgedWithoutWaitingForAnother() throws InterruptedException {
        node.receiveFromLeader(core, append(2));
        var disk = new Semaphore(0);
        node.disk.fsyncLatency(() -> {
            disk.acquireUninterruptibly();
            return 0;
        });
        Thread fsync = new Thread(fsyncs.remove());
        Thread raft = new Thread(() -> {
            core.sampleClocks();
            core.endOfBatch();
        });
        try {
            fsync.start();
            awaitBlocked(fsync);
            node.receiveFromLeader(core, append(3));
            node.now += 300 * IsolatedCore.MILLI;
            raft.start();
            awaitBlocked(raft);
            assertThat(acknowledged()).isEqualTo(1);
        } finally {
            disk.release(100);
        }
        fsync.join();
        raft.join();

        assertThat(disk.availablePermits()).as("permits after one fsync").isEqualTo(99);
        assertThat(acknowledged()).isEqualTo(2);
    }

    private static void awaitBlocked(Thread thread) {
        await().pollInterval(Duration.ofMillis(1)).until(() -> thread.getState() == Thread.State.WAITING);
    }

    /** The thread that writes a snapshot fsyncs the log too, if the state is ahead of the disk. */
    @Test
    void entryThatAnotherThreadMadeDurableIsAcknowledged() {
        core.received(IsolatedCore.LEADER, IsolatedCore.fromLeader(append(2)));
        core.log.sync();

        node.endOfBatch(core);

        assertThat(acknowledged()).isEqualTo(2);
    }

    @Test
    void groupCommitWaitsByTheShorterOfTheLastTwoFsyncs() {
        for (long index = 2; index <= 4; index++) {
            long nanos = index * IsolatedCore.MILLI;
            node.receiveFromLeader(core, append(index));
            node.disk.fsyncLatency(() -> node.now += nanos);
            fsyncs.remove().run();
        }

        assertThat(new CoreSessionHost(core).fsyncNanos()).isEqualTo(3 * IsolatedCore.MILLI);
    }
}
