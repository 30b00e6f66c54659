package io.raftqueue.internal.base.lifecycle;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds the class loader of the application. A thread's context class loader may not be it: the common pool has the system
 * class loader, which sees nothing of a WAR or an executable jar.
 */
public final class ApplicationLoader {
    private ApplicationLoader() {}

    /**
     * Returns the first loader that sees this library and all these classes: the context class loader, or else that of one of
     * them. If none does, returns the context class loader.
     */
    public static @Nullable ClassLoader seeing(Class<?>... classes) {
        Class<?>[] all = Arrays.copyOf(classes, classes.length + 1);
        all[classes.length] = ApplicationLoader.class;
        ClassLoader context = Thread.currentThread().getContextClassLoader();
        if (seesAll(context, all)) {
            return context;
        }
        for (Class<?> type : all) {
            if (seesAll(type.getClassLoader(), all)) {
                return type.getClassLoader();
            }
        }
        return context;
    }

    /** Returns the loader for the threads of the library. */
    public static @Nullable ClassLoader current() {
        return seeing();
    }

    private static boolean seesAll(@Nullable ClassLoader loader, Class<?>[] classes) {
        for (Class<?> type : classes) {
            if (type.getClassLoader() != null && !sees(loader, type)) {
                return false;
            }
        }
        return true;
    }

    @SuppressWarnings("ReferenceEquality")
    private static boolean sees(@Nullable ClassLoader loader, Class<?> type) {
        // Programs ask for a codec at every send, so the usual cases must not search the class path.
        for (ClassLoader each = type.getClassLoader(); each != null; each = each.getParent()) {
            if (each == loader) {
                return each == type.getClassLoader();
            }
        }
        try {
            return Class.forName(type.getName(), false, loader) == type;
        } catch (ClassNotFoundException | LinkageError e) {
            return false;
        }
    }
}
