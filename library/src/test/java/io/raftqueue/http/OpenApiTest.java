package io.raftqueue.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.Delivery;
import io.raftqueue.internal.http.json.SettingsJson;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.internal.model.settings.QueueSetting;
import io.raftqueue.internal.node.SingleNodeFixture;
import io.raftqueue.simulation.SampleSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The OpenAPI document describes exactly what the server serves. */
class OpenApiTest {
    private static final Pattern KNOWN = Pattern.compile("parameter .*nope.* is not known here(?:; known: ([^\"]*))?");

    @AutoClose
    private final SingleNodeFixture lone = new SingleNodeFixture();

    private final HttpAdapter http = lone.serve();
    private JsonNode description;

    @BeforeEach
    void start() throws IOException {
        lone.queue().send("a");
        description = json("/openapi.json");
    }

    private RawHttp.RawResponse request(String line) throws IOException {
        return RawHttp.once(http.address(), line, "");
    }

    private JsonNode json(String path) throws IOException {
        return request("GET " + path).json();
    }

    private static Set<String> names(JsonNode object) {
        var names = new TreeSet<String>();
        object.fieldNames().forEachRemaining(names::add);
        return names;
    }

    @Test
    void everyPathAndMethodIsDescribed() {
        Routes routes = RestApiRoutes.of(lone.node);
        Map<String, Set<String>> served = new HashMap<>();
        routes.served().forEach((path, methods) -> {
            Set<String> described = new TreeSet<>(methods);
            described.remove("HEAD"); // HEAD is GET without the body
            served.put(path, described);
        });

        Map<String, Set<String>> described = new HashMap<>();
        description.path("paths").properties().forEach(path -> {
            Set<String> methods = new TreeSet<>();
            names(path.getValue()).forEach(method -> methods.add(method.toUpperCase(Locale.ROOT)));
            described.put(path.getKey().replaceAll("\\{\\w+}", "{}"), methods);
        });
        assertThat(described).isEqualTo(served);
    }

    /** Relies on the error for an unknown parameter, which lists the known ones. */
    @Test
    void everyParameterIsDescribed() throws IOException {
        for (String path : names(description.path("paths"))) {
            JsonNode operations = description.path("paths").path(path);
            for (String method : names(operations)) {
                Set<String> described = new TreeSet<>();
                for (JsonNode reference : operations.path(method).path("parameters")) {
                    JsonNode parameter = resolved(reference);
                    if (parameter.path("in").asText().equals("query")) {
                        described.add(parameter.path("name").asText());
                    }
                }
                // Declaring a new parameter of a released operation would change the signature of its generated method.
                Pattern.compile("\\?(\\w+)=")
                        .matcher(operations.path(method).path("description").asText())
                        .results()
                        .forEach(mention -> described.add(mention.group(1)));
                String line = method.toUpperCase(Locale.ROOT) + " " + path.replaceAll("\\{\\w+}", "1") + "?nope=1";
                Matcher known = KNOWN.matcher(request(line).text());
                Set<String> served = known.find() && known.group(1) != null
                        ? Set.of(known.group(1).split(", "))
                        : Set.of();
                assertThat(described).as(line).isEqualTo(served);
            }
        }
    }

    private JsonNode resolved(JsonNode reference) {
        return description.at(reference.path("$ref").asText().substring(1));
    }

    @Test
    void everyReferenceResolves() {
        assertThat(description.findParents("$ref"))
                .isNotEmpty()
                .noneMatch(reference -> resolved(reference).isMissingNode());
    }

    @Test
    void aQueueAndItsMessagesAreAsDescribed() throws IOException {
        JsonNode schemas = description.path("components").path("schemas");
        RawHttp.once(http.address(), "PUT /queues/failed", "{\"fifo\":true}");
        RawHttp.once(http.address(), "PUT /queues/full", """
                {"rateLimit":"1/s","tenantRateLimit":"1/s","maxLeased":1,"deadLetterQueue":"failed","maxMessageBytes":9,"fifo":true,"labels":{"a":"b"}}""");
        for (QueueSetting setting : QueueSetting.ALL) {
            if (setting.optional() && setting.kind() != QueueSetting.Kind.TEXT) {
                RawHttp.once(
                        http.address(),
                        "PUT /queues/full",
                        "{\"" + setting.name() + "\":" + SettingsJson.value(setting, SampleSettings.of(setting)) + "}");
            }
        }
        RawHttp.once(http.address(), "POST /queues/orders/messages?name=a&priority=1", "urgent");
        JsonNode queue = json("/queues/orders");
        assertThat(names(schemas.path("Queue").path("properties"))).isEqualTo(names(queue));
        assertThat(names(schemas.path("Settings").path("properties")))
                .isEqualTo(names(json("/queues/full").path("settings")));
        assertThat(names(schemas.path("Message").path("properties")))
                .containsAll(
                        names(json("/queues/orders/messages").path("messages").path(0)))
                .containsAll(names(request("POST /queues/orders/lease")
                        .json()
                        .path("messages")
                        .path(0)));
        // Only a node with the voters option adds a field, which old generated clients would reject.
        assertThat(names(schemas.path("Member").path("properties")))
                .filteredOn(name -> !name.equals("standby"))
                .containsExactlyElementsOf(names(json("/members/node01")));
    }

    /** Clients generated before {@link #responsesAllowAdditionalProperties} reject a response with any other field. */
    @Test
    void aQueueHasNoMoreFieldsThanReleasedClientsKnow() throws IOException {
        JsonNode queue = json("/queues/orders");
        assertThat(String.join(" ", names(queue)))
                .isEqualTo("acked bytes dead delayed depth expired inFlight leased"
                        + " name oldestAge purged redelivered refused sent setAside settings taken");
        assertThat(String.join(" ", names(queue.path("settings"))))
                .isEqualTo("deduplicationWindow delay keepExpired lease maxBytes maxDeliveries"
                        + " maxMessages maxRetryDelay paused retryDelay timeToLive");
    }

    /** Some generated clients fail on an undescribed field, which a later release may add. */
    @Test
    void responsesAllowAdditionalProperties() {
        var checked = new TreeSet<String>();
        for (JsonNode response : description.path("components").path("responses")) {
            for (JsonNode type : response.path("content")) {
                checkOpen(type.path("schema"), checked);
            }
        }
        assertThat(checked).contains("#/components/schemas/Message", "#/components/schemas/Settings");
    }

    private void checkOpen(JsonNode schema, Set<String> checked) {
        for (JsonNode reference : schema.findParents("$ref")) {
            String name = reference.path("$ref").asText();
            JsonNode resolved = resolved(reference);
            if (checked.add(name)) {
                assertThat(resolved.has("properties")
                                && !resolved.path("additionalProperties").asBoolean())
                        .as(name)
                        .isFalse();
                checkOpen(resolved, checked);
            }
        }
    }

    /** Tools display the examples, and users send them unchanged. */
    @Test
    void everyExampleOfABodyIsAccepted() throws IOException {
        int sent = 0;
        for (String path : names(description.path("paths"))) {
            for (JsonNode operation : description.path("paths").path(path)) {
                for (var type : operation.path("requestBody").path("content").properties()) {
                    JsonNode example = type.getValue().path("example");
                    if (type.getValue().path("schema").has("$ref")) {
                        example = resolved(type.getValue().path("schema")).path("example");
                    }
                    // These examples name a receipt and a node of another cluster.
                    if (!example.isMissingNode() && !path.equals("/join") && !path.endsWith("deliveries:ack")) {
                        assertAccepted(operation.path("operationId").asText(), path, type.getKey(), example);
                        sent++;
                    }
                }
            }
        }
        assertThat(sent).isEqualTo(11);
    }

    private void assertAccepted(String operation, String path, String type, JsonNode example) throws IOException {
        String body = example.isTextual() ? example.asText() : example.toString();
        String method = Set.of("configureQueue", "subscribe").contains(operation) ? "PUT " : "POST ";
        String real = path.replace("{queue}", path.contains("/subscriptions") ? "events" : "orders")
                .replace("{subscriber}", "billing");
        if (path.contains("/dead/{id}")) {
            lone.queue().send("poison");
            Delivery<String> poison =
                    lone.queue().leaseAsync(Duration.ofSeconds(5)).join();
            poison.reject("unreadable");
            real = real.replace("{id}", Long.toString(poison.id()));
        }
        if (path.contains("{receipt}")) {
            real = real.replace(
                    "{receipt}",
                    lone.queue().leaseAsync(Duration.ofSeconds(5)).join().receipt());
        }
        RawHttp.RawResponse response = RawHttp.once(http.address(), method + real, body, "Content-Type: " + type);
        assertThat(response.status())
                .as(operation + " " + body + " " + response.text())
                .isBetween(200, 204);
    }
}
