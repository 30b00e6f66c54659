package io.raftqueue.internal.http.monitoring;

import com.fasterxml.jackson.core.JsonGenerator;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.RedriveStatus;
import io.raftqueue.internal.base.access.ClientRole;
import io.raftqueue.internal.http.Response;
import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.http.auth.Principal;
import io.raftqueue.internal.http.json.JsonText;
import io.raftqueue.internal.http.json.MemberJson;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TopicStats;
import io.raftqueue.internal.model.health.HealthIssue;
import io.raftqueue.internal.model.health.HealthMonitor;
import io.raftqueue.internal.model.health.QueueHealth;
import io.raftqueue.internal.model.health.QueueReport;
import io.raftqueue.internal.model.health.TopicHealth;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.NodeLoad;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Builds the web UI's overview in one response: health issues, members, and the stats of all queues. */
public record Overview(InternalNode node, StatsHistory history, HealthMonitor health) {
    public Response respond(Uri uri, Principal principal) {
        uri.allowOnly(new TreeSet<>(List.of("queue", "recent")));
        return Response.json(200, JsonText.object(json -> write(json, uri, principal)))
                .with("Cache-Control", "no-store");
    }

    private void write(JsonGenerator json, Uri uri, Principal principal) throws IOException {
        String selectedQueue = uri.parameter("queue");
        NodeStatus status = node.status();
        List<QueueStats> queues = (selectedQueue == null
                        ? node.queues().stream()
                        : Stream.ofNullable(node.queueStats(selectedQueue)))
                .filter(queue -> principal.may(ClientRole.BROWSE, queue.name()))
                .toList();
        boolean clusterWide = principal.mayEverywhere(ClientRole.BROWSE);
        List<String> everywhere = roles(principal::mayEverywhere);
        json.writeStringField("node", status.id());
        json.writeBooleanField("ready", status.ready());
        json.writeStringField("client", principal.name());
        JsonText.writeStrings(json, "may", everywhere);
        StatsHistory.Sample now = history.sample(queues);
        json.writeObjectFieldStart("now");
        writeSample(json, clusterWide ? now : now.withoutCommits());
        json.writeEndObject();
        if (uri.flag("recent")) {
            List<StatsHistory.Sample> samples = selectedQueue != null && !queues.isEmpty()
                    ? history.samples(selectedQueue)
                    : clusterWide ? history.samples() : List.of();
            JsonText.writeObjects(json, "recent", samples, Overview::writeSample);
        }
        var issues = new ArrayList<HealthIssue>();
        if (clusterWide) {
            writeNodes(json, status);
            List<QueueStats> all = selectedQueue == null ? queues : node.queues();
            issues.addAll(health.ofNode(status, all));
            if ("".equals(selectedQueue)) { // "queue status --watch" asks each further member only about itself
                issues.addAll(TopicHealth.ofLocalConsumers(node, all));
            }
        }
        QueueReport report = health.ofQueues(status, queues, holder -> principal.may(ClientRole.BROWSE, holder));
        TopicHealth topics = report.topics();
        JsonText.writeObjects(json, "troubles", HealthIssue.worstFirst(issues, report.summary()), Overview::writeIssue);
        JsonText.writeObjects(json, "queues", queues, (out, queue) -> {
            writeQueue(out, queue);
            out.writeBooleanField("full", QueueHealth.isFull(queue) && !topics.isTopic(queue));
            if (topics.isTopic(queue)) {
                writeTopic(out, node.topic(queue.name()), topics.subscribers(queue));
            }
            if (seesDeadLetterQueue(principal, queue)) {
                out.writeStringField("deadLetterQueue", queue.settings().deadLetterQueue());
                out.writeNumberField("deadMoved", report.moved(queue));
            }
            List<String> may = roles(role -> principal.may(role, queue.name()));
            if (!may.equals(everywhere)) {
                JsonText.writeStrings(out, "may", may);
            }
        });
    }

    private static boolean seesDeadLetterQueue(Principal principal, QueueStats queue) {
        String holder = queue.settings().deadLetterQueue();
        return holder != null && principal.may(ClientRole.BROWSE, holder);
    }

    private void writeNodes(JsonGenerator json, NodeStatus status) throws IOException {
        json.writeStringField("release", Overview.class.getPackage().getImplementationVersion());
        json.writeStringField("cluster", status.clusterId());
        json.writeStringField("leader", status.leaderId());
        MemberJson.writeAll(json, status, node.voterStatus());
        String full = status.stats().getOrDefault("disks_nearly_full", "");
        JsonText.writeStrings(
                json,
                "disksNearlyFull",
                Stream.of(full.split(", ")).filter(name -> !name.isEmpty()).toList());
        json.writeObjectFieldStart("figures");
        for (Map.Entry<String, Double> figure : status.figures().entrySet()) {
            if (Double.isFinite(figure.getValue())) {
                json.writeNumberField(figure.getKey(), figure.getValue());
            }
        }
        json.writeEndObject();
    }

    private static List<String> roles(Predicate<ClientRole> may) {
        return Arrays.stream(ClientRole.values())
                .filter(may)
                .map(ClientRole::word)
                .toList();
    }

    private static void writeSample(JsonGenerator json, StatsHistory.Sample sample) throws IOException {
        json.writeNumberField("at", sample.at());
        json.writeNumberField("sent", sample.sent());
        json.writeNumberField("done", sample.done());
        json.writeNumberField("ready", sample.waiting());
        json.writeNumberField("commits", sample.commits());
        json.writeNumberField("commitSeconds", sample.commitSeconds());
    }

    private static void writeIssue(JsonGenerator json, HealthIssue issue) throws IOException {
        json.writeStringField("kind", issue.kind());
        json.writeBooleanField("grave", issue.critical());
        json.writeStringField("what", issue.description());
        json.writeStringField("cure", issue.remedy());
        JsonText.writeStrings(json, "queues", issue.queues());
        if (issue.messageId() != 0) {
            json.writeStringField("messageId", Long.toString(issue.messageId()));
        }
    }

    private void writeQueue(JsonGenerator json, QueueStats queue) throws IOException {
        json.writeStringField("name", queue.name());
        json.writeNumberField("ready", queue.depth());
        json.writeNumberField("leased", queue.leased());
        json.writeNumberField("delayed", queue.delayed());
        json.writeNumberField("dead", queue.dead());
        json.writeNumberField("bytes", queue.bytes());
        json.writeStringField("oldestAge", queue.oldestAgeMillis() + "ms");
        json.writeNumberField("sent", queue.sent());
        json.writeNumberField("done", queue.acked() + queue.taken());
        json.writeNumberField("blocked", queue.blocked());
        json.writeNumberField("failed", queue.failed());
        json.writeBooleanField("paused", queue.settings().paused());
        if (queue.leasesRefused()) {
            json.writeBooleanField("leasesRefused", true);
        }
        if (node.refusesSends(queue.name())) {
            json.writeBooleanField("sendsRefused", true);
        }
        NodeLoad.OfQueue load = node.load().of(queue.name());
        writeIfPositive(json, "heapBytes", load.heapBytes());
        writeIfPositive(json, "diskBytes", load.diskBytes());
        writeIfPositive(json, "waitingConsumers", load.waitingConsumers());
        if (load.diskRefused()) {
            json.writeBooleanField("diskRefused", true);
        }
        JsonText.writeIfPresent(json, "heldBackBy", health.heldBackBy(queue));
        if (health.usesTenants(queue)) {
            json.writeBooleanField("usesTenants", true);
        }
        writeRedrives(json, node.runningRedrives(queue.name()));
    }

    /** Keeps the response small for thousands of idle queues. */
    private static void writeIfPositive(JsonGenerator json, String name, long value) throws IOException {
        if (value > 0) {
            json.writeNumberField(name, value);
        }
    }

    /** Leaves out the filters, which may be long. */
    private static void writeTopic(JsonGenerator json, TopicStats topic, List<SubscriberReport> subscribers)
            throws IOException {
        json.writeObjectFieldStart("topic");
        json.writeNumberField("published", topic.published());
        json.writeNumberField("unmatched", topic.unmatched());
        JsonText.writeStrings(json, "subscribers", names(subscribers, subscriber -> true));
        JsonText.writeStrings(json, "blocking", names(subscribers, SubscriberReport::blocks));
        JsonText.writeStrings(json, "dropping", names(subscribers, SubscriberReport::drops));
        json.writeEndObject();
    }

    private static List<String> names(List<SubscriberReport> subscribers, Predicate<SubscriberReport> selected) {
        return subscribers.stream()
                .filter(selected)
                .map(each -> each.stats().queue())
                .toList();
    }

    private static void writeRedrives(JsonGenerator json, List<RedriveStatus> running) throws IOException {
        if (running.isEmpty()) {
            return;
        }
        json.writeObjectFieldStart("redriving");
        json.writeNumberField(
                "total", running.stream().mapToLong(RedriveStatus::total).sum());
        json.writeNumberField(
                "examined", running.stream().mapToLong(RedriveStatus::examined).sum());
        for (RedriveStatus redrive : running) {
            if (redrive.reason() != null) {
                json.writeStringField("reason", redrive.reason());
                break;
            }
        }
        json.writeEndObject();
    }
}
