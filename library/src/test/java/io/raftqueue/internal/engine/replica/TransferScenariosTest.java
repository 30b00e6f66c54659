package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.ackOf;
import static io.raftqueue.internal.engine.replica.Bodies.zeros;
import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeFigure;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.MessageCodec;
import io.raftqueue.internal.model.command.Result;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests multi-chunk snapshot transfers to a lagging member, and failures during them. */
@Tag("deterministic")
class TransferScenariosTest {
    private static final int BIG = 400 << 10;
    private static final Command TAKE_TWO = new Command.Take(NodeScenario.QUEUE, 2);

    private final NodeScenario scenario = new NodeScenario(3, 1 << 20);
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember lagging = scenario.followers().get(0);
    private int chunks;

    /** Compacts the entries that the lagging member lacks. The bodies fill five chunks. */
    private void fallBehind() {
        long held = lagging.core.log.lastIndex();
        scenario.nodes.crash(lagging, false);
        scenario.sendInTurn(leader, 8, BIG, 60);
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 2), 60);
        scenario.compact(leader, held);
        assertThat(scenario.leader()).isSameAs(leader);
        countChunks();
    }

    private void countChunks() {
        scenario.network = (to, message) -> {
            chunks += to == lagging && message instanceof SnapshotChunk ? 1 : 0;
            return true;
        };
    }

    /** Submits the command through the lagging member, which does not receive the result. */
    private CompletableFuture<Result> submitWithLostResult(Command command) {
        scenario.network = (to, message) -> to != lagging;
        for (int i = 0; i < 4; i++) {
            scenario.awaitResult(scenario.send(leader, BIG + i, 60));
        }
        CompletableFuture<Result> take = scenario.submit(lagging, command, 200);
        CompletableFuture<Result> send = scenario.send(lagging, BIG, 200);
        scenario.within(
                10, () -> leader.core.stateWatcher.of(NodeScenario.QUEUE).nextId() == 6);
        scenario.nodes.isolate(lagging);
        assertThat(take).isNotDone();
        assertThat(send).isNotDone();
        return take;
    }

    /** Compacts the take out of the log, so that the lagging member can learn of it only from a snapshot. */
    private void compactLog() {
        scenario.compact(leader, lagging.core.log.lastIndex());
    }

    private void reconnect() {
        countChunks();
        scenario.nodes.network.heal();
    }

    /** Runs the action between the first chunk and the second. */
    private void atSecondChunk(Runnable action) {
        scenario.network = (to, message) -> {
            if (to == lagging && message instanceof SnapshotChunk && ++chunks == 2) {
                action.run();
            }
            return true;
        };
    }

    @Test
    void takeAppliedInSnapshotReceivesItsMessages() {
        CompletableFuture<Result> take = submitWithLostResult(TAKE_TWO);
        compactLog();
        reconnect();

        Result.Taken taken = (Result.Taken) scenario.awaitResult(take);
        assertThat(taken.count()).isEqualTo(2);
        assertHasBodies(taken.bodyQueue(), taken.firstBody());
        assertThat(lagging.core.stateWatcher.of(NodeScenario.QUEUE).depth()).isEqualTo(3);
    }

    /** Asserts that the lagging member has the bodies of the first two messages. */
    private void assertHasBodies(long queue, long first) {
        assertThat(chunks).as("snapshot chunks").isPositive();
        for (int i = 0; i < 2; i++) {
            byte[] body = lagging.core.log.body(queue, first + i);
            assertThat(body).as("body %d", first + i).isNotNull();
            assertThat(MessageCodec.decode(body).payload()).hasSize(BIG + i);
        }
    }

    @Test
    void leaseAppliedInSnapshotReceivesItsMessages() {
        CompletableFuture<Result> lease =
                submitWithLostResult(new DeliveryCommand.Lease(NodeScenario.QUEUE, 2, 0, 600_000, 7));
        compactLog();
        scenario.advance(60);
        reconnect();

        Result.Leased leased = (Result.Leased) scenario.awaitResult(lease);
        assertThat(leased.count()).isEqualTo(2);
        assertHasBodies(leased.bodyQueue(), leased.firstBody());
    }

    /** Another worker has handled the first message in the meantime, so nothing is lost. */
    @Test
    void expiredLeaseReceivesRemainingMessages() {
        CompletableFuture<Result> lease =
                submitWithLostResult(new DeliveryCommand.Lease(NodeScenario.QUEUE, 2, 0, 1_000, 7));
        scenario.advance(2);
        Result.Leased other = (Result.Leased)
                scenario.apply(leader, new DeliveryCommand.Lease(NodeScenario.QUEUE, 1, 0, 600_000, 7), 60);
        scenario.apply(leader, ackOf(NodeScenario.QUEUE, other), 60);
        compactLog();
        scenario.advance(60);
        reconnect();

        Result.Leased leased = (Result.Leased) scenario.awaitResult(lease);
        assertThat(leased.firstId()).isEqualTo(other.firstId() + 1);
        assertThat(leased.count()).isEqualTo(1);
        assertThat(lagging.core.log.body(leased.bodyQueue(), leased.firstBody()))
                .isNotNull();
    }

    /** A caller may read its taken messages only after a snapshot has replaced the log. */
    @Test
    void completedTakeKeepsItsMessagesAfterSnapshot() {
        for (int i = 0; i < 4; i++) {
            scenario.awaitResult(scenario.send(leader, BIG + i, 60));
        }
        Result.Taken taken = (Result.Taken) scenario.apply(lagging, new Command.Take(NodeScenario.QUEUE, 2), 60);
        scenario.nodes.isolate(lagging);
        scenario.sendInTurn(leader, 4, BIG, 60);
        compactLog();
        reconnect();
        scenario.within(60, () -> chunks > 0 && lagging.core.log.snapshotIndex() >= leader.core.log.snapshotIndex());

        assertHasBodies(taken.queueUid(), taken.firstId());
    }

    /** The caller is told that the outcome is unknown, and unreadable messages are never delivered. */
    @Test
    void takeOfReclaimedMessagesHasUnknownOutcome() {
        CompletableFuture<Result> take = submitWithLostResult(TAKE_TWO);
        compactLog();
        scenario.advance(60);
        reconnect();

        scenario.within(60, take::isDone);
        assertThat(failureOf(take))
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("the snapshot that this member was sent");
    }

    private void assertCaughtUp() {
        long applied = leader.core.state().appliedIndex();
        scenario.within(60, () -> lagging.core.state().appliedIndex() >= applied);
        assertThat(lagging.core.stateWatcher.of(NodeScenario.QUEUE).depth()).isEqualTo(6);
    }

    @Test
    void downMemberDoesNotBlockReclamation() {
        fallBehind();
        scenario.advance(60);
        leader.core.snapshots.take();
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 4), 60);
        leader.core.snapshots.take();
        long bytes = leader.core.log.sizeInBytes();
        scenario.within(30, () -> leader.core.log.sizeInBytes() < bytes - 3 * BIG);
    }

    @Test
    void multiChunkSnapshotIsInstalled() {
        fallBehind();
        lagging.start();
        assertCaughtUp();
        assertThat(chunks).isGreaterThanOrEqualTo(5);
    }

    @Test
    void formerLeaderEndsItsTransfer() {
        fallBehind();
        SimulatedMember next = scenario.followers().get(0);
        scenario.network = (to, message) -> !(message instanceof SnapshotChunk);
        scenario.nodes.start(lagging);
        scenario.within(10, leader.core.transfers::isActive);

        leader.core.consensus.transferLeadership(next.incarnation(), leader.now());
        scenario.within(5, next::leads);

        assertThat(leader.core.transfers.isActive()).isFalse();
    }

    @Test
    void transferSurvivesReceiverRestart() {
        fallBehind();
        lagging.start();
        atSecondChunk(() -> scenario.nodes.crash(lagging, true));
        scenario.within(30, () -> !lagging.up);
        lagging.start();
        assertCaughtUp();
    }

    @Test
    void transferSurvivesTemporarilyFullDisk() {
        fallBehind();
        lagging.start();
        atSecondChunk(() -> lagging.disk.capacity(300_000));
        scenario.advance(30);
        assertThat(lagging.core.log.snapshotIndex()).isZero();
        lagging.disk.capacity(Long.MAX_VALUE / 4);
        assertCaughtUp();
    }

    /** A transfer pins its data against reclamation, so a stalled one must time out. */
    @Test
    void fullReceiverDoesNotFillSenderDisk() {
        fallBehind();
        lagging.start();
        atSecondChunk(() -> lagging.disk.capacity(300_000));
        scenario.within(30, () -> chunks >= 2);
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 6), 60);
        leader.core.snapshots.take();
        long bytes = leader.core.log.sizeInBytes();
        scenario.within(60, () -> leader.core.log.sizeInBytes() < bytes - 3 * BIG);
        assertThat(lagging.core.log.snapshotIndex()).isZero();

        lagging.disk.capacity(Long.MAX_VALUE / 4);
        long applied = leader.core.state().appliedIndex();
        scenario.within(30, () -> lagging.core.state().appliedIndex() >= applied);
    }

    /** In each round four entries are appended and up to eight messages may reach the lagging member. */
    @Test
    void memberFasterThanLoadNeedsOneSnapshot() {
        long held = lagging.core.log.lastIndex();
        scenario.nodes.crash(lagging, false);
        for (int i = 0; i < 8; i++) {
            scenario.apply(leader, new Command.Send("kept", zeros(BIG)), 60);
        }
        for (int i = 0; i < 20; i++) {
            serveThree();
        }
        scenario.compact(leader, held);
        Set<Long> transfers = new HashSet<>();
        Set<List<Long>> sent = new HashSet<>();
        scenario.network = (to, message) -> {
            if (to == lagging && message instanceof SnapshotChunk chunk) {
                transfers.add(chunk.transferId());
                long number = chunk.offset() / SnapshotTransfers.CHUNK_BYTES; // a probe shifts the offsets
                return !sent.add(List.of(chunk.transferId(), number)); // each chunk takes a second
            }
            return to != lagging || !hasEntries(message) || ++chunks <= 8;
        };
        lagging.start();
        for (int round = 0; round < 200 && (transfers.isEmpty() || lag() > 4); round++) {
            chunks = 0;
            serveThree();
            scenario.step(20);
        }
        assertThat(lag()).isLessThanOrEqualTo(4);
        assertThat(transfers).hasSize(1);
    }

    private static boolean hasEntries(PeerMessage message) {
        return message instanceof PeerMessage.Consensus c
                && c.envelope().message() instanceof RaftMessage.AppendRequest r
                && !r.entries().isEmpty();
    }

    private long lag() {
        return leader.core.state().appliedIndex() - lagging.core.state().appliedIndex();
    }

    private void serveThree() {
        scenario.sendInTurn(leader, 3, 1000, 60);
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 3), 60);
    }

    @Test
    void transferSurvivesLostChunksAndAcks() {
        fallBehind();
        lagging.start();
        List<SimulatedMember> both = List.of(leader, lagging);
        scenario.network = (to, message) -> {
            boolean ofTransfer = message instanceof SnapshotChunk || message instanceof PeerMessage.SnapshotProgress;
            return !both.contains(to) || !ofTransfer || scenario.nodes.random.nextInt(3) > 0;
        };
        assertCaughtUp();
    }

    @Test
    void figuresShowATransferInProgress() {
        fallBehind();
        scenario.network = (to, message) -> !(message instanceof SnapshotChunk chunk && chunk.offset() > BIG);
        lagging.start();
        scenario.advance(5);

        Map<String, Double> figures = leader.status().figures();
        assertThat(figures).containsEntry(NodeFigure.TRANSFERS.key(), 1.0);
        assertThat(figures.get(NodeFigure.TRANSFER_BYTES.key())).isGreaterThan(BIG);

        for (SimulatedMember closing : List.of(leader, lagging)) {
            new ReplicaFacade(closing.core).closeTransfers();
            assertThat(closing.core.transfers.isActive()).isFalse();
        }
    }
}
