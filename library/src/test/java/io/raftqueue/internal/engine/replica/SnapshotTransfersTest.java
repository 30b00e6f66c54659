package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.heap.MemoryLimits;
import io.raftqueue.internal.engine.consensus.Envelope;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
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
    private int acknowledged;

    @BeforeEach
    void createMultiChunkSnapshot() {
        node.advance(core, 2_000);
        addLearner(2);
        for (int i = 1; i <= 40; i++) {
            append(250 << 10);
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
    void windowGrowsWithEachResponseUpToTheLimit() {
        transfers.begin(LAGGING, node.now);
        for (int responses = 0; responses < 20; responses++) {
            assertThat(chunksInFlight()).isEqualTo(Math.min(responses + 1, TransferThrottle.MAX_WINDOW));
            acknowledgeOldestChunk();
        }
    }

    @Test
    void olderReceiverGetsOneChunkAtATime() {
        node.formatLevel = CommandCodec.LEVEL_10;
        node.advance(core, 20);
        transfers.begin(LAGGING, node.now);
        for (int responses = 0; responses < 5; responses++) {
            assertThat(chunksInFlight()).isOne();
            acknowledgeOldestChunk();
        }
    }

    @Test
    void sendsThatCommitPromptlyCauseNoPause() {
        transfers.begin(LAGGING, node.now);
        for (int responses = 0; responses < 20; responses++) {
            append(100);
            node.advance(core, 20);
            acknowledgeOldestChunk();
        }
        assertThat(chunksInFlight()).isEqualTo(TransferThrottle.MAX_WINDOW);
    }

    @Test
    void slowCommitsLeadToPausesUntilTheyRecover() {
        transfers.begin(LAGGING, node.now);
        var slow = new Member("slow", IsolatedCore.THIRD, "app3:3001", "", true);
        core.consensus.changeConfiguration(core.consensus.configuration().with(slow), true, node.now);
        node.advance(core, 800);
        acknowledgeOldestChunk();
        node.advance(core, 180);
        assertThat(chunksInFlight()).isZero();
        node.advance(core, 20);
        assertThat(chunksInFlight()).as("a pause is bounded").isOne();

        node.advance(core, 20);
        acknowledgeOldestChunk();
        node.advance(core, 20);
        assertThat(chunksInFlight())
                .as("a pause takes twice as long as the chunk")
                .isZero();
        node.advance(core, 20);
        assertThat(chunksInFlight()).isOne();

        var response = new AppendResponse(core.consensus.term(), core.log.lastIndex(), core.log.lastIndex());
        core.consensus.receive(
                new Envelope(IsolatedCore.CLUSTER, slow.incarnation(), IsolatedCore.SELF, response), node.now);
        node.advance(core, 800);
        acknowledgeOldestChunk();
        assertThat(chunksInFlight()).isGreaterThan(1);
    }

    @Test
    void allTransfersShareOneWindow() {
        beginAndAcknowledge(16);
        for (int i = 3; i < 15; i++) {
            transfers.begin(addLearner(i), node.now);
        }
        while (chunksInFlight() > 13) {
            assertThat(chunksInFlight()).isLessThanOrEqualTo(TransferThrottle.MAX_WINDOW);
            acknowledgeOldestChunk();
            transfers.tick(node.now);
        }
        assertThat(chunks().stream().map(SnapshotChunk::transferId).distinct()).hasSize(13);
    }

    @Test
    void lostWindowIsResentOneChunkAtFirst() {
        beginAndAcknowledge(4);
        int sent = chunks().size();
        node.advance(core, 1_500);
        assertThat(chunks().get(sent).bytes()).hasSize(SnapshotTransfers.PROBE_BYTES);
        acknowledged = sent;
        acknowledgeOldestChunk();
        assertThat(chunks().subList(sent, chunks().size()))
                .extracting(SnapshotChunk::offset)
                .containsExactly(4L * SnapshotTransfers.CHUNK_BYTES, 4L * SnapshotTransfers.CHUNK_BYTES + 1);
    }

    @Test
    void transferInWhichOnlyProbesArriveTimesOut() {
        transfers.begin(LAGGING, node.now);
        for (int probes = 0; probes < 14; probes++) {
            assertThat(transfers.sending()).isOne();
            node.runDiskTasks();
            node.advance(core, 1_500);
            acknowledged = chunks().size() - 1;
            acknowledgeOldestChunk();
        }
        assertThat(transfers.sending()).isZero();
    }

    @Test
    void silentReceiverLeavesTheWindowToOthers() {
        beginAndAcknowledge(16);
        transfers.begin(addLearner(3), node.now);
        node.runDiskTasks();
        node.advance(core, 1_500);
        assertThat(chunks().stream().map(SnapshotChunk::transferId).distinct()).hasSize(2);
    }

    @Test
    void receiverQueuesOneWindowOfChunks() {
        beginAndAcknowledge(10);
        IsolatedCore lagging = new IsolatedCore();
        ReplicaCore receiver = startReceiver(lagging);
        assertThat(chunks()).hasSizeGreaterThan(TransferThrottle.MAX_WINDOW);

        chunks().forEach(chunk -> receiver.transfers.onChunk(IsolatedCore.LEADER, chunk, 0));
        lagging.runDiskTasks();

        assertThat(lagging.sentMessages)
                .filteredOn(SnapshotProgress.class::isInstance)
                .hasSize(TransferThrottle.MAX_WINDOW)
                .last()
                .isEqualTo(new SnapshotProgress(chunks().get(0).transferId(), MemoryLimits.SNAPSHOT_CHUNKS, false));
    }

    private ReplicaCore startReceiver(IsolatedCore lagging) {
        ReplicaCore receiver = lagging.start(new Begin.Join("app1:3001"));
        lagging.receiveFromLeader(
                receiver,
                new AppendRequest(core.consensus.term(), 0, 0, 1, 0, List.of(IsolatedCore.configuration(1, true))));
        return receiver;
    }

    @Test
    void receiverThatStartsOverGetsTheFirstChunkAgain() {
        beginAndAcknowledge(1);
        SnapshotChunk first = chunks().get(0);

        transfers.onProgress(LAGGING.incarnation(), new SnapshotProgress(first.transferId(), 0, false), node.now);

        long size = first.bytes().length;
        assertThat(chunks()).extracting(SnapshotChunk::offset).containsExactly(0L, size, 2 * size, 0L);
        assertThat(chunks().get(3).bytes()).isEqualTo(first.bytes());
    }

    @Test
    void abandonedTransferIsCleanedUp() {
        beginAndAcknowledge(1);
        SnapshotChunk first = chunks().get(0);
        IsolatedCore lagging = new IsolatedCore();
        ReplicaCore receiver = startReceiver(lagging);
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

    private Member addLearner(int number) {
        var learner = new Member("node0" + number, new UUID(0, number), "localhost:" + number, "", false);
        core.consensus.changeConfiguration(core.consensus.configuration().with(learner), true, node.now);
        node.endOfBatch(core);
        node.receivePresence(core, learner.incarnation(), learner.id(), learner.raftAddress());
        node.advance(core, 20);
        return learner;
    }

    private int chunksInFlight() {
        return chunks().size() - acknowledged;
    }

    private void acknowledgeOldestChunk() {
        SnapshotChunk oldest = chunks().get(acknowledged++);
        transfers.onProgress(
                LAGGING.incarnation(),
                new SnapshotProgress(oldest.transferId(), oldest.offset() + oldest.bytes().length, false),
                node.now);
    }

    private void beginAndAcknowledge(int chunks) {
        transfers.begin(LAGGING, node.now);
        for (int responses = 0; responses < chunks; responses++) {
            acknowledgeOldestChunk();
        }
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
