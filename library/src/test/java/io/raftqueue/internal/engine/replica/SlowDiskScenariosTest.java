package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.replica.Failures.failureOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.model.command.Result;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a disk that hangs in fsync. A leader need not wait for it if the other members form a majority. */
@Tag("deterministic")
class SlowDiskScenariosTest {
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();

    private void stallDisk(SimulatedMember member) {
        member.disk.fsyncLatency(() -> STALL_NANOS);
        scenario.send(member, 8, 1); // this send's fsync is the last fast one
        scenario.advance(1);
    }

    private void assertSendsWithinOneSecond(SimulatedMember at) {
        CompletableFuture<Result> call = scenario.send(at, 8, 10);
        scenario.within(1, call::isDone);
        assertThat(call.join()).isInstanceOf(Result.Sent.class);
    }

    @Test
    void leaderWithStalledDiskCommitsThroughFollowers() {
        long term = leader.core.consensus.term();
        stallDisk(leader);
        for (int i = 0; i < 5; i++) {
            assertSendsWithinOneSecond(leader);
            assertSendsWithinOneSecond(scenario.followers().get(0));
        }
        assertThat(leader.core.log.durableIndex()).isLessThan(leader.core.consensus.commitIndex());
        assertThat(scenario.leader()).isSameAs(leader);
        assertThat(leader.core.consensus.term()).isEqualTo(term);
    }

    @Test
    void segmentRolloverDuringStallDoesNotBlock() {
        long term = leader.core.consensus.term();
        stallDisk(leader);
        long before = leader.core.log.sizeInBytes();
        while (leader.core.log.sizeInBytes() == before) {
            assertSendsWithinOneSecond(leader);
        }
        for (int i = 0; i < 5; i++) {
            assertSendsWithinOneSecond(leader);
        }
        assertThat(leader.core.consensus.term()).isEqualTo(term);
    }

    /** An entry that a majority holds only in memory must not be acknowledged. */
    @Test
    void nothingIsAcknowledgedWhileMostDisksHang() {
        scenario.followers().forEach(follower -> follower.disk.fsyncLatency(() -> STALL_NANOS));
        assertSendsWithinOneSecond(leader); // its fsyncs are the last fast ones
        CompletableFuture<Result> call = scenario.send(leader, 8, 5);
        scenario.advance(6);
        assertThat(failureOf(call)).isInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void callersOfAFollowerDoNotWaitForItsFsync() {
        SimulatedMember follower = scenario.followers().get(0);
        scenario.advance(1);
        follower.disk.fsyncLatency(() -> 60 * SimulatedNodes.MILLI);
        for (int i = 0; i < 20; i++) {
            long start = scenario.nodes.now;
            assertSendsWithinOneSecond(follower);
            assertThat(scenario.nodes.now - start).as("send %d", i).isLessThanOrEqualTo(20 * SimulatedNodes.MILLI);
        }
    }

    @Test
    void leaderStepsDownIfTheBackgroundFsyncsOfItsFollowersHang() {
        var followers = scenario.followers();
        scenario.advance(1);
        followers.forEach(follower -> follower.disk.fsyncLatency(() -> STALL_NANOS));
        for (int i = 0; i < 5; i++) { // calls in progress keep the fsyncs in the background
            followers.forEach(follower -> scenario.send(follower, 8, 60));
            scenario.step();
        }
        scenario.within(4, () -> !leader.leads());
    }

    /**
     * The leader applied entries that were not yet on its own disk. A snapshot of that state is useless without them.
     */
    @Test
    void leaderRecoversFromPowerCutDuringStall() {
        stallDisk(leader);
        for (int i = 0; i < 5; i++) {
            assertSendsWithinOneSecond(leader);
        }
        leader.core.snapshots.take();
        leader.crash(true);
        leader.disk.fsyncLatency(() -> 0);
        scenario.within(20, () -> scenario.leader() != null);
        leader.start();
        long sent = scenario.leader().core.stateWatcher.of(NodeScenario.QUEUE).nextId();
        scenario.within(
                20,
                () -> leader.core.stateWatcher.of(NodeScenario.QUEUE) != null
                        && leader.core.stateWatcher.of(NodeScenario.QUEUE).nextId() == sent);
    }
}
