package io.raftqueue;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when the queue or one of its subscribers has reached its message or byte limit, a tenant its message limit, or the cluster its queue
 * limit. Nothing was stored.
 */
public final class QueueFullException extends RaftQueueException {
    private static final long serialVersionUID = 1L;

    /** Repeats the tenant of the cause, because it is part of the released serialized form. */
    private final @Nullable String tenant;

    private final @Nullable String subscriber;

    /** Creates an exception with the given detail message. */
    public QueueFullException(String message) {
        this(ErrorCause.of(ErrorCode.QUEUE_FULL), message);
    }

    /** Creates an exception with the given detail message and cause. */
    public QueueFullException(String message, Throwable cause) {
        this(ErrorCause.of(ErrorCode.QUEUE_FULL), message, cause, null);
    }

    /**
     * Creates an exception with the given {@link #errorCause} and detail message.
     *
     * @since 0.6.0
     */
    public QueueFullException(ErrorCause errorCause, String message) {
        this(errorCause, message, null, null);
    }

    private QueueFullException(
            ErrorCause errorCause, String message, @Nullable Throwable cause, @Nullable String subscriber) {
        super(Retry.NOT_APPLIED, errorCause, message, cause);
        this.tenant = errorCause.tenant();
        this.subscriber = subscriber;
    }

    /**
     * Creates an exception for a tenant that has reached {@code tenantMaxMessages}.
     *
     * @since 0.5.0
     */
    public static QueueFullException ofTenant(String tenant, String message) {
        return new QueueFullException(ErrorCause.of(ErrorCode.TENANT_FULL, null, tenant), message);
    }

    /**
     * Creates an exception for a send to a topic whose subscriber is full.
     *
     * @param tenant null unless only that tenant is full in the subscriber
     * @since 0.5.0
     */
    public static QueueFullException ofSubscriber(String subscriber, @Nullable String tenant, String message) {
        return ofSubscriber(
                ErrorCause.of(tenant == null ? ErrorCode.QUEUE_FULL : ErrorCode.TENANT_FULL, subscriber, tenant),
                message);
    }

    /**
     * Creates an exception for a send to a topic, whose full subscriber is the queue of the cause.
     *
     * @since 0.6.0
     */
    public static QueueFullException ofSubscriber(ErrorCause errorCause, String message) {
        return new QueueFullException(errorCause, message, null, errorCause.queue());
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
