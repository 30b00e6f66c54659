package io.raftqueue.internal.http.server;

import io.raftqueue.internal.http.ErrorFormat;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.auth.RequestSignature;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One method of one path, with everything that the server has to know about it.
 *
 * @param bodyLimit in bytes
 * @param signature the credentials of the one request that a {@link RouteMatcher} made this route for; null if
 *     requests carry a bearer token
 */
public record Route(
        Call.Handler handler,
        Permission permission,
        ErrorFormat errorFormat,
        int bodyLimit,
        Set<Trait> traits,
        @Nullable RequestSignature signature) {
    public Route(
            Call.Handler handler, Permission permission, ErrorFormat errorFormat, int bodyLimit, Set<Trait> traits) {
        this(handler, permission, errorFormat, bodyLimit, traits, null);
    }

    /** Exceptions to how the server treats a request. */
    public enum Trait {
        /** Served even when the server is overloaded, because monitoring depends on it. */
        ALWAYS_ADMITTED,
        /** Static content that pages of other sites may link to. */
        CROSS_SITE,
        /** A GET that changes state, which any web page could trigger with an image or a link. */
        UNSAFE_GET,
        /** Omitted from the {@code Allow} header and the API description. */
        UNLISTED
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }
}
