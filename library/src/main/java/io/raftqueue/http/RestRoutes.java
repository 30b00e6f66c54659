package io.raftqueue.http;

import java.util.Set;

/** Registers the routes of the REST API. They all report errors as {@code application/problem+json}. */
record RestRoutes(Routes routes) {
    /** The limit for routes without their own. */
    int bodyLimit() {
        return routes.bodyLimit();
    }

    /** Adds a route for GET, and one for HEAD, which has the same response without the body. */
    void read(String path, Need need, Call.Handler handler, Route.Trait... traits) {
        on("GET", path, need, handler, traits);
        on("HEAD", path, need, handler, traits);
    }

    void on(String method, String path, Need need, Call.Handler handler, Route.Trait... traits) {
        on(method, path, need, bodyLimit(), handler, traits);
    }

    void on(String method, String path, Need need, int bodyLimit, Call.Handler handler, Route.Trait... traits) {
        Call.Handler unnumbered = call -> {
            NumberedRequest.refuse(call);
            return handler.handle(call);
        };
        routes.add(method, path, new Route(unnumbered, need, ProblemJson.FORMAT, bodyLimit, Set.of(traits)));
    }

    /** Adds a route whose handler applies a {@link NumberedRequest} once. All others refuse such a request. */
    void numbered(String method, String path, Need need, Call.Handler handler) {
        numbered(method, path, need, bodyLimit(), handler);
    }

    void numbered(String method, String path, Need need, int bodyLimit, Call.Handler handler) {
        routes.add(method, path, new Route(handler, need, ProblemJson.FORMAT, bodyLimit, Set.of()));
    }
}
