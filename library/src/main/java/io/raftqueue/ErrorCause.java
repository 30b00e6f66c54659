package io.raftqueue;

import java.io.Serializable;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Why a request failed, and for which queue or tenant. Immutable. It is serializable only because exceptions are.
 *
 * @see RaftQueueException#errorCause
 * @see InvalidRequestException#errorCause
 * @since 0.6.0
 */
public final class ErrorCause implements Serializable {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;
    private final @Nullable String queue;
    private final @Nullable String tenant;

    private ErrorCause(ErrorCode code, @Nullable String queue, @Nullable String tenant) {
        this.code = Objects.requireNonNull(code, "code");
        this.queue = queue;
        this.tenant = tenant;
    }

    /** Returns a cause that concerns no particular queue. */
    public static ErrorCause of(ErrorCode code) {
        return of(code, null, null);
    }

    /** Returns a cause that concerns a queue. */
    public static ErrorCause of(ErrorCode code, @Nullable String queue) {
        return of(code, queue, null);
    }

    /** Returns a cause that concerns a tenant of a queue. */
    public static ErrorCause of(ErrorCode code, @Nullable String queue, @Nullable String tenant) {
        return new ErrorCause(code, queue, tenant);
    }

    /** Returns the reason. */
    public ErrorCode code() {
        return code;
    }

    /**
     * Returns the queue whose limit, state or permission caused the failure. That need not be the queue of the call: for a
     * send to a topic, it may be a subscriber. It is null if no single queue is the cause, or if an older server did not name it.
     */
    public @Nullable String queue() {
        return queue;
    }

    /**
     * Returns the tenant of {@link ErrorCode#TENANT_FULL}, {@link ErrorCode#TENANT_HEAP_FULL} or
     * {@link ErrorCode#TENANT_DISK_FULL}. It is null for other codes, for
     * the messages without a tenant, which count as one tenant, and if an older server did not name it.
     */
    public @Nullable String tenant() {
        return tenant;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ErrorCause that
                && code == that.code
                && Objects.equals(queue, that.queue)
                && Objects.equals(tenant, that.tenant);
    }

    @Override
    public int hashCode() {
        return Objects.hash(code, queue, tenant);
    }

    @Override
    public String toString() {
        return code.text() + (queue == null ? "" : ", queue " + queue) + (tenant == null ? "" : ", tenant " + tenant);
    }
}
