package io.raftqueue.internal.http.sqs;

/**
 * Fails a request, or one entry of a batch, with an error of SQS. Where the wording of SQS is known, the message has it,
 * because some libraries recognize errors only by that.
 */
final class SqsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    final SqsError error;

    SqsException(SqsError error, String message) {
        super(message, null, false, false);
        this.error = error;
    }

    String detail() {
        return String.valueOf(getMessage());
    }
}
