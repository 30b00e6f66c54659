package io.raftqueue.spring.internal.listener;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ReflectionUtils;

/** Recognizes the return values that are not plain results. Types are matched by name, because their libraries are optional. */
final class ReturnValues {
    private static final Set<String> ASYNCHRONOUS = Set.of(
            "java.lang.Thread",
            "java.util.concurrent.CompletionStage",
            "java.util.concurrent.Flow$Publisher",
            "java.util.concurrent.Future",
            "io.reactivex.rxjava3.core.CompletableSource",
            "io.reactivex.rxjava3.core.MaybeSource",
            "io.reactivex.rxjava3.core.ObservableSource",
            "io.reactivex.rxjava3.core.SingleSource",
            "io.smallrye.mutiny.Uni",
            "io.vavr.concurrent.Future",
            "io.vertx.core.Future",
            "kotlinx.coroutines.Job",
            "kotlinx.coroutines.flow.Flow",
            "org.reactivestreams.Publisher",
            "org.springframework.web.context.request.async.DeferredResult",
            "org.springframework.web.context.request.async.WebAsyncTask",
            "scala.concurrent.Future");

    private static final Set<String> FUNCTIONS = Set.of(
            "java.lang.Runnable",
            "java.util.concurrent.Callable",
            "java.util.function.Supplier",
            "kotlin.jvm.functions.Function0");

    /** The types whose {@code get} method returns the value or throws the failure. */
    private static final Set<String> TRIES = Set.of("io.vavr.control.Try", "scala.util.Try");

    private ReturnValues() {}

    /**
     * Whether a value of this type stands for work that may not have ended. An application's named type that also implements a
     * function, such as a command with properties, is a valid result.
     */
    static boolean isDeferred(Class<?> type) {
        return supertype(type, ASYNCHRONOUS) != null
                || FUNCTIONS.contains(type.getName())
                || ((type.isSynthetic() || type.isAnonymousClass()) && supertype(type, FUNCTIONS) != null)
                || ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null;
    }

    static String refusalOf(Class<?> deferred) {
        return "it returns " + (deferred.isAnonymousClass() ? deferred.getName() : deferred.getSimpleName())
                + ", so a message would be acknowledged before it is handled: wait for the value, and return that";
    }

    /** Returns the content of an {@code Optional}, a {@code Try} or Kotlin's {@code Result}, or throws the failure that it holds. */
    static @Nullable Object unwrap(@Nullable Object value) throws Exception {
        if (value == null) {
            return null;
        } else if (value instanceof Optional<?> optional) {
            return unwrap(optional.orElse(null));
        }
        Class<?> attempt = supertype(value.getClass(), TRIES);
        if (attempt != null) {
            try {
                return unwrap(attempt.getMethod("get").invoke(value));
            } catch (InvocationTargetException e) {
                ReflectionUtils.rethrowException(e.getTargetException());
            }
        }
        String type = value.getClass().getName();
        // A function that is declared to return a Result returns its content: the value itself, or a Failure.
        if (type.equals("kotlin.Result$Failure") && field(value, "exception") instanceof Throwable failure) {
            ReflectionUtils.rethrowException(failure);
        }
        return switch (type) {
            case "kotlin.Result" -> unwrap(field(value, "value"));
            case "kotlin.Unit" -> null;
            default -> value;
        };
    }

    private static @Nullable Object field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        ReflectionUtils.makeAccessible(field);
        return field.get(owner);
    }

    /** Returns the type itself or a supertype that has one of these names, or null. */
    private static @Nullable Class<?> supertype(@Nullable Class<?> type, Set<String> names) {
        if (type == null || names.contains(type.getName())) {
            return type;
        }
        for (Class<?> implemented : type.getInterfaces()) {
            Class<?> found = supertype(implemented, names);
            if (found != null) {
                return found;
            }
        }
        return supertype(type.getSuperclass(), names);
    }
}
