package io.raftqueue.internal.engine.replica;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.internal.engine.replica.runtime.Replica;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A heartbeat that was queued during a follower's stall must not be trusted as the current time. */
@Timeout(120)
class StalledFollowerTest {
    private static final long HOUR_MILLIS = 3_600_000;
    private static final Duration STALL = Duration.ofSeconds(7);
    private static final Duration TTL = Duration.ofSeconds(5);

    /** Machines are not paused at the same instant, so the followers find a stale heartbeat when they resume. */
    @Test
    void delayElapsesDuringStaggeredPause() {
        NodeScenario scenario = new NodeScenario(3);
        scenario.apply(timedSend(NodeScenario.QUEUE, 30_000, -1));
        scenario.advance(1);
        scenario.followers().forEach(m -> m.paused = true);
        scenario.step(25);
        scenario.nodes.members.forEach(m -> m.paused = true);
        scenario.advance(60);
        scenario.nodes.members.forEach(m -> m.paused = false);
        scenario.nodes.members.forEach(
                m -> { // as on the Raft thread, queued messages are processed before the tick
                    for (int from = 0; from < 3; from++) {
                        while (scenario.nodes.network.pending(from, m.slot)) {
                            m.receive(scenario.nodes.network.poll(from, m.slot, false));
                        }
                    }
                });
        scenario.advance(5);
        scenario.awaitLeader();

        assertThat(scenario.take(NodeScenario.QUEUE, 1))
                .as("a delay of 30 s, after 66 s")
                .isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void messageExpiresWhileOnlyFollowerIsStalled(@TempDir Path directory) {
        try (var cluster = new ReplicasFixture(directory, 3)) {
            int leader = cluster.awaitLeader();
            cluster.kill(cluster.follower());
            Replica follower = cluster.replica(cluster.follower());
            submit(cluster.replica(leader), timedSend("other", HOUR_MILLIS, -1)).join();
            await().until(() -> CoreProbe.clockNote(ReplicasFixture.facade(follower)) != null);
            submit(cluster.replica(leader), timedSend(ReplicasFixture.QUEUE, -1, TTL.toMillis()))
                    .join();
            var disk = new CompletableFuture<Void>();
            CoreProbe.environment(ReplicasFixture.facade(follower)).raftThread().accept(disk::join);
            await().pollDelay(STALL).until(() -> true);
            disk.complete(null);

            Result taken =
                    submit(follower, new Command.Take(ReplicasFixture.QUEUE, 1)).join();

            assertThat(((Result.Taken) taken).count())
                    .as("a time to live of %s, after %s", TTL, STALL)
                    .isZero();
        }
    }
}
