package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.sendCopies;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.SendingCommand;
import io.raftqueue.internal.model.command.Setting;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages that wait for a consumer or for a distant deadline do not keep a member awake. */
@Tag("deterministic")
class IdleBacklogTest {
    private static final long HOUR = 3_600_000;
    private static final long FSYNC_MILLIS = 300;

    private NodeScenario scenario;

    private void fill(String queue, Map<Setting, Long> settings) {
        scenario.apply(new Command.Configure(queue, settings));
        var message = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), -1, -1);
        scenario.apply(sendCopies(queue, 100, message));
    }

    /** A busy member ticks 100 times a second. */
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void memberSleepsWithWaitingMessagesOfEveryKind(int voters) {
        scenario = new NodeScenario(voters);
        scenario.advance(2);
        fill("delayed", Map.of(Setting.DELAY, HOUR));
        fill("expiring", Map.of(Setting.TIME_TO_LIVE, HOUR));
        fill("paused", Map.of(Setting.PAUSED, 1L));
        fill("limited", Map.of(Setting.RATE_MESSAGES, 1L, Setting.RATE_PERIOD, HOUR));
        scenario.apply(new Command.Take("limited", 1));
        fill("leased", Map.of(Setting.MAX_DELIVERIES, 1L));
        scenario.apply(new DeliveryCommand.Lease("leased", 10, 0, HOUR, 7));
        scenario.apply(new DeliveryCommand.Lease("leased", 10, 0, 1_000, 8)); // these become dead letters
        scenario.advance(5);
        scenario.nodes.members.forEach(member -> member.ticks = 0);

        scenario.advance(4);

        assertThat(scenario.nodes.members)
                .allSatisfy(member -> assertThat(member.ticks).as(member.name).isLessThanOrEqualTo(4L * 15));
    }

    /** The pause after a rewrite is as long as the rewrite, which on a slow disk is longer than any activity is recent. */
    @Test
    @Tag("gate")
    void soleMemberRewritesPinningBodiesHalfOfTheTime() {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = nodes.logOptions.withSegmentBytes(2 << 20);
        scenario = new NodeScenario(nodes, 1);
        scenario.advance(2);
        SimulatedMember node = scenario.leader();
        var old = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), HOUR, -1);
        scenario.apply(sendCopies(NodeScenario.QUEUE, 2_500, old));
        scenario.sendInTurn(node, 3, 1 << 20, 30);
        scenario.apply(new Command.Take(NodeScenario.QUEUE, 3));
        node.disk.fsyncLatency(() -> FSYNC_MILLIS * SimulatedNodes.MILLI);
        awaitRewrite(node);

        assertThat(awaitRewrite(node)).isLessThanOrEqualTo(2 * FSYNC_MILLIS + 50);

        scenario.advance(3);
        node.ticks = 0;
        scenario.advance(2);
        assertThat(node.ticks).as("ticks after the last rewrite").isLessThanOrEqualTo(2L * 15);
    }

    /** Returns the milliseconds until the next entry. */
    private long awaitRewrite(SimulatedMember node) {
        long start = scenario.nodes.now;
        long index = node.core.log.lastIndex();
        scenario.within(10, () -> node.core.log.lastIndex() > index);
        return (scenario.nodes.now - start) / SimulatedNodes.MILLI;
    }
}
