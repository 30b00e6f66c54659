package io.raftqueue.system.traffic;

import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.NotConnectedException;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** One thread's connections to all nodes. Each attempt goes to a random one. */
public final class RetryingClient {
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final long PAUSE_MILLIS = 100;
    private static final Response NOT_CONNECTED = new Response(503, Response.NOT_APPLIED);

    public final Random random;

    /** Whether the last request was retried after it may already have been applied. */
    public boolean retried;

    private final List<HttpConnection> connections;

    public RetryingClient(List<String> nodes, long seed) {
        connections = nodes.stream().map(HttpConnection::new).toList();
        random = new Random(seed);
    }

    /** Sends the request once; returns null if the outcome is unknown. */
    public @Nullable Response tryRequest(String method, String path, String body) {
        try {
            Response response =
                    connections.get(random.nextInt(connections.size())).exchange(method, path, body, TIMEOUT_MILLIS);
            return response.status() < 500 || isRetryable(response) ? response : null;
        } catch (NotConnectedException e) {
            return NOT_CONNECTED;
        } catch (IOException e) {
            return null;
        }
    }

    /** Retries the request until it definitely succeeds or fails permanently. */
    public Response requestWithRetry(String method, String path, String body) {
        retried = false;
        Response response = tryRequest(method, path, body);
        while (response == null || isRetryable(response)) {
            retried |= response == null;
            LockSupport.parkNanos(PAUSE_MILLIS * 1_000_000);
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException("interrupted while retrying " + method + " " + path);
            }
            response = tryRequest(method, path, body);
        }
        return response;
    }

    /** Whether the request was not applied and can be retried. */
    public static boolean isRetryable(Response response) {
        return (response.status() >= 500 || response.status() == 429) && response.isNotApplied();
    }
}
