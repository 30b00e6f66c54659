package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Result;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Messages that arrive while a member is stalled must not distort the wall clock of the cluster. */
class StallScenariosTest {
    private static boolean isResponse(PeerMessage message) {
        return message instanceof PeerMessage.Consensus c
                && (c.envelope().message() instanceof RaftMessage.AppendResponse
                        || c.envelope().message() instanceof RaftMessage.HeartbeatResponse);
    }

    /** A single voter remains leader after a stall. Forwarded commands must then follow the new no-op, like its own. */
    @Test
    @Tag("deterministic")
    void messageFromLearnerGetsFullTtl() {
        NodeScenario scenario = new NodeScenario(1);
        SimulatedMember leader = scenario.leader();
        scenario.advance(1);
        SimulatedMember learner = scenario.nodes.join();
        scenario.network =
                (to, message) -> !(isResponse(message) && learner.core.session.canSend()); // prevents promotion
        scenario.within(30, learner.core.session::canSend);
        assertThat(leader.core.consensus.configuration().voters()).hasSize(1);
        leader.paused = true;
        scenario.advance(60);
        CompletableFuture<Result> sent = scenario.submit(learner, timedSend(NodeScenario.QUEUE, -1, 30_000), 30);
        scenario.step();
        leader.paused = false;
        while (scenario.nodes.network.pending(
                learner.slot, leader.slot)) { // as on the Raft thread: tasks first, then the tick
            PeerMessage.Envelope queued = scenario.nodes.network.poll(learner.slot, leader.slot, false);
            if (!isResponse(queued.message())) {
                leader.receive(queued);
            }
        }
        leader.tick();
        scenario.network = (to, message) -> true;
        assertThat(scenario.awaitResult(sent)).isInstanceOf(Result.SentEach.class);

        assertThat(scenario.take(NodeScenario.QUEUE, 1)).isEqualTo(1);
    }

    /** The no-op that adds the stall to the wall clock must wait for disk space. The stall is no clock step meanwhile. */
    @Test
    @Tag("deterministic")
    void delayElapsesDuringStallOnFullDisk() {
        NodeScenario scenario = new NodeScenario(1);
        SimulatedMember node = scenario.leader();
        scenario.apply(node, timedSend("delayed", 600_000, -1), 30);
        node.disk.capacity(0);
        for (int sent = 0; node.core.log.hasSpaceFor(InternalEntryCodec.noOp().length); sent++) {
            assertThat(sent).as("sends until the disk is full").isLessThan(20_000);
            var unused = scenario.send(node, 200, 1);
            scenario.step();
        }
        scenario.nodes.now += 600_000 * SimulatedNodes.MILLI;
        scenario.advance(2);
        node.disk.capacity(Long.MAX_VALUE / 4);
        scenario.advance(2);

        assertThat(scenario.take("delayed", 1)).isEqualTo(1);
    }

    /** Machines are not paused at the same instant, so the followers find a stale heartbeat when they resume. */
    @Test
    void delayElapsesDuringStaggeredPause() {
        NodeScenario scenario = new NodeScenario(3);
        scenario.apply(timedSend(NodeScenario.QUEUE, 30_000, -1));
        scenario.advance(1);
        scenario.followers().forEach(m -> m.paused = true);
        scenario.step(25);
        scenario.nodes.members.forEach(m -> m.paused = true);
        scenario.advance(60);
        scenario.nodes.members.forEach(m -> m.paused = false);
        scenario.nodes.members.forEach(
                m -> { // as on the Raft thread, queued messages are processed before the tick
                    for (int from = 0; from < 3; from++) {
                        while (scenario.nodes.network.pending(from, m.slot)) {
                            m.receive(scenario.nodes.network.poll(from, m.slot, false));
                        }
                    }
                });
        scenario.advance(5);
        scenario.awaitLeader();

        assertThat(scenario.take(NodeScenario.QUEUE, 1))
                .as("a delay of 30 s, after 66 s")
                .isEqualTo(1);
    }
}
