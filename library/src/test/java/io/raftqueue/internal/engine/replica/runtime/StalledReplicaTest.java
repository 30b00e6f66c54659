package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onRaftThread;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeListener;
import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A stall of the Raft thread counts once toward delays and TTLs, and not against the messages that follow it. */
@Tag("slow")
class StalledReplicaTest {
    private static final Duration STALL = Duration.ofSeconds(5);
    private static final Duration TTL = Duration.ofSeconds(4);

    private static final Duration DELAY = Duration.ofSeconds(5);

    /** Blocks the Raft thread where a cold JVM loads classes: after the election and before the first entry. */
    private static final NodeListener SLOW = new NodeListener() {
        @Override
        public void leaderChanged(@Nullable String leaderId, long term) {
            if (leaderId != null) {
                await().pollDelay(Duration.ofMillis(1_500)).until(() -> true);
            }
        }
    };

    @TempDir
    Path directory;

    @Test
    void messageSentAtEndOfStallGetsFullTtl() {
        assertSurvivesStall(ReplicasFixture::submit);
    }

    @Test
    void messageSentThroughRaftHandleGetsFullTtl() {
        assertSurvivesStall((replica, send) ->
                replica.append(CommandCodec.encode(new CommandBatch(new UUID(7, 7), 1, 1, List.of(send)))));
    }

    private void assertSurvivesStall(BiFunction<RunningReplica, Command, CompletableFuture<?>> submitter) {
        try (var replica = startStandalone("node01", directory)) {
            submit(replica, new Command.Send("other", body("first"))).join();
            await().until(() -> CoreProbe.clockNote(replica.core) != null);
            var send = timedSend(QUEUE, -1, TTL.toMillis());
            var disk = new CompletableFuture<Void>();
            var sent = new CompletableFuture<CompletableFuture<?>>();
            // Submit from the Raft thread, so that the stall and the send are tasks of one batch.
            onRaftThread(replica, () -> {
                onRaftThread(replica, disk::join);
                sent.complete(submitter.apply(replica, send));
            });
            await().pollDelay(STALL).until(sent::isDone);
            disk.complete(null);
            sent.join().join();
            await().until(() -> replica.queueStats(QUEUE) != null);

            Result taken = submit(replica, new Command.Take(QUEUE, 1)).join();

            assertThat(((Result.Taken) taken).count()).isEqualTo(1);
        }
    }

    /** The time that a single node spends on its election counts only once toward delays. */
    @Test
    void restartDoesNotShortenDelay() {
        String address = ReplicasFixture.freeAddresses(1).get(0);
        long sentAt;
        try (var replica = ReplicasFixture.start("node01", directory, new Begin.Standalone(), address, List.of())) {
            sentAt = System.nanoTime();
            submit(replica, timedSend(QUEUE, DELAY.toMillis(), -1)).join();
            await().until(() -> CoreProbe.clockNote(replica.core) != null);
        }
        try (var replica = ReplicasFixture.start("node01", directory, new Begin.Standalone(), address, List.of(SLOW))) {
            var take = new Command.Take(QUEUE, 1);
            await().until(() -> ((Result.Taken) submit(replica, take).join()).count() == 1);

            assertThat(Duration.ofNanos(System.nanoTime() - sentAt)).isGreaterThan(DELAY.minusMillis(100));
        }
    }

    /** A heartbeat that was queued during a follower's stall must not be trusted as the current time. */
    @Test
    void messageExpiresWhileOnlyFollowerIsStalled() {
        Duration stall = Duration.ofSeconds(7);
        Duration ttl = Duration.ofSeconds(5);
        try (var cluster = new ReplicasFixture(directory, 3)) {
            int leader = cluster.awaitLeader();
            cluster.kill(cluster.follower());
            RunningReplica follower = cluster.replica(cluster.follower());
            submit(cluster.replica(leader), timedSend("other", 3_600_000, -1)).join();
            await().until(() -> CoreProbe.clockNote(follower.core) != null);
            submit(cluster.replica(leader), timedSend(QUEUE, -1, ttl.toMillis()))
                    .join();
            var disk = new CompletableFuture<Void>();
            onRaftThread(follower, disk::join);
            await().pollDelay(stall).until(() -> true);
            disk.complete(null);

            Result taken = submit(follower, new Command.Take(QUEUE, 1)).join();

            assertThat(((Result.Taken) taken).count())
                    .as("a time to live of %s, after %s", ttl, stall)
                    .isZero();
        }
    }
}
