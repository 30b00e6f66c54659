package io.raftqueue.internal.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.TenantStatus;
import io.raftqueue.internal.base.access.Operation;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.model.command.TenantStats;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The routes that list the tenants of a queue, and purge one. */
record TenantRoutes(QueueRoutes queues) {
    private static final int DEFAULT_LIMIT = 100;

    void addTo(RestRoutes routes) {
        routes.read("/queues/{}/tenants", Operation.BROWSE, this::list);
        routes.on("DELETE", "/queues/{}/tenants/{}", Operation.MANAGE, this::purge);
    }

    private CompletableFuture<Response> list(Call call) {
        Duration timeout = TimeParameters.timeout(call, "limit");
        int limit = call.uri().number("limit", 1, TenantStats.MAX_LISTED, DEFAULT_LIMIT);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            List<TenantStatus> tenants = queue.tenants(limit);
            queues.checkExists(queue.name());
            String body = JsonText.object(json -> JsonText.writeObjects(json, "tenants", tenants, TenantRoutes::write));
            return Response.json(200, body).with("Cache-Control", "no-store");
        });
    }

    private CompletableFuture<Response> purge(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        Unsupported.rejectBody(call);
        Unsupported.rejectConditions(call);
        String tenant = call.uri().path().get(3);
        return queues.runBlocking(queues.queue(call, timeout), timeout, queue -> {
            long purged = queue.purgeTenant(tenant);
            queues.checkExists(queue.name());
            return Response.json(200, JsonText.count("purged", purged));
        });
    }

    private static void write(JsonGenerator json, TenantStatus tenant) throws IOException {
        json.writeStringField("name", tenant.name());
        json.writeNumberField("ready", tenant.ready());
        json.writeNumberField("leased", tenant.leased());
        json.writeNumberField("delayed", tenant.delayed());
        json.writeNumberField("dead", tenant.dead());
        json.writeStringField("oldestAge", tenant.oldestAge().toMillis() + "ms");
        JsonText.writeIfPresent(json, "throttledBy", tenant.throttledBy());
        JsonText.writeIfPresent(json, "refusedBy", tenant.refusedBy());
    }
}
