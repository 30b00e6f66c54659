package io.raftqueue.server.client.messages;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.internal.http.json.MessageJson;
import io.raftqueue.server.client.NodeClient;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message as returned by a node. The payload is kept verbatim, because parsing would round its numbers.
 *
 * @param fields all fields except the payload
 * @param payload the payload as JSON; null if it is only in {@code payloadBase64}
 * @param json the JSON of the whole message
 */
record ReceivedMessage(JsonNode fields, @Nullable String payload, String json) {
    private static final ObjectMapper MAPPER = new ObjectMapper();
    private static final JsonFactory JSON = MAPPER.getFactory();
    private static final int MAX_DISPLAY_LENGTH = 120;

    /** Returns the messages of a response; empty if it has no body. */
    static List<ReceivedMessage> of(NodeClient.Response response) {
        return parse(response.body());
    }

    /** Returns the messages of the arrays in this JSON. */
    static List<ReceivedMessage> parse(String body) {
        var all = new ArrayList<ReceivedMessage>();
        try (JsonParser parser = JSON.createParser(body)) {
            while (parser.nextToken() != null) {
                if (parser.currentToken() == JsonToken.START_OBJECT
                        && parser.getParsingContext().getParent().inArray()) {
                    all.add(parseMessage(body, parser));
                }
            }
            return all;
        } catch (IOException e) {
            throw CommandFailure.runtime("cannot parse the messages in a response (" + CommandFailure.oneLine(e)
                    + "): use the same release as the nodes");
        }
    }

    private static int begin(JsonParser parser) {
        return (int) parser.currentTokenLocation().getCharOffset();
    }

    private static int end(JsonParser parser) throws IOException {
        parser.finishToken();
        return (int) parser.currentLocation().getCharOffset();
    }

    private static ReceivedMessage parseMessage(String body, JsonParser parser) throws IOException {
        int from = begin(parser);
        var fields = MAPPER.createObjectNode();
        String payload = null;
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            parser.nextToken();
            if (name.equals("payload")) {
                int begin = begin(parser);
                parser.skipChildren();
                payload = body.substring(begin, end(parser));
            } else {
                fields.set(name, MAPPER.readTree(parser));
            }
        }
        return new ReceivedMessage(fields, payload, body.substring(from, end(parser)));
    }

    String text(String field) {
        return fields.path(field).asText("");
    }

    String id() {
        return text("id");
    }

    /** Returns its state for a table. */
    String state() {
        return fields.path("cancelled").asBoolean() ? text("state") + ", cancelled" : text("state");
    }

    /** Returns an empty string if it has none. */
    String progress() {
        JsonNode value = fields.path("progress");
        if (value.path("done").isNumber() && value.path("total").isNumber()) {
            return value.get("done") + " of " + value.get("total");
        }
        return value.isContainerNode() ? value.toString() : value.asText(text("progressBase64"));
    }

    String contentType() {
        return text("contentType");
    }

    Map<String, String> headers() {
        var headers = new LinkedHashMap<String, String>();
        fields.path("headers")
                .properties()
                .forEach(entry -> headers.put(entry.getKey(), entry.getValue().asText()));
        return headers;
    }

    boolean isJson() {
        return fields.path("payloadBase64").isMissingNode() && MessageJson.isJson(contentType());
    }

    /** Returns the body as it was sent, except for whitespace in JSON. */
    byte[] bytes() {
        if (fields.has("payloadBase64")) {
            return Base64.getDecoder().decode(text("payloadBase64"));
        }
        return (isJson() ? String.valueOf(payload) : unquoted()).getBytes(StandardCharsets.UTF_8);
    }

    private String unquoted() {
        try {
            return MAPPER.readValue(String.valueOf(payload), String.class);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the body for display on a terminal, with control characters escaped. */
    String displayText(boolean inFull) {
        String text = payload == null
                ? "(" + bytes().length + " bytes of " + contentType() + ")"
                        + (inFull ? " " + text("payloadBase64") : "")
                : isJson() ? payload : unquoted();
        return Output.escapeControls(
                inFull || text.length() <= MAX_DISPLAY_LENGTH ? text : text.substring(0, MAX_DISPLAY_LENGTH - 1) + "…");
    }

    /** Returns the time elapsed since a timestamp field, such as {@code 5m}. */
    String ago(String field) {
        return since(text(field));
    }

    /** Returns the time elapsed since a timestamp, or a dash if it is empty. */
    static String since(String time) {
        return time.isEmpty()
                ? "-"
                : Output.approximate(Math.max(
                        0, Duration.between(Instant.parse(time), Instant.now()).toMillis()));
    }
}
