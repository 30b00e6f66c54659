package io.raftqueue.spring;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.EncodedPayload;
import io.raftqueue.codec.JsonCodec;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.codec.PayloadTypes;
import io.raftqueue.internal.base.codec.RoundTripCheck;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.json.JsonMapper;

/** The default codecs, with the application's mapper. {@link Jackson3} is imported first, so it takes precedence. */
final class CodecConfiguration {
    private CodecConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JsonMapper.class)
    @ConditionalOnBean(JsonMapper.class)
    static class Jackson3 {
        @Bean
        @ConditionalOnMissingBean
        PayloadCodecFactory raftQueueCodecs(JsonMapper applicationMapper, Environment environment) {
            // By default, Jackson 3 rejects the waiting messages of a version whose payload had one primitive less.
            boolean strict = environment.getProperty(
                    "spring.jackson.deserialization.fail-on-null-for-primitives", Boolean.class, false);
            JsonMapper mapper = Jackson2Nodes.addTo(applicationMapper.rebuild())
                    .configure(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES, strict)
                    .build();
            return defaults(
                    type -> codec(mapper, type, mapper.writer()),
                    type -> codec(mapper, type, mapper.writerFor(mapper.constructType(type))),
                    new PayloadTypes(mapper.serializationConfig()::findMixInClassFor));
        }

        private static PayloadCodec<Object> codec(JsonMapper mapper, Type type, ObjectWriter writer) {
            ObjectReader reader =
                    mapper.readerFor(mapper.constructType(type)).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
            var roundTrip = new RoundTripCheck(type, new Jackson3Mapper(mapper), mapper);
            PayloadCodec.Encoder<Object> encoder = value -> {
                byte[] json = writer.writeValueAsBytes(value);
                roundTrip.check(value, json);
                return json;
            };
            return PayloadCodec.of("application/json", encoder, reader::readValue);
        }
    }

    private record Jackson3Mapper(JsonMapper mapper) implements RoundTripCheck.Mapper {
        @Override
        public byte[] write(Object value) {
            return mapper.writeValueAsBytes(value);
        }

        @Override
        public @Nullable Object read(byte[] json, Type type) {
            return mapper.readValue(json, mapper.constructType(type));
        }

        @Override
        public @Nullable Class<?> mixIn(Class<?> type) {
            return mapper.serializationConfig().findMixInClassFor(type);
        }

        @Override
        public String describe(Throwable failure) {
            if (!(failure instanceof JacksonException mapping)) {
                return failure.getClass().getName();
            }
            String path = mapping.getPath().stream()
                    .filter(step -> step.getPropertyName() != null && !(step.from() instanceof Map))
                    .map(JacksonException.Reference::getPropertyName)
                    .collect(Collectors.joining("."));
            return RoundTripCheck.describe(failure, path, failure instanceof InvalidDefinitionException);
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean
        PayloadCodecFactory raftQueueCodecs(ObjectProvider<ObjectMapper> mappers) {
            ObjectMapper mapper = mappers.getIfAvailable();
            PayloadCodecFactory json = type -> {
                TypeReference<Object> reference = new TypeReference<>() {
                    @Override
                    public Type getType() {
                        return type;
                    }
                };
                return mapper == null ? JsonCodec.of(reference) : JsonCodec.of(reference, mapper);
            };
            return defaults(
                    json, json, new PayloadTypes(type -> mapper == null ? null : mapper.findMixInClassFor(type)));
        }
    }

    /** @param exact writes a value as the given type, with the type ids that its arguments call for */
    private static PayloadCodecFactory defaults(
            PayloadCodecFactory json, PayloadCodecFactory exact, PayloadTypes types) {
        Map<Type, PayloadCodec<?>> codecs = new ConcurrentHashMap<>();
        codecs.put(String.class, PayloadCodec.string());
        codecs.put(byte[].class, PayloadCodec.bytes());
        return type -> codecs.computeIfAbsent(
                type,
                absent -> absent instanceof Class<?> raw && raw.getTypeParameters().length > 0
                        ? new ErasedCodec(json.codecFor(PayloadTypes.erased(raw)), exact, types)
                        : json.codecFor(absent));
    }

    /** The codec of a generic class without its type arguments, as the template knows a payload. */
    private static final class ErasedCodec implements PayloadCodec<Object> {
        private final PayloadCodec<?> erased;
        private final PayloadCodecFactory exact;
        private final PayloadTypes types;
        private final Map<Type, PayloadCodec<?>> byType = new ConcurrentHashMap<>();

        ErasedCodec(PayloadCodec<?> erased, PayloadCodecFactory exact, PayloadTypes types) {
            this.erased = erased;
            this.exact = exact;
            this.types = types;
        }

        @Override
        @SuppressWarnings("unchecked") // both types are those of the value
        public EncodedPayload encode(Object value) throws Exception {
            Type type = types.withPolymorphicArguments(value);
            return ((PayloadCodec<Object>) (type == null ? erased : byType.computeIfAbsent(type, exact::codecFor)))
                    .encode(value);
        }

        @Override
        public Object decode(EncodedMessage message) throws Exception {
            return erased.decode(message);
        }
    }
}
