package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.Protocol;
import io.raftqueue.internal.http.server.Route;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.spi.RawQueues;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Serves one HTTP request: verifies its signature, reads it, runs its action and reports any error in SQS's terms. */
final class SqsExchange implements Call.Handler, ErrorFormat {
    /** Allows for a read barrier and a command, and is below the 30 s after which SDKs give up. */
    static final Duration TIMEOUT = Duration.ofSeconds(20);

    static final String REQUEST_ID = "x-amzn-RequestId";

    private final Protocol.Context server;
    private final RawQueues queues;
    private final WireFormat wire;
    private final boolean byGet;
    private final String requestId = Identifiers.requestId();

    /** The action of a JSON request; null for a form. */
    private final @Nullable String target;

    /** Null for an unsigned form. */
    private final @Nullable SignatureV4 signature;

    /** False while an unsigned form may still turn out not to be SQS. Until then, it gets the REST API's errors. */
    private boolean recognized;

    /** For a form, this is known only once the body has been read. */
    private boolean receiving;

    private SqsExchange(
            Protocol.Context server,
            RawQueues queues,
            WireFormat wire,
            @Nullable String target,
            boolean recognized,
            boolean byGet) {
        this.byGet = byGet;
        this.server = server;
        this.queues = queues;
        this.target = target;
        this.recognized = recognized;
        this.receiving = Action.RECEIVE_MESSAGE.wireName.equals(target);
        this.wire = wire;
        this.signature = recognized ? new SignatureV4(Instant.now(), byGet ? "GET" : "POST") : null;
    }

    static SqsExchange json(Protocol.Context server, RawQueues queues, String action) {
        return new SqsExchange(server, queues, JsonWriter.INSTANCE, action, true, false);
    }

    static SqsExchange get(Protocol.Context server, RawQueues queues, WireFormat wire) {
        return new SqsExchange(server, queues, wire, null, true, true);
    }

    /** A form that its signature or its URL shows to be SQS. */
    static SqsExchange form(Protocol.Context server, RawQueues queues) {
        return new SqsExchange(server, queues, XmlWriter.INSTANCE, null, true, false);
    }

    static SqsExchange unsignedForm(Protocol.Context server, RawQueues queues) {
        return new SqsExchange(server, queues, XmlWriter.INSTANCE, null, false, false);
    }

    /** The route requires nothing, because permissions are checked and rates charged only after the signature. */
    Route route(int bodyLimit) {
        return new Route(
                this, Permission.PUBLIC, this, bodyLimit, byGet ? Set.of(Route.Trait.UNSAFE_GET) : Set.of(), signature);
    }

    @Override
    public CompletableFuture<Response> handle(Call call) {
        String named = target != null ? target : QueryReader.actionName(call.body());
        boolean inUrl = named == null && !call.rawQuery().isEmpty();
        byte[] content = inUrl ? QueryReader.join(QueryReader.bytes(call.rawQuery()), call.body()) : call.body();
        String name = inUrl ? QueryReader.actionName(content) : named;
        if (name == null && !recognized) {
            throw server.routes().noRoute(call.uri().path());
        }
        recognized = true;
        try {
            receiving = Action.RECEIVE_MESSAGE.wireName.equals(name);
            checkUrl(call);
            authenticate(call, name);
            if (name == null) {
                throw SqsError.MISSING_PARAMETER.exception(Struct.mustContain("Action"));
            }
            Action action = Action.named(name);
            if (inUrl && !call.uri().path().isEmpty() && action.isForEndpointOnly()) {
                throw Action.invalid(name);
            }
            Struct parameters = target != null ? JsonReader.read(content, action) : QueryReader.read(content, action);
            if (!queues.supports(Feature.SQS)) {
                throw SqsError.SERVICE_UNAVAILABLE.exception(
                        "SQS is available once the cluster has a leader and all its nodes run release 0.3.0 or later");
            }
            call.setTimeout(TIMEOUT);
            return run(new SqsRequest(call, action, parameters, queues, wire, requestId))
                    .exceptionally(failure -> failed(call, failure));
        } catch (RuntimeException e) {
            return CompletableFuture.completedFuture(failed(call, e));
        }
    }

    private void checkUrl(Call call) {
        // The server lets a browser pass if it reports no other site, but it also does so after another site has
        // redirected an address that the user opened. No SQS client in a browser uses GET.
        if (byGet && call.header("Sec-Fetch-Site") != null) {
            throw Problem.CROSS_SITE_REQUEST.reject("a browser may not make SQS requests by GET: use POST");
        }
        // Even while tokens are not enforced: the audit log would show the access key in the URL.
        if (server.accessControl().hasAccessFile() && call.uri().parameter("X-Amz-Credential") != null) {
            throw SignatureV4.unsigned();
        }
    }

    private void authenticate(Call call, @Nullable String action) {
        AccessControl access = server.accessControl();
        if (signature != null) {
            signature.action(action);
            access.verify(call, signature, call.body());
        } else if (!call.principal().unrestricted()) {
            SqsException unsigned = SignatureV4.unsigned();
            var unused = access.audited(Problem.NOT_ALLOWED.reject(unsigned.detail()), call);
            throw unsigned;
        }
        access.authorize(call, Permission.AUTHENTICATED);
    }

    private static CompletableFuture<Response> run(SqsRequest request) {
        return switch (request.action()) {
            case SEND_MESSAGE -> SendActions.send(request);
            case SEND_MESSAGE_BATCH -> SendActions.sendBatch(request);
            case RECEIVE_MESSAGE -> ReceiveAction.receive(request);
            case DELETE_MESSAGE -> ReceiptActions.delete(request);
            case DELETE_MESSAGE_BATCH -> ReceiptActions.deleteBatch(request);
            case CHANGE_MESSAGE_VISIBILITY -> ReceiptActions.changeVisibility(request);
            case CHANGE_MESSAGE_VISIBILITY_BATCH -> ReceiptActions.changeVisibilityBatch(request);
            case CREATE_QUEUE -> QueueActions.create(request);
            case GET_QUEUE_URL -> QueueActions.getUrl(request);
            case GET_QUEUE_ATTRIBUTES -> QueueActions.getAttributes(request);
            case SET_QUEUE_ATTRIBUTES -> QueueActions.setAttributes(request);
            case PURGE_QUEUE -> QueueActions.purge(request);
            case DELETE_QUEUE -> QueueActions.delete(request);
            case LIST_QUEUES -> ListActions.queues(request);
            case LIST_DEAD_LETTER_SOURCE_QUEUES -> ListActions.deadLetterSources(request);
            case LIST_QUEUE_TAGS -> TagActions.list(request);
            case TAG_QUEUE -> TagActions.tag(request);
            case UNTAG_QUEUE -> TagActions.untag(request);
            case GET_CALLER_IDENTITY -> CallerIdentityAction.get(request);
            case ADD_PERMISSION, REMOVE_PERMISSION ->
                throw unsupported(request, "permissions are granted in the access file, with \"queue token\"");
            case START_MESSAGE_MOVE_TASK -> MoveTaskActions.start(request);
            case LIST_MESSAGE_MOVE_TASKS -> MoveTaskActions.list(request);
            case CANCEL_MESSAGE_MOVE_TASK -> MoveTaskActions.cancel(request);
        };
    }

    private static SqsException unsupported(SqsRequest request, String remedy) {
        return SqsError.UNSUPPORTED_OPERATION.exception(request.action().wireName + " is not supported: " + remedy);
    }

    /** Formats an expected failure here, so that the audit log has the status that the client gets. */
    private Response failed(Call call, Throwable failure) {
        Throwable cause = Causes.unwrap(failure);
        if (cause instanceof SqsException e) {
            return error(e.error, e.detail(), Map.of());
        }
        Response bare = Problem.of(cause);
        Problem.Details details = bare.error();
        if (details == null || details.problem() == Problem.INTERNAL) {
            throw new CompletionException(cause); // the server logs it
        }
        return format(details.visibleTo(call.principal().visibleNames()), bare);
    }

    @Override
    public Response format(Problem.Details details, Response bare) {
        if (!recognized) {
            return ProblemJson.FORMAT.format(details, bare);
        } else if (receiving && SqsError.of(details.problem()) == SqsError.REQUEST_THROTTLED) {
            return error(SqsError.RECEIVE_THROTTLED, details.detail(), bare.headers());
        }
        SqsError error = details.problem() == Problem.NOT_ALLOWED && signature != null
                ? signature.error()
                : SqsError.of(details.problem());
        return error(error, details.detail(), bare.headers());
    }

    private Response error(SqsError error, String message, Map<String, String> otherHeaders) {
        var headers = new HashMap<>(otherHeaders);
        headers.put(REQUEST_ID, requestId);
        headers.put("Cache-Control", "no-store");
        if (target != null) {
            headers.put("x-amzn-query-error", error.code + ";" + error.fault());
        }
        var out = new ResponseBuffer(bytes -> {});
        wire.writeError(error, error == SqsError.QUEUE_DOES_NOT_EXIST ? wire.noSuchQueue() : message, requestId, out);
        return Response.of(error.status, wire.contentType(), out, headers);
    }
}
