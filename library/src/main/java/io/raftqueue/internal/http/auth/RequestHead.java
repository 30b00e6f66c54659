package io.raftqueue.internal.http.auth;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a signature covers besides the body. */
public interface RequestHead {
    /** Returns the path as the client sent it. */
    String rawPath();

    /** Returns the query as the client sent it; empty if there is none. */
    String rawQuery();

    /** Returns all values of a repeatable header. */
    List<String> headers(String name);

    /** Returns the first value of a header, or null. */
    @Nullable
    String header(String name);
}
