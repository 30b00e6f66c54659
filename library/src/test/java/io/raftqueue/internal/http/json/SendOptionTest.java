package io.raftqueue.internal.http.json;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.internal.base.text.ReservedHeaders;
import io.raftqueue.internal.http.ResponseBuffer;
import io.raftqueue.internal.http.routes.SendJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Fails if a send option is added to the API but not to the table or the OpenAPI document. */
@Tag("deterministic")
class SendOptionTest {
    private static final Map<Class<?>, Object> SAMPLES = Map.ofEntries(
            Map.entry(String.class, "a \"b\""),
            Map.entry(Duration.class, Duration.ofMillis(1_500)),
            Map.entry(Instant.class, Instant.parse("2030-01-31T09:00:00.5Z")),
            Map.entry(int.class, 7),
            Map.entry(boolean.class, true));

    /** The methods of {@link SendOptions} that set one option. */
    static Stream<Method> setters() {
        return Stream.of(SendOptions.class.getMethods())
                .filter(method -> method.getReturnType() == SendOptions.class && method.getParameterCount() == 1);
    }

    @ParameterizedTest
    @MethodSource("setters")
    void everyOptionOfTheApiSurvivesJson(Method setter) throws Exception {
        var options = (SendOptions) setter.invoke(SendOptions.none(), SAMPLES.get(setter.getParameterTypes()[0]));
        String json = SendOption.ALL.stream()
                .map(option -> option.field(options))
                .collect(Collectors.joining("", "{\"payload\":1", "}"));

        assertThat(SendJson.parseOutgoing(1, json.getBytes(StandardCharsets.UTF_8), false)
                        .options())
                .as("add a row to SendOption.ALL")
                .isEqualTo(options)
                .isNotEqualTo(SendOptions.none());
    }

    @Test
    void everyOptionIsInTheOpenApiDocument() throws IOException {
        JsonNode schemas;
        try (InputStream document = HttpAdapter.class.getResourceAsStream("openapi.json")) {
            schemas = new ObjectMapper().readTree(document).at("/components/schemas");
        }
        List<String> names = SendOption.ALL.stream().map(SendOption::name).toList();
        for (String schema : List.of("Sending", "SendingTo")) {
            assertThat(schemas.path(schema).path("properties").fieldNames())
                    .toIterable()
                    .as(schema)
                    .containsAll(names);
        }
        assertThat(schemas.at("/Message/properties").fieldNames())
                .toIterable()
                .containsAll(ReservedHeaders.OPTIONS.stream()
                        .map(header -> SendOption.storedIn(header).name())
                        .toList());
    }

    @Test
    void storedOptionsAreFieldsOfAMessage() {
        assertThat(json(Map.of(":name", "n", ":priority", "5", ":group", "g", ":error", "e")))
                .contains(",\"group\":\"g\",\"priority\":5,\"name\":\"n\",\"headers\":{\":error\":\"e\"},");
        assertThat(json(Map.of(":priority", "high"))).doesNotContain("priority", "headers");
    }

    private static String json(Map<String, String> headers) {
        var buffer = new ResponseBuffer(bytes -> {});
        var message = new EncodedMessage(1, new byte[0], "text/plain", headers, Instant.EPOCH, null);
        MessageJson.append(buffer, message, PayloadMode.AUTO, "");
        var json = new ByteArrayOutputStream();
        buffer.chunks().forEach(json::writeBytes);
        return json.toString(StandardCharsets.UTF_8);
    }
}
