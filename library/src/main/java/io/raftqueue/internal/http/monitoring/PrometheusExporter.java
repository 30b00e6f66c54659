package io.raftqueue.internal.http.monitoring;

import io.raftqueue.Histogram;
import io.raftqueue.Metric;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The figures of a node in the text format of Prometheus. */
public final class PrometheusExporter {
    private final NodeStatus status;
    private final List<QueueStats> queues;
    private final Map<Integer, Long> answers;
    private final Map<String, Long> unprepared;
    private final StringBuilder text = new StringBuilder(4096);

    /**
     * The figures of a node.
     *
     * @param answers number of answers of this server by status
     * @param unprepared see {@link AccessControl#unprepared}
     */
    public PrometheusExporter(
            NodeStatus status, List<QueueStats> queues, Map<Integer, Long> answers, Map<String, Long> unprepared) {
        this.status = status;
        this.queues = queues;
        this.answers = answers;
        this.unprepared = unprepared;
    }

    public String text() {
        head("raftqueue_node_info", "gauge", "Always 1: the labels say which node this is, and what it sees");
        line(
                "raftqueue_node_info{id=\"" + label(status.id()) + "\",cluster=\"" + label(status.clusterId())
                        + "\",role=\"" + status.role().title() + "\",leader=\"" + label(status.leaderId()) + "\"}",
                "1");
        metrics();
        new TreeMap<>(status.latencies()).forEach(this::histogram);
        answers();
        if (!unprepared.isEmpty()) {
            head(
                    "raftqueue_http_unprepared_total",
                    "counter",
                    "Requests without TLS (plain) or without a sufficient token (tokenless): once neither grows, both can"
                            + " be required");
            unprepared.forEach((why, count) -> sample("raftqueue_http_unprepared_total", "why", why, count));
        }
        process();
        return text.toString();
    }

    private void histogram(String of, Histogram durations) {
        String name = "raftqueue_" + of + "_seconds";
        head(
                name,
                "histogram",
                "Seconds that each " + of + " took since this node was started: slow disks raise them"
                        + (of.equals("commit") ? ", and so does a slow network" : ""));
        durations
                .atMost()
                .forEach((bound, count) -> line(name + "_bucket{le=\"" + number(bound) + "\"}", Long.toString(count)));
        line(name + "_bucket{le=\"+Inf\"}", Long.toString(durations.count()));
        line(name + "_sum", number(durations.seconds()));
        line(name + "_count", Long.toString(durations.count()));
    }

    private void metrics() {
        String last = "";
        for (Metric metric : Metric.of(status, queues)) {
            if (!metric.name().equals(last)) {
                last = metric.name();
                head(last, metric.counter() ? "counter" : "gauge", metric.description());
            }
            double value = metric.value();
            if (!Double.isNaN(value)) {
                String[] label = metric.labels();
                line(last + (label.length == 0 ? "" : labelled(label[0], label[1])), number(value));
            }
        }
    }

    private void answers() {
        head(
                "raftqueue_http_responses_total",
                "counter",
                "Answers of this HTTP server by their status: the bodies of those from 400 on say what was wrong");
        answers.forEach((code, count) -> sample("raftqueue_http_responses_total", "code", code.toString(), count));
    }

    /** With the names that the client libraries of Prometheus use. */
    private void process() {
        String version = PrometheusExporter.class.getPackage().getImplementationVersion();
        head(
                "raftqueue_build_info",
                "gauge",
                "Always 1, with the release as a label: all members should run the same one");
        sample("raftqueue_build_info", "version", version, 1);
        gauge(
                "process_start_time_seconds",
                "When this process started, in seconds since 1970: if it changes often, see the log of the node",
                ManagementFactory.getRuntimeMXBean().getStartTime() / 1000);
        Runtime jvm = Runtime.getRuntime();
        gauge(
                "jvm_heap_used_bytes",
                "Bytes of the heap in use, garbage included: if it stays near jvm_heap_max_bytes, raise that",
                jvm.totalMemory() - jvm.freeMemory());
        gauge("jvm_heap_max_bytes", "Bytes that the heap may take: set them with -Xmx", jvm.maxMemory());
    }

    private void sample(String name, String label, @Nullable String labelled, long value) {
        line(name + labelled(label, labelled), Long.toString(value));
    }

    private static String labelled(String label, @Nullable String value) {
        return "{" + label + "=\"" + label(value) + "\"}";
    }

    private void gauge(String name, String help, long value) {
        head(name, "gauge", help);
        line(name, Long.toString(value));
    }

    private void line(String series, String value) {
        text.append(series).append(' ').append(value).append('\n');
    }

    private void head(String name, String type, String help) {
        text.append("# HELP ").append(name).append(' ').append(help.replace("\n", " "));
        text.append("\n# TYPE ").append(name).append(' ').append(type).append('\n');
    }

    private static String number(double value) {
        if (value == Math.rint(value) && Math.abs(value) < 1e15) {
            return Long.toString((long) value);
        }
        return Double.isFinite(value) ? BigDecimal.valueOf(value).toPlainString() : Double.toString(value);
    }

    private static String label(@Nullable String value) {
        return value == null
                ? ""
                : value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
