package io.raftqueue.internal.base.codec;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decodes a few of a codec's payloads as a consumer will, and warns once about each difference. Thread-safe. */
public final class RoundTripCheck {
    private static final Logger LOG = LoggerFactory.getLogger("io.raftqueue.codec.JsonCodec");
    private static final int MAX_PARTS = 256;

    /** Outlives a codec, because some programs create one for every send. Names retain no class loader. */
    private static final Map<Object, Set<String>> REPORTED = Collections.synchronizedMap(new WeakHashMap<>());

    /** The operations of a JSON mapper. */
    public interface Mapper {
        byte[] write(Object value) throws IOException;

        @Nullable
        Object read(byte[] json, Type type) throws Exception;

        @Nullable
        Class<?> mixIn(Class<?> type);

        /** Describes a failure without quoting the payload. */
        String describe(Throwable failure);
    }

    private final Type declared;
    private final Mapper mapper;
    private final PayloadFields fields;
    private final Map<Class<?>, History> histories = new ConcurrentHashMap<>();
    private final Set<String> reported;

    /** Checks with the same {@code owner}, which is the application's mapper, do not repeat each other's warnings. */
    public RoundTripCheck(Type declared, Mapper mapper, Object owner) {
        this.reported = REPORTED.computeIfAbsent(owner, absent -> ConcurrentHashMap.newKeySet());
        this.declared = declared;
        this.mapper = mapper;
        this.fields = new PayloadFields(mapper::mixIn);
    }

    private final class History {
        final PayloadShapes shapes = new PayloadShapes(fields);

        /** Not synchronized: a lost update only moves a sample. */
        long sends;
    }

    /** Checks a payload that was written as {@code json}. */
    public void check(Object payload, byte[] json) {
        History history = histories.get(payload.getClass());
        if (history == null) {
            history = histories.computeIfAbsent(payload.getClass(), type -> new History());
        }
        try {
            // Ever rarer samples find what depends on a value, such as the nanoseconds of a Timestamp.
            long number = ++history.sends;
            if (history.shapes.add(payload, number) || Long.bitCount(number) == 1) {
                new Trial(payload).run(json);
            }
        } catch (OutOfMemoryError e) {
            throw e; // not a problem of the payload class
        } catch (Exception | Error e) { // a diagnosis must not fail a send
            LOG.debug(
                    "a payload of {} cannot be compared with its copy: {}",
                    payload.getClass().getName(),
                    mapper.describe(e));
        }
    }

    /** Describes a failure at a property. Only a message about a class's definition is quoted, up to any value in it. */
    public static String describe(Throwable failure, String path, boolean aboutDefinition) {
        String cause = aboutDefinition
                ? String.valueOf(failure.getMessage()).split("\\R| value \\(|problem:", 2)[0]
                : failure.getClass().getSimpleName();
        return path.isEmpty() ? cause : "property " + path + ": " + cause;
    }

    private final class Trial {
        private final Object payload;
        private final Set<String> found = new TreeSet<>();
        private final PayloadComparison comparison = new PayloadComparison(fields);
        private int parts;

        Trial(Object payload) {
            this.payload = payload;
        }

        private boolean isNew(String problem) {
            return reported.add(
                    declared.getTypeName() + " " + payload.getClass().getName() + " " + problem);
        }

        void run(byte[] json) {
            Class<?> type = payload.getClass();
            if (declared.equals(Object.class)
                    || (declared.equals(type) && type.getTypeParameters().length == 0)
                    || declared instanceof PayloadTypes.Generic) {
                // With default typing, the JSON of an Object has a type id that its own class does not expect.
                compareAsOwnClass("", payload, declared.equals(type) ? json : null);
            } else {
                Object copy = copy(payload, json, declared, true);
                if (copy != null) {
                    found.addAll(comparison.differences("", payload, copy));
                }
            }
            found.removeIf(difference -> !isNew(difference));
            if (!found.isEmpty()) {
                LOG.warn(
                        "payloads of {} are sent, but will not arrive equal: {}. A property needs a getter, a setter or"
                                + " constructor parameter, and a type that JSON preserves; a subclass needs @JsonTypeInfo."
                                + " Mark a field that need not arrive as transient or @JsonIgnore",
                        type.getTypeName(),
                        String.join(", ", found));
            }
        }

        /** The sender of a result or an erased type does not know the reader's type, and assumes the best one. */
        private void compareAsOwnClass(String path, @Nullable Object value, byte @Nullable [] json) {
            if (value == null || value instanceof Enum || ++parts > MAX_PARTS) {
                return;
            }
            Class<?> type = value.getClass();
            boolean generic = type.getTypeParameters().length > 0;
            Collection<?> elements = PayloadFields.elements(value);
            if (elements != null && (generic || !declared.equals(type))) {
                elements.forEach(
                        each -> compareAsOwnClass(value instanceof Map.Entry ? path : path + "[]", each, null));
                return;
            }
            // A reader may know the type arguments, and asks for a Path and not for the JDK's implementation.
            boolean mustBeReadable = !generic && !PayloadFields.isOpaque(type);
            Object copy = copy(value, json, type, mustBeReadable);
            if (copy != null) {
                found.addAll(comparison.differences(
                        path, value, copy, field -> !generic || !hasVariable(field.getGenericType())));
            }
            for (Field field : fields.of(type)) {
                if (generic && hasVariable(field.getGenericType())) {
                    compareAsOwnClass(PayloadComparison.child(path, field), PayloadFields.read(field, value), null);
                }
            }
        }

        private @Nullable Object copy(Object value, byte @Nullable [] json, Type type, boolean mustBeReadable) {
            String problem = "it is a JSON null";
            try {
                Object copy = mapper.read(json == null ? mapper.write(value) : json, type);
                if (copy != null) {
                    mapper.write(copy); // the getters fill lazy fields, as they did in the original
                    return copy;
                }
            } catch (OutOfMemoryError e) {
                throw e; // not a problem of the payload class
            } catch (Exception | Error e) { // another program may be able to read it
                problem = mapper.describe(e);
            }
            if (mustBeReadable && isNew(type.getTypeName())) {
                LOG.warn(
                        "payloads of {} are sent, but a queue of {} cannot read them back: {}",
                        value.getClass().getTypeName(),
                        type.getTypeName(),
                        problem);
            }
            return null;
        }
    }

    private static boolean hasVariable(Type type) {
        return type instanceof TypeVariable
                || (type instanceof GenericArrayType array && hasVariable(array.getGenericComponentType()))
                || (type instanceof WildcardType wildcard && hasVariable(wildcard.getUpperBounds()[0]))
                || (type instanceof ParameterizedType generic
                        && Stream.of(generic.getActualTypeArguments()).anyMatch(RoundTripCheck::hasVariable));
    }
}
