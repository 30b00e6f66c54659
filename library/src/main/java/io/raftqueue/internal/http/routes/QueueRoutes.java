package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.access.ClientRole.ADMIN;
import static io.raftqueue.internal.access.ClientRole.BROWSE;
import static io.raftqueue.internal.access.ClientRole.RECEIVE;
import static io.raftqueue.internal.access.ClientRole.SEND;

import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueSettings;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.spi.NodeInternals;
import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.text.TimeText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The routes for queues and their messages.
 *
 * @param blocking runs the calls that have no asynchronous form
 */
record QueueRoutes(RaftNode node, Executor blocking) {
    static final Pattern CONTENT_TYPE = Pattern.compile("[\\x21-\\x7e][\\x20-\\x7e]{0,254}");
    private static final int BATCH_BYTES = 16 << 20;
    private static final int MOST_AT_ONCE = 100;

    /** The maximum total payload bytes of a response, unless it has only one message. */
    static final long ANSWER_BYTES = 4 << 20;

    void addTo(RestRoutes routes) {
        routes.read("/queues", Permission.onSomeQueue(BROWSE), this::list);
        routes.read("/queues/{}", Permission.onQueueInPath(BROWSE), this::show);
        routes.on("PUT", "/queues/{}", Permission.onQueueInPath(ADMIN), this::configure);
        routes.on("DELETE", "/queues/{}", Permission.onQueueInPath(ADMIN), this::delete);
        routes.numbered("POST", "/queues/{}/messages", Permission.onQueueInPath(SEND), this::send);
        routes.numbered(
                "POST",
                "/queues/{}/messages:batch",
                Permission.onQueueInPath(SEND),
                Math.max(BATCH_BYTES, routes.bodyLimit()),
                this::sendAll);
        routes.on("POST", "/queues/{}/receive", Permission.onQueueInPath(RECEIVE), this::receive);
        routes.read("/queues/{}/messages", Permission.onQueueInPath(BROWSE), this::browse);
        routes.numbered("DELETE", "/queues/{}/messages", Permission.onQueueInPath(ADMIN), this::purge);
        new DeliveryRoutes(node, this).addTo(routes);
    }

    static String name(Call call) {
        return checked(call.uri().path().get(1));
    }

    /** Validates a queue name from a client, and rejects names that cannot appear in a path. */
    static String checked(String name) {
        if (name.equals(".") || name.equals("..")) {
            throw Problem.MALFORMED.refuse("queue name " + Uri.shortened(name)
                    + " is not usable: clients and proxies treat it as a relative path");
        }
        try {
            return Name.checked("queue name", name);
        } catch (IllegalArgumentException e) {
            throw Problem.MALFORMED.refuse(String.valueOf(e.getMessage()));
        }
    }

    RaftQueue<EncodedMessage> queue(Call call, Duration timeout) {
        return NumberedRequest.of(
                call, node, node.queue(name(call), PayloadCodec.raw()).withTimeout(timeout));
    }

    static Problem.Refusal unknown(String queue) {
        return Problem.NOT_FOUND.refuse("there is no queue " + queue + ": the first send, or PUT, creates it");
    }

    private CompletableFuture<Response> send(Call call) {
        Duration timeout = TimeParameters.timeout(call, "group", "delay", "ttl");
        SendOptions options = SendJson.options(call);
        String given = call.header("Content-Type");
        if (given != null && !CONTENT_TYPE.matcher(given).matches()) {
            throw Problem.MALFORMED.refuse(
                    "Content-Type is " + Uri.shortened(given) + ": it must be at most 255 printable ASCII characters");
        }
        String contentType = MessageJson.contentType(given, call.body());
        ReadAsHeader readAs = ReadAsHeader.payload(contentType, call.body());
        return NodeInternals.of(node)
                .withInlineCallbacks(queue(call, timeout))
                .sendAsync(SendJson.message(call.body(), contentType), options)
                .thenApply(id ->
                        readAs.on(Response.json(201, "{\"id\":\"" + id + "\"}").with("Message-Id", Long.toString(id))));
    }

    private CompletableFuture<Response> sendAll(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.refuseIdempotencyKey(call);
        BatchJson batch = BatchJson.of(call.takeBody());
        if (batch.isEmpty() && NumberedRequest.is(call)) {
            throw Problem.MALFORMED.refuse("an empty batch cannot be numbered: it would not reach the cluster");
        }
        ReadAsHeader readAs = batch.readAs();
        return queue(call, timeout)
                .sendAllAsync(batch, message -> batch.options())
                .thenApply(ids -> readAs.on(Response.json(201, ids(ids))));
    }

    static StringBuilder ids(List<Long> ids) {
        var json = new StringBuilder("{\"ids\":[");
        for (long id : ids) {
            json.append(json.charAt(json.length() - 1) == '[' ? "\"" : ",\"")
                    .append(id)
                    .append('"');
        }
        return json.append("]}");
    }

    private CompletableFuture<Response> receive(Call call) {
        return receive(
                        call,
                        TimeParameters.timeout(call, "max", "wait"),
                        (queue, max, time) -> queue.pollAsync(max, time),
                        TakenMessages::putBack,
                        taken -> taken.messages().isEmpty())
                .thenApply(taken -> Receiver.answer(
                        call,
                        taken,
                        messages -> messages.isEmpty()
                                ? Response.empty(204)
                                : MessageJson.list(messages, at -> "", call.responseMemory()::take)));
    }

    /** Receives up to {@code ?max=} messages, and waits up to {@code ?wait=} for the first. */
    <B> CompletableFuture<B> receive(
            Call call,
            Duration timeout,
            Receiver.Asking<B> asking,
            Receiver.GivingBack<B> givingBack,
            Predicate<B> isEmpty) {
        Duration wait = TimeParameters.waiting(call);
        int max = call.uri().number("max", 1, MOST_AT_ONCE, 1);
        Unsupported.refuseIdempotencyKey(call);
        Unsupported.refuseBody(call);
        String name = name(call);
        // The queue is polled twice, with the wait in between.
        call.within(timeout.multipliedBy(2).plus(wait));
        var receiver = new Receiver<>(call, node, name, max, timeout, wait, asking, givingBack);
        // Poll without waiting first, which also reveals whether the queue exists.
        return receiver.take(Duration.ZERO).thenCompose(came -> {
            boolean none = isEmpty.test(came);
            if (none && node.queueStats(name) == null) {
                throw unknown(name);
            }
            return none && !wait.isZero() ? receiver.take(wait) : CompletableFuture.completedFuture(came);
        });
    }

    private CompletableFuture<Response> browse(Call call) {
        Duration timeout = TimeParameters.timeout(call, "from", "limit", "state");
        long from = call.uri().id("from");
        int limit = call.uri().number("limit", 1, MOST_AT_ONCE, 10);
        Set<MessageState> states = DeliveryRoutes.states(call);
        RaftQueue<EncodedMessage> queue = queue(call, timeout);
        return inTurn(queue, timeout, inTime -> {
            List<MessageStatus<EncodedMessage>> messages = first(inTime, states, from, limit, call.responseMemory());
            if (messages.isEmpty() && node.queueStats(queue.name()) == null) {
                throw unknown(queue.name());
            }
            Response answer = DeliveryRoutes.shown(messages, call.responseMemory());
            call.responseMemory().shrinkTo(answer.length());
            return answer;
        });
    }

    /** Returns up to {@code limit} messages starting at id {@code from}, but no more than fit in a response. */
    private static List<MessageStatus<EncodedMessage>> first(
            RaftQueue<EncodedMessage> queue, Set<MessageState> states, long from, int limit, ResponseMemory memory) {
        var messages = new ArrayList<MessageStatus<EncodedMessage>>();
        long bytes = 0;
        long fromId = from;
        while (messages.size() < limit) {
            List<MessageStatus<EncodedMessage>> next = queue.inspect(states, fromId, 1);
            if (next.isEmpty()) {
                break;
            }
            int more = next.get(0).message().payload().payload().length;
            bytes += more;
            if (!messages.isEmpty() && bytes > ANSWER_BYTES) {
                break;
            }
            memory.take(more);
            messages.add(next.get(0));
            fromId = next.get(0).message().id() + 1;
        }
        return messages;
    }

    private CompletableFuture<Response> purge(Call call) {
        Duration timeout = TimeParameters.timeout(call, "state");
        boolean dead = "dead".equals(call.uri().parameter("state"));
        if (!dead && call.uri().parameter("state") != null) {
            throw Problem.MALFORMED.refuse(
                    "state must be dead, to purge the dead letters; without it, ready and delayed "
                            + "messages are removed");
        }
        RaftQueue<EncodedMessage> queue = queue(call, timeout);
        return inTurn(queue, timeout, inTime -> {
            long purged = dead ? inTime.deadLetters().purge() : inTime.purge();
            if (purged == 0 && !NumberedRequest.is(call) && node.queueStats(queue.name()) == null) {
                throw unknown(queue.name());
            }
            return Response.json(200, "{\"purged\":" + purged + "}");
        });
    }

    /** Runs blocking work on the small blocking pool, unless the timeout expires before a thread is free. */
    CompletableFuture<Response> inTurn(
            RaftQueue<EncodedMessage> queue, Duration timeout, Function<RaftQueue<EncodedMessage>, Response> work) {
        long asked = System.nanoTime();
        return CompletableFuture.supplyAsync(
                () -> {
                    Duration left = timeout.minusNanos(System.nanoTime() - asked);
                    if (left.isNegative() || left.isZero()) {
                        throw Problem.OVERLOADED.refuse(
                                "too many requests of this kind are in flight on this node: this one could not "
                                        + "start within " + TimeText.of(timeout));
                    }
                    return work.apply(queue.withTimeout(left));
                },
                blocking);
    }

    private CompletableFuture<Response> list(Call call) {
        String queues = node.queues().stream()
                .filter(queue -> call.principal().may(ClientRole.BROWSE, queue.name()))
                .map(QueueRoutes::json)
                .collect(Collectors.joining(","));
        return CompletableFuture.completedFuture(
                Response.json(200, "{\"queues\":[" + queues + "]}").with("Cache-Control", "no-store"));
    }

    private CompletableFuture<Response> show(Call call) {
        QueueStats queue = node.queueStats(name(call));
        if (queue == null) {
            throw unknown(name(call));
        }
        return CompletableFuture.completedFuture(Response.json(200, json(queue)).with("Cache-Control", "no-store"));
    }

    /** Do not add fields: some generated clients of earlier releases fail on unknown ones. */
    private static String json(QueueStats queue) {
        var json = new StringBuilder("{\"name\":").append(Json.quote(queue.name()));
        json.append(",\"depth\":").append(queue.depth());
        json.append(",\"leased\":").append(queue.leased());
        json.append(",\"delayed\":").append(queue.delayed());
        json.append(",\"dead\":").append(queue.dead());
        json.append(",\"bytes\":").append(queue.bytes());
        json.append(",\"inFlight\":").append(queue.inFlight());
        json.append(",\"oldestAge\":\"").append(queue.oldestAgeMillis()).append("ms\"");
        json.append(",\"sent\":").append(queue.sent());
        json.append(",\"taken\":").append(queue.taken());
        json.append(",\"acked\":").append(queue.acked());
        json.append(",\"redelivered\":").append(queue.redelivered());
        json.append(",\"setAside\":").append(queue.setAside());
        json.append(",\"expired\":").append(queue.expired());
        json.append(",\"purged\":").append(queue.purged());
        json.append(",\"refused\":").append(queue.refused());
        return SettingsJson.write(json.append(",\"settings\":"), queue.settings())
                .append('}')
                .toString();
    }

    private CompletableFuture<Response> configure(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.refuseConditions(call);
        String name = name(call);
        UnaryOperator<QueueSettings> change;
        try {
            change = SettingsJson.read(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.refuse(
                    "the body has no settings, such as {\"maxMessages\":1000,\"lease\":\"30s\"}: " + Json.complaint(e));
        }
        boolean there = node.queueStats(name) != null;
        return node.configureQueue(name, change, timeout).thenApply(nothing -> Response.empty(there ? 204 : 201));
    }

    private CompletableFuture<Response> delete(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.refuseConditions(call);
        String name = name(call);
        return node.deleteQueue(name, timeout).thenApply(was -> {
            if (!was) {
                throw unknown(name);
            }
            return Response.empty(204);
        });
    }
}
