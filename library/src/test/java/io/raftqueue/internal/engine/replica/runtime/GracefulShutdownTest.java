package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.blockRaftThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.ClusterTestBase;
import io.raftqueue.internal.node.LeaderShutdown;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A leader that is closed waits for its followers, even if they are slow. */
class GracefulShutdownTest extends ClusterTestBase<ReplicasFixture> {
    /** Long enough for a shutdown that does not wait to finish first. */
    private static final Duration FOLLOWERS_PAUSE = Duration.ofMillis(300);

    @Test
    void closeDrainsCallsAndTransfersLeadership() {
        cluster = new ReplicasFixture(directory, 3);
        LeaderShutdown.assertGraceful(cluster, leader -> stopWhileFollowersPause(leader, 500));

        List<String> stored = cluster.take(cluster.follower(), 10_000);
        assertThat(stored)
                .endsWith(IntStream.range(0, 500).mapToObj(i -> "m" + i).toArray(String[]::new));
    }

    @Test
    @Tag("gate")
    void closeWaitsForTheTransfer() {
        cluster = new ReplicasFixture(directory, 3);
        LeaderShutdown.assertGraceful(cluster, leader -> stopWhileFollowersPause(leader, 0));
    }

    private List<CompletableFuture<Result>> stopWhileFollowersPause(int leader, int sends) {
        var resume = new CompletableFuture<Void>();
        List<CompletableFuture<Result>> calls = new ArrayList<>();
        CompletableFuture<Void> stopped;
        try {
            IntStream.rangeClosed(1, 3)
                    .filter(i -> i != leader)
                    .forEach(i -> blockRaftThread(cluster.replica(i), resume));
            for (int i = 0; i < sends; i++) {
                calls.add(cluster.send(leader, "m" + i));
            }
            RunningReplica stopping = cluster.replica(leader);
            stopped = CompletableFuture.runAsync(() -> cluster.stop(leader), task -> new Thread(task).start());
            await().during(FOLLOWERS_PAUSE).until(stopping.core.status().lifecycle()::isClosing);
        } finally {
            resume.complete(null);
        }
        stopped.join();
        return calls;
    }

    @Test
    void closeGivesUpOnACallAfterThreeSeconds() {
        var clock = new ManualClock();
        List<String> addresses = ReplicasFixture.freeAddresses(2);
        RunningReplica withoutQuorum = ReplicasFixture.start(
                "node01",
                directory,
                new Begin.Members(List.of("node01=" + addresses.get(0), "node02=" + addresses.get(1))),
                addresses.get(0),
                List.of(),
                new Timing(clock, Timing.DEFAULT.electionTimeout()));
        CompletableFuture<Result> call = withoutQuorum.submit(
                new Command.Purge(ReplicasFixture.QUEUE),
                clock.nanoTime() + Duration.ofHours(1).toNanos());
        var closed = CompletableFuture.runAsync(withoutQuorum::close, task -> new Thread(task).start());
        try {
            clock.awaitDeadlineIn(Duration.ofSeconds(4)); // the fallback for a blocked Raft thread
            clock.advance(Duration.ofMillis(2_990));
            await().during(FOLLOWERS_PAUSE).until(() -> !call.isDone());

            // The Raft thread polls, so the clock must keep moving. It stops short of the fallback.
            await().until(() -> {
                clock.advance(Duration.ofMillis(clock.elapsed().toMillis() < 3_900 ? 1 : 0));
                return closed.isDone();
            });
            assertThat(call).isCompletedExceptionally();
        } finally {
            clock.advance(Duration.ofMinutes(1));
        }
    }
}
