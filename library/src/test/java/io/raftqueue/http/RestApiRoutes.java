package io.raftqueue.http;

import io.raftqueue.RaftNode;

/** The routes that a server registers, without a server. */
final class RestApiRoutes {
    private RestApiRoutes() {}

    static Routes of(RaftNode node) {
        var routes = new Routes(1);
        var guard = new Guard(null, null, false);
        new RestApi(node)
                .install(new Protocol.Context(routes, null, guard, Runnable::run, call -> "", (seconds, task) -> {}));
        return routes;
    }
}
