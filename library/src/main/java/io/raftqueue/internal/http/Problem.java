package io.raftqueue.internal.http;

import io.raftqueue.ClosedException;
import io.raftqueue.CodecException;
import io.raftqueue.ErrorCause;
import io.raftqueue.InvalidRequestException;
import io.raftqueue.KeyReusedException;
import io.raftqueue.MembershipException;
import io.raftqueue.MessageTooLargeException;
import io.raftqueue.NoLeaderException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OverloadedException;
import io.raftqueue.QueueFullException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.StorageFullException;
import io.raftqueue.internal.base.access.VisibleNames;
import io.raftqueue.internal.model.spi.RefusedRequest;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The errors of the HTTP interface. The {@link ErrorFormat} of a route turns them into a response body.
 *
 * <p>Each {@code type} begins with one of two prefixes, so that a client need not know all types:
 * {@code urn:raftqueue:not-applied:} (nothing was applied, and nothing will be) and
 * {@code urn:raftqueue:may-have-been-applied:} (the request may have been applied, or may still be).
 */
public enum Problem {
    MALFORMED(400, "malformed", "The request is malformed", CodecException.class),
    USE_HTTPS(400, "use-https", "This port speaks HTTPS"),
    NO_TOKEN(401, "no-token", "A token is needed"),
    NOT_ALLOWED(403, "not-allowed", "The client may not do this", NotAllowedException.class),
    CROSS_SITE_REQUEST(403, "foreign-page", "A page of another site may not use this server"),
    NOT_FOUND(404, "not-found", "Not found"),
    METHOD(405, "method", "The method is not allowed here"),
    TOO_SLOW(408, "too-slow", "The body did not arrive in time"),
    CLIENT_DISCONNECTED(408, "hung-up", "The client closed its side of the connection"),
    CONFLICT(409, "conflict", "The membership does not allow this"),
    STALE(409, "stale-delivery", "The delivery is stale", StaleDeliveryException.class),
    LEASED(409, "leased", "The message is leased"),
    SESSION_OVER(410, "session-over", "The session or its answer is not known"),
    KEY_REUSED(422, "key-reused", "The key belongs to a message with other content", KeyReusedException.class),
    TOO_LARGE(413, "too-large", "The body is too large", MessageTooLargeException.class),
    CONDITION(412, "condition", "The condition cannot be checked"),
    ENCODED(415, "encoded", "The body is compressed or encoded"),
    QUEUE_FULL(429, "queue-full", "The queue is full", QueueFullException.class),
    RATE_LIMITED(429, "too-often", "The client asks too often"),
    OVERLOADED(429, "overloaded", "This node is overloaded", OverloadedException.class),
    UNREACHABLE(502, "unreachable", "Nothing answers at that address"),
    NO_LEADER(503, "no-leader", "There is no leader", NoLeaderException.class),
    NODE_FAILED(503, "node-failed", "This node has failed", NodeFailedException.class),
    CLOSING(503, "closing", "This node is shutting down", ClosedException.class),
    STORAGE_FULL(507, "storage-full", "The disk is nearly full", StorageFullException.class),
    OUTCOME_UNKNOWN(504, "outcome-unknown", "The outcome was not known at the deadline"),
    INTERNAL(500, "internal", "Unexpected error");

    private static final String NOT_APPLIED = "urn:raftqueue:not-applied:";
    private static final String MAY_HAVE_BEEN_APPLIED = "urn:raftqueue:may-have-been-applied:";
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int UNAVAILABLE = 503;
    private static final int MAX_DETAIL_LENGTH = 4_000;

    private final int status;
    private final String code;
    private final String type;
    private final String title;
    private final @Nullable Class<? extends RaftQueueException> exception;

    Problem(int status, String name, String title) {
        this(status, name, title, null);
    }

    /**
     * @param exception the library exception that maps to this problem
     */
    Problem(int status, String name, String title, @Nullable Class<? extends RaftQueueException> exception) {
        this.exception = exception;
        this.status = status;
        this.title = title;
        this.code = name;
        this.type = (isOutcomeUnknown(status) ? MAY_HAVE_BEEN_APPLIED : NOT_APPLIED) + name;
    }

    /**
     * One occurrence of a problem.
     *
     * @param cause null if it says no more than the problem
     */
    public record Details(Problem problem, @Nullable ErrorCause cause, String detail) {
        /** Returns the most specific code: that of the cause, or else the last part of the type. */
        public String code() {
            return cause == null ? problem.code : cause.code().text();
        }

        /** Returns these details without the queues and tenants that the caller may not see. */
        public Details visibleTo(VisibleNames names) {
            return new Details(problem, names.cause(cause), names.text(detail, cause));
        }
    }

    public String type() {
        return type;
    }

    public String title() {
        return title;
    }

    public Response response(String text) {
        return response(null, text);
    }

    private Response response(@Nullable ErrorCause cause, String text) {
        // The text may quote long client input.
        String detail = text.length() > MAX_DETAIL_LENGTH ? text.substring(0, MAX_DETAIL_LENGTH) + "…" : text;
        Response response =
                Response.error(status, new Details(this, cause, detail)).with("Cache-Control", "no-store");
        return status == UNAVAILABLE || status == TOO_MANY_REQUESTS ? response.with("Retry-After", "1") : response;
    }

    /** Returns an exception for a handler to throw to reject the request. */
    public Rejection reject(String detail) {
        return new Rejection(response(detail));
    }

    public Rejection reject(ErrorCause cause, String detail) {
        return new Rejection(response(cause, detail));
    }

    public Rejection reject(String detail, String header, String value) {
        return new Rejection(response(detail).with(header, value));
    }

    public static Response of(Throwable failure) {
        Throwable cause = failure;
        while ((cause instanceof CompletionException || cause instanceof ExecutionException)
                && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause instanceof Rejection rejection) {
            return rejection.response();
        }
        String detail = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        if (cause instanceof RefusedRequest rejected) {
            return of(rejected.reason()).response(rejected.errorCause(), detail);
        }
        if (cause instanceof IllegalArgumentException) {
            return MALFORMED.response(
                    cause instanceof InvalidRequestException invalid ? invalid.errorCause() : null, detail);
        }
        if (!(cause instanceof RaftQueueException queueException)) {
            return INTERNAL.response(detail);
        }
        if (queueException.retry() == RaftQueueException.Retry.MAY_HAVE_BEEN_APPLIED) {
            return OUTCOME_UNKNOWN.response(detail);
        }
        return of(queueException).response(queueException.errorCause(), detail);
    }

    /** Whether a response with this status means that the request may or may not have been applied. */
    public static boolean isOutcomeUnknown(int status) {
        return status == 504 || status == 500 || status == 410;
    }

    private static Problem of(RefusedRequest.Reason reason) {
        return switch (reason) {
            case NO_SUCH_QUEUE -> NOT_FOUND;
            case LEASED -> LEASED;
            case SESSION_OVER -> SESSION_OVER;
        };
    }

    private static Problem of(RaftQueueException queueException) {
        if (queueException instanceof MembershipException membership) {
            return switch (membership.reason()) {
                case UNREACHABLE -> UNREACHABLE;
                case CONFLICT -> CONFLICT;
                case UNKNOWN_MEMBER -> NOT_FOUND;
            };
        }
        for (Problem problem : values()) {
            if (problem.exception != null && problem.exception.isInstance(queueException)) {
                return problem;
            }
        }
        return INTERNAL;
    }

    /** Thrown by a handler to reject a request; carries the response. */
    public static final class Rejection extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Response response;

        private Rejection(Response response) {
            super("rejected with " + response.status(), null, false, false);
            this.response = response;
        }

        public Response response() {
            return response;
        }
    }
}
