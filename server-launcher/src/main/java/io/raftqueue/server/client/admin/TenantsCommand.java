package io.raftqueue.server.client.admin;

import com.fasterxml.jackson.databind.JsonNode;
import io.raftqueue.internal.base.text.TenantText;
import io.raftqueue.internal.model.command.TenantStats;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.ServerOptions;
import io.raftqueue.server.client.SingleQueueCommand;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists the largest tenants of a queue. */
@Command(
        name = "tenants",
        customSynopsis = "queue tenants QUEUE [--max=N] [OPTIONS]",
        description = "List the tenants with the most messages, and the limits that they have reached.",
        footer = {"", "Exit codes: 0 on success; 1 on failure; 2 on a usage error;", "3 if no message has a tenant."})
public final class TenantsCommand extends SingleQueueCommand {
    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of tenants, up to 1000. Default: ${DEFAULT-VALUE}.")
    private int max = 100;

    @Mixin
    private final ServerOptions server = new ServerOptions();

    @Override
    public @Nullable Integer call() throws InterruptedException {
        if (max < 1 || max > TenantStats.MAX_LISTED) {
            throw CommandFailure.usage(
                    "--max=" + max + " is not a valid number of tenants: use 1 to " + TenantStats.MAX_LISTED);
        }
        JsonNode tenants = largest(server.connect(), queue, max);
        if (tenants.isEmpty()) {
            throw CommandFailure.notFound("no message of queue " + queue + " has a tenant");
        }
        Output out = server.output();
        var rows = new ArrayList<List<String>>();
        for (JsonNode tenant : tenants) {
            out.json(tenant);
            long age = Long.parseLong(tenant.path("oldestAge").asText().replace("ms", ""));
            rows.add(List.of(
                    Output.escapeControls(tenant.path("name").asText()),
                    tenant.path("ready").asText(),
                    tenant.path("leased").asText(),
                    tenant.path("delayed").asText(),
                    tenant.path("dead").asText(),
                    tenant.path("ready").asLong() == 0 ? "-" : Output.approximate(age),
                    TenantText.limits(
                            tenant.path("throttledBy").textValue(),
                            tenant.path("refusedBy").textValue())));
        }
        out.table(List.of("TENANT", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", ""), rows);
        if (tenants.size() == max) {
            out.note("these are the " + max + " largest tenants, and there may be more");
        }
        return 0;
    }

    static JsonNode largest(ClusterClient client, String queue, int limit) throws InterruptedException {
        return client.get(ClusterClient.queue(queue) + "/tenants?limit=" + limit)
                .json()
                .path("tenants");
    }
}
