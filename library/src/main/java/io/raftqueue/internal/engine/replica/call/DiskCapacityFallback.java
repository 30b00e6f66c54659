package io.raftqueue.internal.engine.replica.call;

import io.raftqueue.StorageFullException;
import io.raftqueue.internal.model.command.AckWithResults;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Handles a batch that is too large for the leader's disk while smaller ones still fit. If the leader rejected it, all
 * later batches of its session would wait, even takes, which free space. So the leader appends the batch without its
 * messages: commands that store nothing are applied, and the results of the others show that they were dropped.
 *
 * <p>Each command with messages is replaced by a purge of a queue that cannot exist, a no-op that every release can
 * read. An ack loses only its results.
 */
public final class DiskCapacityFallback {
    private DiskCapacityFallback() {}

    public static byte[] withoutMessages(byte[] batch) {
        CommandBatch original = CommandCodec.decode(batch);
        Command noOp = new Command.Purge("no-room-" + new UUID(original.epoch(), original.serial()));
        List<Command> replaced = original.commands().stream()
                .map(AckWithResults::withoutResults)
                .map(c -> c.bodies() > 0 ? noOp : c)
                .toList();
        return CommandCodec.encode(
                new CommandBatch(original.level(), original.node(), original.epoch(), original.serial(), replaced));
    }

    /**
     * Returns the exception for a command that was dropped, or null for any other.
     *
     * @param stores whether the command has messages
     */
    static @Nullable RuntimeException rejection(boolean stores, Result.Refused result) {
        // A command with messages never has this result otherwise.
        return stores && result.reason() == Result.Refusal.NO_SUCH_QUEUE
                ? new StorageFullException(
                        "not applied: the leader's disk has no space for a request of this size; takes still work;"
                                + " free some space there and retry")
                : null;
    }
}
