package io.raftqueue.internal.base.codec;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the state of a payload. It reads fields, because the mapper's properties omit what the mapper loses. */
final class PayloadFields {
    private final Function<Class<?>, @Nullable Class<?>> mixIns;
    private final Map<Class<?>, List<Field>> byClass = new ConcurrentHashMap<>();
    private final Map<Field, Boolean> exposed = new ConcurrentHashMap<>();

    PayloadFields(Function<Class<?>, @Nullable Class<?>> mixIns) {
        this.mixIns = mixIns;
    }

    /** Returns the readable fields that the application has not excluded from serialization. */
    List<Field> of(Class<?> type) {
        return byClass.computeIfAbsent(type, this::find);
    }

    private List<Field> find(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> owner = type; owner != null && !isOpaque(owner); owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                        && !field.getName().contains("$")
                        && !field.getType().isAnnotationPresent(JsonIgnoreType.class)
                        && !excludes(type, field)
                        && field.trySetAccessible()) {
                    fields.add(field);
                }
            }
        }
        return fields;
    }

    private boolean excludes(@Nullable Class<?> type, Field field) {
        return type != null
                && (Stream.concat(Stream.of(type), Stream.ofNullable(mixIns.apply(type)))
                                .anyMatch(annotated -> declaresExclusion(annotated, field))
                        || excludes(type.getSuperclass(), field)
                        || Stream.of(type.getInterfaces()).anyMatch(parent -> excludes(parent, field)));
    }

    private static boolean declaresExclusion(Class<?> type, Field field) {
        String name = field.getName();
        return excludesByName(type, field)
                || Stream.of(type.getDeclaredFields())
                        .anyMatch(same -> same.getName().equals(name) && isIgnored(same))
                || Stream.of(type.getDeclaredMethods())
                        .anyMatch(method -> isIgnored(method) && accesses(method, field));
    }

    /** Whether the annotations of a class, or of a field that holds the object, exclude one of its fields. */
    static boolean excludesByName(AnnotatedElement holder, Field field) {
        JsonIgnoreProperties ignored = holder.getAnnotation(JsonIgnoreProperties.class);
        JsonIncludeProperties included = holder.getAnnotation(JsonIncludeProperties.class);
        return (ignored != null && names(ignored.value(), field))
                || (included != null && !names(included.value(), field));
    }

    /** Allows for a naming strategy. */
    private static boolean names(String[] properties, Field field) {
        String name = field.getName().replace("_", "");
        return Stream.of(properties)
                .anyMatch(each -> each.replace("_", "").replace("-", "").equalsIgnoreCase(name));
    }

    private static boolean isIgnored(AnnotatedElement member) {
        JsonIgnore ignore = member.getAnnotation(JsonIgnore.class);
        JsonProperty property = member.getAnnotation(JsonProperty.class);
        return (ignore != null && ignore.value())
                || (property != null && property.access() == JsonProperty.Access.WRITE_ONLY)
                || member.isAnnotationPresent(JacksonInject.class)
                || member.isAnnotationPresent(JsonBackReference.class);
    }

    /** Whether other classes can see the field, unlike a cached hash code. */
    boolean isExposed(Field field) {
        return exposed.computeIfAbsent(field, PayloadFields::findExposed);
    }

    private static boolean findExposed(Field field) {
        return !Modifier.isPrivate(field.getModifiers())
                || Stream.of(field.getDeclaringClass().getMethods())
                        .anyMatch(method ->
                                accesses(method, field) && !method.getName().matches("hashCode|toString"));
    }

    private static boolean accesses(Method method, Field field) {
        return Stream.of("", "get", "is", "set")
                .anyMatch(prefix -> method.getName().equalsIgnoreCase(prefix + field.getName()));
    }

    /** Whether the fields of a class are not the application's data. */
    static boolean isOpaque(Class<?> type) {
        String module = String.valueOf(type.getModule().getName());
        return module.startsWith("java.")
                || module.startsWith("jdk.")
                || Enum.class.isAssignableFrom(type)
                || isJsonTree(type);
    }

    static boolean isJsonTree(Class<?> type) {
        return type.getPackageName().endsWith(".jackson.databind.node");
    }

    /** Returns the content of a container, or null for any other value. */
    static @Nullable Collection<?> elements(Object value) {
        if (value instanceof Collection<?> collection) {
            return collection;
        } else if (value instanceof Map<?, ?> map) {
            return map.entrySet();
        } else if (value instanceof Map.Entry<?, ?> entry) {
            return Arrays.asList(entry.getKey(), entry.getValue());
        } else if (value instanceof Object[] array) {
            return Arrays.asList(array);
        } else if (value instanceof AtomicReference<?> reference) {
            return Collections.singletonList(reference.get());
        }
        return value instanceof Optional<?> optional ? Collections.singletonList(optional.orElse(null)) : null;
    }

    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(field + " was made accessible, but cannot be read", e);
        }
    }
}
