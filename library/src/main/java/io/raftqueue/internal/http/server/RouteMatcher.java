package io.raftqueue.internal.http.server;

import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Recognizes the requests of a protocol that method and path do not identify. */
@FunctionalInterface
public interface RouteMatcher {
    /**
     * Returns the route for this one request, or null if the request is not of this protocol.
     *
     * @param rawQuery as the client sent it; empty if there is none
     * @param header returns the first value of a header, or null
     */
    @Nullable
    Route match(String method, List<String> path, String rawQuery, Function<String, @Nullable String> header);
}
