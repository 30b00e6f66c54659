package io.raftqueue.system.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.system.harness.HttpConnection;
import io.raftqueue.system.harness.HttpConnection.NotConnectedException;
import io.raftqueue.system.harness.HttpConnection.Response;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** One thread's connections to all nodes. Each attempt goes to a random one. */
final class RetryingClient {
    private static final int TIMEOUT_MILLIS = 15_000;
    private static final long PAUSE_MILLIS = 100;
    private static final String NOT_APPLIED = "\"urn:raftqueue:not-applied:";
    private static final Response NOT_CONNECTED = new Response(503, NOT_APPLIED);
    private static final ObjectMapper JSON = new ObjectMapper();

    final Random random;

    /** Whether the last request was retried after it may already have been applied. */
    boolean retried;

    private final List<HttpConnection> connections;

    RetryingClient(List<String> nodes, long seed) {
        connections = nodes.stream().map(HttpConnection::new).toList();
        random = new Random(seed);
    }

    /** Sends the request once; returns null if the outcome is unknown. */
    @Nullable
    Response tryRequest(String method, String path, String body) {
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
    Response requestWithRetry(String method, String path, String body) {
        retried = false;
        Response response = tryRequest(method, path, body);
        while (response == null || isRetryable(response)) {
            retried |= response == null;
            Clients.pause(PAUSE_MILLIS);
            response = tryRequest(method, path, body);
        }
        return response;
    }

    /** Whether the request was not applied and can be retried. */
    static boolean isRetryable(Response response) {
        return (response.status() >= 500 || response.status() == 429)
                && response.body().contains(NOT_APPLIED);
    }

    static JsonNode json(Response response) {
        try {
            return JSON.readTree(response.body());
        } catch (IOException e) {
            throw new IllegalStateException("not JSON: " + response, e);
        }
    }
}
