package io.raftqueue.http;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.routes.RestApi;
import io.raftqueue.internal.http.server.Protocol;
import io.raftqueue.internal.http.server.Routes;
import io.raftqueue.internal.model.spi.InternalNode;

/** Builds the routing table of the REST API without starting a server. */
final class RestApiRoutes {
    private RestApiRoutes() {}

    static Routes of(RaftNode node) {
        var routes = new Routes(1);
        var accessControl = new AccessControl(null, null, false);
        new RestApi(InternalNode.of(node))
                .install(new Protocol.Context(
                        routes, null, accessControl, Runnable::run, call -> "", (seconds, task) -> {}));
        return routes;
    }
}
