package io.raftqueue.codec;

import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.exc.InvalidDefinitionException;
import io.raftqueue.internal.base.codec.RoundTripCheck;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Lets a {@link RoundTripCheck} use Jackson 2. */
record Jackson2Mapper(ObjectMapper mapper, ObjectReader reader) implements RoundTripCheck.Mapper {
    @Override
    public byte[] write(Object value) throws IOException {
        return mapper.writeValueAsBytes(value);
    }

    @Override
    public @Nullable Object read(byte[] json, Type type) throws IOException {
        return reader.forType(mapper.constructType(type)).readValue(json);
    }

    @Override
    public @Nullable Class<?> mixIn(Class<?> type) {
        return mapper.findMixInClassFor(type);
    }

    @Override
    public String describe(Throwable failure) {
        if (!(failure instanceof JsonMappingException mapping)) {
            return failure.getClass().getName();
        }
        String path = mapping.getPath().stream()
                .filter(step -> step.getFieldName() != null && !(step.getFrom() instanceof Map))
                .map(JsonMappingException.Reference::getFieldName)
                .collect(Collectors.joining("."));
        return RoundTripCheck.describe(failure, path, failure instanceof InvalidDefinitionException);
    }
}
