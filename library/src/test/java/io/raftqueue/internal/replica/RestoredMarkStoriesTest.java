package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.Result;
import java.util.List;
import org.junit.jupiter.api.Test;

/** After a restore, message IDs jump far ahead exactly once, and not again at a later election. */
class RestoredMarkStoriesTest {
    private final NodeStory story = new NodeStory(3, 0);

    private long sent() {
        return ((Result.Sent) story.answered(story.send(story.leader(), 1_000, 30))).firstId();
    }

    /** Transfers leadership to the member. */
    private void elect(SimulatedMember next) {
        story.leader()
                .core
                .consensus
                .transferLeadership(next.incarnation(), story.leader().now());
        story.within(30, () -> story.leaderOrNull() == next);
    }

    /** One restored member starts after the others have moved on and written a snapshot. */
    @Test
    void aMarkedMemberThatGetsASnapshotHasNothingToTell() {
        SimulatedMember late = story.followers().get(0);
        long held = late.core.log.lastIndex();
        story.nodes.crash(late, false);
        late.disk.put("restored", new byte[0]);
        elect(story.followers().get(0));
        for (int i = 0; i < 20; i++) {
            sent();
        }
        story.answered(story.submit(story.leader(), new Command.Take(NodeStory.QUEUE, 20), 30));
        story.leader().core.snapshots.take();
        story.within(60, () -> story.leader().core.log.termAt(held) == -1);
        long before = sent();

        story.nodes.start(late);
        story.within(
                60,
                () -> late.core.state().appliedIndex()
                        == story.leader().core.state().appliedIndex());
        elect(late);

        assertThat(sent()).isEqualTo(before + 1);
        story.within(10, () -> !late.disk.list().contains("restored"));
    }

    /** A former candidate may receive the notice after another member has become leader and recorded the restore. */
    @Test
    void whatAFollowerHearsLateIsOver() {
        long before = sent();
        SimulatedMember follower = story.followers().get(0);
        follower.core.received(story.leader().incarnation(), new PeerMessage.Restored());
        elect(follower);
        assertThat(sent()).isEqualTo(before + 1);
    }

    /**
     * The member's log has the entry that records the restore, but the member does not know yet that it is committed.
     */
    @Test
    void aMarkedMemberThatIsRestartedTellsNothingAgain() {
        SimulatedMember again = story.followers().get(0);
        List.copyOf(story.nodes.members).forEach(each -> story.nodes.crash(each, false));
        for (SimulatedMember each : story.nodes.members) {
            each.disk.put("restored", new byte[0]);
            story.nodes.start(each);
        }
        long held = again.core.log.lastIndex();
        story.network = (to, message) -> to != again || again.core.log.lastIndex() == held;
        story.within(30, () -> again.core.log.lastIndex() > held);
        assertThat(again.leads()).isFalse();
        assertThat(again.core.state().appliedIndex()).isLessThanOrEqualTo(held);
        story.nodes.crash(again, false);
        story.network = (to, message) -> true;
        story.nodes.start(again);
        story.within(30, () -> story.leaderOrNull() != null);
        long before = sent();

        elect(again);

        assertThat(sent()).isEqualTo(before + 1);
    }
}
