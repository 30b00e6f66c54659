package io.raftqueue.internal.base.codec;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the type arguments of a generic payload or result from its content. Jackson writes the type id of a value with
 * {@link JsonTypeInfo} only if the declared type has that annotation, and in an erased {@code List} it is {@code Object}.
 */
public final class PayloadTypes {
    /** Ends the search in a payload that refers to itself. */
    private static final int MAX_DEPTH = 8;

    private final Function<Class<?>, @Nullable Class<?>> mixIns;
    private final Map<Class<?>, List<Class<?>>> polymorphicBases = new ConcurrentHashMap<>();

    public PayloadTypes(Function<Class<?>, @Nullable Class<?>> mixIns) {
        this.mixIns = mixIns;
    }

    /** Returns a type such as {@code Wrapped<Event>}, or null if no type argument needs a type id. */
    public @Nullable Type withPolymorphicArguments(Object payload) {
        return parameterized(List.of(payload), 0);
    }

    /** Returns the type of a generic class whose arguments only the reader knows. Jackson treats it as the class. */
    public static Type erased(Class<?> raw) {
        return new Generic(raw, List.of());
    }

    private @Nullable Type parameterized(List<Object> values, int depth) {
        Class<?> raw = rawClass(values.get(0));
        if (depth == MAX_DEPTH
                || raw.getTypeParameters().length == 0
                || values.stream().anyMatch(value -> rawClass(value) != raw)) {
            return null;
        }
        var contents = new Contents(new HashMap<>());
        values.forEach(value -> contents.addMembers(raw, value, 0));
        List<@Nullable Type> arguments = new ArrayList<>();
        for (TypeVariable<?> variable : raw.getTypeParameters()) {
            arguments.add(argument(contents.of(variable), depth + 1));
        }
        if (arguments.stream().allMatch(Objects::isNull)) {
            return null;
        }
        return new Generic(
                raw,
                arguments.stream()
                        .map(argument -> Objects.<Type>requireNonNullElse(argument, Object.class))
                        .toList());
    }

    record Generic(Class<?> raw, List<Type> arguments) implements ParameterizedType {
        @Override
        public Type[] getActualTypeArguments() {
            return arguments.toArray(Type[]::new);
        }

        @Override
        public Type getRawType() {
            return raw;
        }

        @Override
        public @Nullable Type getOwnerType() {
            return raw.getDeclaringClass();
        }
    }

    private @Nullable Type argument(List<Object> values, int depth) {
        if (values.isEmpty()) {
            return null;
        }
        Type generic = parameterized(values, depth);
        if (generic != null) {
            return generic;
        }
        return polymorphicBases.computeIfAbsent(values.get(0).getClass(), this::findBases).stream()
                .filter(base -> values.stream().allMatch(base::isInstance))
                .findFirst()
                .orElse(null);
    }

    /** Returns the class and those of its supertypes that ask for a type id, the nearest first. */
    private List<Class<?>> findBases(Class<?> type) {
        List<Class<?>> bases = new ArrayList<>();
        Class<?> mixIn = mixIns.apply(type);
        if (type.isAnnotationPresent(JsonTypeInfo.class)
                || (mixIn != null && mixIn.isAnnotationPresent(JsonTypeInfo.class))) {
            bases.add(type);
        }
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .forEach(parent -> bases.addAll(findBases(parent)));
        return bases;
    }

    /** The JDK's containers are written by their interface, and their fields are not accessible. */
    private static Class<?> rawClass(Object value) {
        Class<?> type = value.getClass();
        if (type.getTypeParameters().length == 0) {
            return type;
        }
        return value instanceof Collection ? Collection.class : value instanceof Map ? Map.class : type;
    }

    /** Collects the values that stand where a class has its type variables. */
    private static final class Contents {
        private final Map<Type, List<Object>> byVariable = new HashMap<>();
        private final Map<Class<?>, Set<Object>> visited;

        Contents(Map<Class<?>, Set<Object>> visited) {
            this.visited = visited;
        }

        List<Object> of(Type variable) {
            return byVariable.computeIfAbsent(variable, absent -> new ArrayList<>());
        }

        /** Adds what {@code value} holds as a {@code raw}. */
        void addMembers(Class<?> raw, Object value, int depth) {
            if (depth >= MAX_DEPTH || !raw.isInstance(value)) {
                return;
            }
            TypeVariable<?>[] variables = raw.getTypeParameters();
            if (value instanceof Collection<?> elements && variables.length == 1) {
                elements.forEach(element -> add(variables[0], element, depth));
            } else if (value instanceof Map<?, ?> map && variables.length == 2) {
                map.values().forEach(element -> add(variables[1], element, depth));
            } else if (value instanceof Optional<?> optional) {
                add(variables[0], optional.orElse(null), depth);
            } else if (visited.computeIfAbsent(raw, absent -> Collections.newSetFromMap(new IdentityHashMap<>()))
                    .add(value)) {
                for (Field field : raw.getDeclaredFields()) {
                    if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                            && !(field.getGenericType() instanceof Class)
                            && field.trySetAccessible()) {
                        add(field.getGenericType(), PayloadFields.read(field, value), depth);
                    }
                }
                add(raw.getGenericSuperclass(), value, depth);
            }
        }

        private void add(@Nullable Type declared, @Nullable Object value, int depth) {
            if (declared == null || value == null) {
                return;
            }
            if (declared instanceof TypeVariable) {
                of(declared).add(value);
            } else if (declared instanceof WildcardType wildcard) {
                add(wildcard.getUpperBounds()[0], value, depth);
            } else if (declared instanceof GenericArrayType array && value instanceof Object[] elements) {
                Stream.of(elements).forEach(element -> add(array.getGenericComponentType(), element, depth));
            } else if (declared instanceof ParameterizedType generic && generic.getRawType() instanceof Class<?> raw) {
                var inner = new Contents(visited);
                inner.addMembers(raw, value, depth + 1);
                Type[] arguments = generic.getActualTypeArguments();
                for (int i = 0; i < arguments.length; i++) {
                    for (Object held : inner.of(raw.getTypeParameters()[i])) {
                        add(arguments[i], held, depth + 1);
                    }
                }
            }
        }
    }
}
