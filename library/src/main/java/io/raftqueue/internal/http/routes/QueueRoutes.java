package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.base.access.ClientRole.BROWSE;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.ErrorCause;
import io.raftqueue.ErrorCode;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.deadletter.ScanPacer;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.model.settings.SettingValues;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.RawQueues;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The routes for queues and their messages.
 *
 * @param blocking runs the calls that have no asynchronous form
 */
record QueueRoutes(InternalNode node, Executor blocking, QueueReports reports) {
    static final Pattern CONTENT_TYPE = Pattern.compile("[\\x21-\\x7e][\\x20-\\x7e]{0,254}");
    private static final int MAX_MESSAGES = 100;
    private static final String EXTEND_WAITING = "extendWaiting";

    void addTo(RestRoutes routes) {
        routes.read("/queues", Permission.onAnyQueue(BROWSE), this::list);
        routes.read("/queues/{}", Operation.BROWSE, this::show);
        routes.on("PUT", "/queues/{}", Operation.CONFIGURE, this::configure);
        routes.on("DELETE", "/queues/{}", Operation.MANAGE, this::delete);
        new SendRoutes(node, this).addTo(routes);
        routes.on("POST", "/queues/{}/receive", Operation.RECEIVE, this::receive);
        routes.read("/queues/{}/messages", Operation.BROWSE, this::browse);
        routes.numbered("DELETE", "/queues/{}/messages", Operation.MANAGE, this::purge);
        new DeliveryRoutes(node, this).addTo(routes);
        new SearchRoutes(node, this, new ScanPacer(Clock.SYSTEM, blocking, MessageScan.SLICE)).addTo(routes);
        new OperatorRoutes(node, this).addTo(routes);
        new RedriveRoutes(node, this).addTo(routes);
        new TenantRoutes(this).addTo(routes);
        new OutcomeRoutes(node, this).addTo(routes);
    }

    static String name(Call call) {
        return Uri.queueName(call.uri().path().get(1));
    }

    RaftQueue<EncodedMessage> queue(Call call, Duration timeout) {
        return queue(call, name(call), timeout);
    }

    RaftQueue<EncodedMessage> queue(Call call, String name, Duration timeout) {
        return NumberedRequest.of(
                call, node, node.queue(name, PayloadCodec.raw()).withTimeout(timeout));
    }

    /** Returns the required {@code ?name=}. It is not in the path, because it may be any text, such as "..". */
    static String messageName(Call call) {
        String name = call.uri().parameter("name");
        if (name == null) {
            throw Problem.MALFORMED.reject("name is missing: specify the message, as in ?name=reminder-17");
        }
        return name;
    }

    static Problem.Rejection noSuchQueue(String queue) {
        return Problem.NOT_FOUND.reject(
                ErrorCause.of(ErrorCode.NO_SUCH_QUEUE, queue),
                ReleasedPhrase.NO_SUCH_QUEUE + " " + queue + ": the first send, or PUT, creates it");
    }

    void checkExists(String queue) {
        if (node.queueStats(queue) == null) {
            throw noSuchQueue(queue);
        }
    }

    /** Returns the content type of a request whose body is a payload. */
    static String contentType(Call call) {
        String declaredType = call.header("Content-Type");
        if (declaredType != null && !CONTENT_TYPE.matcher(declaredType).matches()) {
            throw Problem.MALFORMED.reject("Content-Type is " + Uri.abbreviate(declaredType)
                    + ": it must be at most 255 printable ASCII characters");
        }
        return MessageJson.contentType(declaredType, call.body());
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
        Duration timeout = TimeParameters.timeout(call, "max", "wait", PayloadMode.PARAMETER);
        PayloadMode mode = PayloadMode.of(call.uri());
        return receive(
                        call,
                        timeout,
                        (queue, max, time) -> queue.pollAsync(max, time),
                        TakenMessages::putBack,
                        taken -> taken.messages().isEmpty())
                .thenApply(taken -> Receiver.respond(
                        call,
                        taken,
                        messages -> messages.isEmpty()
                                ? Response.empty(204)
                                : MessageJson.list(messages, mode, index -> "", call.responseMemory()::take)));
    }

    /** Receives up to {@code ?max=} messages, and waits up to {@code ?wait=} for the first. */
    <B> CompletableFuture<B> receive(
            Call call,
            Duration timeout,
            Receiver.Fetcher<B> fetcher,
            Receiver.Returner<B> returner,
            Predicate<B> isEmpty) {
        Duration wait = TimeParameters.waitTime(call);
        int max = call.uri().number("max", 1, MAX_MESSAGES, 1);
        Unsupported.rejectIdempotencyKey(call);
        Unsupported.rejectBody(call);
        String name = name(call);
        if (node.isTopic(name)) {
            call.warn(Effects.ofReceiving(name, node.subscriberNames(name)));
        }
        // The queue is polled twice, with the wait in between.
        call.setTimeout(timeout.multipliedBy(2).plus(wait));
        var receiver = new Receiver<>(call, node, name, max, timeout, wait, fetcher, returner);
        // Poll without waiting first, which also reveals whether the queue exists.
        return receiver.take(Duration.ZERO).thenCompose(batch -> {
            boolean empty = isEmpty.test(batch);
            if (empty && node.queueStats(name) == null) {
                throw noSuchQueue(name);
            }
            return empty && !wait.isZero() ? receiver.take(wait) : CompletableFuture.completedFuture(batch);
        });
    }

    private CompletableFuture<Response> browse(Call call) {
        Duration timeout = TimeParameters.timeout(call, "from", "limit", "state", PayloadMode.PARAMETER);
        PayloadMode mode = PayloadMode.of(call.uri());
        long from = call.uri().id("from");
        int limit = call.uri().number("limit", 1, MAX_MESSAGES, 10);
        Set<MessageState> states = DeliveryRoutes.states(call);
        RaftQueue<EncodedMessage> queue = queue(call, timeout);
        return runBlocking(queue, timeout, timed -> {
            List<MessageStatus<EncodedMessage>> messages = first(timed, states, from, limit, call.responseMemory());
            if (messages.isEmpty() && node.queueStats(queue.name()) == null) {
                throw noSuchQueue(queue.name());
            }
            List<Long> ids = messages.stream().map(each -> each.message().id()).toList();
            Response response =
                    DeliveryRoutes.browseResponse(messages, node.jobStates(timed, ids), mode, call.responseMemory());
            call.responseMemory().shrinkTo(response.length());
            List<MessageStatus<EncodedMessage>> next = messages.isEmpty()
                    ? List.of()
                    : timed.inspect(
                            states, messages.get(messages.size() - 1).message().id() + 1, 1);
            return next.isEmpty()
                    ? response
                    : response.with(
                            "Next-From", Long.toString(next.get(0).message().id()));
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
            long size = MessageJson.bytes(next.get(0).message().payload());
            bytes += size;
            if (!messages.isEmpty() && bytes > ResponseMemory.MAX_PAYLOAD_BYTES) {
                break;
            }
            memory.take(size);
            messages.add(next.get(0));
            fromId = next.get(0).message().id() + 1;
        }
        return messages;
    }

    private CompletableFuture<Response> purge(Call call) {
        Duration timeout = TimeParameters.timeout(call, "state");
        boolean dead = "dead".equals(call.uri().parameter("state"));
        if (!dead && call.uri().parameter("state") != null) {
            throw Problem.MALFORMED.reject(
                    "state must be dead, to purge the dead letters; without it, ready and delayed "
                            + "messages are removed");
        }
        RaftQueue<EncodedMessage> queue = queue(call, timeout);
        return runBlocking(queue, timeout, timed -> {
            long purged = dead ? timed.deadLetters().purge() : timed.purge();
            if (purged == 0 && !NumberedRequest.isNumbered(call) && node.queueStats(queue.name()) == null) {
                throw noSuchQueue(queue.name());
            }
            return Response.json(200, JsonText.count("purged", purged));
        });
    }

    /** Returns a view whose acks say that nothing was processed. */
    CompletableFuture<RaftQueue<EncodedMessage>> withUnprocessedAcks(RaftQueue<EncodedMessage> queue) {
        return CompletableFuture.supplyAsync(
                () -> node.withUnprocessedAcks(queue), node.owns(queue) ? Runnable::run : blocking);
    }

    /** Runs blocking work on the small blocking pool, unless the timeout expires before a thread is free. */
    CompletableFuture<Response> runBlocking(
            RaftQueue<EncodedMessage> queue, Duration timeout, Function<RaftQueue<EncodedMessage>, Response> work) {
        long startNanos = System.nanoTime();
        return CompletableFuture.supplyAsync(
                () -> {
                    Duration remaining = timeout.minusNanos(System.nanoTime() - startNanos);
                    if (remaining.isNegative() || remaining.isZero()) {
                        throw Problem.OVERLOADED.reject(
                                "too many requests of this kind are in flight on this node: this one could not "
                                        + "start within " + TimeText.of(timeout));
                    }
                    return work.apply(queue.withTimeout(remaining));
                },
                blocking);
    }

    private CompletableFuture<Response> list(Call call) {
        Supplier<List<QueueStats>> visible = () -> node.queues().stream()
                .filter(queue -> call.principal().may(ClientRole.BROWSE, queue.name()))
                .toList();
        return reports.stream(call, Response.JSON, null, visible, this::listPieces)
                .thenApply(response -> response.with("Cache-Control", "no-store"));
    }

    private List<Supplier<String>> listPieces(List<List<QueueStats>> batches) {
        List<Supplier<String>> pieces = new ArrayList<>();
        pieces.add(() -> "{\"queues\":[");
        for (List<QueueStats> batch : batches) {
            String separator = pieces.size() == 1 ? "" : ",";
            pieces.add(() -> batch.stream()
                    .map(queue -> JsonText.object(json -> write(json, queue)))
                    .collect(Collectors.joining(",", separator, "")));
        }
        pieces.add(() -> "]}\n");
        return pieces;
    }

    private CompletableFuture<Response> show(Call call) {
        QueueStats queue = node.queueStats(name(call));
        if (queue == null) {
            throw noSuchQueue(name(call));
        }
        String body = JsonText.object(json -> write(json, queue));
        return CompletableFuture.completedFuture(Response.json(200, body).with("Cache-Control", "no-store"));
    }

    /** Do not add fields: some generated clients of earlier releases fail on unknown ones. */
    private void write(JsonGenerator json, QueueStats queue) throws IOException {
        json.writeStringField("name", queue.name());
        json.writeNumberField("depth", queue.depth());
        json.writeNumberField("leased", queue.leased());
        json.writeNumberField("delayed", queue.delayed());
        json.writeNumberField("dead", queue.dead());
        json.writeNumberField("bytes", queue.bytes());
        json.writeNumberField("inFlight", queue.inFlight());
        json.writeStringField("oldestAge", queue.oldestAgeMillis() + "ms");
        json.writeNumberField("sent", queue.sent());
        json.writeNumberField("taken", queue.taken());
        json.writeNumberField("acked", queue.acked());
        json.writeNumberField("redelivered", queue.redelivered());
        json.writeNumberField("setAside", queue.setAside());
        json.writeNumberField("expired", queue.expired());
        json.writeNumberField("purged", queue.purged());
        json.writeNumberField("refused", queue.refused());
        SettingsJson.write(json, "settings", node.definition(queue));
    }

    private CompletableFuture<Response> configure(Call call) {
        Duration timeout = TimeParameters.timeout(call, EXTEND_WAITING);
        Unsupported.rejectConditions(call);
        String name = name(call);
        SettingsJson.Update update;
        try {
            update = SettingsJson.read(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.reject(
                    "the body has no settings, such as {\"maxMessages\":1000,\"lease\":\"30s\"}: "
                            + Json.errorMessage(e));
        }
        Operation.CONFIGURE.authorize(call.principal()::check, name, update.deadLetterQueue());
        boolean exists = node.queueStats(name) != null;
        RawQueues raw = node.rawQueues();
        CompletableFuture<Void> done;
        if (call.uri().flag(EXTEND_WAITING)) {
            if (!update.hasOnlySettings() || !update.settings().containsKey("timeToLive")) {
                throw Problem.MALFORMED.reject(
                        "nothing was changed: extending waiting messages needs a longer timeToLive among the settings, and neither fifo nor labels");
            }
            done = node.changeSettingsAndExtend(name, update.settings(), timeout);
        } else if (update.hasOnlySettings()) {
            done = node.changeSettings(name, update.settings(), timeout);
        } else if (raw == null || node.isWrapped()) {
            throw Problem.MALFORMED.reject("this node does not support fifo and labels: leave them out");
        } else {
            done = raw.readBarrier().thenCompose(upToDate -> define(raw, name, update));
        }
        return done.thenCompose(applied ->
                        node.settingWarnings(name, setting -> update.settings().containsKey(setting.name())))
                .thenApply(warnings -> {
                    warnings.forEach(call::warn);
                    return Response.empty(exists ? 204 : 201);
                });
    }

    /** Applies settings together with the FIFO flag and labels, in one step. */
    private static CompletableFuture<Void> define(RawQueues raw, String name, SettingsJson.Update update) {
        ReplicatedQueueStats existing = raw.stats(name);
        Settings before = existing == null ? Settings.INITIAL : existing.settings();
        Settings after = QueueSetting.change(update.settings()).apply(before);
        Map<Setting, Long> changed = SettingValues.changed(before, after);
        if (update.fifo() != null && update.fifo() != before.isFifo()) {
            if (existing != null) {
                throw Problem.MALFORMED.reject("nothing was changed: fifo of queue " + name + " is " + before.isFifo()
                        + ", and it is fixed when a queue is created");
            }
            changed.put(Setting.FIFO, 1L);
        }
        String target = SettingValues.changedDeadLetterQueue(before, after);
        var change = new RawQueues.Change(changed, target, update.putLabels(), update.removeLabels());
        return existing != null
                ? raw.update(name, change)
                : raw.create(name, change)
                        .thenCompose(created ->
                                created ? CompletableFuture.completedFuture(null) : define(raw, name, update));
    }

    private CompletableFuture<Response> delete(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectConditions(call);
        String name = name(call);
        return node.deleteQueue(name, timeout).thenApply(existed -> {
            if (!existed) {
                throw noSuchQueue(name);
            }
            return Response.empty(204);
        });
    }
}
