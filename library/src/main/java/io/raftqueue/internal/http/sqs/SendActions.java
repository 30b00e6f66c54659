package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.sqs.MessageEncoder.Encoded;
import io.raftqueue.internal.queue.ReplicatedQueueStats;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** {@code SendMessage} and {@code SendMessageBatch}. Each is one command, which never creates the queue. */
final class SendActions {
    private static final int MAX_INVOCATION_ID_LENGTH = 128;

    private SendActions() {}

    static CompletableFuture<Response> send(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            Encoded encoded = encoder(request, queue).encode(request.parameters());
            return request.respond(
                    request.queues().send(queue.name(), List.of(encoded.message()), invocationId(request.call())),
                    ids -> result(queue, encoded, ids.get(0)));
        });
    }

    static CompletableFuture<Response> sendBatch(SqsRequest request) {
        return request.withQueue(request.queue(), queue -> {
            var batch = new Batch(request.parameters());
            long bytes =
                    batch.entries().stream().mapToLong(MessageEncoder::size).sum();
            if (bytes > MessageEncoder.MAX_BYTES) {
                throw SqsError.BATCH_TOO_LONG.exception("the messages have " + bytes
                        + " bytes together, more than the limit of " + MessageEncoder.MAX_BYTES);
            }
            List<Batch.Entry<Encoded>> valid = batch.parse(encoder(request, queue)::encode);
            if (valid.isEmpty()) {
                return CompletableFuture.completedFuture(request.response(batch.result()));
            }
            var messages = valid.stream().map(entry -> entry.value().message()).toList();
            return request.respond(request.queues().send(queue.name(), messages, invocationId(request.call())), ids -> {
                for (int i = 0; i < valid.size(); i++) {
                    batch.succeed(valid.get(i).id(), result(queue, valid.get(i).value(), ids.get(i)));
                }
                return batch.result();
            });
        });
    }

    private static MessageEncoder encoder(SqsRequest request, ReplicatedQueueStats queue) {
        return new MessageEncoder(queue, request.queues().maxMessageBytes());
    }

    private static Struct result(ReplicatedQueueStats queue, Encoded encoded, long id) {
        return encoded.checksums()
                .with(Field.MESSAGE_ID, Identifiers.messageId(queue.name(), id))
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
