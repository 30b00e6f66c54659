package io.raftqueue.internal.remote;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.ClosedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.httpclient.ConnectionPool;
import io.raftqueue.internal.httpclient.ErrorAnswers;
import io.raftqueue.internal.httpclient.HttpAnswer;
import io.raftqueue.internal.httpclient.HttpRequest;
import io.raftqueue.internal.httpclient.NoAnswer;
import io.raftqueue.internal.httpclient.NotSentException;
import io.raftqueue.internal.lifecycle.DaemonThreads;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.text.HostPort;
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
    private static final long FIRST_PATIENCE_MILLIS = 2_000;
    private static final long LONGEST_PATIENCE_MILLIS = 16_000;

    /** The assumed minimum throughput of a busy network: 10 MB/s. */
    private static final long BYTES_A_MILLI = 10_000;

    /** Callers that wait for a message have no deadline, so an outage is logged after this time. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    private static final long SILENT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long FIRST_PAUSE_MILLIS = 20;
    private static final long LONGEST_PAUSE_MILLIS = 1_000;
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
    record Told(ClientAnswer answer, int tries, long asked) {}

    private final LimitedWarnings silences = new LimitedWarnings(1, LOG::warn);
    private final List<ConnectionPool> servers;
    private final Supplier<@Nullable String> token;
    private final ExecutorService threads;
    private final CountDownLatch closing = new CountDownLatch(1);
    private volatile int current;

    /** The last unresponsive server, and since when. The leader may be reachable only by other members. */
    private volatile int silent = -1;

    private volatile long silentSince;

    /** Why the last request got no response, or empty if it got one. */
    private volatile String trouble = "no server has been contacted yet";

    /**
     * Creates the connections to one cluster.
     *
     * @param context null for plain HTTP
     * @param token called for each request; returns null for no token
     */
    Servers(
            String name,
            List<HostPort> servers,
            @Nullable SSLContext context,
            Supplier<@Nullable String> token,
            ScheduledExecutorService timer) {
        this.servers = servers.stream()
                .map(server -> new ConnectionPool(server, context, timer))
                .toList();
        this.token = token;
        this.threads = Executors.newCachedThreadPool(DaemonThreads.named(name + "-http"));
    }

    /** Thrown when no attempt was or will be applied. The message is the last server's reason. */
    static final class NotNow extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotNow(String why) {
            super(why, null, false, false);
        }
    }

    /** A transient failure of one attempt. */
    private static final class Trouble extends Exception {
        private static final long serialVersionUID = 1L;

        /** Whether this attempt may have been applied. */
        private final boolean doubtful;

        Trouble(String why, boolean doubtful) {
            super(why, null, false, false);
            this.doubtful = doubtful;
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
    Told askNow(ClientRequest request, long waitMillis, BooleanSupplier wanted) {
        byte[] bytes = request.encoded();
        boolean changes = request instanceof ClientRequest.Apply;
        boolean doubtful = false;
        long begun = System.nanoTime();
        long patience = FIRST_PATIENCE_MILLIS + bytes.length / BYTES_A_MILLI;
        long pause = FIRST_PAUSE_MILLIS;
        for (int tries = 1; closing.getCount() > 0 && wanted.getAsBoolean(); tries++) {
            int server = Math.floorMod(current, servers.size());
            long asked = System.nanoTime();
            try {
                ClientAnswer answer = lasting(post(server, bytes, waitMillis, patience), doubtful);
                trouble = "";
                return new Told(answer, tries, asked);
            } catch (Trouble e) {
                leave(server, String.valueOf(e.getMessage()));
                doubtful |= changes && e.doubtful;
            }
            if (tries > servers.size() && System.nanoTime() - begun > SILENCE_NANOS) {
                silences.add(
                        "no server is responding, still retrying; the last error was " + trouble, System.nanoTime());
            }
            if (changes && !doubtful) {
                throw new NotNow(trouble);
            }
            patience = Math.min(2 * patience, Math.max(patience, LONGEST_PATIENCE_MILLIS));
            if (tries % servers.size() == 0) {
                pause(pause);
                pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS);
            }
        }
        throw doubtful
                ? new OutcomeUnknownException(
                        "outcome unknown: the client was closed before a server responded; it may have "
                                + "been applied")
                : new ClosedException("the response is no longer needed");
    }

    /** Runs {@link #send} on another thread, which completes the future. */
    CompletableFuture<Told> ask(ClientRequest request, long waitMillis, BooleanSupplier wanted) {
        var answer = new CompletableFuture<Told>();
        try {
            threads.execute(() -> {
                try {
                    answer.complete(askNow(request, waitMillis, wanted));
                } catch (RuntimeException | Error e) {
                    answer.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException closed) {
            answer.completeExceptionally(new ClosedException("the response is no longer needed"));
        } catch (OutOfMemoryError e) {
            answer.completeExceptionally(new OverloadedException("not sent: " + e.getMessage() + "; retry later"));
        }
        return answer;
    }

    /** Backs off for the given time, or until the client is closed. */
    void pause(long millis) {
        try {
            boolean unused = closing.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            LOG.debug("a client thread was interrupted, and continues because callers depend on it", e);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Reply(int status, byte[] body) {}

    private Reply post(int server, byte[] body, long waitMillis, long patience) throws Trouble {
        String shown = token();
        List<String> headers = shown == null
                ? List.of("Content-Type", BYTES)
                : List.of("Content-Type", BYTES, "Authorization", "Bearer " + shown);
        var request = new HttpRequest("POST", "/client", headers, body);
        try (HttpAnswer answer =
                servers.get(server).send(request, (int) (waitMillis + patience), waitMillis + 2 * patience)) {
            return new Reply(answer.status(), answer.readAllBytes());
        } catch (IOException e) {
            silent = server;
            silentSince = System.nanoTime();
            String why = NoAnswer.reason(
                    e, "give the ca.pem of its cluster by tls(Tls.trust(file))", "begin its address with http://");
            throw new Trouble(why, !(e instanceof NotSentException));
        } catch (RuntimeException | Error e) {
            throw unread(e);
        }
    }

    private @Nullable String token() throws Trouble {
        String given;
        try {
            given = token.get();
        } catch (Throwable e) { // thrown by application code
            throw new Trouble("the token supplier failed: " + e, false);
        } finally {
            boolean unused = Thread.interrupted(); // an interrupt left by the supplier would close every connection
        }
        if (given != null && !given.strip().chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new Trouble("the token contains whitespace or a character that is not printable ASCII", false);
        }
        return given == null ? null : given.strip();
    }

    /** Retries after an error such as OutOfMemoryError, because the fetched messages would otherwise be lost. */
    private static Trouble unread(Throwable failure) {
        LOG.error("a server's response could not be read; retrying", failure);
        return new Trouble(String.valueOf(failure), true);
    }

    /**
     * @param outcomeUnknown whether an earlier attempt may have been applied
     */
    private ClientAnswer lasting(Reply answer, boolean doubtful) throws Trouble {
        if (answer.status() != OK) {
            throw refusal(answer, doubtful);
        }
        ClientAnswer read;
        try {
            read = ClientAnswer.decode(answer.body());
        } catch (MalformedBytesException e) {
            throw new Trouble(String.valueOf(e.getMessage()), true);
        } catch (RuntimeException | Error e) {
            throw unread(e);
        }
        ClientFailure forNow = null;
        boolean unknown = read.failures().size() < read.results().size();
        for (ClientFailure each : read.failures().values()) {
            forNow = each.isForNow() ? each : forNow;
            unknown |= each.kind() != ClientFailure.Kind.NOT_NOW;
        }
        if (forNow != null) {
            throw new Trouble(forNow.text(), unknown);
        }
        return read;
    }

    /**
     * Handles the rejection of a whole request by a node or proxy. Returns the exception for the callers, or throws to
     * fail over.
     */
    private RuntimeException refusal(Reply answer, boolean doubtful) throws Trouble {
        int status = answer.status();
        String detail = problem(answer, "detail", "not a response from a RaftQueue server");
        ClientFailure.Kind kind = switch (status) {
            case UNAUTHORIZED, FORBIDDEN -> ClientFailure.Kind.NOT_ALLOWED;
            case TOO_LARGE -> ClientFailure.Kind.TOO_LARGE;
            default -> ClientFailure.Kind.NOT_NOW;
        };
        if (kind == ClientFailure.Kind.TOO_LARGE
                && doubtful) { // a retry would never succeed, and would block all later requests
            return refusedAgain("HTTP " + status + ": " + detail);
        } else if (kind == ClientFailure.Kind.NOT_NOW || doubtful) {
            boolean open = ErrorAnswers.leavesOutcomeOpen(status, problem(answer, "type", ""));
            throw new Trouble("HTTP " + status + ": " + detail, open);
        }
        trouble = kind == ClientFailure.Kind.NOT_ALLOWED ? detail : "";
        return new ClientFailure(kind, "not applied: " + detail).exception();
    }

    /** A rejection reveals nothing about an earlier attempt whose response was lost. */
    static OutcomeUnknownException refusedAgain(String why) {
        return new OutcomeUnknownException(
                "outcome unknown: it may have been applied, but the response was lost; the retry was " + "rejected ("
                        + why + ")");
    }

    private void leave(int server, String why) {
        trouble = servers.get(server).server() + ": " + why;
        servers.get(server).leave();
        if (Math.floorMod(current, servers.size()) == server) {
            current = server + 1;
        }
    }

    private static String problem(Reply answer, String field, String otherwise) {
        try {
            String text = Problems.JSON.readTree(answer.body()).path(field).asText("");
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
            boolean avoided = i == silent && System.nanoTime() - silentSince < SILENT_NANOS;
            if (address.equals(servers.get(i).server().toString()) && !avoided) {
                current = i;
            }
        }
    }

    int count() {
        return servers.size();
    }

    /** Returns why the last request got no response, or an empty string if it got one. */
    String trouble() {
        return trouble;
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
