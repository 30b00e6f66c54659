package io.raftqueue.spring.internal;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hibernate.type.descriptor.java.JavaType;
import org.hibernate.type.format.FormatMapper;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * Maps JSON columns with the mapper that Hibernate would use without Jackson 2. An application may also have relied on
 * Jackson 2, so that one still maps the types that are written for it, and whatever the other cannot.
 */
final class JsonColumnMapper implements InvocationHandler {
    private final FormatMapper preferred;
    private final FormatMapper jackson2;
    private final boolean sharesAnnotations;
    private final Map<Type, Boolean> forJackson2 = new ConcurrentHashMap<>();

    /** @param sharesAnnotations whether {@code preferred} understands {@code com.fasterxml.jackson.annotation} */
    JsonColumnMapper(FormatMapper preferred, FormatMapper jackson2, boolean sharesAnnotations) {
        this.preferred = preferred;
        this.jackson2 = jackson2;
        this.sharesAnnotations = sharesAnnotations;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (method.getDeclaringClass() == Object.class) {
            return method.invoke(this, arguments);
        }
        if (arguments == null || arguments.length < 2 || !(arguments[1] instanceof JavaType<?> type)) {
            return call(preferred, method, arguments);
        }
        if (isForJackson2(type.getJavaType()) || holdsJackson2(arguments[0])) {
            return call(jackson2, method, arguments);
        }
        try {
            return call(preferred, method, arguments);
        } catch (RuntimeException failure) {
            try {
                return call(jackson2, method, arguments);
            } catch (RuntimeException second) {
                failure.addSuppressed(second);
                throw failure;
            }
        }
    }

    private static @Nullable Object call(FormatMapper mapper, Method method, Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(mapper, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    /** The declared type of a {@code Map<String, Object>} does not show what it holds. */
    private boolean holdsJackson2(@Nullable Object value) {
        if (value instanceof Map<?, ?> map) {
            return holdsJackson2(map.values());
        }
        if (value instanceof Collection<?> elements) {
            return elements.stream().anyMatch(this::holdsJackson2);
        }
        return value != null && isForJackson2(value.getClass());
    }

    private boolean isForJackson2(Type type) {
        return forJackson2.computeIfAbsent(type, absent -> mentions(ResolvableType.forType(absent), new HashSet<>()));
    }

    private boolean mentions(ResolvableType type, Set<Type> seen) {
        Class<?> raw = type.resolve();
        if (raw == null || !seen.add(type.getType())) {
            return false;
        }
        if (isOfJackson2(raw)
                || mentions(type.getComponentType(), seen)
                || Stream.of(type.getGenerics()).anyMatch(argument -> mentions(argument, seen))) {
            return true;
        }
        if (raw.getName().startsWith("java.") || raw.getName().startsWith("tools.jackson.")) {
            return false;
        }
        for (Field field : raw.getDeclaredFields()) {
            if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                    && (isAnnotated(field) || mentions(ResolvableType.forField(field), seen))) {
                return true;
            }
        }
        return isAnnotated(raw)
                || Stream.of(raw.getDeclaredMethods()).anyMatch(this::isAnnotated)
                || mentions(type.getSuperType(), seen)
                || Stream.of(type.getInterfaces()).anyMatch(parent -> mentions(parent, seen));
    }

    private boolean isAnnotated(AnnotatedElement element) {
        return Stream.of(element.getAnnotations()).anyMatch(annotation -> isOfJackson2(annotation.annotationType()));
    }

    private boolean isOfJackson2(Class<?> type) {
        String name = type.getName();
        return name.startsWith("com.fasterxml.jackson.")
                && !(sharesAnnotations && name.startsWith("com.fasterxml.jackson.annotation."));
    }
}
