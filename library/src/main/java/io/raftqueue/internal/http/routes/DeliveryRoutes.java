package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.raftqueue.DeadLetters;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.Sends;
import io.raftqueue.Settlement;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.GiveBack;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.JobState;
import io.raftqueue.internal.model.spi.SizeLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The routes for leases, receipts and dead letters. */
record DeliveryRoutes(InternalNode node, QueueRoutes queues) {
    private static final int MAX_RECEIPTS = 1_000;

    /**
     * How long to wait for a leader to release messages that did not reach their client: the maximum lease duration.
     */
    private static final Duration RELEASE_TIMEOUT = TimeLimits.MAX_LEASE;

    void addTo(RestRoutes routes) {
        routes.on("POST", "/queues/{}/lease", Operation.RECEIVE, this::lease);
        // The handler also checks the send role for each queue that the ack sends to.
        routes.numbered(
                "POST",
                "/queues/{}/deliveries/{}/ack",
                Permission.onQueueInPath(Operation.RECEIVE),
                Math.max(SizeLimit.MAX_BATCH_BYTES, routes.bodyLimit()),
                this::ack);
        addSettleRoute(routes, "nack", DeliveryRoutes::nack, "delay", "error");

        addSettleRoute(routes, "reject", call -> Settlement.reject(call.uri().parameter("reason")), "reason");
        new LongJobRoutes(node, queues).addTo(routes);
        routes.numbered("POST", "/queues/{}/deliveries:ack", Operation.RECEIVE, this::ackAll);
        routes.numbered("POST", "/queues/{}/messages:requeue", Operation.MANAGE, this::requeue);
        routes.numbered("DELETE", "/queues/{}/messages/{}", Operation.MANAGE, this::delete);
    }

    private CompletableFuture<Response> lease(Call call) {
        Duration timeout =
                TimeParameters.timeout(call, "max", "wait", "lease", "consumer", "pipelined", PayloadMode.PARAMETER);
        PayloadMode mode = PayloadMode.of(call.uri());
        Duration lease = call.uri().duration("lease", TimeLimits.MIN_LEASE, TimeLimits.MAX_LEASE, Duration.ZERO);
        boolean pipelined = call.uri().flag("pipelined");
        String consumer = call.uri().parameter("consumer");
        if (consumer != null && !ConsumerName.isValid(consumer)) {
            throw Problem.MALFORMED.reject("consumer is " + Uri.abbreviate(consumer) + ": it must have 1 to "
                    + ConsumerName.MAX_LENGTH + " printable ASCII characters");
        }
        return queues.<Deliveries<EncodedMessage>>receive(
                        call,
                        timeout,
                        (queue, max, time) -> {
                            RaftQueue<EncodedMessage> named =
                                    node.withConsumer(pipelined ? queue.pipelined() : queue, consumer);
                            return lease.isZero() ? named.leaseAsync(max, time) : named.leaseAsync(max, time, lease);
                        },
                        leased -> release(call, queues.queue(call, RELEASE_TIMEOUT), leased.all()),
                        leased -> leased.all().isEmpty())
                .thenApply(leased -> leaseResponse(call, queues.queue(call, RELEASE_TIMEOUT), leased.all(), mode));
    }

    private static CompletableFuture<?> release(
            Call call, RaftQueue<EncodedMessage> queue, List<Delivery<EncodedMessage>> leased) {
        List<String> receipts = leased.stream().map(Delivery::receipt).toList();
        return receipts.isEmpty()
                ? CompletableFuture.completedFuture(receipts)
                : GiveBack.retrying(call, () -> queue.settleAsync(receipts, Settlement.release()));
    }

    /**
     * Builds the response. Messages that do not reach the client are released, so that others can receive them
     * immediately.
     */
    private static Response leaseResponse(
            Call call, RaftQueue<EncodedMessage> queue, List<Delivery<EncodedMessage>> leased, PayloadMode mode) {
        if (leased.isEmpty()) {
            return Response.empty(204);
        }
        List<EncodedMessage> messages = leased.stream().map(Delivery::payload).toList();
        return Receiver.respond(call, messages, () -> release(call, queue, leased), all -> {
            Response response = MessageJson.list(
                    all,
                    mode,
                    index -> ",\"receipt\":\"" + leased.get(index).receipt() + "\",\"deliveryCount\":"
                            + leased.get(index).deliveryCount()
                            + MessageJson.progressField(leased.get(index).checkpoint(PayloadCodec.raw()), mode),
                    call.responseMemory()::take);
            call.responseMemory().shrinkTo(response.length());
            return response;
        });
    }

    /**
     * The body may contain a result to store and messages to send, atomically with the ack:
     * {@code {"result":42,"sends":[{"queue":"mails","payload":"hi"}]}}.
     */
    private CompletableFuture<Response> ack(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        SendJson.Ack body = Json.isEmptyBody(call.body()) ? new SendJson.Ack(null, null) : SendJson.ack(call.body());
        EncodedMessage result = body.result();
        List<SendJson.Outgoing> outgoing = body.sends();
        Consumer<Sends> sends = outgoing == null ? none -> {} : SendJson.permitted(call, node, outgoing);
        return queueForAck(call, timeout, result != null).thenCompose(queue -> {
            if (result == null && outgoing == null) {
                return settle(call, queue, Settlement.ack());
            }
            String receipt = call.uri().path().get(3);
            return (result == null
                            ? queue.ackAsync(receipt, sends)
                            : queue.ackAsync(receipt, result, PayloadCodec.raw(), sends))
                    .thenApply(
                            ids -> outgoing == null ? Response.empty(204) : Response.json(200, QueueRoutes.ids(ids)));
        });
    }

    /**
     * Returns the queue, whose acks are marked if the request says that nothing was processed. That is a header, which a node that
     * keeps no outcomes ignores, whereas it would refuse a parameter.
     */
    private CompletableFuture<RaftQueue<EncodedMessage>> queueForAck(Call call, Duration timeout, boolean hasResult) {
        String outcome = call.header("Raftqueue-Outcome");
        if (outcome != null && (hasResult || !outcome.equalsIgnoreCase("taken"))) {
            throw Problem.MALFORMED.reject(
                    "nothing was acknowledged: header Raftqueue-Outcome must be taken, and the ack must then have no result");
        }
        RaftQueue<EncodedMessage> queue = queues.queue(call, timeout);
        return outcome == null ? CompletableFuture.completedFuture(queue) : queues.withUnprocessedAcks(queue);
    }

    private void addSettleRoute(
            RestRoutes routes, String verb, Function<Call, Settlement> settlement, String... parameters) {
        routes.numbered("POST", "/queues/{}/deliveries/{}/" + verb, Operation.RECEIVE, call -> {
            Duration timeout = TimeParameters.timeout(call, parameters);
            Unsupported.rejectBody(call);
            Settlement parsed = settlement.apply(call);
            return settle(call, queues.queue(call, timeout), parsed);
        });
    }

    static CompletableFuture<Response> settle(Call call, RaftQueue<EncodedMessage> queue, Settlement settlement) {
        String receipt = call.uri().path().get(3);
        return queue.settleAsync(List.of(receipt), settlement).thenApply(stale -> {
            if (!stale.isEmpty()) {
                throw stale();
            }
            return Response.empty(204);
        });
    }

    static Problem.Rejection stale() {
        return Problem.STALE.reject("nothing was done: the message was delivered again, became a dead letter or was "
                + "removed in the meantime, or it belongs to another queue");
    }

    private static Settlement nack(Call call) {
        Duration delay =
                call.uri().duration("delay", Duration.ZERO, TimeLimits.MAX_DELAY, TimeLimits.MAX_DELAY.plusDays(1));
        String error = call.uri().parameter("error");
        return delay.compareTo(TimeLimits.MAX_DELAY) > 0 ? Settlement.nack(error) : Settlement.nack(delay, error);
    }

    private CompletableFuture<Response> ackAll(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        List<String> receipts;
        try {
            receipts = receipts(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.reject("the body is not a list of receipts, {\"receipts\":[\"…\"]}: "
                    + Json.errorMessage(e) + "; a result needs an ack of its own, deliveries/{receipt}/ack");
        }
        return queueForAck(call, timeout, false)
                .thenCompose(queue -> queue.settleAsync(receipts, Settlement.ack()))
                .thenApply(stale -> {
                    List<String> acked = new ArrayList<>(receipts);
                    acked.removeAll(stale);
                    return Response.json(200, "{\"acked\":" + texts(acked) + ",\"stale\":" + texts(stale) + "}");
                });
    }

    private static String texts(List<String> texts) {
        return "[" + String.join(",", texts.stream().map(Json::quote).toList()) + "]";
    }

    private static List<String> receipts(byte[] body) throws IOException {
        List<String> receipts = new ArrayList<>();
        try (JsonParser parser = Json.parser(body)) {
            boolean named = parser.nextToken() == JsonToken.START_OBJECT
                    && parser.nextToken() == JsonToken.FIELD_NAME
                    && parser.currentName().equals("receipts")
                    && parser.nextToken() == JsonToken.START_ARRAY;
            if (!named) {
                throw new IOException("it has no array \"receipts\"");
            }
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                if (parser.currentToken() != JsonToken.VALUE_STRING || receipts.size() == MAX_RECEIPTS) {
                    throw new IOException("it must have 1 to " + MAX_RECEIPTS + " strings");
                }
                receipts.add(parser.getText());
            }
            if (parser.nextToken() != JsonToken.END_OBJECT || receipts.isEmpty()) {
                throw new IOException(receipts.isEmpty() ? "it is empty" : "it has more than \"receipts\"");
            }
            Json.expectEnd(parser);
        }
        return receipts;
    }

    private CompletableFuture<Response> requeue(Call call) {
        Duration timeout = TimeParameters.timeout(call, "id", "max");
        long id = call.uri().id("id");
        int max = call.uri().number("max", 1, Integer.MAX_VALUE / 10, 0);
        if ((id == 0) == (max == 0)) {
            throw Problem.MALFORMED.reject("specify the messages: ?id=12 for one, or ?max=1000 for the first ones");
        }
        RaftQueue<EncodedMessage> queue = queues.queue(call, timeout);
        return queues.runBlocking(queue, timeout, timed -> {
            DeadLetters<EncodedMessage> dead = timed.deadLetters();
            int requeued = id == 0 ? dead.requeueFirst(max) : dead.requeue(id) ? 1 : 0;
            if (requeued == 0 && !NumberedRequest.isNumbered(call) && node.queueStats(queue.name()) == null) {
                throw QueueRoutes.noSuchQueue(queue.name());
            }
            return Response.json(200, JsonText.count("requeued", requeued));
        });
    }

    private CompletableFuture<Response> delete(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        long id = Uri.id("id", call.uri().path().get(3));
        RaftQueue<EncodedMessage> queue = queues.queue(call, timeout);
        return queues.runBlocking(queue, timeout, timed -> {
            while (!timed.delete(id)) {
                List<MessageStatus<EncodedMessage>> found = NumberedRequest.isNumbered(call)
                        ? List.of()
                        : timed.inspect(EnumSet.allOf(MessageState.class), id, 1);
                if (found.isEmpty() || found.get(0).message().id() != id) {
                    throw Problem.NOT_FOUND.reject("there is no message " + id + " in queue " + queue.name());
                } else if (found.get(0).state() == MessageState.LEASED) {
                    throw Problem.LEASED.reject("message " + id + " is leased until "
                            + found.get(0).until() + ": delete it after the lease has ended");
                } // otherwise its lease has just ended, so retry
            }
            return Response.empty(204);
        });
    }

    /** Parses the {@code state} parameter; the default is all states except dead. */
    static Set<MessageState> states(Call call) {
        String raw = call.uri().parameter("state");
        if (raw == null) {
            return EnumSet.complementOf(EnumSet.of(MessageState.DEAD));
        }
        return EnumSet.of(state(raw));
    }

    static MessageState state(String raw) {
        for (MessageState state : MessageState.values()) {
            if (name(state).equals(raw)) {
                return state;
            }
        }
        throw Problem.MALFORMED.reject(
                "state is " + Uri.abbreviate(raw) + ": it must be ready, leased, delayed or dead");
    }

    static String name(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    /** Returns the response for browsed messages. */
    static Response browseResponse(
            List<MessageStatus<EncodedMessage>> messages,
            Map<Long, JobState> jobs,
            PayloadMode mode,
            ResponseMemory memory) {
        return MessageJson.list(
                messages.stream().map(item -> item.message().payload()).toList(),
                mode,
                index -> status(messages.get(index), jobs, mode),
                memory::take);
    }

    static String status(MessageStatus<?> message, Map<Long, JobState> jobs, PayloadMode mode) {
        JobState job = jobs.getOrDefault(message.message().id(), JobState.NONE);
        return ",\"state\":\"" + name(message.state()) + "\""
                + (message.deliveryCount() == 0 ? "" : ",\"deliveryCount\":" + message.deliveryCount())
                + field("member", message.heldBy())
                + field(
                        message.state() == MessageState.LEASED ? "leasedUntil" : "delayedUntil",
                        message.until() == null ? null : message.until().toString())
                + field("reason", message.reason() == null ? null : name(message.reason()))
                + field("error", message.error()) + field("holder", message.holder())
                + field("blockedBy", message.blockedBy() == 0 ? null : Long.toString(message.blockedBy()))
                + field(
                        "diedAt",
                        message.diedAt() == null ? null : message.diedAt().toString())
                + cancelledField(job.cancelled() && message.state() == MessageState.LEASED)
                + MessageJson.progressField(job.progress(), mode);
    }

    static String cancelledField(boolean cancelled) {
        return cancelled ? ",\"cancelled\":true" : "";
    }

    static String field(String name, @Nullable String value) {
        return value == null ? "" : ",\"" + name + "\":" + Json.quote(value);
    }
}
