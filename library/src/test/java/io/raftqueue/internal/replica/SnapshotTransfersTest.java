package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.net.PeerMessage.SnapshotProgress;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.MessageBody;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests, on one thread, how the sender throttles a snapshot transfer and when either side aborts it. */
class SnapshotTransfersTest {
    private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final Member LAGGING = new Member("node02", new UUID(0, 2), "localhost:2", "", false);

    private final LoneCore node = new LoneCore();
    private final ReplicaCore core = node.start(new Begin.Bootstrap());
    private final SnapshotTransfers transfers = core.transfers;

    @BeforeEach
    void aSnapshotOfSeveralPieces() {
        node.pass(core, 2_000);
        Configuration now = core.consensus.configuration();
        core.consensus.changeConfiguration(
                new Configuration(now.clusterId(), List.of(now.member(LoneCore.SELF), LAGGING)), true, node.now);
        for (int i = 1; i <= 8; i++) {
            append(300 << 10);
        }
        core.snapshots.take();
        node.disk();
    }

    private List<SnapshotChunk> pieces() {
        node.disk();
        return node.said.stream()
                .filter(SnapshotChunk.class::isInstance)
                .map(SnapshotChunk.class::cast)
                .toList();
    }

    @Test
    void anIdleLeaderSendsEachPieceAtOnce() {
        transfers.begin(LAGGING, 0);
        arrived(10);
        arrived(20);
        assertThat(pieces()).hasSize(3);
    }

    @Test
    void aLeaderThatServesRestsTwiceAsLongAsAPieceTook() {
        transfers.begin(LAGGING, 0);
        append(100);
        arrived(10);
        assertThat(pieces()).as("client traffic has priority").hasSize(1);
        transfers.tick(29 * MILLI);
        assertThat(pieces()).hasSize(1);
        transfers.tick(30 * MILLI);
        assertThat(pieces()).hasSize(2);
        arrived(40);
        assertThat(pieces()).as("there was no client traffic in between").hasSize(3);
    }

    @Test
    void aRestIsNeverLong() {
        transfers.begin(LAGGING, 0);
        append(100);
        arrived(900);
        transfers.tick(1_100 * MILLI);
        assertThat(pieces()).hasSize(2);
    }

    @Test
    void whatCameOfATransferThatNobodyContinuesIsRemoved() {
        transfers.begin(LAGGING, 0);
        SnapshotChunk first = pieces().get(0);
        LoneCore lagging = new LoneCore();
        ReplicaCore receiver = lagging.start(new Begin.Join("app1:3001"));
        lagging.hears(receiver, new AppendRequest(first.term(), 0, 0, 1, 0, List.of(LoneCore.configuration(1, true))));
        receiver.transfers.received(LoneCore.LEADER, first, 0);
        lagging.disk();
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
    private void arrived(long atMillis) {
        List<SnapshotChunk> pieces = pieces();
        SnapshotChunk newest = pieces.get(pieces.size() - 1);
        transfers.progress(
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
