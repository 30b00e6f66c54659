package io.raftqueue.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;

/** Payloads that are written for Jackson 3, as in Spring Boot 4. Jackson 2 would lose their content silently. */
@Tag("deterministic")
class Jackson3PayloadsTest {
    private static final JsonMapper JACKSON_3 = new JsonMapper();
    private static final JsonNode BODY = JACKSON_3.readTree("{\"amount\":990}");

    interface Event {}

    record Webhook(String id, JsonNode body) implements Event {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    record Payment(String orderId) {}

    record Price(
            @JsonSerialize(using = tools.jackson.databind.ser.std.ToStringSerializer.class)
            long cents) {}

    @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
    @com.fasterxml.jackson.databind.annotation.JsonNaming(
            com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy.class)
    record ForBoth(String orderId) {}

    private static EncodedMessage stored(String json) {
        return new EncodedMessage(1, json.getBytes(UTF_8), "application/json", Map.of(), Instant.EPOCH, null);
    }

    @Test
    void aTreeIsRefusedWhereverItIs() {
        assertThatThrownBy(() -> JsonCodec.of(Webhook.class).encode(new Webhook("A", BODY)))
                .hasMessageContainingAll("tools.jackson.databind.node.ObjectNode", "Jackson 3", "PayloadCodec.of");
        assertThatThrownBy(() -> JsonCodec.of(Object.class).encode(Map.of("bodies", List.of(BODY))))
                .hasMessageContaining("Jackson 3");
        assertThatThrownBy(() -> JsonCodec.of(Event.class).encode(new Webhook("A", BODY)))
                .hasMessageContaining("Jackson 3");
        assertThatThrownBy(() -> JsonCodec.of(Webhook.class).decode(stored("{\"body\":{}}")))
                .hasMessageContainingAll("tools.jackson.databind.JsonNode", "Jackson 3");
    }

    @Test
    void annotationsAreRefusedByName() {
        assertThatThrownBy(() -> JsonCodec.of(Payment.class).decode(stored("{\"order_id\":\"A-1\"}")))
                .hasMessageContainingAll("Payment", "@tools.jackson.databind.annotation.JsonNaming");
        assertThatThrownBy(() -> JsonCodec.of(Payment.class).encode(new Payment("A-1")))
                .hasMessageContaining("@tools.jackson.databind.annotation.JsonNaming");
        assertThatThrownBy(() -> JsonCodec.of(Price.class).encode(new Price(990)))
                .hasMessageContainingAll("Price", "@tools.jackson.databind.annotation.JsonSerialize");
    }

    @Test
    void aCustomMapperRefusesThemTooAndIsNotChanged() {
        var mapper = new ObjectMapper();
        assertThatThrownBy(() -> JsonCodec.of(Webhook.class, mapper).encode(new Webhook("A", BODY)))
                .hasMessageContaining("Jackson 3");
        assertThat(mapper.getRegisteredModuleIds()).isEmpty();
    }

    @Test
    void aCodecOfTwoFunctionsUsesJackson3() throws Exception {
        PayloadCodec<Webhook> codec = PayloadCodec.of(
                "application/json", JACKSON_3::writeValueAsBytes, json -> JACKSON_3.readValue(json, Webhook.class));
        EncodedPayload encoded = codec.encode(new Webhook("A", BODY));
        assertThat(encoded.contentType()).isEqualTo("application/json");
        assertThat(codec.decode(stored(new String(encoded.bytes(), UTF_8)))).isEqualTo(new Webhook("A", BODY));
    }

    @Test
    void whatJackson2HandlesIsAccepted() throws Exception {
        assertThat(JsonCodec.of(ForBoth.class).decode(stored("{\"order_id\":\"A-1\"}")))
                .isEqualTo(new ForBoth("A-1"));
        var mapper = new ObjectMapper()
                .registerModule(new SimpleModule().addSerializer(JsonNode.class, ToStringSerializer.instance));
        assertThat(JsonCodec.of(Webhook.class, mapper)
                        .encode(new Webhook("A", BODY))
                        .bytes())
                .asString(UTF_8)
                .contains("990");
        assertThat(JsonCodec.of(String.class, new ObjectMapper() {}).decode(stored("\"cannot be copied\"")))
                .isEqualTo("cannot be copied");
    }
}
