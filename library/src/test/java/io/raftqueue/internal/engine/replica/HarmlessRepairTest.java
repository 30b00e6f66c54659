package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.BacklogCluster.file;
import static io.raftqueue.internal.engine.replica.BacklogCluster.garble;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.internal.engine.log.LogDamage;
import io.raftqueue.internal.engine.log.LogOptions;
import io.raftqueue.internal.engine.log.MissingBodiesException;
import io.raftqueue.internal.engine.log.disk.ReadFaults;
import io.raftqueue.internal.engine.log.disk.ReadFaults.Operation;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a member does about a fault of its disk costs no intact message, and not the space that it needs. A repair also
 * ends when faults overlap, come and go, or are hidden by a cache.
 */
@Tag("deterministic")
class HarmlessRepairTest {
    private static final int SUBSCRIBERS = 40;
    private static final int EVENTS = 12;

    private BacklogCluster cluster;
    private NodeScenario scenario;
    private SimulatedMember member;

    private void start(int voters) {
        cluster = new BacklogCluster(voters);
        scenario = cluster.scenario;
        member = voters == 1 ? scenario.leader() : scenario.followers().get(0);
    }

    private void startFilled(int voters) {
        start(voters);
        cluster.fill();
        restart(member); // so that nothing is cached
    }

    private void restart(SimulatedMember restarted) {
        cluster.nodes.crash(restarted, false);
        cluster.supervise(4);
    }

    private LogDamage.Status damage() {
        return member.core.log.damage().status();
    }

    private void awaitDamage() {
        scenario.within(60, () -> damage().exists() || member.core.log.damage().isSnapshotDamaged());
    }

    private List<String> files(String prefix) {
        return member.disk.list(prefix, "");
    }

    private void assertWhole() {
        cluster.awaitHealthy();
        cluster.assertNoMemberHasStopped();
        cluster.assertLeasesAllConfirmedMessages();
    }

    @ParameterizedTest
    @CsvSource({"1,log-,.seg", "3,log-,.seg", "3,log-,.idx", "3,carried-,.seg", "1,snapshot-,.snap", "1,,"})
    @Tag("gate")
    void aCleanVerificationClearsTheRecordWithoutACopy(int voters, String prefix, String suffix) {
        startFilled(voters);
        List<String> compacted = files("carried-");
        member.disk
                .readFaults()
                .fail(Operation.READ, prefix == null ? ReadFaults.DIRECTORY : file(member, prefix, suffix));
        awaitDamage();
        scenario.advance(3);
        member.disk.readFaults().end();

        assertWhole();
        assertThat(files("carried-")).isEqualTo(compacted);
        assertThat(member.disk.bytes("FORMAT")).asString(ISO_8859_1).isEqualTo("raftqueue-data 1\n");
    }

    @ParameterizedTest
    @CsvSource({"log-,.seg", "log-,.idx", "carried-,.seg", "snapshot-,.snap"})
    @Tag("gate")
    void aFileWithALastingIoErrorIsReplaced(String prefix, String suffix) {
        startFilled(3);
        String failing = file(member, prefix, suffix);
        member.disk.readFaults().fail(Operation.READ, failing);

        scenario.within(60, () -> !member.disk.list().contains(failing));
        assertWhole();
    }

    @Test
    @Tag("gate")
    void aSingleNodeKeepsItsUnreadableSnapshotForAsLongAsItTakes() {
        startFilled(1);
        member.disk.readFaults().fail(Operation.READ, file(member, "snapshot-", ".snap"));
        scenario.advance(120);
        assertThat(damage().bodies()).isPositive();
        member.disk.readFaults().end();

        assertWhole();
    }

    @Test
    @Tag("gate")
    void aSnapshotWithDamagedLocationsAndTheirSegmentStayUntilNothingIsMissing() {
        startFilled(1);
        String snapshot = file(member, "snapshot-", ".snap");
        List<String> segments = files("log-");
        member.disk.flip(snapshot, member.disk.bytes(snapshot).length - 50, 0xFF);
        scenario.within(60, () -> damage().bodies() > 0);
        cluster.sendBallast(3);
        cluster.snapshot();
        restart(member);
        scenario.advance(15);
        assertThat(files("snapshot-")).hasSize(2).contains(snapshot);
        assertThat(files("log-")).containsAll(segments.subList(0, segments.size() - 1)); // the last was empty

        for (int queue = 0; queue < BacklogCluster.QUEUES; queue++) {
            scenario.apply(member, new Command.Purge("q" + queue), 5);
        }
        cluster.awaitHealthy();
        assertThat(files("snapshot-")).hasSize(1);
    }

    @Test
    @Tag("gate")
    void anAbsentCompactedFileReturnsAfterNewOnesWereWritten() {
        startFilled(3);
        for (SimulatedMember each : cluster.nodes.members) {
            each.disk.readFaults().hide(file(each, "carried-", ".seg"));
            restart(each);
        }
        cluster.fill();
        for (SimulatedMember each : cluster.nodes.members) {
            each.disk.readFaults().end();
            restart(each);
        }

        assertWhole();
    }

    @ParameterizedTest
    @CsvSource({"1,1", "1,4", "3,1", "3,4"})
    @Tag("gate")
    void aMemberThatNobodyCanRepairStopsBeforeItTakesAMissingMessage(int voters, int max) {
        start(voters);
        cluster.nodes.members.stream().filter(other -> other != member).forEach(older -> {
            older.formatLevel = 10;
            older.sendsReports = false;
        });
        cluster.nodes.members.forEach(this::restart);
        sendEvents("jobs");
        if (voters == 1) {
            garble(member, "event 6.");
        } else {
            member.disk.flip("log-000000000002.idx", 20, 0xFF);
        }
        restart(member);
        awaitDamage();

        List<CompletableFuture<Result>> takes = new ArrayList<>();
        for (int i = 0; i < EVENTS; i++) {
            takes.add(scenario.submit(member, new Command.Take("jobs", max), 10));
        }
        scenario.within(5, () -> !member.up);
        assertThat(cluster.nodes.stops).singleElement().asString().contains("message 6 ", "log-000000000002");
        assertThat(takes.stream()
                        .filter(CompletableFuture::isDone)
                        .mapToInt(take -> ((Result.Taken) take.join()).count())
                        .sum())
                .isEqualTo(5);
        cluster.supervise(5);
        assertThat(scenario.leader().core.state().stats("jobs").depth()).isEqualTo(EVENTS - 5);
    }

    /** Five fit into a segment. */
    private void sendEvents(String queue) {
        for (int id = 1; id <= EVENTS; id++) {
            var body = new MessageBody(("event " + id + ".".repeat(2_800)).getBytes(ISO_8859_1), "", Map.of(), 0, null);
            scenario.apply(scenario.leader(), new Command.Send(queue, body), 60);
        }
        cluster.snapshot();
    }

    private void startWithTopic() {
        start(3);
        scenario.advance(2);
        var subscribers = IntStream.range(0, SUBSCRIBERS)
                .mapToObj(i -> Subscriptions.subscriber("s" + i, false))
                .toList();
        scenario.apply(member, new Subscribe("events", subscribers, true, 1), 5);
        sendEvents("events");
        scenario.advance(10);
        cluster.nodes.members.forEach(this::restart);
    }

    @Test
    @Tag("gate")
    void aTopicWhoseCopiesDoNotFitDrainsFromItsDamagedFiles() {
        startWithTopic();
        for (SimulatedMember each : cluster.nodes.members) {
            each.disk.capacity(each.disk.used() + (400 << 10));
            garble(each, "event " + (6 + each.slot) + ".");
        }
        scenario.advance(40);
        assertThat(damage().files()).isOne();
        assertThat(member.disk.usableBytes())
                .as("only the damaged event is copied")
                .isGreaterThan(250 << 10);

        for (int i = 0; i < SUBSCRIBERS; i++) {
            var taken = (Result.Taken) scenario.apply(member, new Command.Take("s" + i, EVENTS), 5);
            for (int id = 1; id <= EVENTS; id++) {
                assertThat(member.core.log.body(taken.bodyQueue(), id))
                        .asString(ISO_8859_1)
                        .contains("event " + id + ".");
            }
        }
        assertWhole();
    }

    @Test
    @Tag("gate")
    void damageThatSpreadsInAFileIsRepairedAtOnce() {
        startWithTopic();
        scenario.awaitResult(scenario.send(member, 5 << 20, 30));
        long largeEntry = member.core.log.lastIndex();
        cluster.sendBallast(1);
        member.disk.capacity(member.disk.used() + (400 << 10));
        garble(member, "event 7.");
        scenario.advance(45);
        garble(member, "event 6."); // the only one before the damage, so the survey has not cached it by reading ahead
        assertThat(member.core.log.entry(largeEntry))
                .as("it evicts the others from the cache")
                .isNotNull();
        long uid = member.core.state().stats("s0").uid();
        assertThatThrownBy(() -> member.core.log.body(uid, 6)).isInstanceOf(MissingBodiesException.class);
        assertThat(damage().files()).isOne();

        scenario.apply(member, new Command.Take("s0", EVENTS), 2);
        assertThat(member.core.log.body(uid, 6)).asString(ISO_8859_1).contains("event 6.");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100 << 10})
    @Tag("gate")
    void aRepairWaitsForSpaceInsteadOfUsingTheReserve(int freeBytes) {
        startWithTopic();
        member.disk.capacity(member.disk.used() + freeBytes);
        garble(member, "event 6.");
        awaitDamage();
        for (int step = 0; step < 1_000; step++) {
            scenario.step();
            assertThat(member.disk.list()).contains("reserve");
        }

        member.disk.capacity(1 << 30);
        assertWhole();
    }

    @Test
    void aKeptSnapshotDoesNotKeepItsDamagedSegmentForever() {
        startFilled(1);
        String snapshot = file(member, "snapshot-", ".snap");
        List<String> segments = member.disk.list("log-", ".seg");
        String itsSegment = segments.get(segments.size() - 2); // the last is empty
        member.disk.flip(snapshot, member.disk.bytes(snapshot).length - 50, 0xFF);
        scenario.within(60, () -> damage().bodies() > 0);
        cluster.sendBallast(3);
        cluster.snapshot();
        member.disk.flip(itsSegment, 5_000, 0xFF);
        restart(member);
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
        restart(member);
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
        startFilled(1);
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
        restart(member);
        for (int round = 0; round < 4; round++) {
            cluster.sendToAllQueues(100_000);
        }
        cluster.snapshot();
        restart(member);
        String flaky = member.disk.list("log-", ".seg").stream()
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
