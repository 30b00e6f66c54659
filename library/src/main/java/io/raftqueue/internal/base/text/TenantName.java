package io.raftqueue.internal.base.text;

import org.jspecify.annotations.Nullable;

/** The rule for the name of a tenant. It is that for the name of a message, and must be usable in the path of a URL. */
public final class TenantName {
    public static final int MAX_BYTES = MessageName.MAX_BYTES;

    private TenantName() {}

    /** Returns the name, or throws IllegalArgumentException if it is invalid. */
    public static String checked(String name) {
        String violation = violation(name);
        if (violation != null) {
            throw new IllegalArgumentException("the name of a tenant must " + violation);
        }
        return name;
    }

    public static boolean isValid(String name) {
        return violation(name) == null;
    }

    private static @Nullable String violation(String name) {
        return name.equals(".") || name.equals("..")
                ? "not be \"" + name + "\", which browsers and proxies treat as a relative path"
                : MessageName.violation(name);
    }
}
