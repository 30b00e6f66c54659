package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.replica.status.ClockSkewMonitor;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** node01 timestamps messages with its clock, and node02 compares the timestamps with its own. */
@Tag("deterministic")
class ClockSkewMonitorTest {
    private static final long WALL_MILLIS = 1_700_000_000_000L;

    @AutoClose
    private final LoggedLines lines = new LoggedLines(ClockSkewMonitor.class);

    private final IsolatedCore node = new IsolatedCore();
    private final ReplicaCore core = node.start(new Begin.Join("app1:3001"));
    private long index = 2;

    ClockSkewMonitorTest() {
        node.receiveCommitted(core, IsolatedCore.configuration(1, false), IsolatedCore.voters(2));
    }

    private long millis() {
        return node.now / IsolatedCore.MILLI;
    }

    /** Delivers one message per second, each delayed by waiting for the leader and then in the leader's log. */
    private void sends(int seconds, long aheadMillis, long waitMillis, long lateMillis) {
        for (int i = 0; i < seconds; i++) {
            node.advance(core, 1_000);
            long sentAt = WALL_MILLIS + millis() + aheadMillis - waitMillis - lateMillis;
            var body = new MessageBody(new byte[1], "text/plain", Map.of(), sentAt, null);
            var batch = new CommandBatch(1, IsolatedCore.LEADER, 1, index - 1, List.of(new Command.Send("q", body)));
            var entry = new Entry(index + 1, 1, false, millis(), CommandCodec.encode(batch));
            node.receiveFromLeader(
                    core, new AppendRequest(1, index, 1, index + 1, millis() + lateMillis, List.of(entry)));
            index++;
            core.clocks.check(node.status(core), WALL_MILLIS + millis(), node.now);
        }
        assertThat(core.state().appliedIndex()).isEqualTo(index);
    }

    @Test
    void skewAndCorrectionAreEachLoggedOnce() {
        sends(30, 0, 3, 0);
        assertThat(lines.drain()).isEmpty();
        sends(60, 12_500, 3, 0);
        assertThat(lines.drain())
                .singleElement()
                .asString()
                .startsWith("WARN the clock of node01 is 12 s ahead of that of node02: correct the one that is wrong");
        sends(60, 0, 3, 0);
        assertThat(lines.drain()).containsExactly("INFO the clocks of node01 and node02 agree again");
        sends(60, -12_500, 3, 0);
        assertThat(lines.drain())
                .singleElement()
                .asString()
                .contains("the clock of node01 is 12 s behind that of node02");
    }

    /** Such delays occur after an election and on a node that is catching up. */
    @Test
    void delayedMessagesAreNotSkew() {
        sends(30, 0, 3, 0);
        sends(8, 0, 9_000, 0);
        sends(30, 0, 3, 0);
        sends(60, 0, 3, 3_600_000);
        assertThat(lines.drain()).isEmpty();
    }

    /** The monotonic clock stops while a machine sleeps, and the other members sent nothing around that time. */
    @Test
    void machineSleepIsNotSkew() {
        sends(30, 0, 3, 0);
        long slept = 3_600_000;
        for (int second = 0; second < 60; second++) {
            node.advance(core, 1_000);
            core.clocks.check(node.status(core), WALL_MILLIS + millis() + slept, node.now);
        }
        assertThat(lines.drain()).isEmpty();
    }

    /**
     * The local clock is set while no messages arrive. Only the peer's next messages show whether it is now correct.
     */
    @Test
    void agreementIsLoggedOnlyAfterNewSamples() {
        var clocks = new ClockSkewMonitor();
        for (int second = 0; second < 180; second++) {
            node.advance(core, 1_000);
            if (second < 60 || second > 120) {
                clocks.recordSendTime("node01", WALL_MILLIS + millis(), node.now);
            }
            clocks.check(node.status(core), WALL_MILLIS + millis() + (second < 90 ? 60_000 : 0), node.now);
            if (second == 60) {
                assertThat(lines.drain()).singleElement().asString().contains("node01 is 60 s behind that of node02");
            } else if (second == 120) {
                assertThat(lines.drain()).isEmpty();
            }
        }
        assertThat(lines.drain()).containsExactly("INFO the clocks of node01 and node02 agree again");
    }

    /** The node samples its peers one after the other, so at first it only knows that two clocks differ. */
    @Test
    void nodeDetectsItsOwnSkew() {
        node.receiveCommitted(core, IsolatedCore.threeVoters(3));
        var clocks = new ClockSkewMonitor();
        for (int second = 0; second < 60; second++) {
            node.advance(core, 1_000);
            clocks.recordSendTime("node01", WALL_MILLIS + millis(), node.now);
            if (second > 30) {
                clocks.recordSendTime("node03", WALL_MILLIS + millis(), node.now);
            }
            clocks.check(node.status(core), WALL_MILLIS + millis() + 60_000, node.now);
        }
        assertThat(lines.drain())
                .hasSize(2)
                .satisfies(logged -> assertThat(logged.get(0)).contains("node01 is 60 s behind that of node02"))
                .satisfies(logged ->
                        assertThat(logged.get(1)).contains("node02 is 60 s ahead of that of node01 and node03"));
    }
}
