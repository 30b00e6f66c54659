package io.raftqueue.internal.http.auth;

import io.raftqueue.internal.base.access.AccessList;
import io.raftqueue.internal.base.access.Client;
import io.raftqueue.internal.http.Problem;
import org.jspecify.annotations.Nullable;

/**
 * The credentials of one request that is signed instead of carrying a bearer token. The signature covers the body, so
 * it is checked in two steps, and the body of an unknown client is never read.
 */
public interface RequestSignature {
    /** Returns the client that the headers name, or null if they name none. Called before the body is read. */
    @Nullable
    Client identify(RequestHead head, AccessList list);

    /** Whether the client that {@link #identify} returned has signed this request with this body. */
    boolean covers(RequestHead head, byte[] body);

    /** Explains why one of the two steps failed. */
    Problem.Rejection rejection();
}
