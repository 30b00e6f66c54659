package io.raftqueue.internal.http.routes;

import io.raftqueue.internal.http.monitoring.Overview;
import io.raftqueue.internal.http.monitoring.StatsHistory;
import io.raftqueue.internal.http.server.Protocol;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.spi.ClientEndpoint;
import io.raftqueue.internal.model.spi.InternalNode;

/** The REST API of a node, with the endpoint of the Java client and the web UI. */
public record RestApi(InternalNode node) implements Protocol {
    @Override
    public void install(Context server) {
        var routes = new RestRoutes(server.routes(), node);
        new CommentRoutes(node, server.accessControl(), server.baseUrl()).addTo(routes);
        var reports = new QueueReports(node);
        new AdminRoutes(node, server.inFlight(), server.accessControl(), reports).addTo(routes);
        var queues = new QueueRoutes(node, server.blocking(), reports);
        queues.addTo(routes);
        new SubscriptionRoutes(node, queues, server.accessControl()).addTo(routes);
        new ClientRoute(node, server.accessControl()).addTo(routes);
        ClientEndpoint clients = server.accessControl().hasAccessFile() ? node.clientService() : null;
        if (clients != null) {
            clients.verifyPutBacks();
        }
        server.scheduler().every(1, () -> AdminRoutes.reportLoad(node, server.inFlight()));
        var recent = new StatsHistory(node);
        var health = HealthMonitor.of(node);
        new WebUiRoutes(new Overview(node, recent, health), reports).addTo(routes);
        server.scheduler().every(StatsHistory.INTERVAL_SECONDS, recent::recordSample);
        server.scheduler().every(1, health::tick);
    }
}
