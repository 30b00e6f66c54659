package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the queue or one of its subscribers has reached its message or byte limit, a tenant its message limit, or the cluster its queue
 * limit. Nothing was stored.
 */
public final class QueueFullException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String tenant;
    private final @Nullable String subscriber;

    /** Creates an exception with the given detail message. */
    public QueueFullException(String message) {
        this(message, null, null, null);
    }

    /** Creates an exception with the given detail message and cause. */
    public QueueFullException(String message, Throwable cause) {
        this(message, cause, null, null);
    }

    private QueueFullException(
            String message, @Nullable Throwable cause, @Nullable String tenant, @Nullable String subscriber) {
        super(Retry.NOT_APPLIED, message, cause);
        this.tenant = tenant;
        this.subscriber = subscriber;
    }

    /**
     * Creates an exception for a tenant that has reached {@code tenantMaxMessages}.
     *
     * @since 0.5.0
     */
    public static QueueFullException ofTenant(String tenant, String message) {
        return new QueueFullException(message, null, tenant, null);
    }

    /**
     * Creates an exception for a send to a topic whose subscriber is full.
     *
     * @param tenant null unless only that tenant is full in the subscriber
     * @since 0.5.0
     */
    public static QueueFullException ofSubscriber(String subscriber, @Nullable String tenant, String message) {
        return new QueueFullException(message, null, tenant, subscriber);
    }

    /**
     * Returns the subscriber that is full, if the message was sent to a topic; otherwise null.
     *
     * @since 0.5.0
     */
    public @Nullable String subscriber() {
        return subscriber;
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
