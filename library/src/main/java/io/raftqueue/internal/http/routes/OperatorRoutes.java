package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.ConsumerStatus;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The routes with which an operator repairs single messages and sees who holds them. */
record OperatorRoutes(InternalNode node, QueueRoutes queues) {

    void addTo(RestRoutes routes) {
        routes.on(
                "POST",
                "/queues/{}/dead/{}/requeue",
                Permission.onQueueInPath(Operation.MANAGE).withPayload(),
                this::requeueEdited);
        routes.numbered("POST", "/queues/{}/messages/{}/release", Operation.MANAGE, this::release);
        routes.read("/queues/{}/consumers", Operation.BROWSE, this::consumers);
    }

    private CompletableFuture<Response> requeueEdited(Call call) {
        Duration timeout = TimeParameters.timeout(call, MovedParameter.NAME);
        Unsupported.rejectConditions(call);
        Unsupported.rejectIdempotencyKey(call);
        long id = Uri.id("id", call.uri().path().get(3));
        if (call.body().length == 0) { // more likely a forgotten body than a wish to erase the payload
            throw Problem.MALFORMED.reject(
                    "the body must be the new payload; to requeue the message unchanged, use POST /queues/"
                            + QueueRoutes.name(call) + "/messages:requeue?id=" + id);
        }
        String contentType = QueueRoutes.contentType(call);
        EncodedMessage edited = SendJson.message(call.body(), contentType);
        ReadAsHeader readAs = ReadAsHeader.payload(contentType, call.body());
        MovedDeadLetters moved = MovedParameter.requested(call, node, Operation.MANAGE);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            boolean requeued = moved == null
                    ? queue.deadLetters().requeue(id, edited)
                    : redrive(queues.queue(call, moved.holder(), timeout), moved, id, queue, edited);
            if (!requeued) {
                throw Problem.NOT_FOUND.reject("there is no dead letter " + id + " in queue " + queue.name());
            }
            return readAs.addTo(Response.json(200, JsonText.count("requeued", 1)));
        });
    }

    private boolean redrive(
            RaftQueue<EncodedMessage> holder,
            MovedDeadLetters moved,
            long id,
            RaftQueue<EncodedMessage> source,
            EncodedMessage edited) {
        return moved.view(holder.find(id)) != null && node.returnEdited(source, moved.holder(), id, edited);
    }

    private CompletableFuture<Response> release(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        Unsupported.rejectBody(call);
        long id = Uri.id("id", call.uri().path().get(3));
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            if (!queue.release(id) && !isReady(queue, id)) {
                throw Problem.NOT_FOUND.reject("there is no delayed or leased message " + id + " in queue "
                        + queue.name() + ": it is gone, or it is a dead letter, which needs a requeue");
            }
            return Response.empty(204);
        });
    }

    /** A delay or lease may end while the operator decides, which is not an error. */
    private static boolean isReady(RaftQueue<EncodedMessage> queue, long id) {
        List<MessageStatus<EncodedMessage>> found = queue.inspect(Set.of(MessageState.READY), id, 1);
        return !found.isEmpty() && found.get(0).message().id() == id;
    }

    private CompletableFuture<Response> consumers(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            List<ConsumerStatus> consumers = queue.consumers();
            if (consumers.isEmpty() && node.queueStats(queue.name()) == null) {
                throw QueueRoutes.noSuchQueue(queue.name());
            }
            String body =
                    JsonText.object(json -> JsonText.writeObjects(json, "consumers", consumers, OperatorRoutes::write));
            return Response.json(200, body).with("Cache-Control", "no-store");
        });
    }

    private static void write(JsonGenerator json, ConsumerStatus consumer) throws IOException {
        JsonText.writeIfPresent(json, "name", consumer.name());
        JsonText.writeIfPresent(json, "member", consumer.member());
        json.writeNumberField("leased", consumer.leased());
        json.writeStringField("firstId", Long.toString(consumer.firstId()));
    }
}
