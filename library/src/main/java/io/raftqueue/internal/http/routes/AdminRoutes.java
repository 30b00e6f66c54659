package io.raftqueue.internal.http.routes;

import static io.raftqueue.internal.base.access.ClientRole.ADMIN;
import static io.raftqueue.internal.base.access.ClientRole.BROWSE;

import io.raftqueue.ErrorCode;
import io.raftqueue.MemberStatus;
import io.raftqueue.NodeStatus;
import io.raftqueue.internal.http.Problem;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.AccessControl;
import io.raftqueue.internal.http.auth.Permission;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MemberJson;
import io.raftqueue.internal.http.monitoring.PrometheusExporter;
import io.raftqueue.internal.http.server.Call;
import io.raftqueue.internal.http.server.InFlightRequests;
import io.raftqueue.internal.http.server.Route;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The routes for operators and their tools: members, liveness, readiness, metrics and snapshots. */
record AdminRoutes(InternalNode node, InFlightRequests inFlight, AccessControl accessControl, QueueReports reports) {
    private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(5);
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

    void addTo(RestRoutes routes) {
        routes.read("/members", Permission.onAllQueues(BROWSE), this::members);
        routes.read("/members/{}", Permission.onAllQueues(BROWSE), this::member);
        routes.on("DELETE", "/members/{}", Permission.onAllQueues(ADMIN), this::remove);
        routes.on("POST", "/members/{}/lead", Permission.onAllQueues(ADMIN), this::lead);
        routes.read(
                "/livez",
                Permission.PUBLIC,
                call -> completed(Response.text(200, "ok\n")),
                Route.Trait.ALWAYS_ADMITTED);
        routes.read("/readyz", Permission.PUBLIC, this::readyz, Route.Trait.ALWAYS_ADMITTED);
        routes.read("/metrics", Permission.onAllQueues(BROWSE), this::metrics, Route.Trait.ALWAYS_ADMITTED);
        routes.on("POST", "/snapshot", Permission.onAllQueues(ADMIN), this::snapshot);
        routes.on("GET", "/backup", Permission.onAllQueues(ADMIN), new BackupRoute(node)::begin);
        routes.read(
                "/openapi.json",
                Permission.PUBLIC,
                call -> completed(Response.of(200, Response.JSON, OpenApiDocument.bytes())));
    }

    private CompletableFuture<Response> members(Call call) {
        NodeStatus status = node.status();
        String body = JsonText.object(json -> {
            json.writeStringField("cluster", status.clusterId());
            json.writeStringField("leader", status.leaderId());
            json.writeNumberField("term", status.term());
            MemberJson.writeAll(json, status, node.voterStatus());
        });
        return completed(Response.json(200, body).with("Cache-Control", "no-store"));
    }

    private CompletableFuture<Response> member(Call call) {
        String id = call.uri().path().get(1);
        NodeStatus status = node.status();
        for (MemberStatus member : status.members()) {
            if (member.id().equals(id)) {
                String body = JsonText.object(json -> MemberJson.write(json, status, member));
                return completed(Response.json(200, body).with("Cache-Control", "no-store"));
            }
        }
        throw Problem.NOT_FOUND.reject("there is no member " + Uri.abbreviate(id));
    }

    private CompletableFuture<Response> remove(Call call) {
        Duration timeout = TimeParameters.timeout(call, "force");
        boolean force = call.uri().flag("force");
        return node.remove(call.uri().path().get(1), force, timeout).thenApply(unused -> Response.empty(204));
    }

    private CompletableFuture<Response> lead(Call call) {
        Duration timeout = TimeParameters.timeout(call);
        return node.lead(call.uri().path().get(1), timeout).thenApply(unused -> Response.empty(204));
    }

    private CompletableFuture<Response> readyz(Call call) {
        NodeStatus status = node.status();
        Response response = readiness(status);
        if (!call.principal().seesDetails()) {
            response = Response.text(response.status(), response.status() == 200 ? "ready\n" : "not ready\n")
                    .with("Cache-Control", "no-store");
        }
        // A new node has no token yet. It joins at this address, using its certificate.
        for (MemberStatus member : status.members()) {
            if (member.self()) {
                response = response.with("Raft-Address", member.raftAddress());
            }
        }
        return completed(response);
    }

    /**
     * Returns one line per check, with the reason if it failed. The status stays 200 if only sends are rejected: a load
     * balancer that removed all nodes would also stop the receives that free up space.
     */
    private static Response readiness(NodeStatus status) {
        var lines = new StringBuilder();
        check(lines, "node", !status.failed(), status.lastError() == null ? "failed" : status.lastError());
        check(
                lines,
                "member",
                status.clusterId() != null && !status.removed(),
                status.removed() ? "was removed" : "belongs to no cluster yet");
        check(lines, "leader", status.leaderId() != null, "none is known");
        for (String reason : status.notReady()) {
            check(lines, "ready", false, reason);
        }
        if (status.ready()) {
            check(lines, "ready", true, "");
        }
        if (!status.sendsRefused().isEmpty()) {
            lines.append("[!] sends are refused, receives go on: ")
                    .append(status.sendsRefused())
                    .append('\n');
        }
        Response response = Response.text(status.ready() && !status.failed() ? 200 : 503, lines)
                .with("Cache-Control", "no-store");
        ErrorCode code = status.notReadyCode();
        return code == null ? response : response.with("Raftqueue-Code", code.text());
    }

    private static void check(StringBuilder lines, String name, boolean passed, String reason) {
        lines.append(passed ? "[+] " : "[-] ")
                .append(name)
                .append(passed ? " ok" : ": " + reason.replace('\n', ' '))
                .append('\n');
    }

    /** Tells the node what the clients of this server hold, for its figures and its MBean. */
    static void reportLoad(InternalNode node, InFlightRequests server) {
        node.load().report(server, server.usage());
    }

    private CompletableFuture<Response> metrics(Call call) {
        reportLoad(node, inFlight);
        var exporter = new PrometheusExporter(node, inFlight.responseCounts(), accessControl.insecureRequests());
        Gzip gzip = Gzip.isAcceptedBy(call) ? new Gzip() : null;
        return reports.stream(call, PROMETHEUS, gzip, node::queues, exporter::pieces)
                .thenApply(response -> response.with("Vary", "Accept-Encoding"));
    }

    private CompletableFuture<Response> snapshot(Call call) {
        call.setTimeout(SNAPSHOT_TIMEOUT);
        return node.snapshot().thenApply(unused -> Response.empty(204));
    }

    private static CompletableFuture<Response> completed(Response response) {
        return CompletableFuture.completedFuture(response);
    }
}
