package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the queue has reached its message or byte limit, a tenant its message limit, or the cluster its queue
 * limit. Nothing was stored.
 */
public final class QueueFullException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String tenant;

    /** Creates an exception with the given detail message. */
    public QueueFullException(String message) {
        this(message, null, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public QueueFullException(String message, Throwable cause) {
        this(message, cause, null);
    }

    private QueueFullException(String message, @Nullable Throwable cause, @Nullable String tenant) {
        super(Retry.NOT_APPLIED, message, cause);
        this.tenant = tenant;
    }

    /**
     * Creates an exception for a tenant that has reached {@code tenantMaxMessages}.
     *
     * @since 0.5.0
     */
    public static QueueFullException ofTenant(String tenant, String message) {
        return new QueueFullException(message, null, tenant);
    }

    /**
     * Returns the tenant that has reached its limit, while others may still send; null if another limit was reached.
     *
     * @since 0.5.0
     */
    public @Nullable String tenant() {
        return tenant;
    }
}
