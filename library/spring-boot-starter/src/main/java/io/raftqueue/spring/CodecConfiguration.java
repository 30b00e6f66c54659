package io.raftqueue.spring;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.raftqueue.codec.JsonCodec;
import io.raftqueue.codec.PayloadCodec;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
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
        PayloadCodecFactory raftQueueCodecs(JsonMapper applicationMapper) {
            JsonMapper mapper = Jackson2Nodes.addTo(applicationMapper);
            return withTextAndBytes(type -> {
                ObjectReader reader = mapper.readerFor(mapper.constructType(type))
                        .with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
                return PayloadCodec.<Object>of("application/json", mapper::writeValueAsBytes, reader::readValue);
            });
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class Jackson2 {
        @Bean
        @ConditionalOnMissingBean
        PayloadCodecFactory raftQueueCodecs(ObjectProvider<ObjectMapper> mappers) {
            ObjectMapper mapper = mappers.getIfAvailable();
            return withTextAndBytes(type -> {
                TypeReference<Object> reference = new TypeReference<>() {
                    @Override
                    public Type getType() {
                        return type;
                    }
                };
                return mapper == null ? JsonCodec.of(reference) : JsonCodec.of(reference, mapper);
            });
        }
    }

    static PayloadCodecFactory withTextAndBytes(PayloadCodecFactory json) {
        Map<Type, PayloadCodec<?>> codecs = new ConcurrentHashMap<>();
        codecs.put(String.class, PayloadCodec.string());
        codecs.put(byte[].class, PayloadCodec.bytes());
        return type -> codecs.computeIfAbsent(type, json::codecFor);
    }
}
