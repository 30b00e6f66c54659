package io.raftqueue.internal.base.access;

import org.jspecify.annotations.Nullable;

/**
 * The remote client on whose behalf this thread calls an MBean. JMX has no parameter for it, and only the MBean
 * knows which dead-letter queue it is about to use.
 */
public final class CurrentCaller {
    private record Remote(Operation.Caller caller, VisibleNames names) {}

    private static final ThreadLocal<Remote> CALLER = new ThreadLocal<>();

    private CurrentCaller() {}

    /** Throws the client's refusal unless it may perform the operation. A local client may do whatever the process can. */
    public static void authorize(Operation operation, String queue, @Nullable String otherQueue) {
        Remote remote = CALLER.get();
        if (remote != null) {
            operation.authorize(remote.caller, queue, otherQueue);
        }
    }

    /** Returns what a refusal may tell the client. */
    public static VisibleNames visibleNames() {
        Remote remote = CALLER.get();
        return remote == null ? VisibleNames.ALL : remote.names;
    }

    /** Whether the call comes through the server's JMX port, which authorizes and audits it. */
    public static boolean isSet() {
        return CALLER.get() != null;
    }

    /** Must be followed by {@link #clear} on the same thread. */
    public static void set(Operation.Caller caller, VisibleNames names) {
        CALLER.set(new Remote(caller, names));
    }

    public static void clear() {
        CALLER.remove();
    }
}
