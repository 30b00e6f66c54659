package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.model.command.MessageBody;
import org.jspecify.annotations.Nullable;

/** The limits of a node on one new message. Each interface words the refusal itself. */
public enum SizeLimit {
    /** The node's {@code maxMessageBytes}. */
    PAYLOAD,
    /** {@link MessageBody#MAX_METADATA_LENGTH}. */
    METADATA;

    /** The highest {@code maxMessageBytes} that a node can have, and so the size of the largest payload or result. */
    public static final int MAX_PAYLOAD_BYTES = 16 << 20;

    /** The limit on the payloads of one batch, which has room for the largest message. */
    public static final int MAX_BATCH_BYTES = MAX_PAYLOAD_BYTES;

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
