package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings for a cluster.
 *
 * @param server comma-separated addresses; null if unset
 * @param ca the CA file; null if unset
 * @param tokenFile the token file; null if unset
 * @param token the token itself; null if unset or in a file
 */
record Context(
        @Nullable String server,
        @Nullable String ca,
        @Nullable String tokenFile,
        @Nullable String token) {
    static Context of(JsonNode json) {
        return new Context(text(json, "server"), text(json, "ca"), text(json, "tokenFile"), text(json, "token"));
    }

    private static @Nullable String text(JsonNode json, String name) {
        return json.path(name).isTextual() ? json.path(name).asText() : null;
    }

    ObjectNode json() {
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        put(json, "server", server);
        put(json, "ca", ca);
        put(json, "tokenFile", tokenFile);
        put(json, "token", token);
        return json;
    }

    private static void put(ObjectNode json, String name, @Nullable String value) {
        if (value != null) {
            json.put(name, value);
        }
    }

    /** Returns this context with its unset values taken from the other. */
    Context or(Context other) {
        boolean withToken = tokenFile != null || token != null;
        return new Context(
                server == null ? other.server : server,
                ca == null ? other.ca : ca,
                withToken ? tokenFile : other.tokenFile,
                withToken ? token : other.token);
    }
}
