package io.raftqueue.internal.replica;

import static io.raftqueue.internal.replica.SimulatedNodes.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.net.PeerMessage;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.MessageBody;
import io.raftqueue.internal.queue.Result;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Batches linger for more commands, and a busy leader piggybacks the commit index on its next entry. Neither may delay
 * a caller for long. Members get no ticks here: they run when input arrives or {@link ReplicaCore#idleNanos} has
 * elapsed. Time is simulated.
 */
class BusyLeaderStoriesTest {
    private static final long STEP = MILLI / 10;
    private static final long ONE_WAY = 5 * STEP;

    /** Far less than the heartbeat interval. */
    private static final long SOON = 10 * MILLI;

    private final NodeStory story = new NodeStory(3, 1 << 20);
    private final SimulatedNodes nodes = story.nodes;
    private final SimulatedMember leader = story.leader();
    private final SimulatedMember follower = story.followers().get(0);
    private final Map<SimulatedMember, Long> sleepsUntil = new HashMap<>();

    /** The number of messages that carried only the commit index. */
    private int commitMessages;

    private int wakesForNothing;
    private long sent;

    BusyLeaderStoriesTest() {
        story.passes(1);
        // Postpone the next regular heartbeat.
        leader.read(new CompletableFuture<>(), SOON);
        nodes.network.oneWayNanos = ONE_WAY;
        passes(SOON);
        nodes.carries = envelope -> {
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
        nodes.members.stream().filter(m -> m.up).forEach(this::turn);
        assertThat(nodes.verdicts).isEmpty();
    }

    /** Runs one iteration of the Raft thread, without ticks. */
    private void turn(SimulatedMember m) {
        for (int from = 0; from < nodes.members.size(); from++) {
            while (nodes.network.pending(from, m.slot)) {
                m.receive(nodes.network.poll(from, m.slot, false));
            }
        }
        m.diskWork();
        if (m.dirty || !m.raftTasks.isEmpty() || nodes.now >= sleepsUntil.getOrDefault(m, 0L)) {
            wakesForNothing += m.dirty || !m.raftTasks.isEmpty() ? 0 : 1;
            m.dirty = true;
            m.flush();
            long idle = m.core.idleNanos();
            sleepsUntil.put(m, idle == Long.MAX_VALUE ? idle : nodes.now + idle);
        }
    }

    private void passes(long nanos) {
        for (long i = 0; i < nanos; i += STEP) {
            step();
        }
    }

    /** Waits for the condition and returns the elapsed time. */
    private long soon(BooleanSupplier condition) {
        long begun = nodes.now;
        while (!condition.getAsBoolean()) {
            assertThat(nodes.now - begun).as("simulated nanoseconds waited").isLessThan(SOON);
            step();
        }
        return nodes.now - begun;
    }

    private CompletableFuture<Result> send(SimulatedMember at) {
        byte[] number =
                ByteBuffer.allocate(Long.BYTES).putLong(++sent).array(); // identifies the message for the checkers
        var body = new MessageBody(number, "application/octet-stream", Map.of(), 0, null);
        return story.submit(at, new Command.Send(NodeStory.QUEUE, body), 10);
    }

    /** Sends messages sequentially from one caller on the leader. Returns after the last response. */
    private void sendsInARow(int messages) {
        for (int i = 0; i < messages; i++) {
            soon(send(leader)::isDone);
        }
    }

    private boolean knowsAll(SimulatedMember m) {
        return m.core.appliedIndex() == leader.core.log.lastIndex();
    }

    private void isBusy() {
        sendsInARow(3);
        assertThat(leader.core.session.busyNanos(leader.now())).isPositive();
    }

    @Test
    void theNextEntryOfABusyLeaderTellsWhatIsCommitted() {
        isBusy();
        commitMessages = 0;
        sendsInARow(20);
        assertThat(commitMessages).isZero();
        assertThat(follower.core.appliedIndex()).isEqualTo(leader.core.appliedIndex() - 1);
    }

    @Test
    void whenNoEntryFollowsEachFollowerIsToldOnceAndThenAllSleep() {
        isBusy();
        commitMessages = 0;
        wakesForNothing = 0;
        soon(() -> nodes.members.stream().allMatch(this::knowsAll));
        passes(SOON);
        assertThat(commitMessages).isEqualTo(2);
        assertThat(wakesForNothing).isEqualTo(1);
        assertThat(sleepsUntil.values()).containsOnly(Long.MAX_VALUE);
    }

    @Test
    void aSendAfterAPauseIsToldAtOnce() {
        isBusy();
        passes(SOON);
        sendsInARow(1);
        assertThat(soon(() -> knowsAll(follower))).isLessThanOrEqualTo(ONE_WAY);
    }

    /** The leader's own entry commits together with the follower's, and no other entry follows. */
    @Test
    void aCallerOnAFollowerIsAnsweredAsFastAsByAnIdleLeader() {
        long usual = soon(send(follower)::isDone);
        isBusy();
        CompletableFuture<Result> call = send(follower);
        passes(ONE_WAY);
        var unused = send(leader);
        assertThat(ONE_WAY + soon(call::isDone)).isLessThanOrEqualTo(usual);
    }

    @Test
    void aReadOnAFollowerSeesTheLastAnswerAsFastAsWithAnIdleLeader() {
        long usual = soon(read()::isDone);
        isBusy();
        assertThat(soon(read()::isDone)).isLessThanOrEqualTo(usual);
        assertThat(knowsAll(follower)).isTrue();
    }

    private CompletableFuture<Void> read() {
        var read = new CompletableFuture<Void>();
        follower.read(read, SOON);
        return read;
    }

    @Test
    void aChangeOfMembersIsToldAtOnce() {
        isBusy();
        var unused = send(leader);
        step();
        Configuration before = leader.core.consensus.configuration();
        List<Member> stay = new ArrayList<>(before.members());
        stay.remove(before.member(story.followers().get(1).incarnation()));
        leader.raftTasks.add(() -> leader.core.consensus.changeConfiguration(
                new Configuration(before.clusterId(), stay), true, leader.now()));
        step();
        soon(leader.core.consensus::configurationCommitted);
        assertThat(leader.core.session.busyNanos(leader.now())).isPositive();
        assertThat(soon(follower.core.consensus::configurationCommitted)).isLessThanOrEqualTo(ONE_WAY);
    }

    /** Without the old leader, the successor has no majority here and would never learn the commit index. */
    @Test
    void aLeaderThatHandsOverAndClosesHasToldAllThatItAnswered() {
        nodes.crash(story.followers().get(1), false);
        isBusy();
        long answered = leader.core.appliedIndex();
        leader.raftTasks.add(() -> leader.core.consensus.transferLeadership(follower.incarnation(), leader.now()));
        step();
        soon(() -> !leader.leads());
        leader.crash(false);
        passes(SOON);
        assertThat(follower.core.appliedIndex()).isEqualTo(answered);
    }

    /**
     * They wait until the new leader has applied its first entry. With one member down, nothing else wakes the leader.
     */
    @Test
    void batchesThatCameEarlyToANewLeaderAreAnsweredSoon() {
        nodes.crash(story.followers().get(1), false);
        leader.raftTasks.add(() -> leader.core.consensus.transferLeadership(follower.incarnation(), leader.now()));
        soon(follower::leads);
        assertThat(follower.core.ready()).isFalse();
        soon(send(follower)::isDone);
    }

    @Test
    void theOnlyOneOfACrowdThatComesBackWaitsOnce() {
        long usual = soon(send(follower)::isDone);
        passes(SOON);
        var crowd = Stream.generate(() -> send(follower)).limit(8).toList();
        soon(() -> crowd.stream().allMatch(CompletableFuture::isDone));
        assertThat(soon(send(follower)::isDone)).isBetween(usual + MILLI, usual + 2 * MILLI);
        assertThat(soon(send(follower)::isDone)).isEqualTo(usual);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
    void crowdsThatComeAndGoOnAllMembersNeverWaitLong(int seed) {
        record Open(CompletableFuture<Result> answer, SimulatedMember at, long since) {}
        var random = new SplittableRandom(seed);
        List<Open> open = new ArrayList<>();
        for (int steps = 0; steps < 600 || !open.isEmpty(); steps++) {
            List<SimulatedMember> callers = new ArrayList<>();
            if (steps < 600 && random.nextInt(30) == 0) {
                SimulatedMember at = random.nextBoolean() ? leader : nodes.members.get(random.nextInt(3));
                callers.addAll(Collections.nCopies(1 << random.nextInt(6), at));
            }
            for (Open call : List.copyOf(open)) {
                assertThat(nodes.now - call.since()).isLessThan(SOON);
                if (call.answer().isDone()) {
                    assertThat(call.answer().join()).isInstanceOf(Result.Sent.class);
                    open.remove(call);
                    if (random.nextInt(3) > 0) {
                        callers.add(call.at());
                    }
                }
            }
            callers.forEach(at -> open.add(new Open(send(at), at, nodes.now)));
            step();
        }
        soon(() -> nodes.members.stream().allMatch(this::knowsAll));
        soon(() -> sleepsUntil.values().stream().allMatch(until -> until == Long.MAX_VALUE));
    }
}
