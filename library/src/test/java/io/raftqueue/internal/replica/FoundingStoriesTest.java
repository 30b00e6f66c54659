package io.raftqueue.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.Result;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A cluster is bootstrapped only once, even if its initial members lose their data. */
class FoundingStoriesTest {
    /**
     * The cluster has grown enough to survive without its initial members. They lose their directories and restart with
     * their original command lines, which list no other members.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void foundersWithoutTheirDataComeBackToTheClusterThatGoesOn(int founders) {
        NodeStory story = grown(founders);
        List<SimulatedMember> lost = List.copyOf(story.nodes.members.subList(0, founders));
        lost.forEach(story.nodes::wipe);
        story.within(30, () -> story.leaderOrNull() != null);
        lost.forEach(story.nodes::start);

        allComeTogether(story);
    }

    /** After a cluster-wide power cut, the first node starts well before the others. */
    @Test
    void foundersWithoutTheirDataWaitForThoseWhoStartSoonAfterThem() {
        NodeStory story = grown(3);
        List<SimulatedMember> all = story.nodes.members;
        all.subList(3, 7).forEach(m -> story.nodes.crash(m, false));
        all.subList(0, 3).forEach(story.nodes::wipe);
        for (SimulatedMember m : all) {
            story.nodes.start(m);
            story.passes(1);
        }

        allComeTogether(story);
    }

    @Test
    void aFounderThatStoodStillHasNotListened() {
        NodeStory story = grown(2);
        List<SimulatedMember> lost = List.copyOf(story.nodes.members.subList(0, 2));
        lost.forEach(story.nodes::wipe);
        story.within(30, () -> story.leaderOrNull() != null);
        lost.forEach(story.nodes::start);
        lost.get(0).paused = true;
        story.passes(5);
        lost.get(0).paused = false;

        allComeTogether(story);
    }

    /** The older cluster's requests arrive in time, but its responses do not. */
    @Test
    void aFounderThatIsCalledWaitsForTheAnswerToItsQuestion() {
        NodeStory story = grown(1);
        SimulatedMember lost = story.nodes.members.get(0);
        story.nodes.wipe(lost);
        story.within(30, () -> story.leaderOrNull() != null);
        story.nodes.network.oneWayNanos = 400 * SimulatedNodes.MILLI;
        story.nodes.start(lost);

        allComeTogether(story);
    }

    @Test
    void soDoesAMistakenLeader() {
        NodeStory story = grown(2);
        SimulatedMember lost = story.nodes.members.get(0);
        story.nodes.wipe(lost);
        story.within(30, () -> story.leaderOrNull() != null);
        story.nodes.survivesStops = true;
        story.nodes.network.oneWayNanos = 400 * SimulatedNodes.MILLI;
        lost.begin = new Begin.Bootstrap();
        story.nodes.start(lost);
        CompletableFuture<Result> send = story.send(lost, 10, 10);
        story.passes(10);

        assertThat(lost.stopped).isTrue();
        assertThat(send).isNotDone();
    }

    /** Returns a cluster that has grown beyond its initial members and holds one message. */
    private static NodeStory grown(int founders) {
        NodeStory story = new NodeStory(founders);
        int all = 2 * founders + 1;
        while (story.nodes.members.size() < all) {
            story.nodes.join(new Begin.Join(SimulatedNodes.address(0)));
        }
        story.within(60, () -> voters(story.leader()) == all);
        story.answered(story.send(story.leader(), 10, 10));
        return story;
    }

    private static void allComeTogether(NodeStory story) {
        story.passes(30);
        List<SimulatedMember> all = story.nodes.members;
        SimulatedMember kept = all.get(all.size() - 1);
        assertThat(all)
                .allSatisfy(m -> assertThat(m.core.membership.cluster().id())
                        .as(m.name)
                        .isEqualTo(kept.core.membership.cluster().id()));
        assertThat(voters(kept)).isEqualTo(all.size());
        assertThat(story.nodes.verdicts).isEmpty();
    }

    /** Two nodes bootstrap with the same third node, which can belong to only one cluster. */
    @Test
    void whoseMembersLineDiffersIsToldWhereTheOthersAre() {
        NodeStory story = new NodeStory(1);
        story.network = (to, message) -> !(message instanceof PeerMessage.InitialConfiguration);
        SimulatedMember a = start(story, "a", "a=host1:3001", "b=host2:3001");
        SimulatedMember b = start(story, "b", "b=host2:3001", "c=host3:3001");
        start(story, "c", "b=host2:3001", "c=host3:3001");
        story.within(30, b.core::ready);
        story.passes(10);

        assertThat(a.core.consensus.leader()).isNull();
        assertThat(a.core.membership.obstacle()).contains("b at host2:3001 is in cluster");
    }

    private static SimulatedMember start(NodeStory story, String name, String... members) {
        var member =
                new SimulatedMember(story.nodes, story.nodes.members.size(), name, new Begin.Members(List.of(members)));
        story.nodes.members.add(member);
        story.nodes.start(member);
        return member;
    }

    private static int voters(SimulatedMember m) {
        return m.core.consensus.configuration().voters().size();
    }
}
