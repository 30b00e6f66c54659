package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.queue.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests a disk that hangs in fsync. A leader need not wait for it if the other members form a majority. */
class SlowDiskStoriesTest {
    private static final long HANGS = TimeUnit.SECONDS.toNanos(30);

    private final NodeStory story = new NodeStory(3);

    private void hangs(SimulatedMember member) {
        member.disk.forcesTake(() -> HANGS);
        story.send(member, 8, 1); // this send's fsync is the last fast one
        story.passes(1);
    }

    private void isSentWithinASecond(SimulatedMember at) {
        CompletableFuture<Result> call = story.send(at, 8, 10);
        story.within(1, call::isDone);
        assertThat(call.join()).isInstanceOf(Result.Sent.class);
    }

    @Test
    void aLeaderWhoseDiskHangsGoesOnWithTheCopiesOfTheOthers() {
        SimulatedMember leader = story.leader();
        long term = leader.core.consensus.term();
        hangs(leader);
        for (int i = 0; i < 5; i++) {
            isSentWithinASecond(leader);
            isSentWithinASecond(story.followers().get(0));
        }
        assertThat(leader.core.log.durableIndex()).isLessThan(leader.core.consensus.commitIndex());
        assertThat(story.leader()).isSameAs(leader);
        assertThat(leader.core.consensus.term()).isEqualTo(term);
    }

    @Test
    void aSegmentThatFillsMeanwhileHoldsNobodyUp() {
        SimulatedMember leader = story.leader();
        long term = leader.core.consensus.term();
        hangs(leader);
        long before = leader.core.log.sizeInBytes();
        while (leader.core.log.sizeInBytes() == before) {
            isSentWithinASecond(leader);
        }
        for (int i = 0; i < 5; i++) {
            isSentWithinASecond(leader);
        }
        assertThat(leader.core.consensus.term()).isEqualTo(term);
    }

    /** An entry that a majority holds only in memory must not be acknowledged. */
    @Test
    void nothingIsAnsweredWhileMostDisksHang() {
        SimulatedMember leader = story.leader();
        story.followers().forEach(this::hangs);
        CompletableFuture<Result> call = story.send(leader, 8, 5);
        story.passes(6);
        assertThat(call.handle((sent, why) -> why).join()).isInstanceOf(OutcomeUnknownException.class);
    }

    /**
     * The leader applied entries that were not yet on its own disk. A snapshot of that state is useless without them.
     */
    @Test
    void aLeaderThatLosesPowerMeanwhileComesBackWithNothingMissing() {
        SimulatedMember leader = story.leader();
        hangs(leader);
        for (int i = 0; i < 5; i++) {
            isSentWithinASecond(leader);
        }
        leader.core.snapshots.take();
        leader.crash(true);
        leader.disk.forcesTake(() -> 0);
        story.within(20, () -> story.leader() != null);
        leader.start();
        long sent = story.leader().core.stored.of(NodeStory.QUEUE).nextId();
        story.within(
                20,
                () -> leader.core.stored.of(NodeStory.QUEUE) != null
                        && leader.core.stored.of(NodeStory.QUEUE).nextId() == sent);
    }
}
