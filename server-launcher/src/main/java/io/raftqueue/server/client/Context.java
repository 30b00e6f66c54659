package io.raftqueue.server.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.internal.base.text.TextFile;
import java.util.List;
import java.util.Map;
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
    private static final List<String> FIELDS = List.of("server", "ca", "tokenFile", "token");

    /**
     * Ignores unknown fields, which a later release may have written, unless they are misspellings.
     *
     * @throws IllegalArgumentException if a setting would be missed, and a command could then reach the wrong cluster
     */
    static Context of(JsonNode json) {
        if (!json.isObject()) {
            throw new IllegalArgumentException("it is not a JSON object");
        }
        for (Map.Entry<String, JsonNode> field : json.properties()) {
            String letters = field.getKey().replaceAll("[-_\\s]|s$", "");
            for (String name : FIELDS) {
                if (name.equalsIgnoreCase(letters) && !name.equals(field.getKey())) {
                    throw new IllegalArgumentException("\"" + field.getKey() + "\" must be spelled \"" + name + "\"");
                }
            }
        }
        return new Context(text(json, "server"), text(json, "ca"), text(json, "tokenFile"), text(json, "token"));
    }

    private static @Nullable String text(JsonNode json, String name) {
        if (!json.hasNonNull(name)) {
            return null;
        } else if (!json.path(name).isTextual()) {
            throw new IllegalArgumentException(name + " is not a string");
        } else if (TextFile.isGarbled(json.path(name).asText())) {
            throw new IllegalArgumentException(name + " is not UTF-8");
        }
        return json.path(name).asText();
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
