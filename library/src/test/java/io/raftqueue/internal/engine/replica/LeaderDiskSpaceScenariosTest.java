package io.raftqueue.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests full disks in a running cluster: the leader must have free space. */
@Tag("deterministic")
class LeaderDiskSpaceScenariosTest {
    private static final int BIG = 100 << 10;

    private final NodeScenario scenario = new NodeScenario(3);
    private final SimulatedMember leader = scenario.leader();

    @Test
    void leaderWithFullDiskTransfersLeadership() {
        SimulatedMember full = scenario.leader();
        SimulatedMember other = scenario.followers().get(0);
        full.disk.capacity(0);
        CompletableFuture<Result> viaFollower = scenario.send(other, BIG, 20);
        CompletableFuture<Result> viaLeader = scenario.send(full, BIG, 20);
        assertThat(scenario.awaitResult(viaFollower)).isInstanceOf(Result.Sent.class);
        assertThat(scenario.leader()).isNotSameAs(full);
        full.disk.capacity(Long.MAX_VALUE / 4);
        assertThat(scenario.awaitResult(viaLeader)).isInstanceOf(Result.Sent.class);
        scenario.within(30, () -> full.core.stateWatcher.of(NodeScenario.QUEUE).depth() == 2);
    }

    @Test
    void allDisksFullServesReadsAndResumesWhenSpaceIsFreed() {
        List<SimulatedMember> all = scenario.nodes.members;
        long term = leader.core.consensus.term();
        all.forEach(m -> m.disk.capacity(0));
        List<CompletableFuture<Result>> sends = new ArrayList<>();
        all.forEach(m -> sends.add(scenario.send(m, BIG, 60)));
        scenario.advance(20);
        assertThat(sends).noneMatch(CompletableFuture::isDone);
        assertThat(leader.core.consensus.term())
                .as("no follower has space to take over")
                .isEqualTo(term);
        for (SimulatedMember m : all) {
            CompletableFuture<Void> read = m.read(10_000_000_000L);
            scenario.within(10, read::isDone);
            assertThat(read).isCompleted();
        }
        all.forEach(m -> m.disk.capacity(Long.MAX_VALUE / 4));
        sends.forEach(s -> assertThat(scenario.awaitResult(s)).isInstanceOf(Result.Sent.class));
    }

    /** A leader that cannot append what it has proposed steps down, and its successor would get the same batches again. */
    @Test
    void batchesThatFitOnlyOneAtATimeCauseNoElection() {
        long term = leader.core.consensus.term();
        scenario.nodes.members.forEach(m -> m.disk.capacity(m.disk.used() + 7 * BIG));

        List<CompletableFuture<Result>> sends = scenario.followers().stream()
                .map(follower -> scenario.send(follower, 3 * BIG, 20))
                .toList();
        scenario.advance(2);

        assertThat(scenario.nodes.members).allMatch(m -> m.core.consensus.term() == term);
        assertThat(sends).allMatch(CompletableFuture::isDone);
        assertThat(sends).anyMatch(send -> !send.isCompletedExceptionally() && send.join() instanceof Result.Sent);
    }

    @Test
    void laggingFollowerWithFullDiskFailsReadsFast() {
        SimulatedMember full = scenario.followers().get(0);
        full.disk.capacity(0);
        assertThat(scenario.awaitResult(scenario.send(scenario.leader(), BIG, 20)))
                .isInstanceOf(Result.Sent.class);
        CompletableFuture<Void> read = full.read(10_000_000_000L);
        scenario.within(3, read::isDone);
        assertThat(read)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(StorageFullException.class)
                .withMessageContaining("the disk of this node is full");
        var replica = new ReplicaFacade(full.core);
        replica.publishStatus(full.now(), true);
        assertThat(replica.rejection(true)).as("of writes").isInstanceOf(StorageFullException.class);
        assertThat(replica.rejection(false)).as("of reads").isNull();
        full.disk.capacity(Long.MAX_VALUE / 4);
        scenario.within(10, () -> !full.core.consensus.isDiskFull());
        CompletableFuture<Void> later = full.read(10_000_000_000L);
        scenario.within(10, later::isDone);
        assertThat(later).isCompleted();
    }

    private Result.Taken sendAndTake(SimulatedMember at) {
        assertThat(scenario.awaitResult(scenario.send(at, 2_000, 20))).isInstanceOf(Result.Sent.class);
        return (Result.Taken) scenario.apply(at, new Command.Take(NodeScenario.QUEUE, 1), 20);
    }

    /** A nearly full disk reclaims taken messages quickly, but not before the caller has read them. */
    @Test
    void unreadBodyIsRetainedOnFullDisk() {
        leader.disk.capacity(leader.disk.totalBytes() - leader.disk.usableBytes() + (300 << 10));
        Result.Taken taken = sendAndTake(leader);
        Result.Taken read = sendAndTake(leader);
        new ReplicaFacade(leader.core).releaseBodies(read);
        for (int second = 0; second < 4; second++) {
            sendAndTake(leader);
            scenario.advance(1);
        }
        assertThat(leader.core.log.body(taken.bodyQueue(), taken.firstBody())).isNotNull();
        assertThat(leader.core.log.body(read.bodyQueue(), read.firstBody())).isNull();
    }

    /** A client whose response was lost may repeat its take on any member. */
    @Test
    void bodyThatAClientTookThroughAnotherMemberIsRetainedOnFullDisk() {
        leader.disk.capacity(leader.disk.totalBytes() - leader.disk.usableBytes() + (300 << 10));
        SimulatedMember other = scenario.followers().get(0);
        scenario.awaitResult(scenario.send(other, 2_000, 20));
        var take = new ClientCommand(1, 1, 0, new Command.Take(NodeScenario.QUEUE, 1));
        var taken = (Result.Taken) scenario.apply(other, take, 20);

        for (int second = 0; second < 4; second++) {
            sendAndTake(other);
            scenario.advance(1);
        }

        assertThat(leader.core.log.body(taken.bodyQueue(), taken.firstBody())).isNotNull();
    }

    /** The member may learn of its take only from a snapshot, which must then include the body. */
    @Test
    void bodyTakenByPartitionedMemberIsRetainedOnFullDisk() {
        SimulatedMember isolated = scenario.followers().get(0);
        leader.disk.capacity(leader.disk.totalBytes() - leader.disk.usableBytes() + (300 << 10));
        scenario.awaitResult(scenario.send(leader, 2_000, 20));
        scenario.network = (to, message) -> to != isolated;
        scenario.submit(isolated, new Command.Take(NodeScenario.QUEUE, 1), 200);
        scenario.within(
                10, () -> leader.core.stateWatcher.of(NodeScenario.QUEUE).depth() == 0);
        scenario.nodes.isolate(isolated);
        for (int second = 0; second < 3; second++) {
            sendAndTake(leader);
            scenario.advance(1);
        }
        long uid = leader.core.stateWatcher.of(NodeScenario.QUEUE).uid();
        assertThat(leader.core.log.body(uid, 1)).isNotNull();
    }
}
