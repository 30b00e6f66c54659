package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.ResponseBuffer;

/** One of the encodings of SQS responses. */
interface WireFormat {
    String contentType();

    /** Returns the message of SQS for a missing queue, which differs between the formats. */
    String noSuchQueue();

    void writeResult(Action action, Struct result, String requestId, ResponseBuffer out);

    void writeError(SqsError error, String message, String requestId, ResponseBuffer out);
}
