package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.base.access.Operation;
import org.jspecify.annotations.Nullable;

/**
 * What a client must be allowed to do to use a route. Checked only if the server has an access file.
 *
 * @param role null if no particular role is required
 * @param queue the queue of {@link Scope#NAMED_QUEUE}, otherwise empty
 * @param hasPayload whether the body of an admin request is a message payload, which the audit log must omit
 * @param audited whether every request is written to the audit log
 */
public record Permission(@Nullable ClientRole role, Scope scope, String queue, boolean hasPayload, boolean audited) {
    private Permission(@Nullable ClientRole role, Scope scope, String queue) {
        this(role, scope, queue, false, role == ClientRole.ADMIN);
    }

    /** The queues for which the role is required. */
    enum Scope {
        /** Any valid token is enough: the handler checks the roles. */
        ANY_CLIENT,
        /** All queues, because the request is about the node as a whole. */
        ALL_QUEUES,
        /** At least one queue: the response omits the others. */
        ANY_QUEUE,
        /** The queue named by the second segment of the path. */
        QUEUE_IN_PATH,
        /** One fixed queue. */
        NAMED_QUEUE
    }

    /** No token is required. */
    public static final Permission PUBLIC = new Permission(null, Scope.ALL_QUEUES, "");

    /** A valid token is required. For routes whose body decides which roles and queues are involved. */
    public static final Permission AUTHENTICATED = new Permission(null, Scope.ANY_CLIENT, "");

    public static Permission onAllQueues(ClientRole role) {
        return new Permission(role, Scope.ALL_QUEUES, "");
    }

    public static Permission onAnyQueue(ClientRole role) {
        return new Permission(role, Scope.ANY_QUEUE, "");
    }

    public static Permission onQueueInPath(Operation operation) {
        return new Permission(operation.role(), Scope.QUEUE_IN_PATH, "", false, operation.isAdministrative());
    }

    public static Permission onQueue(ClientRole role, String queue) {
        return new Permission(role, Scope.NAMED_QUEUE, queue);
    }

    /** Returns a copy for a route whose body is a message payload. */
    public Permission withPayload() {
        return new Permission(role, scope, queue, true, audited);
    }

    /** Returns a copy for a route whose released audit line has another format, so that its handler writes that line. */
    public Permission auditedByHandler() {
        return new Permission(role, scope, queue, hasPayload, false);
    }

    boolean requiresToken() {
        return role != null || scope == Scope.ANY_CLIENT;
    }
}
