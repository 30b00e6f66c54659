package io.raftqueue.server;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.raftqueue.NodeFigure;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.server.client.ClusterClient;
import io.raftqueue.server.client.MemberTexts;
import io.raftqueue.server.client.terminal.CommandFailure;
import io.raftqueue.server.client.terminal.Output;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Polls a cluster and shows its problems, nodes and queues. Redraws the screen on a terminal, and prints one JSON line
 * per poll to a pipe.
 */
final class StatusWatch {
    private static final int MAX_QUEUES = 20;
    private static final String HOME = "\u001b[H";
    private static final String END_OF_LINE = "\u001b[K";
    private static final String REST_OF_SCREEN = "\u001b[J";

    private final ClusterClient client;
    private final Output out;
    private final Duration interval;
    /** The sent, received and failed totals of each queue at the last poll. */
    private Map<String, long[]> previousCounts = new HashMap<>();

    private long lastPollNanos;

    StatusWatch(ClusterClient client, Output out, Duration interval) {
        this.client = client;
        this.out = out;
        this.interval = interval;
    }

    /** Runs until the process exits or stdout is closed. */
    int run() throws InterruptedException {
        ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("watch"));
        for (boolean first = true; ; first = false) {
            ObjectNode report;
            try {
                report = report(ClusterView.fetch(client, threads));
            } catch (CommandFailure failure) {
                if (first) {
                    throw failure; // the address is probably wrong
                }
                report = JsonNodeFactory.instance.objectNode().put("time", now());
                report.putArray("wrong").add(CommandFailure.oneLine(failure));
            }
            if (out.isJson()) {
                out.json(report);
            } else {
                String screen = String.join(END_OF_LINE + "\n", lines(report));
                out.line(HOME + screen + END_OF_LINE + REST_OF_SCREEN);
            }
            TimeUnit.MILLISECONDS.sleep(interval.toMillis());
        }
    }

    private static String now() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Converts a view into the JSON that is printed to a pipe. */
    ObjectNode report(ClusterView view) {
        long at = System.nanoTime();
        double seconds = previousCounts.isEmpty() ? 0 : (at - lastPollNanos) / 1e9;
        lastPollNanos = at;
        var counts = new HashMap<String, long[]>();
        var queues = JsonNodeFactory.instance.arrayNode();
        ClusterView.Node source = view.nodes().get(view.stats().path("id").asText());
        Set<String> culprits = culprits(view);
        for (JsonNode queue : view.queues()) {
            String name = queue.path("name").asText();
            long[] count = {
                queue.path("sent").asLong(),
                queue.path("taken").asLong() + queue.path("acked").asLong(),
                source == null ? -1 : source.queueMetric("failed_total", name)
            };
            counts.put(name, count);
            long[] last = previousCounts.get(name);
            ObjectNode row = queues.addObject().put("name", name);
            row.put("ready", queue.path("depth").asLong());
            for (String field : List.of("leased", "delayed", "dead")) {
                row.put(field, queue.path(field).asLong());
            }
            row.put("oldestAge", queue.path("oldestAge").asText());
            row.put("sentPerSecond", rate(last, count, 0, seconds));
            row.put("receivedPerSecond", rate(last, count, 1, seconds));
            row.put("blocked", source == null ? 0 : source.queueMetric("blocked", name));
            row.put(
                    "failedPerSecond",
                    source == null || last == null || last[2] < 0 ? 0 : rate(last, count, 2, seconds));
            if (source != null && source.metric(NodeFigure.STATE_HEAP_BYTES.key()) >= 0) {
                UsageReport.FIELDS.forEach(field -> row.put(field, source.queueMetric(field, name)));
            }
            if (culprits.contains(name)) {
                row.put("causesShortage", true);
            }
        }
        previousCounts = counts;
        ObjectNode report = JsonNodeFactory.instance.objectNode().put("time", now());
        report.put("cluster", view.stats().path("cluster").asText());
        report.put("leader", view.stats().path("leader").asText());
        var problems = report.putArray("wrong");
        ClusterProblems.of(view).forEach(problems::add);
        var members = report.putArray("members");
        for (JsonNode member : view.members()) {
            members.add(member(member, view.nodes().get(member.path("id").asText())));
        }
        report.set("queues", queues);
        return report;
    }

    private static Set<String> culprits(ClusterView view) {
        var names = new HashSet<String>();
        for (ClusterView.Node node : view.nodes().values()) {
            for (JsonNode problem : node.problems()) {
                if (UsageReport.isShortage(problem)) {
                    problem.path("queues").forEach(queue -> names.add(queue.asText()));
                }
            }
        }
        return names;
    }

    private static long rate(long @Nullable [] last, long[] count, int index, double seconds) {
        return last == null || seconds <= 0 ? 0 : Math.round((count[index] - last[index]) / seconds);
    }

    private static ObjectNode member(JsonNode member, ClusterView.@Nullable Node node) {
        ObjectNode row = JsonNodeFactory.instance
                .objectNode()
                .put("id", member.path("id").asText())
                .put("role", MemberTexts.role(member))
                .put("lag", member.path("lag").isNumber() ? member.path("lag").asLong() : null);
        if (node != null) {
            row.put("ready", node.notReady() == null)
                    .put("release", node.release())
                    .put("diskFreeBytes", (long) node.metric("disk_free_bytes"))
                    .put("logBytes", (long) node.metric("log_bytes"));
            double connections = node.metric(NodeFigure.HTTP_CONNECTIONS.key());
            if (connections >= 0) {
                row.put("connections", (long) connections);
            }
        }
        return row;
    }

    /** Formats the JSON of a poll for a terminal. */
    static List<String> lines(JsonNode report) {
        var lines = new ArrayList<String>();
        lines.add("cluster " + Output.orDash(report.path("cluster").asText("")) + ", leader "
                + Output.orDash(report.path("leader").asText("")) + ", "
                + report.path("time").asText());
        lines.add("");
        report.path("wrong").forEach(text -> lines.add("! " + text.asText()));
        if (report.path("wrong").isEmpty()) {
            lines.add("no problems found");
        }
        if (report.path("members").isEmpty()) {
            return lines;
        }
        lines.add("");
        var members = new ArrayList<List<String>>();
        report.path("members").forEach(member -> members.add(row(member)));
        members.sort(Comparator.comparing(row -> row.get(0)));
        members.add(0, List.of("NODE", "ROLE", "RELEASE", "LAG", "DISK FREE", "LOG", "CONNECTIONS"));
        lines.addAll(Output.table(members));
        lines.add("");
        lines.addAll(queues(report.path("queues")));
        return lines;
    }

    private static List<String> row(JsonNode member) {
        return List.of(
                member.path("id").asText(),
                member.path("role").asText(),
                Output.orDash(member.path("release").asText("")),
                Output.orDash(member.path("lag").asText("")),
                bytes(member.path("diskFreeBytes").asDouble(-1)),
                bytes(member.path("logBytes").asDouble(-1)),
                member.path("connections").asText("-"));
    }

    /** Formats the queues: first those that a shortage names, and then those with the oldest messages. */
    private static List<String> queues(JsonNode queues) {
        var sorted = new ArrayList<JsonNode>();
        queues.forEach(sorted::add);
        sorted.sort(Comparator.comparing((JsonNode queue) -> queue.has("causesShortage"))
                .thenComparingLong(StatusWatch::age)
                .reversed());
        var rows = new ArrayList<List<String>>();
        rows.add(List.of(
                "QUEUE", "READY", "LEASED", "DELAYED", "DEAD", "OLDEST", "IN/S", "OUT/S", "BLOCKED", "FAILED/S"));
        for (JsonNode queue : sorted.subList(0, Math.min(MAX_QUEUES, sorted.size()))) {
            rows.add(List.of(
                    queue.path("name").asText(),
                    queue.path("ready").asText(),
                    queue.path("leased").asText(),
                    queue.path("delayed").asText(),
                    queue.path("dead").asText(),
                    age(queue) == 0 ? "-" : TimeText.rounded(age(queue)),
                    queue.path("sentPerSecond").asText(),
                    queue.path("receivedPerSecond").asText(),
                    queue.path("blocked").asText(),
                    queue.path("failedPerSecond").asText()));
        }
        if (sorted.stream()
                .allMatch(queue -> queue.path("blocked").asLong()
                                + queue.path("failedPerSecond").asLong()
                        == 0)) {
            rows.replaceAll(row -> row.subList(0, row.size() - 2)); // keeps a healthy cluster's table narrow
        }
        if (queues.path(0).has("heapBytes")) {
            for (int i = 0; i < rows.size(); i++) {
                var row = new ArrayList<>(rows.get(i));
                row.addAll(i == 0 ? UsageReport.HEADINGS : UsageReport.cells(sorted.get(i - 1)));
                rows.set(i, row);
            }
        }
        List<String> lines = new ArrayList<>(Output.table(rows));
        if (sorted.size() > MAX_QUEUES) {
            lines.add("and " + (sorted.size() - MAX_QUEUES) + " more");
        }
        return lines;
    }

    /** Returns the age of the queue's oldest message, in milliseconds. */
    private static long age(JsonNode queue) {
        String age = queue.path("oldestAge").asText("0ms");
        return Long.parseLong(age.substring(0, age.length() - 2));
    }

    /** Formats a size, such as {@code 1.5 GiB}, or a dash if it is unknown. */
    private static String bytes(double count) {
        if (count < 0) {
            return "-";
        }
        double gibibytes = count / (1 << 30);
        return gibibytes >= 1
                ? String.format(Locale.ROOT, "%.1f GiB", gibibytes)
                : String.format(Locale.ROOT, "%.0f MiB", count / (1 << 20));
    }
}
