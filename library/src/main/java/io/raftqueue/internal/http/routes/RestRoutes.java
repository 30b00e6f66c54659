package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.ProblemJson;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.Route;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.Set;
import java.util.regex.Pattern;

/** Registers the routes of the REST API. They all report errors as {@code application/problem+json}. */
record RestRoutes(Routes routes, InternalNode node) {
    /** The routes that find, remove, release or requeue stored messages. */
    private static final Pattern MANAGING =
            Pattern.compile("GET /queues/\\{}/messages(:find|/\\{})" + "|DELETE /queues/\\{}/(messages|tenants).*"
                    + "|POST /queues/\\{}/(dead.*|redrives|messages:requeue|messages/\\{}/(release|cancel))");

    /** Returns the default body limit. */
    int bodyLimit() {
        return routes.bodyLimit();
    }

    /** Adds a route for GET, and one for HEAD, which has the same response without the body. */
    void read(String path, Permission permission, Call.Handler handler, Route.Trait... traits) {
        on("GET", path, permission, handler, traits);
        on("HEAD", path, permission, handler, traits);
    }

    /** Like the overload with a permission, for an operation on the queue in the path. */
    void read(String path, Operation operation, Call.Handler handler) {
        read(path, Permission.onQueueInPath(operation), handler);
    }

    void on(String method, String path, Permission permission, Call.Handler handler, Route.Trait... traits) {
        on(method, path, permission, bodyLimit(), handler, traits);
    }

    void on(String method, String path, Operation operation, Call.Handler handler) {
        on(method, path, Permission.onQueueInPath(operation), handler);
    }

    void on(
            String method,
            String path,
            Permission permission,
            int bodyLimit,
            Call.Handler handler,
            Route.Trait... traits) {
        Call.Handler unnumbered = call -> {
            NumberedRequest.rejectIfNumbered(call);
            return handler.handle(call);
        };
        routes.add(
                method,
                path,
                new Route(
                        withWarning(method, path, unnumbered),
                        permission,
                        ProblemJson.FORMAT,
                        bodyLimit,
                        Set.of(traits)));
    }

    /** Adds a route whose handler deduplicates a {@link NumberedRequest}. All other routes reject numbered requests. */
    void numbered(String method, String path, Permission permission, Call.Handler handler) {
        numbered(method, path, permission, bodyLimit(), handler);
    }

    void numbered(String method, String path, Operation operation, Call.Handler handler) {
        numbered(method, path, Permission.onQueueInPath(operation), handler);
    }

    void numbered(String method, String path, Permission permission, int bodyLimit, Call.Handler handler) {
        routes.add(
                method,
                path,
                new Route(withWarning(method, path, handler), permission, ProblemJson.FORMAT, bodyLimit, Set.of()));
    }

    private Call.Handler withWarning(String method, String path, Call.Handler handler) {
        if (!MANAGING.matcher(method + " " + path).matches()) {
            return handler;
        }
        return call -> {
            String queue = call.uri().path().get(1);
            if (node.isTopic(queue)) {
                call.warn(Effects.ofManaging(queue, node.subscriberNames(queue)));
            }
            return handler.handle(call);
        };
    }
}
