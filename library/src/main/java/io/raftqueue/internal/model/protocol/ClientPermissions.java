package io.raftqueue.internal.model.protocol;

import io.raftqueue.internal.base.access.ClientRole;
import java.util.Arrays;

/** The permissions of one client. */
public interface ClientPermissions {
    /** For decisions that do not reject the request, such as which queues to list. */
    boolean allows(ClientRole role, String queue);

    /**
     * Whether a request that needs one of these roles for the queue is served. The server writes a refusal to
     * the audit log. While tokens are not enforced yet, it counts the requests that it would reject.
     */
    default boolean admits(String queue, ClientRole... sufficient) {
        return Arrays.stream(sufficient).anyMatch(role -> allows(role, queue));
    }

    /** Writes an administrative command of this client to the audit log, if the server has one. */
    default void audit(String action) {}
}
