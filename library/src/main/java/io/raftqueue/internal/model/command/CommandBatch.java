package io.raftqueue.internal.model.command;

import java.util.List;
import java.util.UUID;

/**
 * Commands from one member that are committed and applied together: the payload of one Raft entry. The member resends a
 * batch, byte for byte, until it learns the results. The state machine deduplicates batches by (node, epoch, serial),
 * as in the Raft thesis, 6.3.
 *
 * @param level the format level that every member supports: {@link CommandCodec#LEVEL_1} to {@link CommandCodec#LEVEL},
 *     and at least what each command requires. The state machine applies the rules of the highest level it has seen, so
 *     members running different releases never diverge
 * @param node the member's incarnation (its data directory)
 * @param epoch increases with each start of the member; a newer epoch fences older ones
 * @param serial 1, 2, 3, … within the epoch
 * @param commands 1 to {@link CommandCodec#MAX_COMMANDS}
 */
public record CommandBatch(int level, UUID node, long epoch, long serial, List<Command> commands) {
    public CommandBatch {
        commands = List.copyOf(commands);
        if (epoch < 0 || serial < 1) {
            throw new IllegalArgumentException("invalid batch: epoch " + epoch + " and serial " + serial);
        }
        if (commands.isEmpty() || commands.size() > CommandCodec.MAX_COMMANDS) {
            throw new IllegalArgumentException(
                    "a batch carries 1 to " + CommandCodec.MAX_COMMANDS + " commands, not " + commands.size());
        }
        if (level < CommandCodec.level(commands) || level > CommandCodec.LEVEL) {
            throw new IllegalArgumentException("a batch of level " + level + " cannot carry commands of level "
                    + CommandCodec.level(commands) + "; the newest is " + CommandCodec.LEVEL);
        }
    }

    /** Creates a batch at the newest level, for clusters in which all members run this release. */
    public CommandBatch(UUID node, long epoch, long serial, List<Command> commands) {
        this(CommandCodec.LEVEL, node, epoch, serial, commands);
    }
}
