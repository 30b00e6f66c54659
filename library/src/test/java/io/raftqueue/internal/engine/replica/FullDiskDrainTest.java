package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("deterministic")
class FullDiskDrainTest {
    private final NodePlan plan = new NodePlan(
            3, 0, true, false, 512 << 10, true, NodePlan.Disks.MIXED, false, false, 0, 0, List.of(), List.of(), false);
    private final SimulatedNodes nodes = new SimulatedNodes(1);
    private final NodeOracle oracle = new NodeOracle(nodes, plan);
    private NodeScenario scenario;
    private SimulatedMember follower;

    private void start() {
        nodes.logOptions = plan.logOptions();
        nodes.newDisk = () -> new SimulatedDisk().capacity(64 << 20);
        nodes.interceptor = envelope -> {
            oracle.members.onSend(envelope.message());
            return envelope;
        };
        scenario = new NodeScenario(nodes, 3);
        scenario.advance(3);
        follower = scenario.followers().get(0);
    }

    /** The lost appends stand for any defect that stops a follower. The larger space suffices even for a new segment. */
    @ParameterizedTest
    @ValueSource(ints = {400 << 10, 1600 << 10})
    void aFollowerWhoseNextEntryFitsIsNotExcused(int freeBytes) {
        start();
        follower.disk.fillAllBut(freeBytes);
        scenario.network = (to, message) -> to != follower || !message.isBulk();
        scenario.sendInTurn(scenario.leader(), 1, 100_000, 10);
        long next = oracle.members.nextEntryBytes(follower);
        assertThat(next).isGreaterThan(100_000);
        assertThat(follower.core.log.hasSpaceFor(next)).isTrue();

        assertThat(isExcused()).isFalse();
    }

    @Test
    void aFollowerWithSpaceForTheUncommittedEntriesIsNotExcused() {
        start();
        follower.disk.fillAllBut(1600 << 10);
        scenario.network = (to, message) -> !message.isBulk();
        var unused = scenario.send(scenario.leader(), 100_000, 10);
        scenario.step();
        long uncommitted = oracle.members.uncommittedBytes();
        assertThat(uncommitted).isGreaterThan(100_000);
        assertThat(follower.core.log.hasSpaceFor(uncommitted)).isTrue();

        assertThat(isExcused()).isFalse();
    }

    private boolean isExcused() {
        nodes.oracle = oracle;
        return new FullDiskDrain(nodes, new NodeTraffic(nodes)).lacksSpaceForEntry(follower);
    }
}
