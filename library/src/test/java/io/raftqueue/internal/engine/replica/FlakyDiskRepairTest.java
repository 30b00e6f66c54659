package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.BacklogCluster.file;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.disk.ReadFaults;
import io.raftqueue.internal.engine.log.disk.ReadFaults.Operation;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A repair also ends when faults overlap, come and go, or are hidden by a cache. */
@Tag("deterministic")
class FlakyDiskRepairTest {
    private BacklogCluster cluster;
    private NodeScenario scenario;
    private SimulatedMember member;

    private void start(int voters) {
        cluster = new BacklogCluster(voters);
        scenario = cluster.scenario;
        member = voters == 1 ? scenario.leader() : scenario.followers().get(0);
    }

    private void restart() {
        cluster.nodes.crash(member, false);
        cluster.supervise(4);
    }

    private LogDamage.Status damage() {
        return member.core.log.damage().status();
    }

    private List<String> segments() {
        return member.disk.list("log-", ".seg");
    }

    private void assertWhole() {
        cluster.awaitHealthy();
        assertThat(cluster.nodes.stops).isEmpty();
        cluster.assertLeasesAllConfirmedMessages();
    }

    @Test
    void aKeptSnapshotDoesNotKeepItsDamagedSegmentForever() {
        start(1);
        cluster.fill();
        restart();
        String snapshot = file(member, "snapshot-", ".snap");
        String itsSegment = segments().get(segments().size() - 2); // the last is empty
        member.disk.flip(snapshot, member.disk.bytes(snapshot).length - 50, 0xFF);
        scenario.within(60, () -> damage().bodies() > 0);
        cluster.sendBallast(3);
        cluster.snapshot();
        member.disk.flip(itsSegment, 5_000, 0xFF);
        restart();
        scenario.within(60, () -> damage().files() > 0);

        for (int queue = 0; queue < BacklogCluster.QUEUES; queue++) {
            scenario.apply(member, new Command.Purge("q" + queue), 5);
        }
        cluster.awaitHealthy();
        assertThat(member.disk.list()).doesNotContain(snapshot, itsSegment);
    }

    @Test
    void anUnreadableSnapshotIsReplacedAlthoughItsLocationsAreCached() {
        start(3);
        cluster.sendToAllQueues(10);
        cluster.sendToAllQueues(10);
        cluster.snapshot();
        // The cache can hold the table, but is too small to pin it.
        cluster.nodes.logOptions = new LogOptions(16 << 10, 4 << 10, 1_400, 0, 0, 0, true);
        restart();
        var taken = (Result.Taken) scenario.apply(member, new Command.Take("q0", 1), 5);
        assertThat(member.core.log.body(taken.bodyQueue(), 1)).isNotNull();
        String snapshot = file(member, "snapshot-", ".snap");
        member.disk.readFaults().fail(Operation.READ, snapshot);
        scenario.within(60, () -> damage().bodies() > 0);
        assertThat(member.core.log.body(taken.bodyQueue(), 2))
                .as("a body whose location is cached")
                .isNotNull();

        cluster.awaitHealthy();
        assertThat(cluster.nodes.stops).isEmpty();
        assertThat(member.disk.list()).doesNotContain(snapshot);
        assertThat(member.core.log.body(taken.bodyQueue(), 2)).isNotNull();
    }

    @Test
    void aSingleNodeDoesNotStopForAMessageThatIsReadableAgain() {
        start(1);
        cluster.fill();
        restart();
        member.disk.readFaults().fail(Operation.READ, file(member, "carried-", ".seg"));
        scenario.within(60, () -> !damage().unreadable().isEmpty());
        member.disk.readFaults().end();

        var take = scenario.submit(member, new Command.Take("q0", 1), 5);
        scenario.advance(1);
        assertThat(cluster.nodes.stops).isEmpty();
        assertThat(((Result.Taken) scenario.awaitResult(take)).count()).isOne();
    }

    @Test
    @Tag("gate")
    void aFileWhoseReadsFailAtRandomIsReplacedPromptly() {
        start(3);
        cluster.nodes.logOptions = cluster.nodes.logOptions.withSegmentBytes(8 << 20);
        restart();
        for (int round = 0; round < 4; round++) {
            cluster.sendToAllQueues(100_000);
        }
        cluster.snapshot();
        restart();
        String flaky = segments().stream()
                .filter(name -> member.disk.bytes(name).length == 8 << 20)
                .findFirst()
                .orElseThrow();
        var random = new SplittableRandom(1);
        ReadFaults faults = member.disk.readFaults();
        faults.observe((operation, name) -> faults.fail(random.nextInt(100) < 50 ? Operation.READ : null, flaky));
        scenario.within(60, () -> damage().exists());

        scenario.within(20, () -> damage().queues().isEmpty());
        assertWhole();
    }
}
