package io.raftqueue.internal.spi;

import io.raftqueue.internal.command.MessageBody;
import org.jspecify.annotations.Nullable;

/** The limits of a node on one new message. Each interface words the refusal itself. */
public enum SizeLimit {
    /** The node's {@code maxMessageBytes}. */
    PAYLOAD,
    /** {@link MessageBody#MAX_METADATA_LENGTH}. */
    METADATA;

    /** Returns the first limit that the message exceeds, or null. */
    public static @Nullable SizeLimit exceededBy(MessageBody message, int maxMessageBytes) {
        if (message.size() > maxMessageBytes) {
            return PAYLOAD;
        }
        return message.exceedsMetadataLimit() ? METADATA : null;
    }

    /** Whether a content type and headers of this many characters are within {@link #METADATA}. */
    public static boolean allowsMetadata(long length) {
        return length <= MessageBody.MAX_METADATA_LENGTH;
    }
}
