package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.http.server.UndertowServer;

/**
 * Serves a node's queues over HTTP: {@code /queues} for all of them, {@code /send} and {@code /recieve} (or
 * {@code /receive}) for the queue {@code default}, and {@code /stats}, {@code /join}, {@code /members}, {@code /livez},
 * {@code /readyz} and {@code /metrics} for operators. {@code /openapi.json} describes all requests.
 *
 * <pre>{@code
 * try (HttpAdapter http = HttpAdapter.builder(node).address("localhost:3000").start()) {
 *     System.out.println("curl http://" + http.address() + "/recieve");
 * }
 * }</pre>
 *
 * <p>Add {@code io.undertow:undertow-core} to the class path: it is an optional dependency of the library. An
 * address that other machines can reach needs certificates ({@link HttpAdapterBuilder#tls}) and the tokens of clients
 * ({@link HttpAdapterBuilder#access}), or {@link HttpAdapterBuilder#insecure}.
 *
 * <p>The other members learn this address only from {@link io.raftqueue.RaftNodeBuilder#httpAddress}. Without it, the command
 * line and the web UI cannot reach this node through them.
 *
 * <p>Closing the adapter does not close the node. Close the adapter first. All methods may be called from any thread.
 */
public final class HttpAdapter implements AutoCloseable {
    private final UndertowServer server;

    HttpAdapter(UndertowServer server) {
        this.server = server;
    }

    /** Returns a builder for an adapter that serves this node. The default address is {@code localhost:3000}. */
    public static HttpAdapterBuilder builder(RaftNode node) {
        return new HttpAdapterBuilder(node);
    }

    /** Returns the configured address, with the actual port if port 0 was requested. */
    public String address() {
        return server.address();
    }

    /** Returns the number of requests in flight. Visible for testing. */
    int inFlightCount() {
        return server.inFlightCount();
    }

    /**
     * Shuts down gracefully: stops accepting requests, gives those in flight 5 s to finish, and releases the port. Long
     * polls return as if their wait had timed out. Idempotent.
     */
    @Override
    public void close() {
        server.close();
    }
}
