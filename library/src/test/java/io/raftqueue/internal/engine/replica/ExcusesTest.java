package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.ReadFaults;
import io.raftqueue.internal.engine.log.disk.SimulatedDisk;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.engine.net.PeerMessage.SnapshotChunk;
import io.raftqueue.internal.model.command.Command;
import java.lang.reflect.Field;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts states on both sides of a documented limit, and checks that the simulation excuses only the limit. */
@Tag("deterministic")
class ExcusesTest {
    private final SimulatedNodes nodes = new SimulatedNodes(1);
    private NodeOracle oracle;
    private NodeScenario scenario;
    private SimulatedMember a;
    private SimulatedMember b;
    private SimulatedMember c;
    private long sent;

    private void start(int voters) {
        var plan = new NodePlan(
                voters,
                0,
                true,
                false,
                4096,
                false,
                NodePlan.Disks.LARGE,
                false,
                false,
                0,
                0,
                List.of(),
                List.of(),
                true);
        oracle = new NodeOracle(nodes, plan);
        nodes.oracle = oracle;
        nodes.admission = true;
        nodes.logOptions = plan.logOptions();
        nodes.newDisk = () -> new SimulatedDisk().capacity(64 << 20);
        scenario = new NodeScenario(nodes, voters);
        scenario.advance(3);
        a = scenario.leader();
        b = scenario.followers().get(0);
        c = scenario.followers().get(1);
    }

    /** The lost pre-votes stand for any defect that keeps the two intact voters from campaigning. */
    @Test
    void aPausedFormerLeaderWithDamageDoesNotExcuseTheOthers() {
        start(3);
        send(20);
        damageOldestBody(a);
        a.paused = true;
        scenario.awaitLeader();
        send(1);
        nodes.restart(scenario.leader());
        nodes.interceptor = envelope -> raft(envelope.message()) instanceof PreVoteRequest ? null : envelope;

        new QuietPeriod(nodes, new NodeTraffic(nodes)).run(2_000);

        assertStuck();
    }

    /** The lost appends stand for any defect that keeps the leader from committing. Its first entry needs no repair. */
    @Test
    void aDamagedLeaderWhoseFollowerHasTheWholeLogIsNotExcused() {
        start(3);
        send(20);
        nodes.crash(c, true);
        c.retired = true;
        c.stopped = true;
        nodes.crash(b, false);
        scenario.within(10, () -> !a.leads());
        scenario.network = (to, message) -> !message.isBulk() && !(to == a && raft(message) instanceof PreVoteRequest);
        nodes.start(b);
        scenario.within(30, a::leads);
        scenario.advance(5);
        damageOldestBody(a);
        assertThat(a.leads()).isTrue();
        assertThat(b.core.log.lastIndex()).isEqualTo(a.core.log.lastIndex() - 1);

        boolean excused = oracle.custody.leaderNeedsUnappliedCopy(nodes.members);

        scenario.network = (to, message) -> true;
        scenario.within(2, () -> nodes.servingLeader() == a);
        assertThat(excused).isFalse();
    }

    /** If such a leader never stepped down, its follower would deny its vote to the other two. */
    @Test
    void aDamagedLeaderWithoutAMajorityIsNotExcused() {
        start(5);
        SimulatedMember d = scenario.followers().get(2);
        nodes.crash(scenario.followers().get(3), false);
        scenario.network = (to, message) -> to != b || !message.isBulk();
        send(40);
        var unused = a.core.snapshots.take();
        scenario.within(10, () -> a.core.log.snapshotIndex() > b.core.log.lastIndex());
        damageOldestBody(a);
        for (SimulatedMember m : List.of(c, d)) {
            nodes.network.cut(a.slot, m.slot);
            nodes.network.cut(m.slot, a.slot);
        }
        List<SimulatedMember> working = oracle.members.workingVoters(nodes.committed.configuration);
        assertThat(working).containsExactlyInAnyOrder(b, c, d);

        new QuietPeriod(nodes, new NodeTraffic(nodes)).fail("no send succeeds", working, true);

        assertStuck();
    }

    @Test
    void aLastingReadErrorOnTheOnlyReachableCopyIsExcused() {
        start(3);
        nodes.crash(b, false);
        send(40);
        nodes.crash(c, false);
        failReadsOfOldestBody(a);
        nodes.start(b);

        new QuietPeriod(nodes, new NodeTraffic(nodes)).fail("no send succeeds", List.of(a, b), true);

        assertThat(nodes.violations).isEmpty();
        assertThat(nodes.coverage).filteredOn(Excuse.class::isInstance).containsExactly(Excuse.COPIES_UNREACHABLE);
    }

    @Test
    void aLastingReadErrorBesideAReachableCopyIsNotExcused() {
        start(3);
        send(40);
        nodes.crash(c, false);
        failReadsOfOldestBody(a);

        new QuietPeriod(nodes, new NodeTraffic(nodes)).fail("no send succeeds", List.of(a, b), true);

        assertStuck();
    }

    /** The lost chunks stand for any defect that stalls a transfer. The leader can read every body. */
    @Test
    void aLastingErrorOnTheSnapshotAloneIsNotExcused() {
        start(3);
        nodes.crash(b, false);
        send(40);
        var unused = a.core.snapshots.take();
        scenario.advance(5);
        nodes.crash(c, false);
        failLastingly(a, ReadFaults.Operation.SIZE, "snapshot-%012d.snap".formatted(a.core.log.snapshotIndex()));
        nodes.start(b);
        nodes.interceptor = envelope ->
                envelope.message() instanceof SnapshotChunk || raft(envelope.message()) instanceof AppendRequest
                        ? null
                        : envelope;
        var traffic = new NodeTraffic(nodes);

        new QuietPeriod(nodes, traffic).run(2_000);

        assertThat(traffic.servedAt()).isNegative();
        if (nodes.violations.isEmpty()) {
            nodes.interceptor = envelope -> envelope;
            assertThat(traffic.within(40_000, () -> traffic.servedAt() > 0)).isTrue();
        }
        assertThat(nodes.coverage).filteredOn(Excuse.class::isInstance).isEmpty();
    }

    /** No voter lags, so no send needs an old body. */
    @Test
    void readErrorsOnVotersThatHaveTheWholeLogAreNotExcused() {
        start(3);
        send(40);
        nodes.crash(c, false);
        failReadsOfOldestBody(a);
        failReadsOfOldestBody(b);
        var traffic = new NodeTraffic(nodes);
        var period = new QuietPeriod(nodes, traffic);
        period.run(20_000);
        assertThat(nodes.now - traffic.servedAt()).isLessThan(2_000 * SimulatedNodes.MILLI);
        assertThat(nodes.coverage).filteredOn(Excuse.class::isInstance).isEmpty();

        period.fail("no send succeeds", List.of(a, b), true);

        assertStuck();
    }

    @Test
    void anOvertakenPromotionIsExcused() {
        overtakePromotion();
        scenario.advance(30);

        assertThat(nodes.servingLeader()).isNull();
        assertThat(oracle.members.isBlockedByOvertakenPromotion()).isTrue();
    }

    /** Its restart makes the learner forget that its demotion is committed, so it campaigns. */
    @Test
    void aDemotedVoterThatCanWinIsNotExcused() {
        SimulatedMember learner = overtakePromotion();
        nodes.restart(learner);

        boolean excused = oracle.members.isBlockedByOvertakenPromotion();

        scenario.awaitLeader();
        assertThat(excused).isFalse();
    }

    /** The planted error stands for a log that never notices that its disk has space again. */
    @Test
    void aVoterThatWronglyTakesItsDiskForFullIsNotExcused() throws ReflectiveOperationException {
        overtakePromotion();
        nodes.start(b);
        assertThat(oracle.members.isBlockedByOvertakenPromotion()).isFalse();
        Object writer = field(b.core.log, "writer").get(b.core.log);
        field(writer, "diskFullError").set(writer, new DiskFullException("No space left on device"));
        assertThat(oracle.members.works(b)).isTrue();

        assertThat(oracle.members.isBlockedByOvertakenPromotion()).isFalse();
    }

    /** The repeated probe stands for any defect that keeps a transfer open without its file, and so keeps the member awake. */
    @Test
    void anIncomingTransferWithoutAFileIsNotIdle() {
        start(3);
        var probe = new SnapshotChunk(a.core.consensus.term(), 1_000, 1, 0, false, new byte[1]);
        nodes.membersSleep = false;
        nodes.onTick = m -> {
            if (m == b) {
                b.task(() -> b.core.transfers.onChunk(a.incarnation(), probe, b.now()));
            }
        };

        new IdleClusterCheck(nodes, new NodeTraffic(nodes).delivery).run(nodes.members);

        assertThat(b.core.transfers.isActive()).isTrue();
        assertThat(nodes.violations).singleElement().asString().contains("recurring disk writes");
    }

    /** Reaches the state that design-membership.md describes, with a learner that was a voter before. Returns that learner. */
    private SimulatedMember overtakePromotion() {
        start(4);
        SimulatedMember learner = scenario.followers().get(2);
        long term = a.core.consensus.term();
        long demotion = a.core.log.lastIndex() + 1;
        scenario.network = (to, message) -> raft(message) instanceof AppendRequest append
                ? append.prevIndex() + append.entries().size() <= demotion || (append.term() > term && to == learner)
                : true;
        Configuration all = a.core.consensus.configuration();
        a.task(() -> a.core.consensus.changeConfiguration(
                all.with(all.member(learner.incarnation()).asLearner()), false, a.now()));
        scenario.within(10, () -> a.core.consensus.configurationIndex() > demotion);
        scenario.step(50);
        nodes.crash(a, false);
        nodes.interceptor = envelope -> raft(envelope.message()) instanceof PreVoteRequest
                        && !envelope.sender().equals(b.incarnation())
                ? null
                : envelope;
        scenario.within(30, () -> learner.core.log.termAt(learner.core.log.durableIndex()) > term);
        nodes.crash(b, false);
        nodes.interceptor = envelope -> envelope;
        scenario.network = (to, message) -> true;
        nodes.start(a);
        assertThat(nodes.committed.configurationIndex).isEqualTo(demotion);
        return learner;
    }

    private void send(int messages) {
        for (int i = 0; i < messages; i++) {
            scenario.apply(new Command.Send(NodeScenario.QUEUE, nodes.marked(Bodies.numbered(500, ++sent))));
        }
        scenario.advance(1);
    }

    private void damageOldestBody(SimulatedMember m) {
        String file = fileOfOldestBody(m);
        int at = m.disk.markerPositions(file).keySet().iterator().next() - 1;
        assertThat(oracle.custody.tryDamage(m, file, at, 0xFF, () -> true)).isTrue();
    }

    private void failReadsOfOldestBody(SimulatedMember m) {
        failLastingly(m, ReadFaults.Operation.READ, fileOfOldestBody(m));
    }

    private void failLastingly(SimulatedMember m, ReadFaults.Operation operation, String file) {
        m.disk.readFaults().fail(operation, file);
        m.disk.readFaults().onFault(() -> oracle.onReadFault(m));
        oracle.onReadFault(m);
    }

    private static String fileOfOldestBody(SimulatedMember m) {
        return m.disk.names().stream()
                .filter(name ->
                        name.endsWith(".seg") && !m.disk.markerPositions(name).isEmpty())
                .sorted()
                .findFirst()
                .orElseThrow();
    }

    private void assertStuck() {
        assertThat(nodes.coverage).filteredOn(Excuse.class::isInstance).isEmpty();
        assertThat(nodes.violations).singleElement().asString().startsWith(NodeSchedule.STUCK);
    }

    private static @Nullable RaftMessage raft(PeerMessage message) {
        return message instanceof PeerMessage.Consensus consensus
                ? consensus.envelope().message()
                : null;
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
