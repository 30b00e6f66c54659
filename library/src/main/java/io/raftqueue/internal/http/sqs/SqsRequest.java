package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.RawQueues;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An authenticated and parsed request, with what its action needs to find its queue and to respond. */
record SqsRequest(Call call, Action action, Struct parameters, RawQueues queues, WireFormat wire, String requestId) {
    /** Returns the queue that {@code QueueUrl} or else the path names, if the client may use it for this action. */
    String queue() {
        List<String> path = call.uri().path();
        return authorized(
                parameters.has(Field.QUEUE_URL) || path.isEmpty()
                        ? Identifiers.queueName(parameters.required(Field.QUEUE_URL))
                        : path.get(1));
    }

    /** Returns the name if the client may use that queue for this action. */
    String authorized(String queue) {
        if (!Name.isValid(queue)) {
            throw noSuchQueue();
        }
        call.action(action.wireName + " " + queue);
        if (action.operation != null) {
            authorize(action.operation, queue, null);
        } else if (!call.principal().admits(queue, ClientRole.values())) {
            throw call.principal().forbidden(ClientRole.BROWSE, queue);
        }
        return queue;
    }

    /** Adds details to the request's line in the audit log. */
    void describe(String queue, Object details) {
        call.action(action.wireName + " " + queue + " " + details);
    }

    /**
     * Rejects the request unless the client may perform the operation. The role for its own queue is checked again if the
     * access file changes while the request waits.
     */
    void authorize(Operation operation, String queue, @Nullable String otherQueue) {
        operation.authorize(call.principal()::check, queue, otherQueue);
        call.permission(Permission.onQueue(operation.role(), queue).withPayload());
    }

    /** Returns the queue as this node knows it now. It may have been recreated since the request found it. */
    ReplicatedQueueStats latest(ReplicatedQueueStats found) {
        return Objects.requireNonNullElse(queues.stats(found.name()), found);
    }

    /** Whether the client has any role for the queue. */
    boolean maySee(String queue) {
        return Stream.of(ClientRole.values()).anyMatch(role -> call.principal().may(role, queue));
    }

    /** Continues with this node's view of the queue. Asks the cluster only if the node does not know the queue. */
    CompletableFuture<Response> withQueue(
            String queue, Function<ReplicatedQueueStats, CompletableFuture<Response>> next) {
        ReplicatedQueueStats stats = queues.stats(queue);
        return stats != null ? next.apply(stats) : current(queue).thenCompose(next);
    }

    /** Returns the state of the queue as confirmed by a majority. Completes on the I/O thread. */
    CompletableFuture<ReplicatedQueueStats> current(String queue) {
        return readBarrier().thenApply(confirmed -> known(queue));
    }

    /** Completes on the I/O thread. */
    CompletableFuture<Void> readBarrier() {
        return queues.readBarrier().thenRunAsync(() -> {}, call::execute);
    }

    /** Returns this node's view of the queue. */
    ReplicatedQueueStats known(String queue) {
        ReplicatedQueueStats stats = queues.stats(queue);
        if (stats == null) {
            throw noSuchQueue();
        }
        return stats;
    }

    private SqsException noSuchQueue() {
        return SqsError.QUEUE_DOES_NOT_EXIST.exception(wire.noSuchQueue());
    }

    /** Responds with the result of a command. It is built on the I/O thread, not on the node's own. */
    <T> CompletableFuture<Response> respond(CompletableFuture<T> command, Function<T, Struct> result) {
        return command.thenApplyAsync(value -> response(result.apply(value)), call::execute);
    }

    /** Responds with an empty result once the command has completed. */
    CompletableFuture<Response> respond(CompletableFuture<?> command) {
        return respond(command, done -> new Struct());
    }

    Response response(Struct result) {
        var out = new ResponseBuffer(call.responseMemory()::take);
        wire.writeResult(action, result, requestId, out);
        return Response.of(
                200, wire.contentType(), out, Map.of(SqsExchange.REQUEST_ID, requestId, "Cache-Control", "no-store"));
    }
}
