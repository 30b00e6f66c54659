package io.raftqueue.internal.http.monitoring;

import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.internal.access.ClientRole;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Principal;
import io.raftqueue.internal.http.json.Json;
import io.raftqueue.internal.http.json.MemberJson;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the web UI's overview in one response: health issues, members, and the stats of all queues. */
public record Overview(RaftNode node, StatsHistory history, QueueDiagnostics diagnostics) {
    public Response respond(Uri uri, Principal principal) {
        uri.allowOnly(new TreeSet<>(List.of("queue", "recent")));
        String selectedQueue = uri.parameter("queue");
        NodeStatus status = node.status();
        List<QueueStats> queues = node.queues().stream()
                .filter(queue -> selectedQueue == null || selectedQueue.equals(queue.name()))
                .filter(queue -> principal.may(ClientRole.BROWSE, queue.name()))
                .toList();
        boolean clusterWide = principal.mayEverywhere(ClientRole.BROWSE);
        String everywhere = roles(principal::mayEverywhere);
        var json = new StringBuilder("{\"node\":").append(Json.quote(status.id()));
        json.append(",\"ready\":").append(status.ready());
        json.append(",\"client\":").append(Json.quote(principal.name()));
        json.append(",\"may\":").append(everywhere);
        StatsHistory.Sample now = history.sample(queues);
        json.append(",\"now\":").append(json(clusterWide ? now : now.withoutCommits()));
        if (uri.flag("recent")) {
            List<StatsHistory.Sample> samples = selectedQueue != null && !queues.isEmpty()
                    ? history.samples(selectedQueue)
                    : clusterWide ? history.samples() : List.of();
            json.append(",\"recent\":").append(list(samples.stream().map(Overview::json)));
        }
        var issues = new ArrayList<HealthIssue>();
        if (clusterWide) {
            nodes(json, status);
            issues.addAll(NodeHealth.of(status));
        }
        // Without a leader nothing can be consumed, so do not report that for every queue.
        issues.addAll(QueueHealth.of(
                queues, status.leaderId() == null ? queue -> Duration.ZERO : history::idleTime, diagnostics::of));
        issues.sort(Comparator.comparing(issue -> !issue.critical()));
        json.append(",\"troubles\":").append(list(issues.stream().map(Overview::json)));
        json.append(",\"queues\":")
                .append(list(queues.stream()
                        .map(queue -> json(queue, roles(role -> principal.may(role, queue.name())), everywhere))));
        return Response.json(200, json.append('}')).with("Cache-Control", "no-store");
    }

    private static void nodes(StringBuilder json, NodeStatus status) {
        String release = Overview.class.getPackage().getImplementationVersion();
        json.append(",\"release\":").append(release == null ? "null" : Json.quote(release));
        json.append(",\"cluster\":").append(status.clusterId() == null ? "null" : Json.quote(status.clusterId()));
        json.append(",\"leader\":").append(status.leaderId() == null ? "null" : Json.quote(status.leaderId()));
        json.append(",\"members\":").append(list(status.members().stream().map(MemberJson::of)));
        String full = status.stats().getOrDefault("disks_nearly_full", "");
        json.append(",\"disksNearlyFull\":")
                .append(list(Stream.of(full.split(", "))
                        .filter(name -> !name.isEmpty())
                        .map(Json::quote)));
        json.append(",\"figures\":{")
                .append(status.figures().entrySet().stream()
                        .filter(stat -> Double.isFinite(stat.getValue()))
                        .map(stat -> Json.quote(stat.getKey()) + ":" + stat.getValue())
                        .collect(Collectors.joining(",")))
                .append('}');
    }

    private interface RolePredicate {
        boolean test(ClientRole role);
    }

    private static String roles(RolePredicate may) {
        return list(Arrays.stream(ClientRole.values()).filter(may::test).map(role -> Json.quote(role.word())));
    }

    private static String list(Stream<String> elements) {
        return elements.collect(Collectors.joining(",", "[", "]"));
    }

    private static String json(StatsHistory.Sample sample) {
        return "{\"at\":" + sample.at() + ",\"sent\":" + sample.sent() + ",\"done\":" + sample.done() + ",\"ready\":"
                + sample.waiting() + ",\"commits\":" + sample.commits() + ",\"commitSeconds\":"
                + sample.commitSeconds() + "}";
    }

    private static String json(HealthIssue issue) {
        return "{\"kind\":" + Json.quote(issue.kind()) + ",\"grave\":" + issue.critical() + ",\"what\":"
                + Json.quote(issue.description()) + ",\"cure\":" + Json.quote(issue.remedy()) + ",\"queues\":"
                + list(issue.queues().stream().map(Json::quote))
                + (issue.messageId() == 0 ? "" : ",\"messageId\":\"" + issue.messageId() + "\"") + "}";
    }

    /**
     * @param may the roles for this queue; omitted if they equal the roles for all queues
     */
    private String json(QueueStats queue, String may, String everywhere) {
        String heldBackBy = diagnostics.of(queue).heldBackBy();
        return "{\"name\":" + Json.quote(queue.name()) + ",\"ready\":" + queue.depth() + ",\"leased\":"
                + queue.leased() + ",\"delayed\":" + queue.delayed() + ",\"dead\":" + queue.dead() + ",\"bytes\":"
                + queue.bytes() + ",\"oldestAge\":\"" + queue.oldestAgeMillis() + "ms\",\"sent\":" + queue.sent()
                + ",\"done\":" + (queue.acked() + queue.taken()) + ",\"full\":" + QueueHealth.isFull(queue)
                + ",\"blocked\":" + queue.blocked() + ",\"failed\":" + queue.failed() + ",\"paused\":"
                + queue.settings().paused() + (heldBackBy == null ? "" : ",\"heldBackBy\":" + Json.quote(heldBackBy))
                + (may.equals(everywhere) ? "" : ",\"may\":" + may) + "}";
    }
}
