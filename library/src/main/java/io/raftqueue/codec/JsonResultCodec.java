package io.raftqueue.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import io.raftqueue.internal.base.codec.RoundTripCheck;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link JsonCodec#forResults}. Release 0.5.0 writes and reads all results with the default mapper, so the
 * application's mapper is used only where the default one fails or loses content.
 */
final class JsonResultCodec<R> implements PayloadCodec<R> {
    private final JsonCodec<R> standard;
    private final JsonCodec<R> custom;
    private final RoundTripCheck roundTrip;

    JsonResultCodec(
            Type type,
            JsonCodec<R> standard,
            JsonCodec<R> custom,
            Object owner,
            Function<Type, PayloadCodec<?>> readers) {
        this.standard = standard;
        this.custom = custom;
        this.roundTrip = new RoundTripCheck(
                type,
                new RoundTripCheck.Mapper() {
                    @Override
                    public byte[] write(Object value) throws IOException {
                        try {
                            return standard.mapper().write(value);
                        } catch (IOException needsCustomMapper) {
                            return custom.mapper().write(value);
                        }
                    }

                    @Override
                    public Object read(byte[] json, Type as) throws Exception {
                        return readers.apply(as)
                                .decode(new EncodedMessage(0, json, "application/json", Map.of(), Instant.EPOCH, null));
                    }

                    @Override
                    public @Nullable Class<?> mixIn(Class<?> target) {
                        return custom.mapper().mixIn(target);
                    }

                    @Override
                    public String describe(Throwable failure) {
                        return custom.mapper().describe(failure);
                    }
                },
                owner);
    }

    @Override
    public EncodedPayload encode(R value) throws IOException {
        EncodedPayload encoded;
        try {
            encoded = standard.encodeUnchecked(value);
        } catch (IOException needsCustomMapper) {
            encoded = custom.encodeUnchecked(value);
        }
        roundTrip.check(value, encoded.bytes());
        return encoded;
    }

    @Override
    public R decode(EncodedMessage message) throws IOException {
        Trial<R> first = Trial.of(standard, message);
        if (first != null && first.ignoredTokens == 0) {
            return first.value;
        }
        Trial<R> second = Trial.of(custom, message);
        // A mapper that ignores a malformed field must not hide the failure of the mapper that knows the field.
        if (second != null && second.ignoredTokens < (first == null ? 1 : first.ignoredTokens)) {
            return second.value;
        }
        return first != null ? first.value : standard.decode(message);
    }

    @Override
    public String toString() {
        return standard.toString();
    }

    private record Trial<R>(R value, long ignoredTokens) {
        /** Returns null if the codec cannot read the result. */
        static <R> @Nullable Trial<R> of(JsonCodec<R> codec, EncodedMessage result) {
            var ignored = new IgnoredTokens();
            try (JsonParser parser = ignored.observe(codec.reader().createParser(result.payload()))) {
                R value = codec.reader().withHandler(ignored).readValue(parser);
                return value == null ? null : new Trial<>(value, ignored.count);
            } catch (IOException unreadable) {
                return null;
            }
        }
    }

    /** Counts tokens and not fields, because one unknown field may hold the whole content. */
    private static final class IgnoredTokens extends DeserializationProblemHandler {
        long count;

        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context,
                JsonParser parser,
                JsonDeserializer<?> deserializer,
                Object bean,
                String name)
                throws IOException {
            skipValue(parser);
            return true;
        }

        /** Jackson calls no handler for a class with {@code @JsonIgnoreProperties}. */
        JsonParser observe(JsonParser parser) {
            return new JsonParserDelegate(parser) {
                @Override
                public JsonParser skipChildren() throws IOException {
                    skipValue(parser);
                    return this;
                }
            };
        }

        private void skipValue(JsonParser parser) throws IOException {
            int depth = 0;
            for (JsonToken token = parser.currentToken(); token != null; token = parser.nextToken()) {
                count++;
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                if (depth <= 0) {
                    return;
                }
            }
        }
    }
}
