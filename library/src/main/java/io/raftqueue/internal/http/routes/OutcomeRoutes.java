package io.raftqueue.internal.http.routes;

import io.raftqueue.MessageOutcome;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The routes that look up the outcome of a message, or wait for it. A wait holds no thread and no response memory. */
record OutcomeRoutes(InternalNode node, QueueRoutes queues) {
    private interface Lookup {
        CompletableFuture<MessageOutcome> start(RaftQueue<EncodedMessage> queue, Duration wait);
    }

    void addTo(RestRoutes routes) {
        routes.read("/queues/{}/messages/{}/outcome", Operation.BROWSE, this::byId);
        routes.read("/queues/{}/messages:outcome", Operation.BROWSE, this::byKey);
    }

    private CompletableFuture<Response> byId(Call call) {
        Duration timeout = TimeParameters.timeout(call, "wait", PayloadMode.PARAMETER);
        long id = Uri.id("id", call.uri().path().get(3));
        return find(call, timeout, (queue, wait) -> queue.outcomeAsync(id, wait));
    }

    /** The key is not in the path, because it may be any text, such as "..". */
    private CompletableFuture<Response> byKey(Call call) {
        Duration timeout = TimeParameters.timeout(call, "key", "wait", PayloadMode.PARAMETER);
        String key = call.uri().parameter("key");
        if (key == null) {
            throw Problem.MALFORMED.reject("key is missing: specify the Idempotency-Key of the send, as in ?key=A-17");
        }
        return find(call, timeout, (queue, wait) -> queue.outcomeByKeyAsync(key, wait));
    }

    private CompletableFuture<Response> find(Call call, Duration timeout, Lookup lookup) {
        Duration wait = TimeParameters.waitTime(call);
        PayloadMode mode = PayloadMode.of(call.uri());
        RaftQueue<EncodedMessage> queue = queues.queue(call, timeout);
        call.setTimeout(timeout.plus(wait));
        CompletableFuture<MessageOutcome> found =
                wait.isZero() ? lookup.start(queue, wait) : await(call, queue, wait, lookup);
        return found.thenApply(outcome -> {
            if (outcome.state() == MessageOutcome.State.UNKNOWN && node.queueStats(queue.name()) == null) {
                throw QueueRoutes.noSuchQueue(queue.name());
            }
            return response(outcome, mode, call.responseMemory());
        });
    }

    /** At a shutdown, the wait ends early with the current state. */
    private static CompletableFuture<MessageOutcome> await(
            Call call, RaftQueue<EncodedMessage> queue, Duration wait, Lookup lookup) {
        call.markLongPoll(queue.name());
        CompletableFuture<MessageOutcome> waiting = lookup.start(queue, wait);
        Runnable disconnect = () -> waiting.completeExceptionally(
                Problem.CLIENT_DISCONNECTED.reject(
                        "the client closed its side of the connection before the response; keep it open until the response arrives"));
        call.onDisconnect(true, disconnect);
        call.onAbandon(disconnect);
        call.onRevoke(waiting::completeExceptionally);
        call.onShutdown(() -> waiting.cancel(false));
        return waiting.exceptionallyCompose(failure -> waiting.isCancelled()
                ? lookup.start(queue.withTimeout(Receiver.SHUTDOWN_TIMEOUT), Duration.ZERO)
                : CompletableFuture.failedFuture(failure));
    }

    private static Response response(MessageOutcome outcome, PayloadMode mode, ResponseMemory memory) {
        var out = new ResponseBuffer(memory::take);
        out.write("{\"state\":\"" + DeliveryRoutes.name(outcome.state()) + '"'
                + DeliveryRoutes.field("id", outcome.id() == 0 ? null : Long.toString(outcome.id()))
                + DeliveryRoutes.field("error", outcome.error())
                + DeliveryRoutes.field("movedTo", outcome.movedTo())
                + DeliveryRoutes.field("movedId", outcome.movedId() == 0 ? null : Long.toString(outcome.movedId())));
        out.write((outcome.deliveryCount() == 0 ? "" : ",\"deliveryCount\":" + outcome.deliveryCount())
                + DeliveryRoutes.field("lastError", outcome.lastError())
                + DeliveryRoutes.cancelledField(outcome.isPending() && outcome.isCancelled())
                + MessageJson.progressField(outcome.progress(PayloadCodec.raw()), mode));
        EncodedMessage result = outcome.result(PayloadCodec.raw());
        if (result != null) {
            out.write(DeliveryRoutes.field("contentType", result.contentType()));
            MessageJson.appendPayload(out, "result", result, mode);
        }
        out.write("}\n");
        return Response.json(out).with("Cache-Control", "no-store");
    }
}
