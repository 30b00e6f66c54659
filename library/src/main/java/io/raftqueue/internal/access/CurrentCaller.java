package io.raftqueue.internal.access;

import org.jspecify.annotations.Nullable;

/**
 * The remote client on whose behalf this thread calls an MBean. JMX has no parameter for it, and only the MBean
 * knows which dead-letter queue it is about to use.
 */
public final class CurrentCaller {
    private static final ThreadLocal<Operation.Caller> CALLER = new ThreadLocal<>();

    private CurrentCaller() {}

    /** Throws the client's refusal unless it may perform the operation. A local client may do whatever the process can. */
    public static void authorize(Operation operation, String queue, @Nullable String otherQueue) {
        Operation.Caller caller = CALLER.get();
        if (caller != null) {
            operation.authorize(caller, queue, otherQueue);
        }
    }

    /** Whether the call comes through the server's JMX port, which authorizes and audits it. */
    public static boolean isSet() {
        return CALLER.get() != null;
    }

    /** Must be followed by {@link #clear} on the same thread. */
    public static void set(Operation.Caller caller) {
        CALLER.set(caller);
    }

    public static void clear() {
        CALLER.remove();
    }
}
