package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests full disks in a running cluster: the leader must have free space. */
class LeaderDiskSpaceStoriesTest {
    private static final int BIG = 100 << 10;

    private final NodeStory story = new NodeStory(3);

    @Test
    void aLeaderWithoutRoomLetsOneLeadThatHasRoom() {
        SimulatedMember full = story.leader();
        SimulatedMember other = story.followers().get(0);
        full.disk.capacity(0);
        CompletableFuture<Result> there = story.send(other, BIG, 20);
        CompletableFuture<Result> here = story.send(full, BIG, 20);
        assertThat(story.answered(there)).isInstanceOf(Result.Sent.class);
        assertThat(story.leader()).isNotSameAs(full);
        full.disk.capacity(Long.MAX_VALUE / 4);
        assertThat(story.answered(here)).isInstanceOf(Result.Sent.class);
        story.within(30, () -> full.core.stored.of(NodeStory.QUEUE).depth() == 2);
    }

    @Test
    void whereNobodyHasRoomALeaderRemainsForReadsAndAllGoesOnOnceThereIsRoom() {
        List<SimulatedMember> all = story.nodes.members;
        all.forEach(m -> m.disk.capacity(0));
        List<CompletableFuture<Result>> sends = new ArrayList<>();
        all.forEach(m -> sends.add(story.send(m, BIG, 60)));
        story.passes(20);
        assertThat(sends).noneMatch(CompletableFuture::isDone);
        for (SimulatedMember m : all) {
            CompletableFuture<Void> read = new CompletableFuture<>();
            m.read(read, 10_000_000_000L);
            story.within(10, read::isDone);
            assertThat(read).isCompleted();
        }
        all.forEach(m -> m.disk.capacity(Long.MAX_VALUE / 4));
        sends.forEach(s -> assertThat(story.answered(s)).isInstanceOf(Result.Sent.class));
    }

    @Test
    void aFollowerWithoutRoomSaysAtOnceThatItCannotReadWhatItLacks() {
        SimulatedMember full = story.followers().get(0);
        full.disk.capacity(0);
        assertThat(story.answered(story.send(story.leader(), BIG, 20))).isInstanceOf(Result.Sent.class);
        CompletableFuture<Void> read = new CompletableFuture<>();
        full.read(read, 10_000_000_000L);
        story.within(3, read::isDone);
        assertThat(read)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(StorageFullException.class)
                .withMessageContaining("the disk of this node is full");
        full.disk.capacity(Long.MAX_VALUE / 4);
        CompletableFuture<Void> later = new CompletableFuture<>();
        story.within(10, () -> !full.core.consensus.full());
        full.read(later, 10_000_000_000L);
        story.within(10, later::isDone);
        assertThat(later).isCompleted();
    }

    private Result.Taken exchange(SimulatedMember at) {
        assertThat(story.answered(story.send(at, 2_000, 20))).isInstanceOf(Result.Sent.class);
        return (Result.Taken) story.answered(story.submit(at, new Command.Take(NodeStory.QUEUE, 1), 20));
    }

    /** A nearly full disk reclaims taken messages quickly, but not before the caller has read them. */
    @Test
    void aSlowReaderFindsWhatItTookOnAFullDisk() {
        SimulatedMember leader = story.leader();
        leader.disk.capacity(leader.disk.totalBytes() - leader.disk.usableBytes() + (300 << 10));
        Result.Taken taken = exchange(leader);
        Result.Taken read = exchange(leader);
        leader.core.snapshots.unread.wereRead(read);
        for (int second = 0; second < 4; second++) {
            exchange(leader);
            story.passes(1);
        }
        assertThat(leader.core.log.body(taken.bodyQueue(), taken.firstBody())).isNotNull();
        assertThat(leader.core.log.body(read.bodyQueue(), read.firstBody())).isNull();
    }

    /** The member may learn of its take only from a snapshot, which must then include the body. */
    @Test
    void whatAMemberTookThatIsCutOffStaysForAWhileOnAFullDisk() {
        SimulatedMember leader = story.leader();
        SimulatedMember away = story.followers().get(0);
        leader.disk.capacity(leader.disk.totalBytes() - leader.disk.usableBytes() + (300 << 10));
        story.answered(story.send(leader, 2_000, 20));
        story.network = (to, message) -> to != away;
        story.submit(away, new Command.Take(NodeStory.QUEUE, 1), 200);
        story.within(10, () -> leader.core.stored.of(NodeStory.QUEUE).depth() == 0);
        story.nodes.isolate(away);
        for (int second = 0; second < 3; second++) {
            exchange(leader);
            story.passes(1);
        }
        long uid = leader.core.stored.of(NodeStory.QUEUE).uid();
        assertThat(leader.core.log.body(uid, 1)).isNotNull();
    }
}
