package io.raftqueue.internal.engine.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.NodeOptions.Begin;
import io.raftqueue.internal.engine.replica.CoreProbe;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.SendingCommand;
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
        assertSurvivesStall(directory, StalledLeaderTest::submit);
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
        String address = ReplicasFixture.freeAddresses(1).get(0);
        try (var replica = ReplicasFixture.start("node01", directory, new Begin.Standalone(), address, List.of())) {
            submit(replica, new Command.Send("other", ReplicasFixture.body("first")))
                    .join();
            await().until(() -> CoreProbe.clockNote(replica.core) != null);
            var sending = new SendingCommand.OutgoingMessage(ReplicasFixture.body("a"), -1, TTL.toMillis());
            var send = new SendingCommand.SendEach(ReplicasFixture.QUEUE, List.of(sending));
            var disk = new CompletableFuture<Void>();
            var sent = new CompletableFuture<CompletableFuture<?>>();
            // Submit from the Raft thread, so that the stall and the send are tasks of one batch.
            CoreProbe.environment(replica.core).raftThread().accept(() -> {
                CoreProbe.environment(replica.core).raftThread().accept(disk::join);
                sent.complete(submitter.apply(replica, send));
            });
            await().pollDelay(STALL).until(sent::isDone);
            disk.complete(null);
            sent.join().join();
            await().until(() -> replica.queueStats(ReplicasFixture.QUEUE) != null);

            Result taken =
                    submit(replica, new Command.Take(ReplicasFixture.QUEUE, 1)).join();

            assertThat(((Result.Taken) taken).count()).isEqualTo(1);
        }
    }

    private static CompletableFuture<Result> submit(Replica replica, Command command) {
        return replica.submit(command, ReplicasFixture.deadlineIn(Duration.ofMinutes(1)));
    }
}
