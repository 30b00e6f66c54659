package io.raftqueue.system.capacity.probe;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** The objects that the running server is made of, found by following their fields from the launcher. */
final class ServerParts {
    private final Set<Object> parts = Collections.newSetFromMap(new IdentityHashMap<>());

    ServerParts() throws ReflectiveOperationException {
        var unvisited = new ArrayDeque<Object>(List.of(root()));
        while (!unvisited.isEmpty()) {
            Object part = unvisited.remove();
            for (Class<?> type = part.getClass(); isOurs(type); type = type.getSuperclass()) {
                for (Field field : type.getDeclaredFields()) {
                    field.setAccessible(true);
                    Object value = Modifier.isStatic(field.getModifiers()) ? null : field.get(part);
                    if (value != null && isOurs(value.getClass()) && parts.add(value)) {
                        unvisited.add(value);
                    }
                }
            }
        }
    }

    private static Object root() throws ReflectiveOperationException {
        Object application = Application.running;
        if (application != null) {
            return application;
        }
        return ((AtomicReference<?>) field(Class.forName("io.raftqueue.server.Shutdown"), "LATEST")
                        .get(null))
                .get();
    }

    private static boolean isOurs(Class<?> type) {
        return type.getName().startsWith("io.raftqueue.");
    }

    <T> T one(Class<T> type) {
        return parts.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .findAny()
                .orElseThrow(() -> new IllegalStateException("the server has no " + type));
    }

    /** Returns the parts, at least one, whose class name ends with a match of this regular expression. */
    List<Object> named(String suffix) {
        Predicate<String> matches = Pattern.compile(suffix + "$").asPredicate();
        List<Object> found = parts.stream()
                .filter(part -> matches.test(part.getClass().getName()))
                .toList();
        if (found.isEmpty()) {
            throw new IllegalStateException("the server has no " + suffix);
        }
        return found;
    }

    static Object read(Object part, String name) throws ReflectiveOperationException {
        return field(part.getClass(), name).get(part);
    }

    static Object call(Object part, String name) throws ReflectiveOperationException {
        Method method = part.getClass().getDeclaredMethod(name);
        method.setAccessible(true);
        return method.invoke(part);
    }

    static Field field(Class<?> type, String name) throws NoSuchFieldException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
