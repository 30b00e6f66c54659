package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ErrorText;
import org.jspecify.annotations.Nullable;

/**
 * The limits on everything but payloads in a command that another program encoded. They keep new messages and errors
 * small enough for the leader to write them again in one log entry, as it does to move a dead letter.
 */
public final class MetadataLimits {
    /** Leaves ample room for the key and for the history that a copy of a dead letter keeps. */
    private static final int MAX_LENGTH = 2 * MessageBody.MAX_METADATA_LENGTH;

    /** UTF-8 needs up to three bytes for a {@code char}. */
    private static final int MAX_ERROR_BYTES = 3 * ErrorText.MAX_LENGTH;

    private MetadataLimits() {}

    /** Whether the command's bodies are payloads, to which a node's limits apply, and not an error or progress. */
    public static boolean hasPayloads(Command command) {
        return !(command instanceof DeliveryCommand.Nack || command instanceof StoreProgress);
    }

    /** Describes the first limit that the command exceeds, or returns null. */
    public static @Nullable String violation(Command command) {
        if (carriesStoredMessages(command)) {
            return null;
        }
        for (int i = 0; i < command.bodies(); i++) {
            MessageBody body = command.body(i);
            String key = body.key();
            long length = body.metadataLength() + (key == null ? 0 : key.length());
            if (length > MAX_LENGTH) {
                return "the headers, content type and key of message " + (i + 1) + " for queue " + command.queue()
                        + " have " + length + " characters; shorten them to " + MessageBody.MAX_METADATA_LENGTH;
            } else if (command instanceof DeliveryCommand.Nack && body.size() > MAX_ERROR_BYTES) {
                return "the error of a nack in queue " + command.queue() + " has " + body.size()
                        + " bytes; shorten it to " + ErrorText.MAX_LENGTH + " characters";
            }
        }
        return null;
    }

    /** These keep the headers of messages that were accepted before, and each edit may have added to them. */
    private static boolean carriesStoredMessages(Command command) {
        return command instanceof Command.PutBack
                || command instanceof DeliveryCommand.RequeueEdited
                || command instanceof Redrive;
    }
}
