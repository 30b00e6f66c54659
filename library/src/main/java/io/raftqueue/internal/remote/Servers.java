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
 * Asks one server after the other until one answers. Each request may be sent again, because the state applies commands once. A
 * server that falls silent is left after two seconds. Each request has a thread while it is under way.
 */
final class Servers implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Servers.class);
    private static final long FIRST_PATIENCE_MILLIS = 2_000;
    private static final long LONGEST_PATIENCE_MILLIS = 16_000;

    /** A busy network may carry only 10 MB a second. */
    private static final long BYTES_A_MILLI = 10_000;

    /** Callers that wait for a message have no deadline: after this time, the log says why they wait in vain. */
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
     * What a server answered.
     *
     * @param tries how often it was asked, all servers together
     * @param asked the {@link System#nanoTime()} of the try that was answered
     */
    record Told(ClientAnswer answer, int tries, long asked) {}

    private final LimitedWarnings silences = new LimitedWarnings(1, LOG::warn);
    private final List<ConnectionPool> servers;
    private final Supplier<@Nullable String> token;
    private final ExecutorService threads;
    private final CountDownLatch closing = new CountDownLatch(1);
    private volatile int current;

    /** The server that gave no answer last, and when: a leader may be reached by its members only. */
    private volatile int silent = -1;

    private volatile long silentSince;

    /** Why the last request had no answer; empty if it had one. */
    private volatile String trouble = "no server was asked yet";

    /**
     * The servers of one cluster.
     *
     * @param context null for plain HTTP
     * @param token called for each request; null for none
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

    /** None of the tries was applied, and nothing will be: the last server said why. */
    static final class NotNow extends RuntimeException {
        private static final long serialVersionUID = 1L;

        NotNow(String why) {
            super(why, null, false, false);
        }
    }

    /** Why a server gave no lasting answer. */
    private static final class Trouble extends Exception {
        private static final long serialVersionUID = 1L;

        /** Whether this try may have been applied. */
        private final boolean doubtful;

        Trouble(String why, boolean doubtful) {
            super(why, null, false, false);
            this.doubtful = doubtful;
        }
    }

    /**
     * Asks until a server has a lasting answer.
     *
     * @param waitMillis how long the server waits before it answers
     * @param wanted looked at before each try
     * @throws NotNow if the request changes something, and this server surely did not apply it
     * @throws io.raftqueue.RaftQueueException if the client may not do this, or nobody wants the answer any more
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
                        "no server answers, and they are asked again and again; the last one was " + trouble,
                        System.nanoTime());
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
                        "outcome unknown: the client was closed before a server answered; it may have been applied")
                : new ClosedException("nobody waits for this answer any more");
    }

    /** As {@link #askNow}, on another thread, which completes the future. */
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
            answer.completeExceptionally(new ClosedException("nobody waits for this answer any more"));
        } catch (OutOfMemoryError e) {
            answer.completeExceptionally(new OverloadedException("not asked: " + e.getMessage() + "; retry later"));
        }
        return answer;
    }

    /** Gives the servers some time, unless the client is closed meanwhile. */
    void pause(long millis) {
        try {
            boolean unused = closing.await(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            LOG.debug("a thread of the client was interrupted, and goes on: others wait for it", e);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // nobody compares them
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
        } catch (Throwable e) { // of the application
            throw new Trouble("the token could not be had: " + e, false);
        } finally {
            boolean unused = Thread.interrupted(); // an interrupt that it left would close each connection
        }
        if (given != null && !given.strip().chars().allMatch(c -> c > ' ' && c < 127)) {
            throw new Trouble("the token has a blank, a line break or a letter that no token has", false);
        }
        return given == null ? null : given.strip();
    }

    /** As without memory: what it received would be lost. */
    private static Trouble unread(Throwable failure) {
        LOG.error("an answer of a server could not be read, and is asked for again", failure);
        return new Trouble(String.valueOf(failure), true);
    }

    /** @param doubtful whether an earlier try may have been applied */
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

    /** A node or a proxy before it refused the whole request. Returns what callers get, unless another one is to be asked. */
    private RuntimeException refusal(Reply answer, boolean doubtful) throws Trouble {
        int status = answer.status();
        String detail = problem(answer, "detail", "no answer of a RaftQueue server");
        ClientFailure.Kind kind = switch (status) {
            case UNAUTHORIZED, FORBIDDEN -> ClientFailure.Kind.NOT_ALLOWED;
            case TOO_LARGE -> ClientFailure.Kind.TOO_LARGE;
            default -> ClientFailure.Kind.NOT_NOW;
        };
        if (kind == ClientFailure.Kind.TOO_LARGE && doubtful) { // it would never pass, nor would any behind it
            return refusedAgain("HTTP " + status + ": " + detail);
        } else if (kind == ClientFailure.Kind.NOT_NOW || doubtful) {
            boolean open = ErrorAnswers.leavesOutcomeOpen(status, problem(answer, "type", ""));
            throw new Trouble("HTTP " + status + ": " + detail, open);
        }
        trouble = kind == ClientFailure.Kind.NOT_ALLOWED ? detail : "";
        return new ClientFailure(kind, "not applied: " + detail).exception();
    }

    /** A refusal says nothing about an earlier try, whose answer is lost. */
    static OutcomeUnknownException refusedAgain(String why) {
        return new OutcomeUnknownException(
                "outcome unknown: it may have been applied, but the answer is lost; the next try was refused (" + why
                        + ")");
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

    /** Loaded at the first refusal: it takes longer than a client needs to start and send. */
    private static final class Problems {
        static final ObjectMapper JSON = new ObjectMapper();
    }

    /** Asks this server from now on, if it is one of those that were given: the leader answers sooner. */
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

    /** Why there is no answer now; empty if the last request had one. */
    String trouble() {
        return trouble;
    }

    @Override
    public String toString() {
        return String.join(
                ", ", servers.stream().map(each -> each.server().toString()).toList());
    }

    /** Nothing is asked again. What is under way is given up: else its connections and threads would stay until it is answered. */
    @Override
    public void close() {
        closing.countDown();
        servers.forEach(ConnectionPool::close);
        threads.shutdown();
    }
}
