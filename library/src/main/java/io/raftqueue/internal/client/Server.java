package io.raftqueue.internal.client;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.ErrorCode;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.client.http.ClientResponse;
import io.raftqueue.internal.client.http.ConnectionErrors;
import io.raftqueue.internal.client.http.ConnectionPool;
import io.raftqueue.internal.client.http.ErrorResponses;
import io.raftqueue.internal.client.http.FixedToken;
import io.raftqueue.internal.client.http.HttpRequest;
import io.raftqueue.internal.client.http.NotSentException;
import io.raftqueue.internal.client.http.Standby;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.protocol.ClientFailure;
import io.raftqueue.internal.model.protocol.ClientRequest;
import io.raftqueue.internal.model.protocol.Protocol;
import io.raftqueue.internal.model.protocol.ProtocolResponse;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One address of the cluster. It turns a request into one HTTP exchange, and classifies the outcome. Thread-safe. */
final class Server implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Server.class);

    /** The duration of larger exchanges says little about the round-trip time. */
    private static final int MAX_SAMPLE_BYTES = 16 << 10;

    /** A maintenance page may ask for an hour, but workers should resume when it is gone. */
    private static final long MAX_RETRY_AFTER_MILLIS = 10_000;

    private static final int OK = 200;
    private static final int BAD_REQUEST = 400;
    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;
    private static final int TOO_LARGE = 413;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final String BYTES = "application/octet-stream";
    private static final String LEVEL = Integer.toString(CommandCodec.LEVEL);
    private static final List<String> HEADERS = List.of("Content-Type", BYTES, ClientRequest.LEVEL_HEADER, LEVEL);

    /** A linearizable read, because a node whose disk hangs still responds to health checks. */
    private static final ClientRequest PROBE = new ClientRequest.GetStats(List.of());

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record HttpReply(
            int status,
            byte[] body,
            @Nullable String location,
            @Nullable String retryAfter) {}

    final ConnectionPool connections;
    final Negotiation negotiation;
    private final Supplier<@Nullable String> token;
    private final RoundTrips roundTrips;
    private final Clock clock;

    /** The long polls in flight. */
    private final Set<Exchange> waits = ConcurrentHashMap.newKeySet();

    /** The headers of all requests, once the first has validated the token. Null if the token can change. */
    private volatile @Nullable List<String> fixedHeaders;

    private volatile long retryAt;

    /** The format level in its latest response; 0 before the first. */
    private volatile int level;

    /** Whether its latest response was a redirect. */
    volatile boolean redirects;

    /** Whether a proxy has been seen between the client and this server. */
    volatile boolean proxied;

    Server(ConnectionPool connections, Supplier<@Nullable String> token, RoundTrips roundTrips, Clock clock) {
        this.connections = connections;
        this.token = token;
        this.roundTrips = roundTrips;
        this.clock = clock;
        this.negotiation = new Negotiation(clock);
        this.retryAt = clock.nanoTime();
    }

    /** Whether its cluster is known to support {@link ClientRequest.Resolve}. */
    boolean canResolve() {
        return Feature.RESOLVED_REQUESTS.isIn(level);
    }

    /** Returns how long this server has asked the client to wait with {@code Retry-After}; 0 or less if it has not. */
    long nanosUntilRetry() {
        return retryAt - clock.nanoTime();
    }

    /** Ends the long polls, which cannot tell a dead server from an empty queue. */
    void interruptWaits() {
        waits.forEach(Exchange::interruptAttempt);
    }

    /**
     * Sends the request once.
     *
     * @param timeoutMillis the longest time without progress
     * @throws io.raftqueue.RaftQueueException if the request was rejected as a whole, and a retry would not help
     */
    ProtocolResponse send(Exchange exchange, ClientRequest request, @Nullable UUID cluster, int timeoutMillis)
            throws AttemptFailure {
        Standby written = exchange.written;
        exchange.written = null;
        Protocol protocol = written == null ? negotiation.protocol() : Protocol.latest();
        HttpReply reply = written == null
                ? post(exchange, request, protocol, cluster, timeoutMillis)
                : receive(exchange, false, Standby.MAX_BODY_BYTES, exchange.startedAt, written::response);
        // A server has no other way to say which versions it supports.
        while (reply.status == BAD_REQUEST && !problem(reply, "type", "").isEmpty()) {
            Protocol older = negotiation.onRejected(protocol);
            if (older == null) {
                break;
            }
            protocol = older;
            reply = post(exchange, request, protocol, cluster, timeoutMillis);
        }
        redirects = ErrorResponses.isRedirect(reply.status);
        if (reply.status != OK) {
            throw rejection(reply, exchange.maybeApplied);
        }
        try {
            ProtocolResponse response = ProtocolResponse.decode(reply.body);
            level = response.level();
            negotiation.onResponse(protocol, level);
            return response;
        } catch (MalformedBytesException e) {
            throw new AttemptFailure(AttemptFailure.Kind.SERVER, String.valueOf(e.getMessage()), true);
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        }
    }

    /** Whether {@link #write} is possible. The caller's thread must not run the application's token supplier. */
    boolean acceptsWritesByCallers() {
        return fixedHeaders != null && negotiation.protocol().equals(Protocol.latest());
    }

    /** Writes a small request for the thread that reads this connection, which then calls {@link #send}. Never blocks. */
    void write(Standby connection, ClientRequest request, @Nullable UUID cluster, int timeoutMillis) {
        byte[] body = request.encode(ClientRequest.VERSION, cluster);
        connection.write(toHttp(Objects.requireNonNull(fixedHeaders), body), timeoutMillis);
    }

    private static HttpRequest toHttp(List<String> headers, byte[] body) {
        return new HttpRequest("POST", "/client", headers, body);
    }

    private List<String> headers() throws AttemptFailure {
        List<String> headers = fixedHeaders;
        if (headers == null) {
            headers = new ArrayList<>(HEADERS);
            String bearerToken = token();
            if (bearerToken != null) {
                Collections.addAll(headers, "Authorization", "Bearer " + bearerToken);
            }
            if (token instanceof FixedToken) {
                fixedHeaders = headers;
            }
        }
        return headers;
    }

    private HttpReply post(
            Exchange exchange, ClientRequest request, Protocol protocol, @Nullable UUID cluster, int timeoutMillis)
            throws AttemptFailure {
        if (!protocol.canExpress(request)) {
            throw new AttemptFailure(AttemptFailure.Kind.UNSUPPORTED, "it runs an older release", false);
        }
        int version = protocol.version();
        HttpRequest http = toHttp(headers(), request.encode(version, cluster));
        if (!exchange.beginIo(Thread.currentThread())) {
            throw new AttemptFailure(AttemptFailure.Kind.ABORTED, "aborted", false);
        }
        return receive(
                exchange,
                request.waitMillis() > 0 || request instanceof ClientRequest.AwaitDemand,
                http.body().length,
                clock.nanoTime(),
                () -> connections.send(
                        http,
                        timeoutMillis,
                        request.waitMillis(),
                        () -> toHttp(http.headers(), PROBE.encode(version, cluster))));
    }

    private interface ResponseSource {
        ClientResponse open() throws IOException;
    }

    private HttpReply receive(Exchange exchange, boolean longPoll, int requestBytes, long start, ResponseSource source)
            throws AttemptFailure {
        if (longPoll) {
            waits.add(exchange);
        }
        try (ClientResponse response = source.open()) {
            exchange.downloading = true;
            byte[] body = response.readAllBytes();
            if (response.status() == OK) {
                String peerPort = response.header(ClientRequest.PEER_PORT_HEADER);
                proxied |= peerPort != null && !peerPort.equals(Integer.toString(response.localPort()));
                if (!longPoll && requestBytes + body.length <= MAX_SAMPLE_BYTES) {
                    roundTrips.add(clock.nanoTime() - start);
                }
                return new HttpReply(OK, body, null, null);
            }
            return new HttpReply(response.status(), body, response.header("Location"), response.header("Retry-After"));
        } catch (IOException e) {
            redirects = false;
            throw new AttemptFailure(
                    exchange.endIo() || wasClosedHere(e) ? AttemptFailure.Kind.ABORTED : AttemptFailure.Kind.SERVER,
                    ConnectionErrors.reason(
                            e,
                            "give the ca.pem of its cluster by tls(Tls.trust(file))",
                            "begin its address with http://"),
                    !(e instanceof NotSentException));
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        } finally {
            exchange.downloading = false;
            exchange.endIo();
            if (longPoll) {
                waits.remove(exchange);
            }
        }
    }

    /** The interrupt of a caller that is writing closes its connection, which says nothing about the server. */
    private static boolean wasClosedHere(IOException failure) {
        return failure instanceof ClosedChannelException || failure.getCause() instanceof ClosedChannelException;
    }

    private @Nullable String token() throws AttemptFailure {
        String supplied;
        try {
            supplied = token.get();
        } catch (Throwable e) { // thrown by application code
            throw new AttemptFailure(AttemptFailure.Kind.SERVER, "the token supplier failed: " + e, false);
        } finally {
            boolean unused = Thread.interrupted(); // an interrupt left by the supplier would close every connection
        }
        if (supplied != null && !supplied.strip().chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new AttemptFailure(
                    AttemptFailure.Kind.SERVER,
                    "the token contains whitespace or a character that is not printable ASCII",
                    false);
        }
        return supplied == null ? null : supplied.strip();
    }

    /** Retries after an error such as OutOfMemoryError, because the fetched messages would otherwise be lost. */
    private static AttemptFailure readFailure(Throwable failure) {
        // A logging framework that loads its classes for stack traces on a full heap may never work again.
        if (!(failure instanceof OutOfMemoryError)) {
            LOG.error("a server's response could not be read; retrying", failure);
        }
        return new AttemptFailure(AttemptFailure.Kind.SERVER, String.valueOf(failure), true);
    }

    /**
     * Handles the rejection of a whole request by a node or proxy. Returns the exception for the callers, or throws to
     * fail over.
     *
     * @param maybeApplied whether an earlier attempt may have been applied
     */
    private RuntimeException rejection(HttpReply reply, boolean maybeApplied) throws AttemptFailure {
        int status = reply.status;
        if (ErrorResponses.isRedirect(status)) {
            throw new AttemptFailure(
                    AttemptFailure.Kind.REDIRECT, ErrorResponses.redirect(status, reply.location), false);
        }
        String detail = problem(reply, "detail", "not a response from a RaftQueue server");
        String type = problem(reply, "type", "");
        // A node's own 503 concerns only that node, and a load balancer has others behind the same address.
        if (status == TOO_MANY_REQUESTS || type.isEmpty()) {
            long millis = Math.min(
                    MAX_RETRY_AFTER_MILLIS, ErrorResponses.retryAfterMillis(reply.retryAfter, clock.instant()));
            retryAt = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        }
        ClientFailure.Kind kind = switch (status) {
            case UNAUTHORIZED, FORBIDDEN -> ClientFailure.Kind.NOT_ALLOWED;
            case TOO_LARGE -> ClientFailure.Kind.TOO_LARGE;
            default -> ClientFailure.Kind.UNAVAILABLE;
        };
        if (kind == ClientFailure.Kind.TOO_LARGE && maybeApplied) {
            // A retry would never succeed, and would block all later requests.
            return rejectedOnRetry("HTTP " + status + ": " + detail);
        } else if (kind == ClientFailure.Kind.UNAVAILABLE || maybeApplied) {
            throw new AttemptFailure(
                    AttemptFailure.Kind.REJECTED,
                    ErrorCode.fromText(problem(reply, "code", type.substring(type.lastIndexOf(':') + 1))),
                    "HTTP " + status + ": " + detail,
                    ErrorResponses.isOutcomeUnknown(status, type));
        }
        return new ClientFailure(kind, "not applied: " + detail).exception();
    }

    /** A rejection reveals nothing about an earlier attempt whose response was lost. */
    static OutcomeUnknownException rejectedOnRetry(String reason) {
        return new OutcomeUnknownException(
                "outcome unknown: it may have been applied, but the response was lost; the retry was rejected ("
                        + reason + ")");
    }

    private static String problem(HttpReply reply, String field, String otherwise) {
        try {
            String text = Problems.JSON.readTree(reply.body).path(field).asText("");
            return text.isEmpty() ? otherwise : text;
        } catch (IOException noJson) {
            return otherwise;
        }
    }

    /** Loaded lazily on the first rejection, because loading takes longer than starting a client and sending. */
    private static final class Problems {
        static final ObjectMapper JSON = new ObjectMapper();
    }

    @Override
    public String toString() {
        return connections.server().toString();
    }

    @Override
    public void close() {
        connections.close();
    }
}
