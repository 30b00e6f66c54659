package io.raftqueue.http;

import io.raftqueue.RaftNode;

/** The REST API of a node, with the endpoint of the Java client and the web UI. */
record RestApi(RaftNode node) implements Protocol {
    @Override
    public void install(Context server) {
        var routes = new RestRoutes(server.routes());
        new SeedRoutes(node, server.guard(), server.baseUrl()).addTo(routes);
        new OperatorRoutes(node, server.inFlight(), server.guard()).addTo(routes);
        new QueueRoutes(node, server.blocking()).addTo(routes);
        new ClientRoute(node, server.guard()).addTo(routes);
        var recent = new Recent(node, System::nanoTime);
        new PageRoutes(new Overview(node, recent)).addTo(routes);
        server.scheduler().every(Recent.SECONDS_BETWEEN, recent::look);
    }
}
