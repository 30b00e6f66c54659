package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.CommandBatch;
import io.raftqueue.internal.command.CommandCodec;
import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.net.PeerMessage.SnapshotProgress;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests, on one thread, how the sender throttles a snapshot transfer and when either side aborts it. */
@Tag("deterministic")
class SnapshotTransfersTest {
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final Member LAGGING = new Member("node02", new UUID(0, 2), "localhost:2", "", false);

    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Bootstrap());
    private final SnapshotTransfers transfers = core.transfers;

    @BeforeEach
    void createMultiChunkSnapshot() {
        node.advance(core, 2_000);
        Configuration now = core.consensus.configuration();
        core.consensus.changeConfiguration(
                new Configuration(now.clusterId(), List.of(now.member(IsolatedCore.SELF), LAGGING)), true, node.now);
        for (int i = 1; i <= 8; i++) {
            append(300 << 10);
        }
        core.snapshots.take();
        node.runDiskTasks();
    }

    private List<SnapshotChunk> chunks() {
        node.runDiskTasks();
        return node.sentMessages.stream()
                .filter(SnapshotChunk.class::isInstance)
                .map(SnapshotChunk.class::cast)
                .toList();
    }

    @Test
    void idleLeaderSendsChunksImmediately() {
        transfers.begin(LAGGING, 0);
        acknowledgeChunk(10);
        acknowledgeChunk(20);
        assertThat(chunks()).hasSize(3);
    }

    @Test
    void busyLeaderPausesTwiceTheChunkTime() {
        transfers.begin(LAGGING, 0);
        append(100);
        acknowledgeChunk(10);
        assertThat(chunks()).as("client traffic has priority").hasSize(1);
        transfers.tick(29 * MILLI);
        assertThat(chunks()).hasSize(1);
        transfers.tick(30 * MILLI);
        assertThat(chunks()).hasSize(2);
        acknowledgeChunk(40);
        assertThat(chunks()).as("there was no client traffic in between").hasSize(3);
    }

    @Test
    void pauseIsBounded() {
        transfers.begin(LAGGING, 0);
        append(100);
        acknowledgeChunk(900);
        transfers.tick(1_100 * MILLI);
        assertThat(chunks()).hasSize(2);
    }

    @Test
    void receiverThatStartsOverGetsTheFirstChunkAgain() {
        transfers.begin(LAGGING, 0);
        acknowledgeChunk(10);
        SnapshotChunk first = chunks().get(0);

        transfers.onProgress(LAGGING.incarnation(), new SnapshotProgress(first.transferId(), 0, false), 20 * MILLI);

        assertThat(chunks()).extracting(SnapshotChunk::offset).containsExactly(0L, (long) first.bytes().length, 0L);
        assertThat(chunks().get(2).bytes()).isEqualTo(first.bytes());
    }

    @Test
    void abandonedTransferIsCleanedUp() {
        transfers.begin(LAGGING, 0);
        SnapshotChunk first = chunks().get(0);
        IsolatedCore lagging = new IsolatedCore();
        ReplicaCore receiver = lagging.start(new Begin.Join("app1:3001"));
        lagging.receiveFromLeader(
                receiver, new AppendRequest(first.term(), 0, 0, 1, 0, List.of(IsolatedCore.configuration(1, true))));
        receiver.transfers.onChunk(IsolatedCore.LEADER, first, 0);
        lagging.runDiskTasks();
        assertThat(lagging.disk.list()).anyMatch(SnapshotTransfersTest::unfinished);
        receiver.transfers.tick(19_000 * MILLI);
        assertThat(lagging.disk.list()).anyMatch(SnapshotTransfersTest::unfinished);
        receiver.transfers.tick(20_000 * MILLI);
        assertThat(lagging.disk.list()).noneMatch(SnapshotTransfersTest::unfinished);
    }

    private static boolean unfinished(String file) {
        return file.startsWith("carried-") && file.endsWith(".tmp");
    }

    /** Acknowledges the latest chunk on behalf of the receiver. */
    private void acknowledgeChunk(long atMillis) {
        List<SnapshotChunk> chunks = chunks();
        SnapshotChunk newest = chunks.get(chunks.size() - 1);
        transfers.onProgress(
                LAGGING.incarnation(),
                new SnapshotProgress(newest.transferId(), newest.offset() + newest.bytes().length, false),
                atMillis * MILLI);
    }

    /** Appends a client's send. */
    private void append(int bytes) {
        var body = new MessageBody(new byte[bytes], "", Map.of(), 0, null);
        core.consensus.propose(
                CommandCodec.encode(new CommandBatch(
                        LAGGING.incarnation(), core.log.lastIndex(), 1, List.of(new Command.Send("q", body)))),
                node.now);
        node.endOfBatch(core);
    }
}
