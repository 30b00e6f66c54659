package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.consensus.RaftMessage;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.DeliveryCommand;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.MessageCodec;
import io.raftqueue.internal.queue.Result;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests multi-chunk snapshot transfers to a lagging member, and failures during them. */
class TransferStoriesTest {
    private static final int BIG = 400 << 10;

    private final NodeStory story = new NodeStory(3, 1 << 20);
    private final SimulatedMember leader = story.leader();
    private final SimulatedMember lagging = story.followers().get(0);
    private int pieces;

    /** Compacts the entries that the lagging member lacks. The bodies fill five chunks. */
    private void fallBehind() {
        long held = lagging.core.log.lastIndex();
        story.nodes.crash(lagging, false);
        for (int i = 0; i < 8; i++) {
            story.answered(story.send(leader, BIG, 60));
        }
        story.answered(story.submit(leader, new Command.Take(NodeStory.QUEUE, 2), 60));
        leader.core.snapshots.take();
        story.within(60, () -> leader.core.log.termAt(held) == -1);
        assertThat(story.leader()).isSameAs(leader);
        countPieces();
    }

    private void countPieces() {
        story.network = (to, message) -> {
            pieces += to == lagging && message instanceof SnapshotChunk ? 1 : 0;
            return true;
        };
    }

    /** Takes two messages through the lagging member, which does not receive the result. */
    private CompletableFuture<Result> takeUnheard() {
        return unheard(new Command.Take(NodeStory.QUEUE, 2));
    }

    private CompletableFuture<Result> unheard(Command command) {
        story.network = (to, message) -> to != lagging;
        for (int i = 0; i < 4; i++) {
            story.answered(story.send(leader, BIG + i, 60));
        }
        CompletableFuture<Result> take = story.submit(lagging, command, 200);
        CompletableFuture<Result> send = story.send(lagging, BIG, 200);
        story.within(10, () -> leader.core.stored.of(NodeStory.QUEUE).nextId() == 6);
        story.nodes.isolate(lagging);
        assertThat(take).isNotDone();
        assertThat(send).isNotDone();
        return take;
    }

    /** Compacts the take out of the log, so that the lagging member can learn of it only from a snapshot. */
    private void snapshotTakesThePlaceOfTheLog() {
        long held = lagging.core.log.lastIndex();
        leader.core.snapshots.take();
        story.within(60, () -> leader.core.log.termAt(held) == -1);
    }

    private void backInTheNetwork() {
        countPieces();
        story.nodes.network.heal();
    }

    /** Runs the action between the first chunk and the second. */
    private void atTheSecondPiece(Runnable happens) {
        story.network = (to, message) -> {
            if (to == lagging && message instanceof SnapshotChunk && ++pieces == 2) {
                happens.run();
            }
            return true;
        };
    }

    @Test
    void aTakeThatWasAppliedWithinTheSnapshotIsHandedItsMessages() {
        CompletableFuture<Result> take = takeUnheard();
        snapshotTakesThePlaceOfTheLog();
        backInTheNetwork();

        Result.Taken taken = (Result.Taken) story.answered(take);
        assertThat(taken.count()).isEqualTo(2);
        holdsBodies(taken.bodyQueue(), taken.firstBody());
        assertThat(lagging.core.stored.of(NodeStory.QUEUE).depth()).isEqualTo(3);
    }

    /** Asserts that the lagging member has the bodies of the first two messages. */
    private void holdsBodies(long queue, long first) {
        assertThat(pieces).as("snapshot chunks").isPositive();
        for (int i = 0; i < 2; i++) {
            byte[] body = lagging.core.log.body(queue, first + i);
            assertThat(body).as("body %d", first + i).isNotNull();
            assertThat(MessageCodec.decode(body).payload()).hasSize(BIG + i);
        }
    }

    @Test
    void aLeaseOfWhichTheSnapshotTellsBringsItsMessages() {
        CompletableFuture<Result> lease = unheard(new DeliveryCommand.Lease(NodeStory.QUEUE, 2, 0, 600_000, 7));
        snapshotTakesThePlaceOfTheLog();
        story.passes(60);
        backInTheNetwork();

        Result.Leased leased = (Result.Leased) story.answered(lease);
        assertThat(leased.count()).isEqualTo(2);
        holdsBodies(leased.bodyQueue(), leased.firstBody());
    }

    /** Another worker has handled the first message in the meantime, so nothing is lost. */
    @Test
    void aLeaseThatRanOutMeanwhileBringsWhatIsLeftOfIt() {
        CompletableFuture<Result> lease = unheard(new DeliveryCommand.Lease(NodeStory.QUEUE, 2, 0, 1_000, 7));
        story.passes(2);
        Result.Leased other = (Result.Leased)
                story.answered(story.submit(leader, new DeliveryCommand.Lease(NodeStory.QUEUE, 1, 0, 600_000, 7), 60));
        var delivery = new DeliveryCommand.Delivery(other.firstId(), other.entry());
        story.answered(story.submit(
                leader, new DeliveryCommand.Ack(NodeStory.QUEUE, other.queueUid(), List.of(delivery)), 60));
        snapshotTakesThePlaceOfTheLog();
        story.passes(60);
        backInTheNetwork();

        Result.Leased leased = (Result.Leased) story.answered(lease);
        assertThat(leased.firstId()).isEqualTo(other.firstId() + 1);
        assertThat(leased.count()).isEqualTo(1);
        assertThat(lagging.core.log.body(leased.bodyQueue(), leased.firstBody()))
                .isNotNull();
    }

    /** A caller may read its taken messages only after a snapshot has replaced the log. */
    @Test
    void aTakeThatWasAnsweredBeforeTheSnapshotCameKeepsItsMessages() {
        for (int i = 0; i < 4; i++) {
            story.answered(story.send(leader, BIG + i, 60));
        }
        Result.Taken taken =
                (Result.Taken) story.answered(story.submit(lagging, new Command.Take(NodeStory.QUEUE, 2), 60));
        story.nodes.isolate(lagging);
        for (int i = 0; i < 4; i++) {
            story.answered(story.send(leader, BIG, 60));
        }
        snapshotTakesThePlaceOfTheLog();
        backInTheNetwork();
        story.within(60, () -> pieces > 0 && lagging.core.log.snapshotIndex() >= leader.core.log.snapshotIndex());

        for (int i = 0; i < 2; i++) {
            byte[] body = lagging.core.log.body(taken.queueUid(), taken.firstId() + i);
            assertThat(body).as("the body of message %d", taken.firstId() + i).isNotNull();
            assertThat(MessageCodec.decode(body).payload()).hasSize(BIG + i);
        }
    }

    /** The caller is told that the outcome is unknown, and unreadable messages are never delivered. */
    @Test
    void aTakeWhoseMessagesTheLeaderNoLongerHasIsOfUnknownOutcome() {
        CompletableFuture<Result> take = takeUnheard();
        snapshotTakesThePlaceOfTheLog();
        story.passes(60);
        backInTheNetwork();

        story.within(60, take::isDone);
        assertThat(take.handle((done, why) -> why).join())
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("the snapshot that this member was sent");
    }

    private void holdsAll() {
        long applied = leader.core.state().appliedIndex();
        story.within(60, () -> lagging.core.state().appliedIndex() >= applied);
        assertThat(lagging.core.stored.of(NodeStory.QUEUE).depth()).isEqualTo(6);
    }

    @Test
    void aMemberThatIsAwayKeepsNothingFromBeingReclaimed() {
        fallBehind();
        story.passes(60);
        leader.core.snapshots.take();
        story.answered(story.submit(leader, new Command.Take(NodeStory.QUEUE, 4), 60));
        leader.core.snapshots.take();
        long bytes = leader.core.log.sizeInBytes();
        story.within(30, () -> leader.core.log.sizeInBytes() < bytes - 3 * BIG);
    }

    @Test
    void aSnapshotOfSeveralPiecesArrives() {
        fallBehind();
        lagging.start();
        holdsAll();
        assertThat(pieces).isGreaterThanOrEqualTo(5);
    }

    @Test
    void theReceiverRestartsInTheMiddle() {
        fallBehind();
        lagging.start();
        atTheSecondPiece(() -> story.nodes.crash(lagging, true));
        story.within(30, () -> !lagging.up);
        lagging.start();
        holdsAll();
    }

    @Test
    void theReceiversDiskIsFullForAWhile() {
        fallBehind();
        lagging.start();
        atTheSecondPiece(() -> lagging.disk.capacity(300_000));
        story.passes(30);
        assertThat(lagging.core.log.snapshotIndex()).isZero();
        lagging.disk.capacity(Long.MAX_VALUE / 4);
        holdsAll();
    }

    /** A transfer pins its data against reclamation, so a stalled one must time out. */
    @Test
    void aReceiverWhoseDiskStaysFullFillsNobodyElsesDisk() {
        fallBehind();
        lagging.start();
        atTheSecondPiece(() -> lagging.disk.capacity(300_000));
        story.within(30, () -> pieces >= 2);
        story.answered(story.submit(leader, new Command.Take(NodeStory.QUEUE, 6), 60));
        leader.core.snapshots.take();
        long bytes = leader.core.log.sizeInBytes();
        story.within(60, () -> leader.core.log.sizeInBytes() < bytes - 3 * BIG);
        assertThat(lagging.core.log.snapshotIndex()).isZero();

        lagging.disk.capacity(Long.MAX_VALUE / 4);
        long applied = leader.core.state().appliedIndex();
        story.within(30, () -> lagging.core.state().appliedIndex() >= applied);
    }

    /** In each round four entries are appended and up to eight messages may reach the lagging member. */
    @Test
    void aMemberThatIsFasterThanTheLoadNeedsOneSnapshotOnly() {
        long held = lagging.core.log.lastIndex();
        story.nodes.crash(lagging, false);
        MessageBody body = new MessageBody(new byte[BIG], "application/octet-stream", Map.of(), 0, null);
        for (int i = 0; i < 8; i++) {
            story.answered(story.submit(leader, new Command.Send("kept", body), 60));
        }
        for (int i = 0; i < 20; i++) {
            serveThree();
        }
        leader.core.snapshots.take();
        story.within(60, () -> leader.core.log.termAt(held) == -1);
        Set<Long> transfers = new HashSet<>();
        Set<List<Long>> sent = new HashSet<>();
        story.network = (to, message) -> {
            if (to == lagging && message instanceof SnapshotChunk piece) {
                transfers.add(piece.transferId());
                return !sent.add(List.of(piece.transferId(), piece.offset())); // each chunk takes a second
            }
            return to != lagging || !hasEntries(message) || ++pieces <= 8;
        };
        lagging.start();
        for (int round = 0; round < 200 && (transfers.isEmpty() || lag() > 4); round++) {
            pieces = 0;
            serveThree();
            for (int i = 0; i < 20; i++) {
                story.step();
            }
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
        for (int i = 0; i < 3; i++) {
            story.answered(story.send(leader, 1000, 60));
        }
        story.answered(story.submit(leader, new Command.Take(NodeStory.QUEUE, 3), 60));
    }

    @Test
    void piecesAndAnswersAreLost() {
        fallBehind();
        lagging.start();
        List<SimulatedMember> both = List.of(leader, lagging);
        story.network = (to, message) -> {
            boolean ofTransfer = message instanceof SnapshotChunk || message instanceof PeerMessage.SnapshotProgress;
            return !both.contains(to) || !ofTransfer || story.nodes.random.nextInt(3) > 0;
        };
        holdsAll();
    }
}
