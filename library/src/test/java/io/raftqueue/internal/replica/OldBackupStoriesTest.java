package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A member's disk was replaced after its backup was taken, so the cluster no longer counts the old directory's vote.
 */
class OldBackupStoriesTest {
    @Test
    void aSurvivorSaysThatTheBackupBesideItHasNoVote() {
        NodeStory story = new NodeStory(3);
        SimulatedMember replaced = story.followers().get(0);
        SimulatedMember survivor = story.followers().get(1);
        SimulatedDisk backup = replaced.disk.killed();
        replaced.wipe();
        story.nodes.start(replaced);
        story.within(
                60,
                () -> survivor.core.consensus.configuration().voters().size() == 3
                        && survivor.core.consensus.member(replaced.incarnation()) != null);
        List.copyOf(story.nodes.members).forEach(each -> story.nodes.crash(each, false));
        story.nodes.restored();

        replaced.disk = backup;
        replaced.disk.put("restored", new byte[0]);
        story.nodes.start(replaced);
        story.nodes.start(survivor);
        story.passes(30);

        assertThat(story.leaderOrNull()).isNull();
        assertThat(survivor.core.membership.cluster().refusal())
                .contains(replaced.name + " at " + replaced.address, "has no vote", "newer backup");
    }
}
