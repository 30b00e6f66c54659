package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.queue.TestCommands.timedSend;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.onRaftThread;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.startStandalone;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The cluster wall clock catches up after a leader's stall. That time must not count against later messages. */
@Timeout(120)
class StalledLeaderTest {
    private static final Duration STALL = Duration.ofSeconds(5);
    private static final Duration TTL = Duration.ofSeconds(4);

    @Test
    @Tag("slow")
    void messageSentAtEndOfStallGetsFullTtl(@TempDir Path directory) {
        assertSurvivesStall(directory, ReplicasFixture::submit);
    }

    @Test
    @Tag("slow")
    void messageSentThroughRaftHandleGetsFullTtl(@TempDir Path directory) {
        assertSurvivesStall(
                directory,
                (replica, send) ->
                        replica.append(CommandCodec.encode(new CommandBatch(new UUID(7, 7), 1, 1, List.of(send)))));
    }

    private static void assertSurvivesStall(
            Path directory, BiFunction<RunningReplica, Command, CompletableFuture<?>> submitter) {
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
}
