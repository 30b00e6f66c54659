package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The actions that create, read, change and delete a queue. Reads are confirmed by a majority. */
final class QueueActions {
    private static final String FIFO_SUFFIX = ".fifo";

    private QueueActions() {}

    /** Frameworks call this on every start, so for a queue that exists it needs no particular role and writes nothing. */
    static CompletableFuture<Response> create(SqsRequest request) {
        String name = request.authorized(Uri.queueName(request.parameters().required(Field.QUEUE_NAME)));
        Map<String, String> attributes = request.parameters().textMap(Field.ATTRIBUTES);
        Map<String, String> tags = TagActions.labels(request.parameters().textMap(Field.TAGS));
        String declared = attributes.get(QueueAttribute.FIFO_QUEUE.wireName);
        boolean fifo = declared != null && AttributeChange.flag(QueueAttribute.FIFO_QUEUE, declared);
        CompletableFuture<Void> done = request.readBarrier().thenCompose(confirmed -> {
            ReplicatedQueueStats existing = request.queues().stats(name);
            if (existing != null) {
                compare(
                        new AttributeChange(attributes, declared == null ? QueueAttribute.isFifo(existing) : fifo),
                        existing);
                return CompletableFuture.completedFuture(null);
            } else if (fifo != name.endsWith(FIFO_SUFFIX)) {
                throw SqsError.INVALID_PARAMETER_VALUE.exception(
                        "a queue's name must end with " + FIFO_SUFFIX + " if FifoQueue is true, and only then");
            }
            var change = new AttributeChange(attributes, fifo);
            request.describe(name, attributes);
            request.authorize(Operation.SEND, name, null); // through other interfaces, a send creates its queue
            checkTarget(request, name, change);
            return asAttributeErrors(request.queues()
                            .create(
                                    name,
                                    change.toCreation(tags, request.queues().supports(Feature.LEASE_OPTIONS))))
                    .thenAccept(created -> {
                        if (!created) {
                            compare(change, request.known(name));
                        }
                    });
        });
        return request.respond(done, unused -> url(request, name));
    }

    private static void compare(AttributeChange change, ReplicatedQueueStats existing) {
        QueueAttribute different = change.findDifference(existing);
        if (different != null) {
            throw SqsError.QUEUE_NAME_EXISTS.exception(
                    "A queue already exists with the same name and a different value for attribute "
                            + different.wireName);
        }
    }

    /** A redrive policy sends messages to its target. */
    private static void checkTarget(SqsRequest request, String source, AttributeChange change) {
        String target = change.redriveTarget();
        if (target != null) {
            request.authorize(Operation.CONFIGURE, source, target);
            ReplicatedQueueStats existing = request.queues().stats(target);
            if (existing != null) {
                RedriveAllowPolicy.check(existing, source);
            }
        }
    }

    /** The state machine checks what depends on other settings and other queues. */
    private static <T> CompletableFuture<T> asAttributeErrors(CompletableFuture<T> command) {
        return command.exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                Causes.unwrap(failure) instanceof IllegalArgumentException e
                        ? SqsError.INVALID_ATTRIBUTE_VALUE.exception(String.valueOf(e.getMessage()))
                        : failure));
    }

    static CompletableFuture<Response> getUrl(SqsRequest request) {
        String name = request.authorized(request.parameters().required(Field.QUEUE_NAME));
        return request.respond(request.current(name), queue -> url(request, name));
    }

    private static Struct url(SqsRequest request, String name) {
        return new Struct().with(Field.QUEUE_URL, Identifiers.queueUrl(request.call(), name));
    }

    static CompletableFuture<Response> getAttributes(SqsRequest request) {
        return request.respond(request.current(request.queue()), queue -> {
            String region = Identifiers.region(request.call());
            var values = new LinkedHashMap<String, String>();
            for (String name : request.parameters().texts(Field.ATTRIBUTE_NAMES)) {
                for (QueueAttribute attribute :
                        name.equals("All") ? List.of(QueueAttribute.values()) : List.of(QueueAttribute.named(name))) {
                    String value = attribute.read(queue, region);
                    if (value != null) {
                        values.put(attribute.wireName, value);
                    }
                }
            }
            return new Struct().with(Field.ATTRIBUTES, values.isEmpty() ? null : values);
        });
    }

    static CompletableFuture<Response> setAttributes(SqsRequest request) {
        String name = request.queue();
        Map<String, String> attributes = request.parameters().textMap(Field.ATTRIBUTES);
        if (attributes.isEmpty()) {
            throw Struct.missing(Field.ATTRIBUTES);
        }
        return request.current(name).thenCompose(queue -> {
            var change = new AttributeChange(attributes, QueueAttribute.isFifo(queue));
            request.describe(name, attributes);
            checkTarget(request, name, change);
            return request.respond(asAttributeErrors(request.queues().updateAndExtend(name, change.toUpdate())));
        });
    }

    static CompletableFuture<Response> purge(SqsRequest request) {
        return request.respond(request.queues().purge(request.queue()));
    }

    static CompletableFuture<Response> delete(SqsRequest request) {
        return request.respond(request.queues().delete(request.queue()));
    }
}
