package io.raftqueue;

import io.raftqueue.codec.EncodedMessage;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a payload cannot be encoded, in which case nothing was sent, or when a message cannot be decoded, in
 * which case {@link #undecoded()} returns it.
 */
public final class CodecException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    private final transient @Nullable EncodedMessage undecoded;

    public CodecException(String message, @Nullable EncodedMessage undecoded, Throwable cause) {
        super(
                undecoded == null ? Retry.NOT_APPLIED : Retry.USELESS,
                ErrorCause.of(ErrorCode.MALFORMED),
                message,
                cause);
        this.undecoded = undecoded;
    }

    /**
     * Returns the message that could not be decoded, with its id, content type and bytes, or null if encoding failed.
     */
    public @Nullable EncodedMessage undecoded() {
        return undecoded;
    }
}
