package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.httpclient.ClientResponse;
import io.raftqueue.internal.httpclient.NotSentException;
import io.raftqueue.internal.text.HostPort;
import io.raftqueue.server.client.terminal.CommandFailure;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP client for a cluster. Fails over to the next server when one does not respond or cannot serve. A request that
 * may have been applied is retried only if it is marked idempotent. Thread-safe.
 */
public final class ClusterClient {
    /** Longer than the ten seconds that a node waits for a leader. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

    /** The read timeout for a response body. */
    private static final int READ_TIMEOUT_MILLIS = 30_000;

    private static final long INITIAL_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 1_000;

    private final List<HostPort> servers;
    private final NodeClient node;
    private final Duration retryTimeout;

    /** Shared with the copies from {@link #retryingFor}; otherwise each of them would wait for the same hung server. */
    private final AtomicInteger current;

    /**
     * @param servers in the order in which they are tried; not empty
     * @param login the credentials for all servers
     * @throws CommandFailure if the CA cannot be used
     */
    public ClusterClient(List<HostPort> servers, ClientCredentials login) {
        this(List.copyOf(servers), new NodeClient(RESPONSE_TIMEOUT, login), Duration.ZERO, new AtomicInteger());
    }

    private ClusterClient(List<HostPort> servers, NodeClient node, Duration retryTimeout, AtomicInteger current) {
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
        return new ClusterClient(servers, node, retryTimeout, current);
    }

    /** Returns the server that responded last, or the first one. */
    public HostPort server() {
        return servers.get(Math.floorMod(current.get(), servers.size()));
    }

    /** Returns the servers in their configured order. */
    public List<HostPort> servers() {
        return servers;
    }

    /** Makes the server after the given one the first to be tried. */
    public void failOverFrom(HostPort server) {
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
        return new Request("GET", path).idempotent();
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

    /**
     * A request to be sent. Not thread-safe. When resent after a failure, it keeps its sequence number, unless the
     * cluster has recorded a response for that number.
     */
    public final class Request {
        private final String method;
        private final String path;
        private final List<String> headers = new ArrayList<>();
        private byte[] body = {};
        private Duration timeout = RESPONSE_TIMEOUT;
        private boolean idempotent;
        private boolean waitsForCapacity = true;
        private @Nullable RequestSession session;
        private List<String> sequenceHeaders = List.of();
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

        /** Whether an attempt may have been applied without a response that confirms it. */
        public boolean isOutcomeUnknown() {
            return outcomeUnknown;
        }

        /** Marks the request as safe to retry, such as a send with an idempotency key. */
        public Request idempotent() {
            idempotent = true;
            return this;
        }

        /**
         * Makes the request idempotent with a sequence number: every attempt gets the response of the first one that
         * was applied.
         */
        public Request inSession(RequestSession session) {
            this.session = session;
            return idempotent();
        }

        /**
         * Sets whether to retry while the queue is full. If not, a numbered request returns at once; see
         * {@link #isRejectedAsFull}.
         */
        public Request waitsForCapacity(boolean waits) {
            waitsForCapacity = waits;
            return this;
        }

        /**
         * Whether the queue was full and the request does not wait for capacity. In that case no attempt stored
         * anything.
         */
        public boolean isRejectedAsFull(NodeClient.Response response) {
            return !waitsForCapacity && response.isFull();
        }

        /** Whether the request has this body. */
        public boolean hasBody(byte[] bytes) {
            return Arrays.equals(body, bytes);
        }

        /** Extends the response timeout, for example by the {@code ?wait=} in the path. */
        public Request extendTimeout(Duration extra) {
            timeout = RESPONSE_TIMEOUT.plus(extra);
            return this;
        }

        /** Shortens the timeout after which the next server is tried, for a request that is useless when late. */
        public Request limitTimeout(Duration max) {
            timeout = max.compareTo(RESPONSE_TIMEOUT) < 0 ? max : RESPONSE_TIMEOUT;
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
            NodeClient.Response response = execute();
            if (!response.isSuccess()) {
                throw toFailure(response);
            }
            return response.json();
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
            for (int attempts = 1; ; attempts++) {
                if (session != null && sequenceHeaders.isEmpty()) {
                    sequenceHeaders = session.next();
                }
                boolean last = attempts >= servers.size() && System.nanoTime() - deadline >= 0;
                HostPort server = server();
                boolean responseStarted = false;
                try {
                    ClientResponse response = node.send(server, method, path, allHeaders(), body, timeout);
                    responseStarted = true;
                    if (response.status() < 300) {
                        T read = success.read(response.withoutDeadline(READ_TIMEOUT_MILLIS));
                        if (session != null) {
                            session.markServed();
                        }
                        return read;
                    }
                    NodeClient.Response error = NodeClient.Response.of(response);
                    boolean unknown = error.isOutcomeUnknown();
                    outcomeUnknown |= unknown;
                    if (session != null && error.isFull()) {
                        outcomeUnknown =
                                false; // this response applies to all attempts with this number, including later ones
                        session.markServed();
                        sequenceHeaders = List.of();
                    }
                    // A node that is low on disk space does not check whether the number already has a response.
                    // Another node may.
                    boolean retryable = error.isRetryable() || (session != null && error.status() == 507);
                    if (last
                            || error.isSessionExpired()
                            || isRejectedAsFull(error)
                            || !(unknown ? idempotent : retryable)) {
                        return onError.apply(error);
                    }
                } catch (IOException e) {
                    outcomeUnknown |= !(e instanceof NotSentException);
                    String reason =
                            responseStarted ? "truncated response: " + CommandFailure.oneLine(e) : NodeClient.reason(e);
                    if (!idempotent && outcomeUnknown) {
                        throw CommandFailure.runtime("no response from " + server + " to " + this + " (" + reason
                                + "): it may have been applied, so check before you retry");
                    }
                    if (last) {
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

        private List<String> allHeaders() {
            var all = new ArrayList<>(headers);
            all.addAll(sequenceHeaders);
            return all;
        }

        @Override
        public String toString() {
            return method + " " + path.replaceFirst("\\?.*", "");
        }
    }
}
