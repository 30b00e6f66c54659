package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.internal.http.server.Call;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** Rejects requests that need features this version does not support. */
final class Unsupported {
    private Unsupported() {}

    /**
     * A client that sends an idempotency key relies on it when retrying, so a route that would ignore the key rejects
     * the request.
     */
    static void rejectIdempotencyKey(Call call) {
        if (call.header("Idempotency-Key") != null) {
            throw Problem.MALFORMED.reject(
                    "Idempotency-Key is not supported here, and nothing was done: POST /queues/{q}/messages takes one, and"
                            + " each message of a batch has its own \"key\"");
        }
    }

    /** Rejects conditional requests, because ignoring the condition could overwrite another client's change. */
    static void rejectConditions(Call call) {
        for (String condition : List.of("If-Match", "If-None-Match", "If-Unmodified-Since")) {
            if (call.header(condition) != null) {
                throw Problem.CONDITION.reject(condition + " is not supported: nothing was changed; leave it out");
            }
        }
    }

    /** Rejects a body before anything is done, so that a client that put its parameters there finds out. */
    static void rejectBody(Call call) {
        if (!Json.isEmptyBody(call.body())) {
            throw Problem.MALFORMED.reject(
                    "this request takes no body, and nothing was done: " + parameters(call.body()));
        }
    }

    private static String parameters(byte[] body) {
        try {
            String query = MessageJson.members(body).entrySet().stream()
                    .map(field -> field.getKey() + "="
                            + new String(field.getValue(), StandardCharsets.UTF_8).replace("\"", ""))
                    .collect(Collectors.joining("&", "?", ""));
            return "write its fields as parameters, " + Uri.abbreviate(query);
        } catch (IOException e) {
            return "use parameters, such as ?timeout=5s";
        }
    }
}
