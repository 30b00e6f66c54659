package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.ErrorCode;
import io.raftqueue.RaftQueueClient;
import io.raftqueue.RaftQueueClientBuilder;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.client.http.ClientResponse;
import io.raftqueue.internal.client.http.ErrorResponses;
import io.raftqueue.internal.client.http.NotSentException;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.http.WarningHeader;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.SizeLimit;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A plain HTTP client for a cluster's read-only and administrative routes. Tries the next server when one does not
 * respond or cannot serve, unless the request may have been applied and is not idempotent. Thread-safe.
 */
public final class ClusterClient {
    /** Longer than the ten seconds that a node waits for a leader. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

    /** How long a server may take to begin a response that should be immediate, before the others are tried. */
    public static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(2);

    /** The read timeout for a response body. */
    private static final int READ_TIMEOUT_MILLIS = 30_000;

    private static final long INITIAL_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 1_000;

    private final List<ServerAddress> servers;
    private final ClientCredentials login;
    private final NodeClient node;
    private final Duration retryTimeout;
    private final Consumer<String> warnings;

    /** Shared with the copies from {@link #retryingFor}; otherwise each of them would wait for the same hung server. */
    private final AtomicInteger current;

    /**
     * @param servers in the order in which they are tried; not empty
     * @param login the credentials for all servers
     * @throws CommandFailure if the CA cannot be used
     */
    public ClusterClient(List<ServerAddress> servers, ClientCredentials login) {
        this(
                List.copyOf(servers),
                login,
                new NodeClient(RESPONSE_TIMEOUT, login),
                Duration.ZERO,
                new AtomicInteger(),
                warning -> {});
    }

    private ClusterClient(
            List<ServerAddress> servers,
            ClientCredentials login,
            NodeClient node,
            Duration retryTimeout,
            AtomicInteger current,
            Consumer<String> warnings) {
        this.warnings = warnings;
        this.login = login;
        this.servers = servers;
        this.node = node;
        this.retryTimeout = retryTimeout;
        this.current = current;
    }

    /**
     * Returns a copy of this client that keeps retrying while no server can serve.
     *
     * @param retryTimeout how long to retry; with zero, each server is tried once
     */
    public ClusterClient retryingFor(Duration retryTimeout) {
        return new ClusterClient(servers, login, node, retryTimeout, current, warnings);
    }

    /** Returns a copy of this client that passes on the warnings of servers, and those of its Java clients. */
    ClusterClient warningTo(Consumer<String> listener) {
        return new ClusterClient(servers, login, node, retryTimeout, current, listener);
    }

    /** Returns a Java client for the same cluster, which starts with the server that responded last. */
    public RaftQueueClient openClient(Duration timeout) {
        var ordered = new ArrayList<>(servers);
        Collections.rotate(ordered, -ordered.indexOf(server()));
        RaftQueueClientBuilder builder = RaftQueueClient.builder()
                .to(ordered.stream().map(ServerAddress::url).toArray(String[]::new))
                .timeout(timeout)
                .maxMessageBytes(SizeLimit.MAX_PAYLOAD_BYTES);
        login.applyTo(builder);
        RaftQueueClient client = builder.open();
        Objects.requireNonNull(InternalNode.behind(client)).onCallWarning(warnings);
        return client;
    }

    /** Skips servers that do not respond promptly. For a request that may itself take long. */
    public ClusterClient skipUnresponsive() throws InterruptedException {
        for (int tried = 1; tried < servers.size(); tried++) {
            try {
                var unused = node.withTimeout(FAILOVER_TIMEOUT).get(server(), "/readyz");
                break;
            } catch (IOException e) {
                failOverFrom(server());
            }
        }
        return this;
    }

    /** Returns the server that responded last, or the first one. */
    public ServerAddress server() {
        return servers.get(Math.floorMod(current.get(), servers.size()));
    }

    /** Makes the server after the given one the first to be tried. */
    public void failOverFrom(ServerAddress server) {
        current.set(servers.indexOf(server) + 1);
    }

    /** Returns the client for requests to a specific node. */
    public NodeClient node() {
        return node;
    }

    /** URL-encodes a path segment or query value. */
    public static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Rejects an invalid queue name before anything is sent. An empty one is a usage error. */
    public static void checkQueue(String name) {
        String unused = queue(name);
        checkName(name);
    }

    /** Rejects the queue names that the HTTP API rejects, so that no command creates a queue that it cannot reach. */
    public static void checkName(String name) {
        if (!Name.isValid(name) || name.equals(".") || name.equals("..")) {
            throw CommandFailure.runtime("queue name " + Json.quote(name) + " is not usable: it must be 1 to "
                    + Name.MAX_LENGTH + " letters, digits, dots, dashes and underscores, but not . or ..");
        }
    }

    /** Returns the path of a queue. */
    public static String queue(String name) {
        return "/queues/" + pathSegment("the queue name", name);
    }

    /**
     * Encodes a path segment. Rejects an empty one, which would select another route whose 404 a script would take for
     * "no message".
     */
    public static String pathSegment(String description, String text) {
        if (text.isEmpty()) {
            throw CommandFailure.usage(description + " is empty: specify it, or set the variable that it comes from");
        }
        return encoded(text);
    }

    /**
     * Returns a read-only request.
     *
     * @param path including the query; see {@link #encoded}
     */
    public Request get(String path) {
        return new Request("GET", path).readOnly();
    }

    /** Returns a request that is not retried after an unknown outcome, unless it is marked idempotent. */
    public Request post(String path) {
        return new Request("POST", path);
    }

    /** Returns a request that is not retried after an unknown outcome, unless it is marked idempotent. */
    public Request delete(String path) {
        return new Request("DELETE", path);
    }

    /** Returns an idempotent request: a PUT describes the desired state, not a change. */
    public Request put(String path) {
        return new Request("PUT", path).idempotent();
    }

    private interface ResponseReader<T> {
        T read(ClientResponse response) throws IOException;
    }

    /** A request to be sent. Not thread-safe. */
    public final class Request {
        private final String method;
        private final String path;
        private final List<String> headers = new ArrayList<>();
        private byte[] body = {};
        private Duration timeout = RESPONSE_TIMEOUT;
        private boolean idempotent;
        private boolean readOnly;
        private boolean outcomeUnknown;

        private Request(String method, String path) {
            this.method = method;
            this.path = path;
        }

        public Request header(String name, String value) {
            headers.add(name);
            headers.add(value);
            return this;
        }

        public Request body(String text) {
            return body(text.getBytes(StandardCharsets.UTF_8));
        }

        public Request body(byte[] bytes) {
            body = bytes;
            return this;
        }

        /** Marks the request as safe to retry. */
        public Request idempotent() {
            idempotent = true;
            return this;
        }

        /** Marks the request as one that changes nothing, and that a healthy server responds to at once. */
        public Request readOnly() {
            readOnly = true;
            return idempotent();
        }

        /** Extends the response timeout, for example by the {@code ?wait=} in the path. */
        public Request extendTimeout(Duration extra) {
            timeout = RESPONSE_TIMEOUT.plus(extra);
            return this;
        }

        /**
         * Sends the request and reads the whole response, which may be an error.
         *
         * @throws CommandFailure if no server responded
         */
        public NodeClient.Response execute() throws InterruptedException {
            return send(NodeClient.Response::of, error -> error);
        }

        /**
         * Sends the request and returns the JSON of a successful response.
         *
         * @return a missing node if the response has no body
         * @throws CommandFailure if the request was rejected, or no server responded
         */
        public JsonNode json() throws InterruptedException {
            return successful().json();
        }

        /** Sends the request, and fails the command unless the response is a success. */
        public NodeClient.Response successful() throws InterruptedException {
            NodeClient.Response response = execute();
            if (!response.isSuccess()) {
                throw toFailure(response);
            }
            return response;
        }

        /**
         * Sends a request whose route was added in this release. An older node's 404 must not read as a missing message.
         *
         * @throws CommandFailure unless the response is a success
         */
        public NodeClient.Response executeSince(String release) throws InterruptedException {
            NodeClient.Response response = execute();
            if (response.status() == 405 || response.code() == ErrorCode.NO_SUCH_ROUTE) {
                throw CommandFailure.runtime(
                        "the node does not support this command: it requires release " + release + " or later");
            } else if (!response.isSuccess()) {
                throw toFailure(response);
            }
            return response;
        }

        /**
         * Sends the request and streams the body, which may be larger than memory. The caller must close the stream. A
         * read fails after 30 seconds without data, or if the body is truncated.
         *
         * @throws CommandFailure if the request was rejected, or no server responded
         */
        public InputStream stream() throws InterruptedException {
            return send(body -> body, error -> {
                throw toFailure(error);
            });
        }

        /** Converts an error response into a one-line failure with a remedy. */
        public CommandFailure toFailure(NodeClient.Response response) {
            return ResponseErrors.of(server(), this.toString(), idempotent, response)
                    .outcomeUnknown(outcomeUnknown);
        }

        /** Sends with failover. A truncated response counts as no response. */
        private <T> T send(ResponseReader<T> success, Function<NodeClient.Response, T> onError)
                throws InterruptedException {
            long deadline = System.nanoTime() + retryTimeout.toNanos();
            long backoff = INITIAL_BACKOFF_MILLIS;
            // With a choice of servers, the first round is brief. If any timed out, a second round has the full
            // timeout.
            boolean brief = readOnly && servers.size() > 1 && timeout.equals(RESPONSE_TIMEOUT);
            int minAttempts = servers.size();
            for (int attempts = 1; ; attempts++) {
                boolean briefAttempt = brief && attempts <= servers.size();
                boolean expired = System.nanoTime() - deadline >= 0;
                ServerAddress server = server();
                boolean responseStarted = false;
                try {
                    ClientResponse response =
                            node.send(server, method, path, headers, body, briefAttempt ? FAILOVER_TIMEOUT : timeout);
                    responseStarted = true;
                    Optional.ofNullable(response.header(WarningHeader.NAME)).ifPresent(warnings);
                    if (response.status() < 300) {
                        return success.read(response.withoutDeadline(READ_TIMEOUT_MILLIS));
                    } else if (ErrorResponses.isRedirect(response.status())) {
                        response.close();
                        throw CommandFailure.runtime(server + " responded to " + this + ": "
                                        + ErrorResponses.redirect(response.status(), response.header("Location")))
                                .outcomeUnknown(outcomeUnknown);
                    }
                    NodeClient.Response error = NodeClient.Response.of(response);
                    boolean unknown = error.isOutcomeUnknown();
                    outcomeUnknown |= unknown && !readOnly;
                    if ((expired && attempts >= minAttempts) || !(unknown ? idempotent : error.isRetryable())) {
                        return onError.apply(error);
                    }
                } catch (IOException e) {
                    outcomeUnknown |= !readOnly && !(e instanceof NotSentException);
                    if (briefAttempt
                            && (e instanceof SocketTimeoutException
                                    || e.getCause() instanceof SocketTimeoutException)) {
                        minAttempts = servers.size() + attempts;
                    }
                    String reason =
                            responseStarted ? "truncated response: " + CommandFailure.oneLine(e) : NodeClient.reason(e);
                    if (!idempotent && outcomeUnknown) {
                        throw CommandFailure.temporary("no response from " + server + " to " + this + " (" + reason
                                        + "): it may have been applied, so check before you retry")
                                .outcomeUnknown(true);
                    }
                    if (expired && attempts >= minAttempts) {
                        throw CommandFailure.temporary("no response from " + server + " (" + reason
                                        + "): start a node there, or set --server to the HTTP address of a "
                                        + "running node")
                                .outcomeUnknown(outcomeUnknown);
                    }
                }
                failOverFrom(server);
                if (attempts % servers.size() == 0) {
                    TimeUnit.MILLISECONDS.sleep(backoff);
                    backoff = Math.min(2 * backoff, MAX_BACKOFF_MILLIS);
                }
            }
        }

        @Override
        public String toString() {
            return method + " " + path.replaceFirst("\\?.*", "");
        }
    }
}
