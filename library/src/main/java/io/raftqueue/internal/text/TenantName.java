package io.raftqueue.internal.text;

/** The rule for the name of a tenant. It is that for the name of a message. */
public final class TenantName {
    public static final int MAX_BYTES = MessageName.MAX_BYTES;

    private TenantName() {}

    /** Returns the name, or throws IllegalArgumentException if it is invalid. */
    public static String checked(String name) {
        String violation = MessageName.violation(name);
        if (violation != null) {
            throw new IllegalArgumentException("the name of a tenant must " + violation);
        }
        return name;
    }

    public static boolean isValid(String name) {
        return MessageName.violation(name) == null;
    }
}
