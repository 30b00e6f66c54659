package io.raftqueue.internal.node;

import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.spi.SizeLimit;

/** Checks new messages for one queue against the size limits of this node or client. */
final class MessageLimits {
    private static final int MAX_BATCH_MESSAGES = 100_000;

    private final String queue;
    private final int maxMessageBytes;
    private final int maxBatchBytes;

    MessageLimits(String queue, CallLimits limits) {
        this.queue = queue;
        this.maxMessageBytes = limits.maxMessageBytes();
        this.maxBatchBytes = limits.maxBatchBytes();
    }

    /**
     * @param number see {@link Payloads#describe}
     */
    void check(MessageBody message, int number) {
        SizeLimit exceeded = SizeLimit.exceededBy(message, maxMessageBytes);
        if (exceeded == SizeLimit.PAYLOAD) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    Payloads.describe(number, "the message") + " for queue " + queue + " has " + message.size()
                            + " bytes, more than the limit of " + maxMessageBytes
                            + " (maxMessageBytes); it was not sent: send a reference, or raise the limit");
        } else if (exceeded == SizeLimit.METADATA) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    "the headers and content type of "
                            + Payloads.describe(number, "the message") + " for queue " + queue + " have "
                            + message.metadataLength()
                            + " characters, more than the limit of " + MessageBody.MAX_METADATA_LENGTH
                            + "; it was not sent");
        }
    }

    void checkBatch(int messages, long bytes) {
        if (bytes > maxBatchBytes || messages > MAX_BATCH_MESSAGES) {
            throw new MessageTooLargeException(
                    ErrorCause.of(ErrorCode.TOO_LARGE, queue),
                    "the batch for queue " + queue + " is too large from message " + messages
                            + " on: it has up to " + MAX_BATCH_MESSAGES + " messages, of up to " + maxBatchBytes
                            + " bytes in total (maxBatchBytes); nothing was sent: split the batch");
        }
    }
}
