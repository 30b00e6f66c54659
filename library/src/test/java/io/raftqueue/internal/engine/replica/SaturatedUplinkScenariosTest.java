package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.model.command.Command;
import java.util.LongSummaryStatistics;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transfer shares the leader's uplink with the live traffic. */
@Tag("slow")
class SaturatedUplinkScenariosTest {
    private static final int BYTES = 800_000;
    private static final int WATERMARK = 64 << 20;
    private static final Command SMALL_SEND = new Command.Send("other", Bodies.zeros(100));

    private NodeScenario scenario;
    private SimulatedMember leader;
    private SimulatedMember remote;
    private SimulatedMember other;

    /** Entries wait behind the chunks for over 3 s, which must not make the healthy voters count as failed. */
    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void transferThatDelaysHealthyVotersIsThrottled(int voters) {
        beginTransfer(voters, 500_000);
        scenario.advance(11); // without sends, the window stays fully open

        assertThat(meanMillis(SMALL_SEND, 40)).isLessThan(6_000); // a full window takes 8.4 s
    }

    /** That voter still stores the takes that drain its disk, so their commits do not need the receiver. */
    @Test
    void transferIsThrottledBesideAVoterBelowTheWatermark() {
        beginTransfer(3, 5_000_000);
        other.disk.fillAllBut(WATERMARK / 2);
        assertThat(other.core.log.disk().belowWatermark()).isTrue();

        double millis = meanMillis(new Command.Take("other", 1), 8);

        assertThat(hasCaughtUp()).isFalse();
        assertThat(millis).isLessThan(280); // a full window takes 840 ms
    }

    @Test
    void leaderOfFiveSurvivesAnUnthrottledTransfer() {
        beginTransfer(5, 2_000_000);
        meanMillis(SMALL_SEND, 3);
        long term = leader.core.consensus.term();
        scenario.followers().subList(1, 3).forEach(scenario.nodes::kill);

        var sent = scenario.submit(leader, SMALL_SEND, 600);

        scenario.within(45, sent::isDone); // the link needs 32 s for the snapshot
        assertThat(sent).isNotCompletedExceptionally();
        assertThat(leader.core.consensus.term()).isEqualTo(term);
    }

    /** The delay of the commit that waited for the voter must not become the usual delay. */
    @Test
    void throttlingResumesWhenTheOtherVoterReturns() {
        beginTransfer(3, 5_000_000);
        scenario.advance(1);
        scenario.nodes.isolate(other);
        var delayed = scenario.submit(leader, SMALL_SEND, 600);
        scenario.advance(4);
        scenario.nodes.network.heal();
        scenario.awaitResult(delayed);

        var millis = new LongSummaryStatistics();
        while (!hasCaughtUp()) {
            long start = scenario.nodes.now;
            var unused = scenario.submit(leader, SMALL_SEND, 600)
                    .thenRun(() -> millis.accept((scenario.nodes.now - start) / SimulatedNodes.MILLI));
            scenario.step(10);
        }

        assertThat(millis.getCount()).isPositive();
        assertThat(millis.getAverage()).isLessThan(200); // about 90 ms without the interruption
    }

    /** Repeats the command for that many seconds, one call at a time. */
    private double meanMillis(Command command, int seconds) {
        var millis = new LongSummaryStatistics();
        long end = scenario.nodes.now + seconds * 1_000L * SimulatedNodes.MILLI;
        while (scenario.nodes.now < end) {
            long start = scenario.nodes.now;
            scenario.apply(leader, command, 600);
            millis.accept((scenario.nodes.now - start) / SimulatedNodes.MILLI);
        }
        return millis.getAverage();
    }

    private void beginTransfer(int voters, int bytesPerSecond) {
        var nodes = new SimulatedNodes(1);
        nodes.logOptions = nodes.logOptions.withRetainedBytes(1 << 20).withWatermark(WATERMARK, 0.5);
        nodes.newDisk = () -> new SimulatedDisk().capacity(1 << 30);
        scenario = new NodeScenario(nodes, voters);
        leader = scenario.leader();
        remote = scenario.followers().get(0);
        other = scenario.followers().get(1);
        long held = remote.core.log.lastIndex();
        scenario.nodes.crash(remote, false);
        scenario.sendInTurn(leader, 3, BYTES, 60);
        scenario.apply(leader, new Command.Take(NodeScenario.QUEUE, 3), 60);
        scenario.sendInTurn(leader, 80, BYTES, 60);
        scenario.compact(leader, held);
        scenario.nodes.network.bytesPerSecond = bytesPerSecond;
        scenario.nodes.network.oneWayNanos = 10 * SimulatedNodes.MILLI;
        for (int i = 0; i < 40; i++) {
            scenario.apply(leader, SMALL_SEND, 600);
        }
        remote.start();
        var begun = new AtomicBoolean();
        scenario.network = (to, message) -> {
            begun.compareAndSet(false, message instanceof SnapshotChunk);
            return true;
        };
        scenario.within(20, begun::get);
    }

    private boolean hasCaughtUp() {
        return remote.core.state().appliedIndex() >= leader.core.log.snapshotIndex();
    }
}
