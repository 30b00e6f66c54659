package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.command.Feature;
import io.raftqueue.internal.command.ReplicatedQueueStats;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.sqs.MessageEncoder.Encoded;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code SendMessage} and {@code SendMessageBatch}. Each is one command, which never creates the queue. */
final class SendActions {
    private static final int MAX_INVOCATION_ID_LENGTH = 128;
    private static final int MAX_TRACE_LENGTH = 1_024;

    private SendActions() {}

    static CompletableFuture<Response> send(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            Encoded encoded = encoder(request, queue, 1).encode(request.parameters());
            return request.respond(
                    request.queues().send(queue.name(), List.of(encoded.message()), invocationId(request.call())),
                    ids -> result(request.latest(queue), encoded, ids.get(0)));
        });
    }

    static CompletableFuture<Response> sendBatch(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            var batch = new Batch(request.parameters());
            long bytes =
                    batch.entries().stream().mapToLong(MessageEncoder::size).sum();
            if (bytes > MessageEncoder.MAX_BYTES) {
                throw SqsError.BATCH_TOO_LONG.exception("Batch requests cannot be longer than "
                        + MessageEncoder.MAX_BYTES + " bytes. You have sent " + bytes + " bytes.");
            }
            MessageEncoder encoder = encoder(request, queue, batch.entries().size());
            encoder.checkBatch(batch.entries());
            List<Batch.Entry<Encoded>> valid = batch.parse(encoder::encode);
            if (valid.isEmpty()) {
                return CompletableFuture.completedFuture(request.response(batch.result()));
            }
            var messages = valid.stream().map(entry -> entry.value().message()).toList();
            return request.respond(request.queues().send(queue.name(), messages, invocationId(request.call())), ids -> {
                for (int i = 0; i < valid.size(); i++) {
                    batch.succeed(
                            valid.get(i).id(),
                            result(request.latest(queue), valid.get(i).value(), ids.get(i)));
                }
                return batch.result();
            });
        });
    }

    private static MessageEncoder encoder(SqsRequest request, ReplicatedQueueStats queue, int messages) {
        String trace = request.call().header("X-Amzn-Trace-Id");
        // An older member would count the header as content, and disagree on whether a send is a retry.
        boolean traced = trace != null
                && !trace.isEmpty()
                && trace.length() <= MAX_TRACE_LENGTH
                && Text.isXml(trace)
                && request.queues().supports(Feature.AMAZON_REQUEST_TRACE);
        // An older member would show the W3C trace as attributes.
        boolean hidesTrace = request.queues().supports(Feature.HIDDEN_REQUEST_TRACE);
        return new MessageEncoder(
                queue,
                request.queues().maxMessageBytes(),
                traced ? trace : null,
                hidesTrace ? RequestTrace.of(request.call()::headers, messages) : RequestTrace.NONE);
    }

    private static Struct result(ReplicatedQueueStats queue, Encoded encoded, long id) {
        return encoded.checksums()
                .with(Field.MESSAGE_ID, Identifiers.messageId(queue, id))
                .with(Field.SEQUENCE_NUMBER, QueueAttribute.isFifo(queue) ? Identifiers.sequenceNumber(id) : null);
    }

    /** Returns the id that an SDK repeats when it retries a call, by which the cluster stores the messages once. */
    private static @Nullable String invocationId(Call call) {
        String id = call.header("amz-sdk-invocation-id");
        if (id == null) {
            id = call.header("aws-sdk-invocation-id"); // PHP
        }
        return id != null && !id.isEmpty() && id.length() <= MAX_INVOCATION_ID_LENGTH && Text.isPrintable(id)
                ? id
                : null;
    }
}
