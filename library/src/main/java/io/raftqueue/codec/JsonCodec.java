package io.raftqueue.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.LRUMap;
import com.fasterxml.jackson.databind.util.LookupCache;
import io.raftqueue.internal.base.codec.ReadCorrections;
import io.raftqueue.internal.base.codec.RoundTripCheck;
import io.raftqueue.internal.base.lifecycle.ApplicationLoader;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records and beans as JSON with Jackson, with content type {@code application/json}. Registers the Jackson
 * modules on the class path; {@code java.time} requires {@code jackson-datatype-jsr310}. Thread-safe.
 *
 * <p>All properties of a payload are serialized, even if the queue's type is a superclass or interface. A few
 * payloads are deserialized as a check when they are sent: the first of each class, those in which a field first holds
 * another value or class, and ever rarer samples. If that fails, or a field of the copy differs, a warning names the
 * property once, and the payloads are still sent. Transient fields and those with {@code @JsonIgnore} are not compared.
 *
 * <p>Decoding ignores the content type, because many HTTP clients declare JSON as text. Unknown properties are ignored,
 * so an old consumer can read messages from a newer producer. Duplicate properties, trailing data and a JSON
 * {@code null} are errors. A custom {@link ObjectMapper} controls the handling of unknown and duplicate properties; the
 * other rules still apply. A codec of {@code String} reads a {@code text/*} message that is not JSON as that text.
 *
 * <p>An {@code OffsetDateTime} keeps its offset. A {@code ZonedDateTime} is written with its offset but without its
 * zone id, so that other languages can parse it. A {@code java.sql.Date} keeps its day in every time zone.
 *
 * <p>This codec uses Jackson 2. A payload with a type or an annotation of Jackson 3 ({@code tools.jackson}) cannot be
 * encoded or decoded; use {@link PayloadCodec#of} with a Jackson 3 mapper.
 *
 * @param <T> the payload type
 */
public final class JsonCodec<T> implements PayloadCodec<T> {
    private static final String CONTENT_TYPE = "application/json";

    private record Defaults(ObjectMapper mapper, Map<Type, JsonCodec<?>> codecs) {}

    /** By the loader of the modules. They refer to it, so only a soft reference lets an undeployed application go. */
    private static final Map<@Nullable ClassLoader, SoftReference<Defaults>> DEFAULTS =
            Collections.synchronizedMap(new WeakHashMap<>());

    /** As the application passed it, or null if the codec uses the default mapper. */
    private final @Nullable ObjectMapper customMapper;

    /** The payload's class or its type reference, which leads to the application's class loader. */
    private final Class<?> origin;

    private final JsonWriters writers;
    private final ObjectReader reader;
    private final Jackson2Mapper mapper;
    private final RoundTripCheck roundTrip;

    /** Cached, because each remembers what it has checked and reported. */
    private final Map<Type, PayloadCodec<?>> resultCodecs = new ConcurrentHashMap<>();

    private JsonCodec(ObjectMapper mapper, Type payloadType, Class<?> origin, @Nullable ObjectMapper customMapper) {
        this.origin = origin;
        this.customMapper = customMapper;
        JavaType type = mapper.constructType(payloadType);
        ObjectReader corrected = customMapper == null ? mapper.reader() : ReadCorrections.readerOf(mapper);
        this.reader = corrected.forType(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        // The corrections must not change which writer is chosen, and with it the bytes.
        ObjectReader uncorrected = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        this.writers = new JsonWriters(mapper, type, json -> read(uncorrected, json));
        this.mapper = new Jackson2Mapper(mapper, corrected);
        this.roundTrip = new RoundTripCheck(payloadType, this.mapper, customMapper == null ? mapper : customMapper);
    }

    /** Returns a codec for a class, using the default mapper. Such codecs are cached, so repeating the call is cheap. */
    public static <T> JsonCodec<T> of(Class<T> type) {
        return withDefaultMapper(type, type, type);
    }

    /**
     * Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}, using the default
     * mapper.
     */
    public static <T> JsonCodec<T> of(TypeReference<T> type) {
        return withDefaultMapper(type.getType(), type.getClass(), type.getClass());
    }

    /** Returns a codec for a class, using the given mapper, which must not be reconfigured afterwards. */
    public static <T> JsonCodec<T> of(Class<T> type, ObjectMapper mapper) {
        return new JsonCodec<>(Jackson3Guard.guard(mapper, type), type, type, mapper);
    }

    /**
     * Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}, using the given mapper.
     */
    public static <T> JsonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
        return new JsonCodec<>(Jackson3Guard.guard(mapper, type.getClass()), type.getType(), type.getClass(), mapper);
    }

    /**
     * Returns the codec that a queue with this payload codec uses for results. It writes with the default mapper, and with a
     * custom one only what the default mapper cannot write. It reads with the mapper that knows more of a result's fields.
     *
     * @since 0.6.0
     */
    public <R> PayloadCodec<R> forResults(TypeReference<R> type) {
        return forResults(type.getClass(), type.getType());
    }

    @SuppressWarnings("unchecked") // the key is the result type
    private <R> PayloadCodec<R> forResults(Class<?> reference, Type type) {
        if (customMapper == null) {
            return withDefaultMapper(type, reference, origin);
        }
        PayloadCodec<?> codec = resultCodecs.get(type);
        if (codec == null) {
            codec = new JsonResultCodec<R>(
                    type,
                    withDefaultMapper(type, reference, origin),
                    new JsonCodec<>(mapper.mapper(), type, reference, customMapper),
                    customMapper,
                    other -> forResults(reference, other));
            resultCodecs.put(type, codec);
        }
        return (PayloadCodec<R>) codec;
    }

    Jackson2Mapper mapper() {
        return mapper;
    }

    ObjectReader reader() {
        return reader;
    }

    /**
     * @param reference the class that has named the type
     * @param payload the origin of the queue's payloads, whose modules its results get too
     */
    @SuppressWarnings("unchecked") // the key is the payload type
    private static <T> JsonCodec<T> withDefaultMapper(Type type, Class<?> reference, Class<?> payload) {
        Class<?> origin = type instanceof Class<?> raw ? raw : reference;
        // A loader with another copy of Jackson has modules that cannot be registered.
        ClassLoader loader = ApplicationLoader.seeing(origin, payload, reference, ObjectMapper.class);
        SoftReference<Defaults> cached = DEFAULTS.get(loader);
        Defaults defaults = cached == null ? null : cached.get();
        if (defaults == null) {
            defaults = new Defaults(defaultMapper(loader), new ConcurrentHashMap<>());
            DEFAULTS.put(loader, new SoftReference<>(defaults));
        }
        JsonCodec<?> codec = defaults.codecs().get(type);
        if (codec == null) { // not computeIfAbsent: a module may ask for another codec meanwhile
            codec = new JsonCodec<>(defaults.mapper(), type, origin, null);
            defaults.codecs().put(type, codec);
        }
        return (JsonCodec<T>) codec;
    }

    private static ObjectMapper defaultMapper(@Nullable ClassLoader loader) {
        // Message size is already limited, and by default Jackson writes longer strings and numbers than it will read.
        var constraints = StreamReadConstraints.builder()
                .maxStringLength(Integer.MAX_VALUE)
                .maxNumberLength(Integer.MAX_VALUE)
                .build();
        // Jackson's default type factory and introspector are static, and would leak classes after an undeployment.
        LookupCache<Object, JavaType> types = new LRUMap<>(16, 200);
        return JsonMapper.builder(
                        JsonFactory.builder().streamReadConstraints(constraints).build())
                .typeFactory(TypeFactory.defaultInstance().withCache(types))
                .annotationIntrospector(new JacksonAnnotationIntrospector())
                .addModules(ObjectMapper.findModules(loader))
                .addModule(Jackson3Guard.module())
                .addModule(ReadCorrections.module())
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
                .disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS)
                .build();
    }

    @Override
    public EncodedPayload encode(T value) throws IOException {
        EncodedPayload encoded = encodeUnchecked(value);
        roundTrip.check(value, encoded.bytes());
        return encoded;
    }

    EncodedPayload encodeUnchecked(T value) throws IOException {
        return new EncodedPayload(writers.write(value), CONTENT_TYPE);
    }

    @Override
    @SuppressWarnings("unchecked") // the type has been compared
    public T decode(EncodedMessage message) throws IOException {
        try {
            return read(reader, message.payload());
        } catch (IOException e) {
            String contentType = message.contentType().toLowerCase(Locale.ROOT);
            if (contentType.contains("json")) {
                throw e;
            }
            if (reader.getValueType().hasRawClass(String.class) && contentType.startsWith("text/")) {
                return (T) StringCodec.INSTANCE.decode(message);
            }
            throw new IOException(
                    "its content type is " + message.contentType() + ", and it is not JSON: " + e.getMessage(), e);
        }
    }

    private T read(ObjectReader reader, byte[] json) throws IOException {
        T value = reader.readValue(json);
        if (value == null) {
            throw new IOException("it is a JSON null, which is not a valid payload");
        }
        return value;
    }

    @Override
    public String toString() {
        return "JsonCodec of " + reader.getValueType();
    }
}
