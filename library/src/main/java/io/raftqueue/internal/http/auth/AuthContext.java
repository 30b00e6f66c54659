package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;

/** The part of a request that {@link AccessControl} reads and updates. */
public interface AuthContext extends RequestHead {
    Uri uri();

    /** Describes the request for the audit log: method, path and, if these do not imply it, the action. */
    String summary();

    byte[] body();

    /** Returns the client's IP address. */
    String peer();

    /** Whether the request arrived over TLS. */
    boolean isSecure();

    Principal principal();

    /** Sets the principal: before the handler runs, and again when the access file changes. */
    void principal(Principal principal);

    /** Returns what the request's route requires. */
    Permission permission();

    /** Ends the request's wait, because its permission was revoked. Work in progress is completed. */
    void revoke(Problem.Rejection rejection);
}
