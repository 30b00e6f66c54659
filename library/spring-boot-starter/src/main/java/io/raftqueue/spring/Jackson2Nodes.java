package io.raftqueue.spring;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.UncheckedIOException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * Lets a Jackson 3 mapper handle the {@link JsonNode} of Jackson 2, which it would otherwise write as a bean, without
 * its content. The mix-up is easy, because the library puts Jackson 2 on every application's class path.
 */
final class Jackson2Nodes {
    private static final ObjectMapper JACKSON_2 = new ObjectMapper();

    private Jackson2Nodes() {}

    static JsonMapper.Builder addTo(JsonMapper.Builder mapper) {
        return mapper.addModule(new SimpleModule(Jackson2Nodes.class.getName())
                .addSerializer(JsonNode.class, new Serializer())
                .addDeserializer(JsonNode.class, new Deserializer()));
    }

    private static final class Serializer extends ValueSerializer<JsonNode> {
        @Override
        public void serialize(JsonNode node, JsonGenerator generator, SerializationContext context) {
            generator.writeRawValue(node.isMissingNode() ? "null" : node.toString());
        }
    }

    private static final class Deserializer extends ValueDeserializer<JsonNode> {
        @Override
        public JsonNode deserialize(JsonParser parser, DeserializationContext context) {
            try {
                return JACKSON_2.readTree(context.readTree(parser).toString());
            } catch (JsonProcessingException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
