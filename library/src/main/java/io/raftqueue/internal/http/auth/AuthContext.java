package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Uri;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of a request that {@link AccessControl} reads and updates. */
public interface AuthContext {
    Uri uri();

    /** Describes the request for the audit log: method, path and, if these do not imply it, the action. */
    String summary();

    /** Returns the path as the client sent it. */
    String rawPath();

    /** Returns the query as the client sent it; empty if there is none. */
    String rawQuery();

    /** Returns all values of a repeatable header. */
    List<String> headers(String name);

    /** Returns the first value of a header, or null. */
    @Nullable
    String header(String name);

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
