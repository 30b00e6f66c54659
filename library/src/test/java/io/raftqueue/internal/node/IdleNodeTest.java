package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFigure;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.Role;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ForwardingClock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.engine.replica.runtime.Timing;
import io.raftqueue.internal.engine.replica.runtime.TransportChoice;
import io.raftqueue.internal.member.MemberNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counts the wake-ups of real nodes with a waiting handler, by a manual clock. */
class IdleNodeTest {
    private static final Duration STEP = Duration.ofMillis(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String TIMERS = "timers";

    @TempDir
    Path directory;

    private final ManualClock time = new ManualClock();
    private final List<MemberNode> nodes = new ArrayList<>();

    /** The end of the latest sleep of each Raft thread. */
    private final Map<String, Long> sleeps = new ConcurrentHashMap<>();

    /** The wake-ups of each Raft thread, and under {@link #TIMERS} the scheduled tasks of all nodes. */
    private final Map<String, Integer> wakeUps = new HashMap<>();

    private final Clock clock = new ForwardingClock(time) {
        @Override
        @SuppressWarnings("WaitNotInLoop") // the caller loops
        public void awaitUntil(Condition condition, long deadline) throws InterruptedException {
            String thread = Thread.currentThread().getName();
            if (thread.startsWith("raftqueue-raft-")) {
                sleeps.put(thread, deadline);
            }
            super.awaitUntil(condition, deadline);
        }
    };

    @AfterEach
    void stop() {
        nodes.forEach(MemberNode::crash);
    }

    /** Starts the first {@code count} nodes of a cluster that lists {@code voters}. Further nodes are standbys. */
    private void start(int count, int voters) {
        List<String> addresses = ReplicasFixture.freeAddresses(Math.max(count, voters));
        var list = new Begin.Members(IntStream.range(0, voters)
                .mapToObj(i -> "node" + i + "=" + addresses.get(i))
                .toList());
        for (int i = 0; i < count; i++) {
            String id = "node" + i;
            nodes.add(MemberNode.start(
                    TestNodes.options(id, directory.resolve(id), list, addresses.get(i), TIMEOUT, false),
                    new TransportChoice(TestTransport.SELECTED, null),
                    new Timing(clock, Timing.DEFAULT.electionTimeout()),
                    HeapBudget.ofThisProcess(),
                    count > voters ? voters : 0));
        }
    }

    /** Advances the clock, and waits until each Raft thread that was due sleeps again. */
    private void step() {
        Map<String, Long> before = Map.copyOf(sleeps);
        long end = time.nanoTime() + STEP.toNanos();
        while (time.runNextTask(end)) {
            wakeUps.merge(TIMERS, 1, Integer::sum);
        }
        long giveUpAt = System.nanoTime() + TIMEOUT.toNanos();
        do {
            assertThat(System.nanoTime() - giveUpAt)
                    .as("time beyond the timeout")
                    .isNegative();
            LockSupport.parkNanos(nodes.size() > 1 ? 1_000_000 : 1); // the messages between nodes need a moment
        } while (sleeps.values().stream().anyMatch(deadline -> deadline - end <= 0));
        sleeps.forEach(
                (thread, deadline) -> wakeUps.merge(thread, deadline.equals(before.get(thread)) ? 0 : 1, Integer::sum));
    }

    private void run(Duration duration) {
        wakeUps.clear();
        for (long i = 0; i < duration.dividedBy(STEP); i++) {
            step();
        }
    }

    private void runUntil(BooleanSupplier condition) {
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    step();
                    return condition.getAsBoolean();
                });
    }

    /** A slow disk or a late message keeps a node busy, so a second in which that happens is measured again. */
    private void assertWakeUpsPerSecond(int ofRaftThread, int ofTimers) {
        runUntil(() -> nodes.stream().allMatch(node -> node.status().ready()));
        for (MemberNode node : nodes) {
            var unused = node.queue("orders", PayloadCodec.string()).subscribe(1, message -> {});
        }
        runUntil(() -> nodes.stream().allMatch(node -> node.hasWaitingConsumers("orders")));
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .untilAsserted(() -> {
                    run(Duration.ofSeconds(1));
                    assertThat(wakeUps.remove(TIMERS)).as(TIMERS).isLessThanOrEqualTo(ofTimers * nodes.size());
                    assertThat(wakeUps)
                            .hasSameSizeAs(nodes)
                            .allSatisfy((thread, count) ->
                                    assertThat(count).as(thread).isBetween(4, ofRaftThread));
                });
    }

    @Test
    void soleNodeWakesAFewTimesASecond() {
        start(1, 1);

        assertWakeUpsPerSecond(4, 3);
        for (int i = 0; i < 10; i++) {
            run(Duration.ofMillis(240));
            assertThat(nodes.get(0).status().figures().get(NodeFigure.STATUS_AGE_MILLIS.key()))
                    .isLessThanOrEqualTo(250);
        }
    }

    @Test
    @Tag("gate")
    void leaderFollowersAndStandbyWakeForHeartbeatsAndProbes() {
        start(4, 3);

        assertWakeUpsPerSecond(12, 5);
        assertThat(nodes.stream().map(node -> node.status().role()))
                .containsExactlyInAnyOrder(Role.LEADER, Role.FOLLOWER, Role.FOLLOWER, Role.LEARNER);
    }

    @Test
    void callTimesOutOnTimeAfterTheTimerHasStopped() {
        start(1, 2); // no quorum, so no call completes
        for (int call = 0; call < 2; call++) {
            time.advance(Duration.ofMillis(1_234));
            CompletableFuture<?> sent = nodes.get(0)
                    .queue("orders", PayloadCodec.string())
                    .withTimeout(Duration.ofSeconds(1))
                    .sendAsync("a");

            time.advance(Duration.ofMillis(999));
            assertThat(sent).isNotDone();
            time.advance(Duration.ofMillis(20));
            assertThat(sent).failsWithin(TIMEOUT).withThrowableThat().withCauseInstanceOf(NoLeaderException.class);
        }
    }
}
