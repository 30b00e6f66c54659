package io.raftqueue.internal.remote;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.ClosedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.httpclient.ClientResponse;
import io.raftqueue.internal.httpclient.ConnectionErrors;
import io.raftqueue.internal.httpclient.ConnectionPool;
import io.raftqueue.internal.httpclient.ErrorResponses;
import io.raftqueue.internal.httpclient.HttpRequest;
import io.raftqueue.internal.httpclient.NotSentException;
import io.raftqueue.internal.httpclient.ServerAddress;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.wire.MalformedBytesException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests with failover, trying each server in turn until one responds. Any request can be retried, because the
 * state machine deduplicates commands. The client fails over after 2 s without a response. Each request in flight
 * occupies a thread.
 */
final class Servers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Servers.class);
    private static final long INITIAL_TIMEOUT_MILLIS = 2_000;
    private static final long MAX_TIMEOUT_MILLIS = 16_000;

    /** The assumed minimum throughput of a busy network: 10 MB/s. */
    private static final long BYTES_PER_MILLI = 10_000;

    /** Callers that wait for a message have no deadline, so an outage is logged after this time. */
    private static final long OUTAGE_WARNING_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long AVOID_UNRESPONSIVE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long INITIAL_BACKOFF_MILLIS = 20;
    private static final long MAX_BACKOFF_MILLIS = 1_000;
    private static final int FORBIDDEN = 403;
    private static final int UNAUTHORIZED = 401;
    private static final int TOO_LARGE = 413;
    private static final int OK = 200;
    private static final String BYTES = "application/octet-stream";

    /**
     * A server's response, with details of the attempt.
     *
     * @param attempts the number of attempts across all servers
     * @param requestedAt the {@link System#nanoTime()} of the successful attempt
     */
    record ServerReply(ProtocolResponse response, int attempts, long requestedAt) {}

    private final LimitedWarnings outageWarnings = new LimitedWarnings(1, LOG::warn);
    private final List<ConnectionPool> servers;
    private final Supplier<@Nullable String> token;
    private final ExecutorService threads;
    private final CountDownLatch closing = new CountDownLatch(1);
    private volatile int current;

    /** The last unresponsive server, and since when. The leader may be reachable only by other members. */
    private volatile int unresponsive = -1;

    private volatile long unresponsiveSince;

    /** Why the last request got no response, or empty if it got one. */
    private volatile String lastError = "no server has been contacted yet";

    /**
     * Creates the connections to one cluster.
     *
     * @param context null for plain HTTP
     * @param token called for each request; returns null for no token
     */
    Servers(
            String name,
            List<ServerAddress> servers,
            @Nullable Supplier<SSLContext> context,
            Supplier<@Nullable String> token,
            ScheduledExecutorService timer) {
        this.servers = servers.stream()
                .map(server -> new ConnectionPool(server, context, timer))
                .toList();
        this.token = token;
        this.threads = Executors.newCachedThreadPool(DaemonThreads.named(name + "-http"));
    }

    /** Thrown when no attempt was or will be applied. The message is the last server's reason. */
    static final class NotApplied extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotApplied(String reason) {
            super(reason, null, false, false);
        }
    }

    /** A transient failure of one attempt. */
    private static final class AttemptFailure extends Exception {
        private static final long serialVersionUID = 1L;

        /** Whether this attempt may have been applied. */
        private final boolean outcomeUnknown;

        AttemptFailure(String reason, boolean outcomeUnknown) {
            super(reason, null, false, false);
            this.outcomeUnknown = outcomeUnknown;
        }
    }

    /**
     * Sends a request, retrying until a server gives a definitive response.
     *
     * @param waitMillis how long the server may hold the request before responding
     * @param wanted checked before each attempt
     * @throws NotApplied if the request is a write and this server definitely did not apply it
     * @throws io.raftqueue.RaftQueueException if the client is not authorized, or the response is no longer wanted
     */
    ServerReply send(ClientRequest request, long waitMillis, BooleanSupplier wanted) {
        byte[] bytes = request.encoded();
        boolean isWrite = request instanceof ClientRequest.Apply;
        boolean outcomeUnknown = false;
        long startNanos = System.nanoTime();
        long timeoutMillis = INITIAL_TIMEOUT_MILLIS + bytes.length / BYTES_PER_MILLI;
        long backoffMillis = INITIAL_BACKOFF_MILLIS;
        for (int attempts = 1; closing.getCount() > 0 && wanted.getAsBoolean(); attempts++) {
            int server = Math.floorMod(current, servers.size());
            long requestedAt = System.nanoTime();
            try {
                ProtocolResponse response =
                        decodeDefinitive(post(server, bytes, waitMillis, timeoutMillis), outcomeUnknown);
                lastError = "";
                return new ServerReply(response, attempts, requestedAt);
            } catch (AttemptFailure e) {
                failOver(server, String.valueOf(e.getMessage()));
                outcomeUnknown |= isWrite && e.outcomeUnknown;
            }
            if (attempts > servers.size() && System.nanoTime() - startNanos > OUTAGE_WARNING_NANOS) {
                outageWarnings.add(
                        "no server is responding, still retrying; the last error was " + lastError, System.nanoTime());
            }
            if (isWrite && !outcomeUnknown) {
                throw new NotApplied(lastError);
            }
            timeoutMillis = Math.min(2 * timeoutMillis, Math.max(timeoutMillis, MAX_TIMEOUT_MILLIS));
            if (attempts % servers.size() == 0) {
                backOff(backoffMillis);
                backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
            }
        }
        throw outcomeUnknown
                ? new OutcomeUnknownException(
                        "outcome unknown: the client was closed before a server responded; it may have "
                                + "been applied")
                : new ClosedException("the response is no longer needed");
    }

    /** Runs {@link #send} on another thread, which completes the future. */
    CompletableFuture<ServerReply> sendAsync(ClientRequest request, long waitMillis, BooleanSupplier wanted) {
        var response = new CompletableFuture<ServerReply>();
        try {
            threads.execute(() -> {
                try {
                    response.complete(send(request, waitMillis, wanted));
                } catch (RuntimeException | Error e) {
                    response.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException closed) {
            response.completeExceptionally(new ClosedException("the response is no longer needed"));
        } catch (OutOfMemoryError e) {
            response.completeExceptionally(new OverloadedException("not sent: " + e.getMessage() + "; retry later"));
        }
        return response;
    }

    /** Backs off for the given time, or until the client is closed. */
    void backOff(long millis) {
        try {
            boolean unused = closing.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            LOG.debug("a client thread was interrupted, and continues because callers depend on it", e);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Reply(int status, byte[] body) {}

    private Reply post(int server, byte[] body, long waitMillis, long timeoutMillis) throws AttemptFailure {
        String bearerToken = token();
        List<String> headers = bearerToken == null
                ? List.of("Content-Type", BYTES)
                : List.of("Content-Type", BYTES, "Authorization", "Bearer " + bearerToken);
        var request = new HttpRequest("POST", "/client", headers, body);
        try (ClientResponse response = servers.get(server).send(request, (int) timeoutMillis, waitMillis)) {
            return new Reply(response.status(), response.readAllBytes());
        } catch (IOException e) {
            unresponsive = server;
            unresponsiveSince = System.nanoTime();
            String reason = ConnectionErrors.reason(
                    e, "give the ca.pem of its cluster by tls(Tls.trust(file))", "begin its address with http://");
            throw new AttemptFailure(reason, !(e instanceof NotSentException));
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        }
    }

    private @Nullable String token() throws AttemptFailure {
        String supplied;
        try {
            supplied = token.get();
        } catch (Throwable e) { // thrown by application code
            throw new AttemptFailure("the token supplier failed: " + e, false);
        } finally {
            boolean unused = Thread.interrupted(); // an interrupt left by the supplier would close every connection
        }
        if (supplied != null && !supplied.strip().chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new AttemptFailure("the token contains whitespace or a character that is not printable ASCII", false);
        }
        return supplied == null ? null : supplied.strip();
    }

    /** Retries after an error such as OutOfMemoryError, because the fetched messages would otherwise be lost. */
    private static AttemptFailure readFailure(Throwable failure) {
        LOG.error("a server's response could not be read; retrying", failure);
        return new AttemptFailure(String.valueOf(failure), true);
    }

    /**
     * @param outcomeUnknown whether an earlier attempt may have been applied
     */
    private ProtocolResponse decodeDefinitive(Reply response, boolean outcomeUnknown) throws AttemptFailure {
        if (response.status() != OK) {
            throw rejection(response, outcomeUnknown);
        }
        ProtocolResponse read;
        try {
            read = ProtocolResponse.decode(response.body());
        } catch (MalformedBytesException e) {
            throw new AttemptFailure(String.valueOf(e.getMessage()), true);
        } catch (RuntimeException | Error e) {
            throw readFailure(e);
        }
        ClientFailure transientFailure = null;
        boolean unknown = read.failures().size() < read.results().size();
        for (ClientFailure each : read.failures().values()) {
            transientFailure = each.isTransient() ? each : transientFailure;
            unknown |= each.kind() != ClientFailure.Kind.UNAVAILABLE;
        }
        if (transientFailure != null) {
            throw new AttemptFailure(transientFailure.text(), unknown);
        }
        return read;
    }

    /**
     * Handles the rejection of a whole request by a node or proxy. Returns the exception for the callers, or throws to
     * fail over.
     */
    private RuntimeException rejection(Reply response, boolean outcomeUnknown) throws AttemptFailure {
        int status = response.status();
        String detail = problem(response, "detail", "not a response from a RaftQueue server");
        ClientFailure.Kind kind = switch (status) {
            case UNAUTHORIZED, FORBIDDEN -> ClientFailure.Kind.NOT_ALLOWED;
            case TOO_LARGE -> ClientFailure.Kind.TOO_LARGE;
            default -> ClientFailure.Kind.UNAVAILABLE;
        };
        if (kind == ClientFailure.Kind.TOO_LARGE && outcomeUnknown) {
            // A retry would never succeed, and would block all later requests.
            return rejectedOnRetry("HTTP " + status + ": " + detail);
        } else if (kind == ClientFailure.Kind.UNAVAILABLE || outcomeUnknown) {
            boolean mayBeApplied = ErrorResponses.isOutcomeUnknown(status, problem(response, "type", ""));
            throw new AttemptFailure("HTTP " + status + ": " + detail, mayBeApplied);
        }
        lastError = kind == ClientFailure.Kind.NOT_ALLOWED ? detail : "";
        return new ClientFailure(kind, "not applied: " + detail).exception();
    }

    /** A rejection reveals nothing about an earlier attempt whose response was lost. */
    static OutcomeUnknownException rejectedOnRetry(String reason) {
        return new OutcomeUnknownException(
                "outcome unknown: it may have been applied, but the response was lost; the retry was rejected ("
                        + reason + ")");
    }

    private void failOver(int server, String reason) {
        lastError = servers.get(server).server() + ": " + reason;
        servers.get(server).failOver();
        if (Math.floorMod(current, servers.size()) == server) {
            current = server + 1;
        }
    }

    private static String problem(Reply response, String field, String otherwise) {
        try {
            String text = Problems.JSON.readTree(response.body()).path(field).asText("");
            return text.isEmpty() ? otherwise : text;
        } catch (IOException noJson) {
            return otherwise;
        }
    }

    /** Loaded lazily on the first rejection, because loading takes longer than starting a client and sending. */
    private static final class Problems {
        static final ObjectMapper JSON = new ObjectMapper();
    }

    /** Switches to this server if it is a configured one, because the leader responds faster. */
    void prefer(String address) {
        for (int i = 0; i < servers.size() && !address.isEmpty(); i++) {
            boolean avoided = i == unresponsive && System.nanoTime() - unresponsiveSince < AVOID_UNRESPONSIVE_NANOS;
            if (address.equals(servers.get(i).server().toString()) && !avoided) {
                current = i;
            }
        }
    }

    int count() {
        return servers.size();
    }

    /** Returns why the last request got no response, or an empty string if it got one. */
    String lastError() {
        return lastError;
    }

    @Override
    public String toString() {
        return String.join(
                ", ", servers.stream().map(each -> each.server().toString()).toList());
    }

    /**
     * Stops retrying and aborts in-flight requests, whose connections and threads would otherwise linger until a
     * response arrives.
     */
    @Override
    public void close() {
        closing.countDown();
        servers.forEach(ConnectionPool::close);
        threads.shutdown();
    }
}
