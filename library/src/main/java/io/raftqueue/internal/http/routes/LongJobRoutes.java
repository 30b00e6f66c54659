package io.raftqueue.internal.http.routes;

import io.raftqueue.CancelResult;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.JobReceipts;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The routes for long jobs: progress, extending, postponing and cancelling by id. */
record LongJobRoutes(InternalNode node, QueueRoutes queues) {

    void addTo(RestRoutes routes) {
        routes.numbered("POST", "/queues/{}/deliveries/{}/progress", Operation.RECEIVE, this::progress);
        routes.numbered("POST", "/queues/{}/deliveries/{}/extend", Operation.RECEIVE, this::extend);
        routes.numbered("POST", "/queues/{}/deliveries/{}/release", Operation.RECEIVE, this::release);
        routes.numbered("POST", "/queues/{}/messages/{}/cancel", Operation.CANCEL, this::cancel);
    }

    private CompletableFuture<Response> progress(Call call) {
        RaftQueue<EncodedMessage> queue = queues.queue(call, TimeParameters.timeout(call));
        return node.jobs(queue)
                .storeProgress(receipt(call), SendJson.progress(call.body()))
                .thenApply(status -> {
                    if (status == JobReceipts.Status.CANCELLED) {
                        throw Problem.STALE.reject(
                                ErrorCause.of(ErrorCode.CANCELLED, queue.name()),
                                "the progress was not stored: the message was cancelled; stop processing it, and release the delivery");
                    }
                    return respond(status);
                });
    }

    private CompletableFuture<Response> extend(Call call) {
        RaftQueue<EncodedMessage> queue = queues.queue(call, TimeParameters.timeout(call, "lease"));
        Unsupported.rejectBody(call);
        Duration lease = call.uri().duration("lease", TimeLimits.MIN_LEASE, TimeLimits.MAX_LEASE, Duration.ZERO);
        var extension = new Settlement(Settlement.Kind.EXTEND, lease.isZero() ? null : lease, null);
        return node.owns(queue)
                ? node.jobs(queue).extend(receipt(call), extension).thenApply(LongJobRoutes::respond)
                : DeliveryRoutes.settle(call, queue, extension);
    }

    private CompletableFuture<Response> release(Call call) {
        RaftQueue<EncodedMessage> queue = queues.queue(call, TimeParameters.timeout(call, "delay"));
        Unsupported.rejectBody(call);
        Duration delay = call.uri().duration("delay", Duration.ZERO, TimeLimits.MAX_DELAY, Duration.ZERO);
        return delay.isZero()
                ? DeliveryRoutes.settle(call, queue, Settlement.release())
                : node.jobs(queue).postpone(receipt(call), delay).thenApply(LongJobRoutes::respond);
    }

    private static String receipt(Call call) {
        return call.uri().path().get(3);
    }

    /** The flag is a header, because released workers expect 204. */
    private static Response respond(JobReceipts.Status status) {
        return switch (status) {
            case VALID -> Response.empty(204);
            case CANCELLED -> Response.empty(204).with("Raftqueue-Cancelled", "true");
            case STALE -> throw DeliveryRoutes.stale();
        };
    }

    private CompletableFuture<Response> cancel(Call call) {
        Operation.CANCEL.authorize(call.principal()::check, QueueRoutes.name(call), null);
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        Unsupported.rejectBody(call);
        long id = Uri.id("id", call.uri().path().get(3));
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            CancelResult result = queue.cancel(id);
            if (result == CancelResult.GONE
                    && !NumberedRequest.isNumbered(call)
                    && node.queueStats(queue.name()) == null) {
                throw QueueRoutes.noSuchQueue(queue.name());
            }
            return Response.json(200, "{\"result\":\"" + DeliveryRoutes.name(result) + "\"}");
        });
    }
}
