package io.raftqueue.internal.engine.replica.runtime;

import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.QUEUE;
import static io.raftqueue.internal.engine.replica.runtime.ReplicasFixture.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Message;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.ResultCodec;
import io.raftqueue.internal.model.command.Rewrite;
import io.raftqueue.internal.model.command.Rewritten;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jgroups.raft.RaftHandle;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever epoch and serial a {@code setAsync} batch has, its messages are stored and the node keeps running. */
class HandleBatchesTest {
    @AutoClose
    private RaftNode node;

    private RaftQueue<String> queue;
    private RaftHandle handle;

    /** The node's own latest batch, from which an application can read the session's epoch and serial. */
    private CommandBatch newest;

    @TempDir
    Path directory;

    private void start() throws InterruptedException {
        node = RaftNode.builder()
                .directory(directory)
                .standalone()
                .timeout(Duration.ofSeconds(20))
                .fsync(false)
                .jmx(false)
                .diskWatermarkBytes(0)
                .start();
        queue = node.queue(QUEUE, PayloadCodec.string());
        node.awaitReady(Duration.ofSeconds(20));
        handle = node.unwrap(RaftHandle.class);
    }

    @BeforeEach
    void sendOne() throws InterruptedException {
        start();
        queue.send("first");
        List<byte[]> batches = new ArrayList<>();
        handle.logEntries((entry, index) -> {
            if (!entry.internal()) {
                batches.add(entry.command());
            }
        });
        newest = CommandCodec.decode(batches.get(batches.size() - 1));
    }

    private static Command send(String text) {
        return new Command.Send(QUEUE, body(text));
    }

    private CompletableFuture<byte[]> set(UUID sender, long epoch, long serial, Command... commands) {
        byte[] batch = CommandCodec.encode(new CommandBatch(sender, epoch, serial, List.of(commands)));
        return handle.raft().setAsync(batch, 0, batch.length, null);
    }

    private List<String> stored() {
        return queue.browse(10).stream().map(Message::payload).toList();
    }

    @Test
    void aBatchOfAnotherSenderIsStoredInOrderAndHasAllResults() {
        byte[] response = set(new UUID(7, 7), 1, 1, send("a"), send("b")).join();

        assertThat(ResultCodec.decode(response)).containsExactly(new Result.Sent(2, 1), new Result.Sent(3, 1));
        assertThat(stored()).containsExactly("first", "a", "b");
    }

    @Test
    void aSecondBatchIsStoredAfterASendOfTheNode() {
        set(newest.node(), 1L << 40, 1, send("a")).join();
        queue.send("between");
        set(newest.node(), 1L << 40, 2, send("b")).join();

        assertThat(stored()).containsExactly("first", "a", "between", "b");
    }

    @Test
    void batchWithNextSerialDoesNotDisplaceSend() {
        set(newest.node(), newest.epoch(), newest.serial() + 1, send("of the handle"))
                .join();

        queue.send("acknowledged");

        assertThat(stored()).containsExactly("first", "of the handle", "acknowledged");
    }

    @Test
    void maxEpochDoesNotDisableNode() throws InterruptedException {
        set(newest.node(), Long.MAX_VALUE, 1, send("a")).join();
        node.close();
        start();

        queue.send("after a restart");

        assertThat(stored()).contains("after a restart");
    }

    @Test
    void oversizedMessageIsRejected() {
        assertThatThrownBy(set(new UUID(7, 7), 1, 1, send("a"), send("b".repeat(2 << 20)))::join)
                .hasCauseInstanceOf(MessageTooLargeException.class);
        assertThat(stored()).containsExactly("first");
    }

    @Test
    void oversizedHeadersAreRejected() {
        var message = body("a").withHeaders(Map.of("name", "x".repeat(1 << 20)));
        assertThatThrownBy(set(new UUID(7, 7), 1, 1, new Command.Send(QUEUE, message))::join)
                .hasCauseInstanceOf(MessageTooLargeException.class);
        assertThat(stored()).containsExactly("first");
    }

    @Test
    void internalCommandsAreRejected() {
        var rewritten = new Rewritten(1, 1, 1, body("other"));
        for (Command internal : List.of(
                new DeliveryCommand.PassTime(QUEUE),
                new Rewrite(QUEUE, 1, List.of(rewritten)),
                new ClientCommand(1, 1, 0, send("b")))) {
            assertThatThrownBy(set(new UUID(7, 7), 1, 1, send("a"), internal)::join)
                    .hasCauseInstanceOf(IllegalArgumentException.class);
        }
        assertThat(stored()).containsExactly("first");
    }

    @Test
    void retryIsReportedSafeOnlyIfNothingWasApplied() {
        CompletableFuture<Result> applied = CompletableFuture.completedFuture(new Result.Done());
        CompletableFuture<Result> rejected = CompletableFuture.failedFuture(new NoLeaderException("not applied"));
        CompletableFuture<Result> unknown = CompletableFuture.failedFuture(new OutcomeUnknownException("perhaps"));

        assertThatThrownBy(HandleBatch.combineResults(List.of(rejected, rejected))::join)
                .hasCauseInstanceOf(NoLeaderException.class);
        assertThatThrownBy(HandleBatch.combineResults(List.of(rejected, applied))::join)
                .hasCauseInstanceOf(OutcomeUnknownException.class);
        assertThatThrownBy(HandleBatch.combineResults(List.of(rejected, unknown, rejected))::join)
                .hasCauseInstanceOf(OutcomeUnknownException.class);
    }

    @Test
    void oversizedBatchIsRejected() {
        var sends = new Command.SendAll(QUEUE, Collections.nCopies(17, body("b".repeat(1_000_000))));

        assertThatThrownBy(set(new UUID(7, 7), 1, 1, sends)::join).hasMessageContaining("message 17 for queue");
    }
}
