package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.sqs.MessageEncoder.Encoded;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code SendMessage} and {@code SendMessageBatch}. Neither creates the queue.
 *
 * <p>Each copy of a send to a topic has a {@code MessageId} of its own queue. A subscriber that refuses one message fails all
 * entries of that tenant in the batch, and the error names it.
 */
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
            List<Part> parts = new ArrayList<>();
            for (List<Batch.Entry<Encoded>> entries : byTenant(request, valid)) {
                var messages =
                        entries.stream().map(entry -> entry.value().message()).toList();
                parts.add(
                        new Part(entries, request.queues().send(queue.name(), messages, invocationId(request.call()))));
            }
            return CompletableFuture.allOf(parts.stream().map(Part::ids).toArray(CompletableFuture<?>[]::new))
                    .handleAsync(
                            (done, failure) -> {
                                Map<String, Long> ids = settle(
                                        batch, parts, request.call().principal().visibleNames());
                                if (ids.isEmpty()) { // a caller that ignores the failed entries must still notice a
                                    // full queue
                                    throw new CompletionException(Causes.unwrap(failure));
                                }
                                for (Batch.Entry<Encoded> entry : valid) {
                                    Long id = ids.get(entry.id());
                                    if (id != null) {
                                        batch.succeed(entry.id(), result(request.latest(queue), entry.value(), id));
                                    }
                                }
                                return request.response(batch.result());
                            },
                            request.call()::execute);
        });
    }

    /** The entries of a batch that one command stores. */
    private record Part(List<Batch.Entry<Encoded>> entries, CompletableFuture<List<Long>> ids) {}

    /**
     * The cluster recognizes a retry only if it has the same commands. So a batch is divided whether or not a tenant is full,
     * but not while the retry could reach an older member.
     */
    private static Collection<List<Batch.Entry<Encoded>>> byTenant(
            SqsRequest request, List<Batch.Entry<Encoded>> entries) {
        if (!request.queues().supports(Feature.SQS_BATCHES_BY_TENANT)) {
            return List.of(entries);
        }
        return entries.stream()
                .collect(Collectors.groupingBy(
                        entry -> Objects.requireNonNullElse(
                                entry.value().message().message().tenant(), ""),
                        LinkedHashMap::new,
                        Collectors.toList()))
                .values();
    }

    /** Fails the entries of the refused parts, and returns the message ids of the other entries. */
    private static Map<String, Long> settle(Batch batch, List<Part> completed, VisibleNames names) {
        Map<String, Long> stored = new HashMap<>();
        for (Part part : completed) {
            try {
                List<Long> ids = part.ids().join();
                for (int i = 0; i < ids.size(); i++) {
                    stored.put(part.entries().get(i).id(), ids.get(i));
                }
            } catch (CompletionException e) {
                Problem.Details details = Problem.of(Causes.unwrap(e)).error();
                if (details == null || !SqsError.of(details.problem()).isSenderFault()) {
                    throw e; // the part may be stored, and only a retry of the request avoids a second copy
                }
                SqsException refusal = SqsError.of(details.problem())
                        .exception(details.visibleTo(names).detail());
                part.entries().forEach(entry -> batch.fail(entry.id(), refusal));
            }
        }
        return stored;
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
