package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.base.access.ClientRole.ADMIN;
import static io.raftqueue.internal.base.access.ClientRole.BROWSE;
import static io.raftqueue.internal.base.access.ClientRole.RECEIVE;
import static io.raftqueue.internal.base.access.ClientRole.SEND;

import io.raftqueue.JoinOutcome;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.TakenMessages;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.Comment;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.json.PayloadMode;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.ResponseMemory;
import io.raftqueue.internal.http.server.Route;
import io.raftqueue.internal.model.spi.InternalNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The comment API: {@code /send}, {@code /recieve} (also as {@code /receive}), {@code /stats}, {@code /join}, and
 * {@code GET /}.
 */
public final class CommentRoutes {
    /** The queue of the comments. */
    public static final String QUEUE = "default";

    private static final Logger LOG = LoggerFactory.getLogger(CommentRoutes.class);
    private static final Response EMPTY_QUEUE =
            Response.json(200, "{\"Data\":{}}").with("Cache-Control", "no-store");

    private final InternalNode node;
    private final RaftQueue<EncodedMessage> queue;
    private final AccessControl accessControl;
    private final Function<Call, String> baseUrl;
    private final AtomicBoolean warnedOfDroppedFields = new AtomicBoolean();

    CommentRoutes(InternalNode node, AccessControl accessControl, Function<Call, String> baseUrl) {
        this.node = node;
        this.accessControl = accessControl;
        this.queue = node.queue(QUEUE, PayloadCodec.raw());
        this.baseUrl = baseUrl;
    }

    void addTo(RestRoutes routes) {
        routes.numbered("POST", "/send", Permission.onQueue(SEND, QUEUE), this::send);
        routes.on("GET", "/recieve", Permission.onQueue(RECEIVE, QUEUE), this::receive, Route.Trait.UNSAFE_GET);
        routes.on("GET", "/receive", Permission.onQueue(RECEIVE, QUEUE), this::receive, Route.Trait.UNSAFE_GET);
        routes.read("/stats", Permission.onAllQueues(BROWSE), this::stats, Route.Trait.ALWAYS_ADMITTED);
        routes.on("POST", "/join", Permission.onAllQueues(ADMIN), this::join);
        routes.read("/", Permission.onAllQueues(BROWSE), this::index);
        // HAProxy's default health check.
        routes.on("OPTIONS", "/", Permission.PUBLIC, this::index, Route.Trait.UNLISTED);
    }

    private CompletableFuture<Response> send(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectIdempotencyKey(call);
        Comment comment;
        try {
            comment = Comment.parse(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.reject("the body is not a comment: " + Json.errorMessage(e));
        }
        if (!comment.dropped().isEmpty() && !warnedOfDroppedFields.getAndSet(true)) {
            LOG.warn(
                    "POST /send has dropped fields of a message: it keeps only timestamp, author and content. Send any"
                            + " other message with POST /queues/{}/messages. This warning is not repeated",
                    QUEUE);
        }
        SendOptions options = SendJson.trace(call, node, 1, false).addTo(SendOptions.none(), Response.JSON, Map.of());
        return NumberedRequest.of(call, node, queue.withTimeout(timeout))
                .sendAsync(SendJson.message(comment.toJson(), Response.JSON), options)
                .thenApply(id -> ReadAsHeader.comment(comment.dropped())
                        .addTo(Response.empty(201).with("Message-Id", Long.toString(id))));
    }

    private CompletableFuture<Response> receive(Call call) {
        Duration timeout = TimeParameters.timeout(call, "wait", PayloadMode.PARAMETER);
        PayloadMode mode = PayloadMode.of(call.uri());
        Duration wait = TimeParameters.waitTime(call);
        Unsupported.rejectIdempotencyKey(call);
        call.setTimeout(timeout.plus(wait));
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
                .thenApply(taken -> Receiver.respond(
                        call,
                        taken,
                        messages ->
                                messages.isEmpty() ? EMPTY_QUEUE : data(messages.get(0), mode, call.responseMemory())));
    }

    private static Response data(EncodedMessage message, PayloadMode mode, ResponseMemory memory) {
        var out = new ResponseBuffer(memory::take);
        out.write("{\"Data\":");
        if (mode.form(message.contentType(), message.payload()) == MessageJson.Form.JSON) {
            Json.compact(mode.embeddable(message.payload()), out::write);
        } else {
            out.write("{\"contentType\":" + Json.quote(message.contentType()) + ",\"payloadBase64\":");
            MessageJson.base64(message.payload(), out);
            out.write("}");
        }
        out.write("}\n");
        return Response.json(out).with("Cache-Control", "no-store").with("Message-Id", Long.toString(message.id()));
    }

    private CompletableFuture<Response> stats(Call call) {
        var stats = new TreeMap<>(node.status().stats());
        if (accessControl.digest() != null) {
            stats.put("access_digest", accessControl.digest());
        }
        String body = JsonText.object(json -> JsonText.writeFields(json, stats));
        return CompletableFuture.completedFuture(Response.json(200, body).with("Cache-Control", "no-store"));
    }

    private CompletableFuture<Response> join(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        JoinRequest request;
        try {
            request = parseJoin(call.body());
        } catch (IOException e) {
            throw Problem.MALFORMED.reject("the body is not {\"id\":…,\"address\":…}: " + Json.errorMessage(e));
        } catch (IllegalArgumentException e) {
            throw Problem.MALFORMED.reject(String.valueOf(e.getMessage()));
        }
        return node.join(request.id(), request.address(), timeout)
                .thenApply(outcome -> outcome == JoinOutcome.VOTER
                        ? Response.empty(201)
                        : Response.empty(202).with("Location", "/members/" + request.id()));
    }

    private record JoinRequest(String id, String address) {}

    private static JoinRequest parseJoin(byte[] body) throws IOException {
        var fields = new HashMap<String, String>();
        Json.object(body, (name, value) -> {
            boolean known = name.equals("id") || name.equals("address");
            if (!known || fields.containsKey(name)) {
                throw new IOException("key " + Uri.abbreviate(name) + (known ? " appears twice" : " is unknown"));
            }
            fields.put(name, Json.text(name, value));
        });
        String id = fields.get("id");
        String address = fields.get("address");
        if (id == null || address == null) {
            throw new IOException("key " + (id == null ? "id" : "address") + " is missing");
        }
        Name.checkedNodeId(id);
        HostPort.parse("address", address, HostPort.Use.CONNECT);
        return new JoinRequest(id, address);
    }

    private CompletableFuture<Response> index(Call call) {
        if (!call.principal().seesDetails()) {
            return CompletableFuture.completedFuture(Response.text(200, "ok\n")); // for HAProxy's OPTIONS health check
        }
        NodeStatus status = node.status();
        String url = baseUrl.apply(call);
        String curl = "curl" + (call.isSecure() ? " --cacert certs/ca.pem" : "")
                + (call.principal().unrestricted() ? "" : " -H \"Authorization: Bearer $TOKEN\"");
        String leader = status.leaderId() == null
                ? "none known"
                : status.leaderId()
                        + (status.leaderHttpAddress() == null
                                        || status.leaderHttpAddress().isEmpty()
                                ? ""
                                : " (" + status.leaderHttpAddress() + ")");
        return CompletableFuture.completedFuture(
                Response.text(200, """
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
