package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.base.access.ClientRole.SEND;

import io.raftqueue.Cancellation;
import io.raftqueue.KeyReusedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SendResult;
import io.raftqueue.Sends;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.RequestTrace;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.SendResultJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The routes that send messages and cancel them by name. Requests that earlier releases accepted keep their status and
 * body, so a header says what a send did.
 */
record SendRoutes(InternalNode node, QueueRoutes queues) {
    private static final String STATUS_HEADER = "Send-Status";

    void addTo(RestRoutes routes) {
        int batchLimit = Math.max(SizeLimit.MAX_BATCH_BYTES, routes.bodyLimit());
        routes.numbered("POST", "/queues/{}/messages", Operation.SEND, this::send);
        routes.numbered(
                "POST",
                "/queues/{}/messages:batch",
                Permission.onQueueInPath(Operation.SEND),
                batchLimit,
                this::sendAll);
        // The handler checks the send role for each queue.
        routes.numbered("POST", "/messages", Permission.onAnyQueue(SEND), batchLimit, this::sendToSeveral);
        // A client that may send can also replace a message of any name, so cancelling needs no further role.
        routes.numbered("POST", "/queues/{}/messages:cancel", Operation.SEND, this::cancel);
    }

    /**
     * False during a rolling upgrade, when keyed sends must still work but cannot tell a duplicate; and for the decorator of an
     * application, which may implement only the plain sends.
     */
    private boolean reportsDuplicates(RaftQueue<?> queue) {
        return node.owns(queue) && node.supports(Feature.SEND_STATUS);
    }

    private CompletableFuture<Response> send(Call call) {
        Duration timeout = TimeParameters.timeout(call, SendJson.PARAMETERS.toArray(String[]::new));
        SendOptions options = SendJson.options(call);
        String contentType = QueueRoutes.contentType(call);
        ReadAsHeader readAs = ReadAsHeader.payload(contentType, call.body());
        RaftQueue<EncodedMessage> queue = node.withInlineCallbacks(queues.queue(call, timeout));
        SendJson.warn(call, node, queue.name(), options);
        boolean named = options.name() != null;
        boolean withStatus = named || (options.key() != null && reportsDuplicates(queue));
        RequestTrace trace = SendJson.trace(call, node, 1, options.key() != null);
        BiFunction<EncodedMessage, SendOptions, CompletableFuture<SendResult>> send = (message, reading) -> {
            SendOptions traced = trace.addTo(reading, message.contentType(), message.headers());
            return withStatus
                    ? queue.submitAsync(message, traced)
                    : queue.sendAsync(message, traced)
                            .thenApply(id -> new SendResult(id, SendResult.Status.STORED, 0, 0));
        };
        CompletableFuture<SendResult> sent = send.apply(SendJson.message(call.body(), contentType), options);
        return (options.key() == null ? sent : orOtherReadings(sent, call, send, contentType, options))
                .thenApply(result -> {
                    Response response = Response.json(
                                    201, named ? SendResultJson.of(result) : "{\"id\":\"" + result.id() + "\"}")
                            .with("Message-Id", Long.toString(result.id()));
                    return readAs.addTo(
                            withStatus ? response.with(STATUS_HEADER, SendResultJson.word(result.status())) : response);
                });
    }

    /**
     * If the key belongs to different content, tries the other readings of this request, because releases and clients
     * differ in how they split headers, and release 97e8cd0 stored a wildcard content type as given. The key is known to
     * be in use, so these sends only compare.
     */
    private static CompletableFuture<SendResult> orOtherReadings(
            CompletableFuture<SendResult> sent,
            Call call,
            BiFunction<EncodedMessage, SendOptions, CompletableFuture<SendResult>> send,
            String contentType,
            SendOptions options) {
        String declared = call.header("Content-Type");
        boolean wildcard = declared != null && declared.contains("/*") && !declared.equals(contentType);
        if (!wildcard && call.headers("Message-Header").stream().noneMatch(header -> header.contains(", "))) {
            return sent;
        }
        byte[] body = call.body();
        CompletableFuture<SendResult> result = sent;
        for (String type : wildcard ? List.of(contentType, Objects.requireNonNull(declared)) : List.of(contentType)) {
            for (SendOptions reading : SendJson.readings(call)) {
                if (!type.equals(contentType) || !reading.equals(options)) {
                    result = result.exceptionallyCompose(failure -> Causes.unwrap(failure) instanceof KeyReusedException
                            ? send.apply(SendJson.message(body, type), reading)
                            : CompletableFuture.failedFuture(failure));
                }
            }
        }
        return result;
    }

    private CompletableFuture<Response> sendAll(Call call) {
        Duration timeout = TimeParameters.timeout(call, "results");
        boolean listResults = call.uri().flag("results");
        Unsupported.rejectIdempotencyKey(call);
        String name = call.uri().path().get(1);
        BatchJson batch =
                BatchJson.of(call.takeBody(), message -> SendJson.withPermittedOrigin(message, name, call.principal()));
        if (batch.isEmpty() && NumberedRequest.isNumbered(call)) {
            throw Problem.MALFORMED.reject("an empty batch cannot be numbered: it would not reach the cluster");
        }
        ReadAsHeader readAs = batch.readAs();
        RaftQueue<EncodedMessage> queue = queues.queue(call, timeout);
        RequestTrace trace = SendJson.trace(call, node, batch.size(), !batch.hasOnlyPayloads());
        Function<EncodedMessage, SendOptions> options = message -> {
            SendJson.warn(call, node, name, batch.options());
            return trace.addTo(batch.options(), message.contentType(), message.headers());
        };
        if (!listResults && (batch.hasOnlyPayloads() || !reportsDuplicates(queue))) {
            return queue.sendAllAsync(batch, options)
                    .thenApply(ids -> readAs.addTo(Response.json(201, QueueRoutes.ids(ids))));
        }
        CompletableFuture<List<SendResult>> sent = queue.submitAllAsync(batch, options);
        boolean withResults = listResults || batch.hasNames(); // the callback must not keep the body in memory
        return sent.thenApply(results -> readAs.addTo(response(results, withResults)));
    }

    private CompletableFuture<Response> sendToSeveral(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectIdempotencyKey(call);
        List<SendJson.Outgoing> outgoing = SendJson.sends(call.body());
        if (outgoing.isEmpty()) {
            throw Problem.MALFORMED.reject("sends is empty: it must have at least one message");
        }
        Consumer<Sends> sends = SendJson.permitted(call, node, outgoing);
        String first = Uri.queueName(String.valueOf(outgoing.get(0).queue()));
        return node.sendAtomicallyAs(queues.queue(call, first, timeout), sends)
                .thenApply(results -> response(results, true));
    }

    /** The header has a count for each status, because a list could exceed the limits of proxies. */
    private static Response response(List<SendResult> results, boolean withResults) {
        StringBuilder json =
                QueueRoutes.ids(results.stream().map(SendResult::id).toList());
        if (withResults) {
            String list = results.stream().map(SendResultJson::of).collect(Collectors.joining(","));
            json.insert(json.length() - 1, ",\"results\":[" + list + "]");
        }
        var counts = new EnumMap<SendResult.Status, Integer>(SendResult.Status.class);
        results.forEach(result -> counts.merge(result.status(), 1, Integer::sum));
        var header = new StringJoiner(", ");
        counts.forEach((status, count) -> header.add(SendResultJson.word(status) + "=" + count));
        Response response = Response.json(201, json);
        return results.isEmpty() ? response : response.with(STATUS_HEADER, header.toString());
    }

    private CompletableFuture<Response> cancel(Call call) {
        Duration timeout = TimeParameters.timeout(call, "name");
        Unsupported.rejectConditions(call);
        Unsupported.rejectIdempotencyKey(call);
        Unsupported.rejectBody(call);
        String name = QueueRoutes.messageName(call);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            Cancellation result = queue.cancel(name);
            if (!result.cancelled() && !NumberedRequest.isNumbered(call) && node.queueStats(queue.name()) == null) {
                throw QueueRoutes.noSuchQueue(queue.name());
            }
            return Response.json(200, SendResultJson.of(result));
        });
    }
}
