package io.raftqueue.http;

import static io.raftqueue.http.RawHttp.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * JSON that common parsers reject is delivered as {@code payloadBase64}, so that one such message does not make the
 * other messages and receipts of the response unreadable. Uses a real node.
 */
class JsonSanitizationTest extends ServedNodeFixture {
    private static final List<String> UNPORTABLE = List.of(
            "{\"\\ud83d \\ude00\":1}",
            "[".repeat(1_001) + "]".repeat(1_001),
            "{\"a\":".repeat(62) + "1" + "}".repeat(62),
            "1".repeat(5_000),
            "{\"rate\":0." + "3".repeat(1_000) + "}",
            "1".repeat(310),
            "1E400",
            "[-1e+309]");

    private static final List<String> PORTABLE = List.of(
            "{\"note\":\"Thanks \\ud83d\\ude00 \\\\ud83d \\\" 😀\"}",
            "[".repeat(61) + "]".repeat(61),
            "[[],[[]],{}]",
            "1".repeat(309),
            "[1e308,-1E-999,0.1,12345678901234567890,\"1E400\"]");

    /** JSON with an unpaired surrogate, mapped to its sanitized form. */
    private static final Map<String, String> UNPAIRED_SURROGATES = Map.of(
            "{\"note\":\"Thanks \\ud83d\"}", "{\"note\":\"Thanks \\ufffd\"}",
            "{\"note\":\"\\ude00 Thanks\"}", "{\"note\":\"\\ufffd Thanks\"}",
            "{\"note\":\"\\ud83d\\ud83d\\ude00\"}", "{\"note\":\"\\ufffd\\ud83d\\ude00\"}",
            "{\"note\":\"\\ud83d\\ude00\\ude00\"}", "{\"note\":\"\\ud83d\\ude00\\ufffd\"}");

    @AfterEach
    void cleanUp() {
        deleteQueues();
    }

    private static JsonNode messages(RawHttp.RawResponse response) throws IOException {
        return response.json().path("messages");
    }

    private List<String> receiveOnEveryRoute(String json, String form) throws IOException {
        var responses = new ArrayList<String>();
        for (String route : List.of(
                "POST /queues/default/receive",
                "POST /queues/default/lease",
                "GET /recieve",
                "GET /receive",
                "GET /queues/default/messages")) {
            request("DELETE /queues/default", List.of(), null);
            request("POST /queues/default/messages", List.of(), json);
            responses.add(request(route + "?payload=" + form, "").text());
        }
        return responses;
    }

    @Test
    void exactFormKeepsEveryByte() throws IOException {
        String json = "\uFEFF{ \"amount\" : 1.50,\r\n  \"note\": \"\\ud83d\" }\n";
        String base64 = Base64.getEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));

        assertThat(receiveOnEveryRoute(json, "exact"))
                .allSatisfy(text -> assertThat(text)
                        .contains("\"payloadBase64\":\"" + base64 + "\"")
                        .doesNotContain("\"payload\""));
    }

    @Test
    void embeddedFormEmbedsAllValidJson() throws IOException {
        var valid = new ArrayList<>(UNPORTABLE.subList(1, UNPORTABLE.size())); // the first is not JSON to Jackson
        valid.addAll(UNPAIRED_SURROGATES.keySet());
        for (String json : valid) {
            assertThat(receiveOnEveryRoute(json, "embedded"))
                    .allSatisfy(text -> assertThat(text)
                            .containsAnyOf("\"payload\":" + json, "\"Data\":" + json)
                            .doesNotContain("payloadBase64"));
        }
    }

    @Test
    void embeddedFormDoesNotEmbedInvalidJson() throws IOException {
        request("POST /queues/q/messages", "{", "Content-Type: application/json");

        assertThat(request("POST /queues/q/receive?payload=embedded", "").text())
                .contains("\"payloadBase64\":\"ew==\"");
    }

    @Test
    void unknownFormIsRejectedBeforeAnythingIsRemoved() throws IOException {
        assertThat(receiveOnEveryRoute("{}", "raw"))
                .allSatisfy(text -> assertThat(text).contains("\"status\":400", "it must be auto, exact"));
        for (String route : List.of("POST /queues/default/receive", "POST /queues/default/lease", "GET /recieve")) {
            request(route + "?payload=", "");
        }
        assertThat(request("GET /recieve?payload=auto", List.of(), null).head())
                .anyMatch(line -> line.startsWith("Message-Id"));
    }

    /** Programs that read payload keep working, and payloadBase64 has the exact bytes. */
    @Test
    void unpairedSurrogateIsReplacedInPayload() throws IOException {
        for (Map.Entry<String, String> example : UNPAIRED_SURROGATES.entrySet()) {
            request("POST /queues/default/messages", List.of(), example.getKey());
            request("POST /queues/default/messages", List.of(), example.getKey());
            RawHttp.RawResponse received = request("POST /queues/default/receive", "");
            assertThat(received.text()).contains("\"payload\":" + example.getValue() + ",\"payloadBase64\"");
            assertThat(messages(received).path(0).path("payloadBase64").binaryValue())
                    .isEqualTo(example.getKey().getBytes(StandardCharsets.UTF_8));
            assertThat(request("GET /recieve", List.of(), null).text())
                    .isEqualTo("{\"Data\":" + example.getValue() + "}\n");
        }
    }

    @Test
    void unportableJsonLeavesOtherMessagesReadable() throws IOException {
        var sent = new ArrayList<>(UNPORTABLE);
        sent.addAll(PORTABLE);
        for (String json : sent) {
            assertStatus(
                    201, request("POST /queues/default/messages", List.of("Content-Type: application/json"), json));
        }
        RawHttp.RawResponse browsed = request("GET /queues/default/messages?limit=100", List.of(), null);
        RawHttp.RawResponse leased = request("POST /queues/default/lease?max=100", "");
        for (RawHttp.RawResponse response : List.of(browsed, leased)) {
            JsonNode messages = messages(response);
            assertThat(messages).hasSize(sent.size());
            for (int i = 0; i < sent.size(); i++) {
                JsonNode message = messages.get(i);
                String json = sent.get(i);
                if (i < UNPORTABLE.size()) {
                    assertThat(message.has("payload")).as(json).isFalse();
                    assertThat(message.path("payloadBase64").binaryValue())
                            .isEqualTo(json.getBytes(StandardCharsets.UTF_8));
                } else {
                    assertThat(response.text()).contains("\"payload\":" + json);
                }
            }
        }
        for (JsonNode message : messages(leased)) {
            String receipt = message.path("receipt").asText();
            assertStatus(204, request("POST /queues/default/deliveries/" + receipt + "/release", ""));
        }
        for (int i = 0; i < sent.size(); i++) {
            assertThat(request("GET /recieve", List.of(), null).text())
                    .startsWith(
                            i < UNPORTABLE.size()
                                    ? "{\"Data\":{\"contentType\":\"application/json\",\"payloadB"
                                    : "{\"Data\":" + sent.get(i) + "}");
        }
    }
}
