package io.raftqueue.server.client;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.raftqueue.ErrorCode;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.HostPort;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.client.http.ClientResponse;
import io.raftqueue.internal.client.http.ConnectionErrors;
import io.raftqueue.internal.client.http.ConnectionPool;
import io.raftqueue.internal.client.http.ErrorResponses;
import io.raftqueue.internal.client.http.HttpRequest;
import io.raftqueue.internal.client.http.ServerAddress;
import io.raftqueue.internal.http.json.MessageJson;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** An HTTP client for a RaftQueue node. */
public final class NodeClient {
    /** Initialized on first use, because that takes longer than sending a message. */
    static final class Mapper {
        static final ObjectMapper JSON = new ObjectMapper();

        private Mapper() {}
    }

    private static final ScheduledExecutorService TIMER = timer();

    private final Map<ServerAddress, ConnectionPool> pools;
    private final Duration timeout;
    private final Supplier<@Nullable String> token;
    private final @Nullable Supplier<SSLContext> tls;

    /** Creates a client without TLS or a token. */
    public NodeClient(Duration timeout) {
        this(timeout, ClientCredentials.NONE);
    }

    /** @throws io.raftqueue.server.client.terminal.CommandFailure if the CA cannot be used */
    public NodeClient(Duration timeout, ClientCredentials login) {
        this(new ConcurrentHashMap<>(), timeout, login.tokens(), login.contexts());
    }

    private NodeClient(
            Map<ServerAddress, ConnectionPool> pools,
            Duration timeout,
            Supplier<@Nullable String> token,
            @Nullable Supplier<SSLContext> tls) {
        this.pools = pools;
        this.timeout = timeout;
        this.token = token;
        this.tls = tls;
    }

    private static ScheduledExecutorService timer() {
        var timer = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("request-deadlines"));
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(10, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true); // a node needs the thread only while it joins
        return timer;
    }

    /** Returns a copy of this client with the given response timeout. */
    public NodeClient withTimeout(Duration requestTimeout) {
        return new NodeClient(pools, requestTimeout, token, tls);
    }

    /** A response from a RaftQueue node, or from any other server at that address. An extension may report its message as cancelled. */
    public record Response(int status, String body, Optional<String> messageId, boolean cancelled) {
        /** Reads the whole response and closes it. */
        public static Response of(ClientResponse response) throws IOException {
            try (response) {
                String body = new String(response.readAllBytes(), StandardCharsets.UTF_8);
                // A proxy may forward a truncated upstream response as complete, even with a matching Content-Length.
                if ((response.status() == 200 || response.status() == 201)
                        && MessageJson.isJson(String.valueOf(response.header("Content-Type")))
                        && isTruncated(body)) {
                    throw new EOFException("its JSON is incomplete");
                }
                return new Response(
                        response.status(),
                        body,
                        Optional.ofNullable(response.header("Message-Id")),
                        response.header("Raftqueue-Cancelled") != null);
            }
        }

        private static boolean isTruncated(String json) {
            try {
                return Mapper.JSON.readTree(json).isMissingNode();
            } catch (JsonProcessingException e) {
                return e instanceof JsonParseException; // otherwise it exceeds a parser limit
            }
        }

        /** Returns the body as JSON, or a missing node if it is not JSON. */
        public JsonNode json() {
            try {
                JsonNode parsed = Mapper.JSON.readTree(body);
                return parsed == null ? MissingNode.getInstance() : parsed;
            } catch (JsonProcessingException e) {
                return MissingNode.getInstance();
            }
        }

        /**
         * Whether a node applied the request. Some other server may respond to everything with 200 and an HTML page.
         */
        public boolean isSuccess() {
            return status < 300 && (body.isEmpty() || body.startsWith("{"));
        }

        boolean isOutcomeUnknown() {
            return ErrorResponses.isOutcomeUnknown(status, json().path("type").asText(""));
        }

        /** Whether the request may succeed on another server, or on the same one later. */
        boolean isRetryable() {
            return status == 408 || status == 503 || (status == 429 && !isFull());
        }

        /** Whether the queue has no capacity for the request. */
        public boolean isFull() {
            return "queue-full".equals(problem());
        }

        /** Whether the node accepts only https on this port. */
        public boolean requiresHttps() {
            return json().path("type").asText("").endsWith(":use-https");
        }

        /** Whether the node does not know this query parameter. One that sends error codes knows all that this release uses. */
        public boolean rejectsParameter(String name) {
            return status() == 400
                    && !json().has("code")
                    && detail().startsWith(ReleasedPhrase.unknownParameter('"' + name + '"'));
        }

        /** Returns the cause of a node's error, or null if it is not known. */
        public @Nullable ErrorCode code() {
            JsonNode code = json().path("code");
            if (problem() == null) {
                return null;
            } else if (code.isTextual()) {
                return ErrorCode.fromText(code.asText());
            } else if (status == 409 && ReleasedPhrase.CHANGE_IN_PROGRESS.isIn(detail())) {
                return ErrorCode.CHANGE_IN_PROGRESS;
            } else if (status == 404 && ReleasedPhrase.NO_SUCH_QUEUE.isIn(detail())) {
                return ErrorCode.NO_SUCH_QUEUE;
            }
            return status == 404 && ReleasedPhrase.NO_SUCH_ROUTE.isIn(detail()) ? ErrorCode.NO_SUCH_ROUTE : null;
        }

        /**
         * Returns the problem type, such as {@code queue-full}, or null if this is not an error from a RaftQueue node.
         */
        @Nullable
        public String problem() {
            String type = json().path("type").asText("");
            return type.startsWith("urn:raftqueue:") ? type.substring(type.lastIndexOf(':') + 1) : null;
        }

        /** Returns the detail of an error, or its status if there is none. */
        public String detail() {
            String detail = json().path("detail").asText("");
            return detail.isEmpty() ? "HTTP " + status : detail;
        }
    }

    /** Returns the address of a node that is reached directly. */
    public ServerAddress address(HostPort node) {
        return ServerAddress.of(node, tls != null);
    }

    /** Makes the next request to this node resolve its host again, and use the next of its addresses. */
    public void failOver(HostPort node) {
        ConnectionPool pool = pools.get(address(node));
        if (pool != null) {
            pool.failOver();
        }
    }

    public Response get(HostPort node, String path) throws IOException, InterruptedException {
        return get(address(node), path);
    }

    public Response get(ServerAddress node, String path) throws IOException, InterruptedException {
        return exchange(node, "GET", path, "");
    }

    /** Sends a GET and returns one response header. */
    public Optional<String> header(HostPort node, String path, String name) throws IOException, InterruptedException {
        try (ClientResponse response = send(address(node), "GET", path, List.of(), new byte[0], timeout)) {
            return Optional.ofNullable(response.header(name));
        }
    }

    public Response post(HostPort node, String path, String body) throws IOException, InterruptedException {
        return exchange(address(node), "POST", path, body);
    }

    public Response delete(HostPort node, String path) throws IOException, InterruptedException {
        return exchange(address(node), "DELETE", path, "");
    }

    private Response exchange(ServerAddress node, String method, String path, String body)
            throws IOException, InterruptedException {
        return Response.of(send(node, method, path, List.of(), body.getBytes(StandardCharsets.UTF_8), timeout));
    }

    /** Sends any request, with the token. The timeout also covers reading the response, which the caller must close. */
    public ClientResponse send(
            ServerAddress node,
            String method,
            String path,
            List<String> extraHeaders,
            byte[] body,
            Duration requestTimeout)
            throws IOException, InterruptedException {
        var headers = new ArrayList<>(extraHeaders);
        String bearer = token.get();
        if (bearer != null) {
            headers.addAll(List.of("Authorization", "Bearer " + bearer));
        }
        try {
            return pools.computeIfAbsent(node, server -> new ConnectionPool(server, tls, Clock.SYSTEM, TIMER))
                    .sendWithin(new HttpRequest(method, path, headers, body), requestTimeout.toMillis());
        } catch (IOException e) {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while waiting for " + node);
            }
            throw e;
        }
    }

    public static String reason(IOException failure) {
        return ConnectionErrors.reason(failure, "set --ca to the ca.pem of its cluster", "remove --ca");
    }
}
