package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.MessageState;
import io.raftqueue.MessageStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.model.deadletter.ErrorGroups;
import io.raftqueue.internal.model.deadletter.MovedDeadLetters;
import io.raftqueue.internal.model.deadletter.ScanPacer;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.JobState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongBiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The routes that find messages by id or content, group them by error, and act on a selection of dead letters. */
record SearchRoutes(InternalNode node, QueueRoutes queues, ScanPacer pacer) {
    private static final int MAX_ERROR_GROUPS = 200;
    private static final Set<MessageState> ALL = Set.of(MessageState.values());
    private static final Set<MessageState> DEAD = Set.of(MessageState.DEAD);
    private static final int MAX_MATCHES = 100;
    private static final int MAX_CHANGES = 5_000;

    void addTo(RestRoutes routes) {
        routes.read("/queues/{}/messages/{}", Operation.BROWSE, this::get);
        routes.read("/queues/{}/messages:find", Operation.BROWSE, this::find);
        routes.read("/queues/{}/messages:search", Operation.BROWSE, this::search);
        routes.read("/queues/{}/errors", Operation.BROWSE, this::errors);
        routes.on("POST", "/queues/{}/dead-letters:requeue", Operation.MANAGE, call -> change(call, true));
        routes.on("POST", "/queues/{}/dead-letters:delete", Operation.MANAGE, call -> change(call, false));
    }

    private CompletableFuture<Response> get(Call call) {
        Duration timeout = TimeParameters.timeout(call, PayloadMode.PARAMETER);
        long id = Uri.id("id", call.uri().path().get(3));
        String name = QueueRoutes.name(call);
        return show(call, timeout, queue -> queue.find(id), "message " + id, () -> movedHint(name, id));
    }

    private String movedHint(String queue, long id) {
        // The header :origin starts with this text.
        return MovedDeadLetters.of(node.queueStats(queue)) == null
                ? ""
                : ". A dead letter has another id in the dead-letter queue; to find it by its first one, run: queue search "
                        + queue + " --moved '" + queue + " " + id + " '";
    }

    private CompletableFuture<Response> find(Call call) {
        Duration timeout = TimeParameters.timeout(call, "name", PayloadMode.PARAMETER);
        String name = QueueRoutes.messageName(call);
        return show(call, timeout, queue -> queue.find(name), "message named " + Uri.abbreviate(name), () -> "");
    }

    private CompletableFuture<Response> show(
            Call call,
            Duration timeout,
            Function<RaftQueue<EncodedMessage>, @Nullable MessageStatus<EncodedMessage>> lookup,
            String wanted,
            Supplier<String> hint) {
        PayloadMode mode = PayloadMode.of(call.uri());
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            MessageStatus<EncodedMessage> found = lookup.apply(queue);
            if (found == null) {
                throw node.queueStats(queue.name()) == null
                        ? QueueRoutes.noSuchQueue(queue.name())
                        : Problem.NOT_FOUND.reject("there is no " + wanted + " in queue " + queue.name()
                                + ": it was consumed, was deleted, expired, or was never sent" + hint.get());
            }
            var out = new ResponseBuffer(call.responseMemory()::take);
            write(out, queue, found, mode);
            return finish(out, "\n");
        });
    }

    private void write(
            ResponseBuffer out, RaftQueue<?> queue, MessageStatus<EncodedMessage> message, PayloadMode mode) {
        Map<Long, JobState> jobs = message.state() == MessageState.DEAD
                ? Map.of()
                : node.jobStates(queue, List.of(message.message().id()));
        out.write('{');
        MessageJson.append(out, message.message().payload(), mode, DeliveryRoutes.status(message, jobs, mode));
    }

    private static Response finish(ResponseBuffer out, String end) {
        out.write(end);
        return Response.json(out).with("Cache-Control", "no-store");
    }

    private CompletableFuture<Response> search(Call call) {
        Duration timeout = TimeParameters.timeout(
                call,
                "key",
                "group",
                "tenant",
                "name",
                "header",
                "text",
                "error",
                "state",
                "limit",
                "from",
                MovedParameter.NAME,
                MessageScan.CURSOR,
                MessageScan.SCAN,
                PayloadMode.PARAMETER);
        PayloadMode mode = PayloadMode.of(call.uri());
        MessageFilter filter = MessageFilter.of(call.uri());
        var matches =
                new Matches(call, queues.queue(call, timeout), call.uri().number("limit", 1, MAX_MATCHES, 10), mode);
        MessageScan scan = scan(call, ALL, MovedParameter.requested(call, node, Operation.BROWSE), timeout);
        return scan.run(call, pacer, message -> !filter.matches(message) || matches.add(message))
                .thenApply(unused -> finish(
                        matches.out, "]," + JsonText.object(scan::writeProgress).substring(1) + "\n"));
    }

    /** Writes matches as they are found, so that only the response holds their payloads. */
    private final class Matches {
        private final RaftQueue<?> queue;
        final ResponseBuffer out;
        private final int limit;
        private final PayloadMode mode;
        private int count;
        private long bytes;

        Matches(Call call, RaftQueue<?> queue, int limit, PayloadMode mode) {
            this.queue = queue;
            this.out = new ResponseBuffer(call.responseMemory()::take);
            this.limit = limit;
            this.mode = mode;
            out.write("{\"messages\":[");
        }

        /** Returns whether the response has room for more. */
        boolean add(MessageStatus<EncodedMessage> message) {
            if (count++ > 0) {
                out.write(',');
            }
            write(out, queue, message, mode);
            bytes += MessageJson.bytes(message.message().payload());
            return count < limit && bytes < ResponseMemory.MAX_PAYLOAD_BYTES;
        }
    }

    private CompletableFuture<Response> errors(Call call) {
        Duration timeout =
                TimeParameters.timeout(call, "state", MovedParameter.NAME, MessageScan.CURSOR, MessageScan.SCAN);
        var groups = new ErrorGroups();
        MessageScan scan = scan(call, DEAD, MovedParameter.requested(call, node, Operation.BROWSE), timeout);
        return scan.run(call, pacer, message -> {
                    groups.add(message);
                    return groups.size() < MAX_ERROR_GROUPS;
                })
                .thenApply(unused -> Response.json(200, withProgress(scan, json -> writeErrors(json, groups)))
                        .with("Cache-Control", "no-store"));
    }

    private static void writeErrors(JsonGenerator json, ErrorGroups groups) throws IOException {
        JsonText.writeObjects(json, "errors", groups.mostFrequentFirst(), (out, group) -> {
            for (var field : group.fields().entrySet()) {
                out.writeObjectField(field.getKey(), field.getValue());
            }
        });
    }

    /** Safe to repeat: a message that is no longer a dead letter is skipped. */
    private CompletableFuture<Response> change(Call call, boolean requeue) {
        Duration timeout = TimeParameters.timeout(
                call, "ids", "error", "all", MovedParameter.NAME, MessageScan.CURSOR, MessageScan.SCAN);
        Unsupported.rejectBody(call);
        if (requeue && call.uri().flag(MovedParameter.NAME)) {
            throw Problem.MALFORMED.reject("this route requeues in place: POST /queues/" + QueueRoutes.name(call)
                    + "/redrives takes the same selection, and moves dead letters back from a dead-letter queue");
        }
        MessageFilter filter = MessageFilter.of(call.uri());
        List<Long> listed = selectedIds(call);
        MovedDeadLetters moved = MovedParameter.requested(call, node, Operation.MANAGE);
        RaftQueue<EncodedMessage> queue = holder(call, moved, timeout);
        String verb = requeue ? "requeued" : "deleted";
        ToLongBiFunction<RaftQueue<?>, List<Long>> action = action(requeue, moved);
        if (!listed.isEmpty()) {
            return queues.runBlocking(queue, timeout, timed -> {
                long changed = action.applyAsLong(timed, moved == null ? listed : moved.among(listed, timed));
                if (changed == 0 && node.queueStats(queue.name()) == null) {
                    throw QueueRoutes.noSuchQueue(queue.name());
                }
                return Response.json(200, JsonText.count(verb, changed));
            });
        }
        var ids = new ArrayList<Long>();
        MessageScan scan = scan(call, DEAD, moved, timeout);
        return scan.run(call, pacer, message -> {
                    if (filter.matches(message)) {
                        ids.add(message.message().id());
                    }
                    return ids.size() < MAX_CHANGES;
                })
                .thenCompose(unused -> queues.runBlocking(
                        queue,
                        timeout.dividedBy(2),
                        timed -> Response.json(
                                200,
                                withProgress(
                                        scan, json -> json.writeNumberField(verb, action.applyAsLong(timed, ids))))));
    }

    /** Checks that the request selects dead letters in exactly one way, and returns its ids, if any. */
    static List<Long> selectedIds(Call call) {
        String listed = call.uri().parameter("ids");
        if (Stream.of(
                                listed != null,
                                call.uri().parameter("error") != null,
                                call.uri().flag("all"))
                        .filter(given -> given)
                        .count()
                != 1) {
            throw Problem.MALFORMED.reject(
                    "specify the dead letters: either ?all=true, ?ids=12,17, or ?error= with an id from "
                            + "GET /queues/NAME/errors");
        }
        return listed == null
                ? List.of()
                : Stream.of(listed.split(",", -1))
                        .map(id -> Uri.id("an element of ids", id))
                        .distinct()
                        .toList();
    }

    private ToLongBiFunction<RaftQueue<?>, List<Long>> action(boolean requeue, @Nullable MovedDeadLetters moved) {
        if (moved == null) {
            return requeue ? node::requeueDeadLetters : node::deleteDeadLetters;
        }
        return node::deleteMessages;
    }

    private static String withProgress(MessageScan scan, JsonText.Fields result) {
        return JsonText.object(json -> {
            result.write(json);
            scan.writeProgress(json);
        });
    }

    /** Accepts a list, because a failed message moves from delayed to ready when its backoff ends. */
    private static Set<MessageState> states(Call call, Set<MessageState> defaults) {
        String listed = call.uri().parameter("state");
        return EnumSet.copyOf(
                listed == null
                        ? defaults
                        : Stream.of(listed.split(",", -1))
                                .map(DeliveryRoutes::state)
                                .toList());
    }

    private RaftQueue<EncodedMessage> holder(Call call, @Nullable MovedDeadLetters moved, Duration timeout) {
        return moved == null ? queues.queue(call, timeout) : queues.queue(call, moved.holder(), timeout);
    }

    private MessageScan scan(
            Call call, Set<MessageState> defaults, @Nullable MovedDeadLetters moved, Duration timeout) {
        Set<MessageState> states = states(call, defaults);
        if (moved != null && !states.contains(MessageState.DEAD)) {
            throw Problem.MALFORMED.reject(
                    "state must be dead or omitted with moved=true: only dead letters are moved");
        }
        return new MessageScan(
                call,
                node,
                holder(call, moved, timeout),
                moved == null ? states : MovedDeadLetters.STATES,
                moved,
                timeout);
    }
}
