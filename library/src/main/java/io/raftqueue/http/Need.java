package io.raftqueue.http;

import io.raftqueue.internal.access.ClientRole;
import org.jspecify.annotations.Nullable;

/**
 * What a client must be allowed to do to use a route. Checked only if the server has an access file.
 *
 * @param role null if no particular role is required
 * @param queue the queue of {@link Scope#NAMED_QUEUE}, otherwise empty
 */
record Need(@Nullable ClientRole role, Scope scope, String queue) {
    /** The queues for which the role is required. */
    enum Scope {
        /** Any valid token is enough: the handler checks the roles. */
        ANY_CLIENT,
        /** All queues, because the request is about the node as a whole. */
        ALL_QUEUES,
        /** At least one queue: the response omits the others. */
        SOME_QUEUE,
        /** The queue named by the second segment of the path. */
        QUEUE_IN_PATH,
        /** One fixed queue. */
        NAMED_QUEUE
    }

    /** No token is required. */
    static final Need PUBLIC = new Need(null, Scope.ALL_QUEUES, "");

    /** A valid token is required. For routes whose body decides which roles and queues are involved. */
    static final Need AUTHENTICATED = new Need(null, Scope.ANY_CLIENT, "");

    static Need onAllQueues(ClientRole role) {
        return new Need(role, Scope.ALL_QUEUES, "");
    }

    static Need onSomeQueue(ClientRole role) {
        return new Need(role, Scope.SOME_QUEUE, "");
    }

    static Need onQueueInPath(ClientRole role) {
        return new Need(role, Scope.QUEUE_IN_PATH, "");
    }

    static Need onQueue(ClientRole role, String queue) {
        return new Need(role, Scope.NAMED_QUEUE, queue);
    }

    boolean requiresToken() {
        return role != null || scope == Scope.ANY_CLIENT;
    }
}
