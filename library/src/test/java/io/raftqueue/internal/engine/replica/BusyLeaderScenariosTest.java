package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Bodies.numbered;
import static io.raftqueue.internal.engine.replica.SimulatedNodes.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.net.PeerMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Batches linger for more commands, and a busy leader piggybacks the commit index on its next entry. Neither may delay
 * a caller for long. Members get no ticks here: they run when input arrives or {@link ReplicaCore#idleNanos} has
 * elapsed. Time is simulated.
 */
@Tag("deterministic")
class BusyLeaderScenariosTest {
    private static final long STEP = MILLI / 10;
    private static final long ONE_WAY = 5 * STEP;

    /** Far less than the heartbeat interval. */
    private static final long SOON = 10 * MILLI;

    private final NodeScenario scenario = new NodeScenario(3, 1 << 20);
    private final SimulatedNodes nodes = scenario.nodes;
    private final SimulatedMember leader = scenario.leader();
    private final SimulatedMember follower = scenario.followers().get(0);
    private final Map<SimulatedMember, Long> sleepsUntil = new HashMap<>();

    /** The number of messages that carried only the commit index. */
    private int commitMessages;

    private int idleWakeups;
    private long sent;

    BusyLeaderScenariosTest() {
        scenario.advance(1);
        // Postpone the next regular heartbeat.
        leader.read(new CompletableFuture<>(), SOON);
        nodes.network.oneWayNanos = ONE_WAY;
        advance(SOON);
        nodes.interceptor = envelope -> {
            if (envelope.message() instanceof PeerMessage.Consensus c
                    && c.envelope().message() instanceof Heartbeat beat
                    && beat.round() == 0) {
                commitMessages++;
            }
            return envelope;
        };
    }

    private void step() {
        nodes.now += STEP;
        nodes.members.stream().filter(m -> m.up).forEach(this::runOnce);
        assertThat(nodes.violations).isEmpty();
    }

    /** Runs one iteration of the Raft thread, without ticks. */
    private void runOnce(SimulatedMember m) {
        for (int from = 0; from < nodes.members.size(); from++) {
            while (nodes.network.pending(from, m.slot)) {
                m.receive(nodes.network.poll(from, m.slot, false));
            }
        }
        m.diskWork();
        if (m.dirty || !m.raftTasks.isEmpty() || nodes.now >= sleepsUntil.getOrDefault(m, 0L)) {
            idleWakeups += m.dirty || !m.raftTasks.isEmpty() ? 0 : 1;
            m.dirty = true;
            m.flush();
            long idle = m.core.idleNanos();
            sleepsUntil.put(m, idle == Long.MAX_VALUE ? idle : nodes.now + idle);
        }
    }

    private void advance(long nanos) {
        for (long i = 0; i < nanos; i += STEP) {
            step();
        }
    }

    /** Waits for the condition and returns the elapsed time. */
    private long awaitSoon(BooleanSupplier condition) {
        long startedAt = nodes.now;
        while (!condition.getAsBoolean()) {
            assertThat(nodes.now - startedAt).as("simulated nanoseconds waited").isLessThan(SOON);
            step();
        }
        return nodes.now - startedAt;
    }

    private CompletableFuture<Result> send(SimulatedMember at) {
        return scenario.submit(at, new Command.Send(NodeScenario.QUEUE, numbered(Long.BYTES, ++sent)), 10);
    }

    /** Sends messages sequentially from one caller on the leader. Returns after the last response. */
    private void sendSequentially(int messages) {
        for (int i = 0; i < messages; i++) {
            awaitSoon(send(leader)::isDone);
        }
    }

    private boolean isCaughtUp(SimulatedMember m) {
        return m.core.appliedIndex() == leader.core.log.lastIndex();
    }

    private void makeLeaderBusy() {
        sendSequentially(3);
        assertThat(leader.core.session.busyNanos(leader.now())).isPositive();
    }

    @Test
    void busyLeaderPiggybacksCommitIndex() {
        makeLeaderBusy();
        commitMessages = 0;
        sendSequentially(20);
        assertThat(commitMessages).isZero();
        assertThat(follower.core.appliedIndex()).isEqualTo(leader.core.appliedIndex() - 1);
    }

    @Test
    void commitIndexIsSentOnceWhenNoEntryFollows() {
        makeLeaderBusy();
        commitMessages = 0;
        idleWakeups = 0;
        awaitSoon(() -> nodes.members.stream().allMatch(this::isCaughtUp));
        advance(SOON);
        assertThat(commitMessages).isEqualTo(2);
        assertThat(idleWakeups).isEqualTo(1);
        assertThat(sleepsUntil.values()).containsOnly(Long.MAX_VALUE);
    }

    @Test
    void commitAfterPauseIsSentImmediately() {
        makeLeaderBusy();
        advance(SOON);
        sendSequentially(1);
        assertThat(awaitSoon(() -> isCaughtUp(follower))).isLessThanOrEqualTo(ONE_WAY);
    }

    /** The leader's own entry commits together with the follower's, and no other entry follows. */
    @Test
    void busyLeaderDoesNotDelayFollowerWrites() {
        long baseline = awaitSoon(send(follower)::isDone);
        assertThat(follower.status().latencies().get("commit").seconds()).isEqualTo(baseline / 1e9);
        makeLeaderBusy();
        CompletableFuture<Result> call = send(follower);
        advance(ONE_WAY);
        var unused = send(leader);
        assertThat(ONE_WAY + awaitSoon(call::isDone)).isLessThanOrEqualTo(baseline);
    }

    @Test
    void busyLeaderDoesNotDelayFollowerReads() {
        long baseline = awaitSoon(follower.read(SOON)::isDone);
        makeLeaderBusy();
        assertThat(awaitSoon(follower.read(SOON)::isDone)).isLessThanOrEqualTo(baseline);
        assertThat(isCaughtUp(follower)).isTrue();
    }

    @Test
    void membershipCommitIsSentImmediately() {
        makeLeaderBusy();
        var unused = send(leader);
        step();
        Configuration before = leader.core.consensus.configuration();
        List<Member> remaining = new ArrayList<>(before.members());
        remaining.remove(before.member(scenario.followers().get(1).incarnation()));
        leader.raftTasks.add(() -> leader.core.consensus.changeConfiguration(
                new Configuration(before.clusterId(), remaining), true, leader.now()));
        step();
        awaitSoon(leader.core.consensus::configurationCommitted);
        assertThat(leader.core.session.busyNanos(leader.now())).isPositive();
        assertThat(awaitSoon(follower.core.consensus::configurationCommitted)).isLessThanOrEqualTo(ONE_WAY);
    }

    /** Without the old leader, the successor has no majority here and would never learn the commit index. */
    @Test
    void leadershipTransferFlushesCommitIndex() {
        nodes.crash(scenario.followers().get(1), false);
        makeLeaderBusy();
        long acknowledgedIndex = leader.core.appliedIndex();
        leader.raftTasks.add(() -> leader.core.consensus.transferLeadership(follower.incarnation(), leader.now()));
        step();
        awaitSoon(() -> !leader.leads());
        leader.crash(false);
        advance(SOON);
        assertThat(follower.core.appliedIndex()).isEqualTo(acknowledgedIndex);
    }

    /**
     * They wait until the new leader has applied its first entry. With one member down, nothing else wakes the leader.
     */
    @Test
    void earlyBatchesToNewLeaderCompletePromptly() {
        nodes.crash(scenario.followers().get(1), false);
        leader.raftTasks.add(() -> leader.core.consensus.transferLeadership(follower.incarnation(), leader.now()));
        awaitSoon(follower::leads);
        assertThat(follower.core.ready()).isFalse();
        awaitSoon(send(follower)::isDone);
    }

    @Test
    void singleCallerAfterBurstLingersOnce() {
        long baseline = awaitSoon(send(follower)::isDone);
        advance(SOON);
        var burst = Stream.generate(() -> send(follower)).limit(16).toList();
        awaitSoon(() -> burst.stream().allMatch(CompletableFuture::isDone));
        CompletableFuture<Result> single = send(follower);
        assertThat(follower.core.awaitedCommands()).as("the rest of the burst").isEqualTo(15);
        assertThat(awaitSoon(single::isDone)).isBetween(baseline + MILLI, baseline + 2 * MILLI);
        assertThat(awaitSoon(send(follower)::isDone)).isEqualTo(baseline);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void randomBurstsHaveBoundedLatency(int seed) {
        record PendingCall(CompletableFuture<Result> result, SimulatedMember at, long since) {}
        var random = new SplittableRandom(seed);
        List<PendingCall> open = new ArrayList<>();
        for (int steps = 0; steps < 600 || !open.isEmpty(); steps++) {
            List<SimulatedMember> callers = new ArrayList<>();
            if (steps < 600 && random.nextInt(30) == 0) {
                SimulatedMember at = random.nextBoolean() ? leader : nodes.members.get(random.nextInt(3));
                callers.addAll(Collections.nCopies(1 << random.nextInt(6), at));
            }
            for (PendingCall call : List.copyOf(open)) {
                assertThat(nodes.now - call.since()).isLessThan(SOON);
                if (call.result().isDone()) {
                    assertThat(call.result().join()).isInstanceOf(Result.Sent.class);
                    open.remove(call);
                    if (random.nextInt(3) > 0) {
                        callers.add(call.at());
                    }
                }
            }
            callers.forEach(at -> open.add(new PendingCall(send(at), at, nodes.now)));
            step();
        }
        awaitSoon(() -> nodes.members.stream().allMatch(this::isCaughtUp));
        awaitSoon(() -> sleepsUntil.values().stream().allMatch(until -> until == Long.MAX_VALUE));
    }
}
