package io.raftqueue.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Repeats the requests that {@code record.py} sent to a release, and compares the responses. New fields are allowed. An
 * "awaited" request observes work in the background, and is repeated until it gets the recorded response.
 */
public final class RecordedResponses {
    private static final ObjectMapper JSON = new ObjectMapper();

    private RecordedResponses() {}

    /** @param address the HTTP address of a node that has the recorded data, and has served no other request */
    public static void assertSame(Path recorded, String address) throws IOException, InterruptedException {
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        List<String> lines = Files.readAllLines(recorded);
        assertThat(lines).isNotEmpty();
        List<String> differences = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            JsonNode exchange = JSON.readTree(lines.get(i));
            String where = "line " + (i + 1) + ", " + exchange.path("request").asText() + ": ";
            if (exchange.path("awaited").asBoolean()) {
                await().atMost(Duration.ofMinutes(1))
                        .pollInterval(Duration.ofMillis(20))
                        .untilAsserted(() -> assertThat(differences(client, address, exchange, where))
                                .as("differences from %s", recorded)
                                .isEmpty());
            } else {
                differences.addAll(differences(client, address, exchange, where));
            }
        }
        assertThat(differences).as("differences from %s", recorded).isEmpty();
    }

    private static List<String> differences(HttpClient client, String address, JsonNode exchange, String where)
            throws IOException, InterruptedException {
        List<String> differences = new ArrayList<>();
        HttpResponse<String> response = client.send(request(exchange, address), BodyHandlers.ofString());
        if (response.statusCode() != exchange.path("status").asInt()) {
            differences.add(where + "expected " + exchange.path("status") + ", got " + response.statusCode() + " "
                    + response.body());
        } else if (!exchange.path("response").isNull()) {
            compare(exchange.path("response"), JSON.readTree(response.body()), where, differences);
        }
        return differences;
    }

    private static HttpRequest request(JsonNode exchange, String address) {
        String[] words = exchange.path("request").asText().split(" ", 2);
        var request = HttpRequest.newBuilder(URI.create("http://" + address + words[1]))
                .method(words[0], BodyPublishers.ofString(exchange.path("body").asText()));
        exchange.path("headers")
                .properties()
                .forEach(header ->
                        request.header(header.getKey(), header.getValue().asText()));
        return request.build();
    }

    private static void compare(JsonNode expected, JsonNode actual, String path, List<String> differences) {
        if (expected.isObject() && actual.isObject()) {
            expected.properties()
                    .forEach(field -> compare(
                            field.getValue(), actual.path(field.getKey()), path + "/" + field.getKey(), differences));
        } else if (expected.isArray() && actual.isArray() && expected.size() == actual.size()) {
            for (int i = 0; i < expected.size(); i++) {
                compare(expected.get(i), actual.get(i), path + "/" + i, differences);
            }
        } else if (!expected.equals(actual)) {
            differences.add(path + " is " + actual + " instead of " + expected);
        }
    }
}
