package io.raftqueue.http;

import org.jspecify.annotations.Nullable;

/** The part of a request that {@link Guard} reads and updates. */
interface AuthContext {
    Uri uri();

    /** Returns the first value of a header, or null. */
    @Nullable
    String header(String name);

    byte[] body();

    /** Returns the client's IP address. */
    String peer();

    /** Whether the request arrived over TLS. */
    boolean isSecure();

    Visitor visitor();

    /** Sets who makes the request: before the handler runs, and again when the access file changes. */
    void visitor(Visitor visitor);

    /** Returns what the request's route requires. */
    Need need();

    /** Ends the request's wait, because its permission was revoked. Work that is under way is completed. */
    void refused(Problem.Refusal refusal);
}
