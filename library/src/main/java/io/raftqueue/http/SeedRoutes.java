package io.raftqueue.http;

import static io.raftqueue.internal.access.ClientRole.ADMIN;
import static io.raftqueue.internal.access.ClientRole.BROWSE;
import static io.raftqueue.internal.access.ClientRole.RECEIVE;
import static io.raftqueue.internal.access.ClientRole.SEND;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.internal.text.Name;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** {@code /send}, {@code /recieve} (also as {@code /receive}), {@code /stats}, {@code /join}, and {@code GET /}. */
final class SeedRoutes {
    /** The queue of the comments. */
    static final String QUEUE = "default";

    private static final Answer EMPTY_QUEUE = Answer.json(200, "{\"Data\":{}}").with("Cache-Control", "no-store");

    private final RaftNode node;
    private final RaftQueue<EncodedMessage> queue;
    private final Guard guard;
    private final Function<Call, String> ownUrl;

    SeedRoutes(RaftNode node, Guard guard, Function<Call, String> ownUrl) {
        this.node = node;
        this.guard = guard;
        this.queue = node.queue(QUEUE, PayloadCodec.raw());
        this.ownUrl = ownUrl;
    }

    void addTo(RestRoutes routes) {
        routes.numbered("POST", "/send", Need.onQueue(SEND, QUEUE), this::send);
        routes.on("GET", "/recieve", Need.onQueue(RECEIVE, QUEUE), this::receive, Route.Trait.UNSAFE_GET);
        routes.on("GET", "/receive", Need.onQueue(RECEIVE, QUEUE), this::receive, Route.Trait.UNSAFE_GET);
        routes.read("/stats", Need.onAllQueues(BROWSE), this::stats, Route.Trait.ALWAYS_ADMITTED);
        routes.on("POST", "/join", Need.onAllQueues(ADMIN), this::join);
        routes.read("/", Need.onAllQueues(BROWSE), this::front);
        // HAProxy's default health check.
        routes.on("OPTIONS", "/", Need.PUBLIC, this::front, Route.Trait.UNLISTED);
    }

    private CompletableFuture<Answer> send(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.refuseIdempotencyKey(call);
        Comment comment;
        try {
            comment = Comment.parse(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.refuse("the body is no comment: " + Json.complaint(e));
        }
        return NumberedRequest.of(call, node, queue.withTimeout(timeout))
                .sendAsync(SendJson.message(comment.toJson(), Answer.JSON))
                .thenApply(id ->
                        ReadAs.comment(comment.dropped()).on(Answer.empty(201).with("Message-Id", Long.toString(id))));
    }

    private CompletableFuture<Answer> receive(Call call) {
        Duration timeout = TimeParameters.timeout(call, "wait");
        Duration wait = TimeParameters.waiting(call);
        Unsupported.refuseIdempotencyKey(call);
        call.within(timeout.plus(wait));
        return new Receiver<>(
                        call,
                        node,
                        QUEUE,
                        1,
                        timeout,
                        wait,
                        (queue, max, time) -> queue.pollAsync(max, time),
                        TakenMessages::putBack)
                .take(wait)
                .thenApply(taken -> Receiver.answer(
                        call,
                        taken,
                        messages -> messages.isEmpty() ? EMPTY_QUEUE : data(messages.get(0), call.answerMemory())));
    }

    private static Answer data(EncodedMessage message, AnswerMemory memory) {
        var out = new AnswerBytes(memory::take);
        out.write("{\"Data\":");
        if (MessageJson.Form.of(message.contentType(), message.payload()) == MessageJson.Form.JSON) {
            Json.compact(OddJson.mended(message.payload()), out::write);
        } else {
            out.write("{\"contentType\":" + Json.quote(message.contentType()) + ",\"payloadBase64\":");
            MessageJson.base64(message.payload(), out);
            out.write("}");
        }
        out.write("}\n");
        return Answer.json(out).with("Cache-Control", "no-store").with("Message-Id", Long.toString(message.id()));
    }

    private CompletableFuture<Answer> stats(Call call) {
        var json = new StringBuilder("{");
        var stats = new TreeMap<>(node.status().stats());
        if (guard.digest() != null) {
            stats.put("access_digest", guard.digest());
        }
        stats.forEach((key, value) -> {
            Json.quote(json.append(json.length() > 1 ? "," : ""), key).append(':');
            Json.quote(json, value);
        });
        return CompletableFuture.completedFuture(
                Answer.json(200, json.append('}')).with("Cache-Control", "no-store"));
    }

    private CompletableFuture<Answer> join(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Newcomer newcomer;
        try {
            newcomer = newcomer(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.refuse("the body is not {\"id\":…,\"address\":…}: " + Json.complaint(e));
        } catch (IllegalArgumentException e) {
            throw Problem.MALFORMED.refuse(String.valueOf(e.getMessage()));
        }
        return node.join(newcomer.id(), newcomer.address(), timeout)
                .thenApply(outcome -> outcome == JoinOutcome.VOTER
                        ? Answer.empty(201)
                        : Answer.empty(202).with("Location", "/members/" + newcomer.id()));
    }

    private record Newcomer(String id, String address) {}

    private static Newcomer newcomer(byte[] body) throws IOException {
        var given = new HashMap<String, String>();
        Json.object(body, (name, value) -> {
            boolean known = name.equals("id") || name.equals("address");
            if (!known || given.containsKey(name)) {
                throw new IOException("key " + Uri.shortened(name) + (known ? " is there twice" : " is unknown"));
            }
            given.put(name, Json.text(name, value));
        });
        String id = given.get("id");
        String address = given.get("address");
        if (id == null || address == null) {
            throw new IOException("key " + (id == null ? "id" : "address") + " is missing");
        }
        Name.checkedNodeId(id);
        HostPort.parse("address", address, HostPort.Use.TO_REACH);
        return new Newcomer(id, address);
    }

    private CompletableFuture<Answer> front(Call call) {
        if (!call.visitor().seesDetails()) {
            return CompletableFuture.completedFuture(Answer.text(200, "ok\n")); // to OPTIONS, as HAProxy asks
        }
        NodeStatus status = node.status();
        String url = ownUrl.apply(call);
        String curl = "curl" + (call.isSecure() ? " --cacert certs/ca.pem" : "")
                + (call.visitor().free() ? "" : " -H \"Authorization: Bearer $TOKEN\"");
        String leader = status.leaderId() == null
                ? "none known"
                : status.leaderId()
                        + (status.leaderHttpAddress() == null
                                        || status.leaderHttpAddress().isEmpty()
                                ? ""
                                : " (" + status.leaderHttpAddress() + ")");
        return CompletableFuture.completedFuture(
                Answer.text(200, """
                id: %s
                role: %s
                leader: %s

                %5$s -X POST -d '{"timestamp": "2022-05-15T17:19:09Z", "author": "John Doe", "content": "This is a sample comment."}' %4$s/send
                %5$s -X GET %4$s/recieve
                %5$s -X GET '%4$s/receive?wait=20s'
                %5$s -X GET %4$s/stats
                %5$s -X POST -d '{"id": "node04", "address": "localhost:3007"}' %4$s/join
                %5$s -X GET %4$s/members

                /send takes comments. Any other message: POST %4$s/queues/NAME/messages
                Messages that failed too often: GET %4$s/queues/NAME/messages?state=dead
                To deliver one of them again: POST %4$s/queues/NAME/messages:requeue?id=ID
                All requests: GET %4$s/openapi.json
                """.formatted(status.id(), status.role().title(), leader, url, curl)));
    }
}
