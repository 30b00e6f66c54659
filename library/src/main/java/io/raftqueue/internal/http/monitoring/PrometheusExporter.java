package io.raftqueue.internal.http.monitoring;

import io.raftqueue.Histogram;
import io.raftqueue.Metric;
import io.raftqueue.NodeStatus;
import io.raftqueue.QueueStats;
import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.TopicStats;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.internal.model.spi.OptionalMetric;
import io.raftqueue.internal.model.spi.ProblemCounts;
import io.raftqueue.internal.model.spi.QueueMetric;
import io.raftqueue.internal.model.spi.VoterFigures;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Renders the stats of a node in the Prometheus text format, in pieces, because each queue takes over 1 KB. */
public final class PrometheusExporter {
    private final InternalNode node;
    private final NodeStatus status;
    private final Map<Integer, Long> responses;
    private final Map<String, Long> insecureRequests;
    private final StringBuilder text = new StringBuilder(4096);

    /**
     * Creates an exporter for one scrape.
     *
     * @param responses the number of responses of this server, by status
     * @param insecureRequests see {@code AccessControl.insecureRequests()}
     */
    public PrometheusExporter(InternalNode node, Map<Integer, Long> responses, Map<String, Long> insecureRequests) {
        this.node = node;
        this.status = node.status();
        this.responses = responses;
        this.insecureRequests = insecureRequests;
    }

    /** Returns the text for the node and these queues. Each piece is rendered when it is requested. */
    public List<Supplier<String>> pieces(List<List<QueueStats>> queueBatches) {
        List<Supplier<String>> pieces = new ArrayList<>();
        pieces.add(piece(this::nodeMetrics));
        for (QueueMetric metric : queueBatches.isEmpty() ? List.<QueueMetric>of() : QueueMetric.ALL) {
            pieces.add(
                    piece(() -> header(metric.name(), metric.counter() ? "counter" : "gauge", metric.description())));
            queueBatches.forEach(queues -> pieces.add(piece(() -> queueMetric(metric, queues))));
        }
        List<String> topics = queueBatches.stream()
                .flatMap(List::stream)
                .map(QueueStats::name)
                .filter(node::isTopic)
                .toList();
        for (OptionalMetric<TopicStats> metric : OptionalMetric.OF_TOPIC) {
            addPieces(pieces, metric, topics, topic -> topicSample(metric, topic, "", node.topic(topic)));
        }
        for (OptionalMetric<SubscriberReport> metric : OptionalMetric.OF_SUBSCRIPTION) {
            addPieces(
                    pieces,
                    metric,
                    topics,
                    topic -> node.subscribers(topic)
                            .forEach(each -> topicSample(
                                    metric,
                                    topic,
                                    ",subscriber=\"" + each.stats().queue() + '"',
                                    each)));
        }
        List<String> keeping = queueBatches.stream()
                .flatMap(List::stream)
                .map(QueueStats::name)
                .filter(queue -> node.outcomeStats(queue) != null)
                .toList();
        for (OptionalMetric<OutcomeStats> metric : OptionalMetric.OF_OUTCOMES) {
            addPieces(pieces, metric, keeping, queue -> {
                OutcomeStats stats = node.outcomeStats(queue);
                if (stats != null) {
                    line(
                            metric.name() + labelled("queue", queue),
                            number(metric.value().applyAsDouble(stats)));
                }
            });
        }
        pieces.add(piece(this::serverMetrics));
        return pieces;
    }

    private void addPieces(
            List<Supplier<String>> pieces, OptionalMetric<?> metric, List<String> queues, Consumer<String> writer) {
        if (!queues.isEmpty()) {
            pieces.add(
                    piece(() -> header(metric.name(), metric.counter() ? "counter" : "gauge", metric.description())));
            queues.forEach(queue -> pieces.add(piece(() -> writer.accept(queue))));
        }
    }

    private <S> void topicSample(OptionalMetric<S> metric, String topic, String moreLabels, S source) {
        line(
                metric.name() + "{topic=\"" + topic + '"' + moreLabels + "}",
                number(metric.value().applyAsDouble(source)));
    }

    private Supplier<String> piece(Runnable writer) {
        return () -> {
            text.setLength(0);
            writer.run();
            return text.toString();
        };
    }

    private void queueMetric(QueueMetric metric, List<QueueStats> queues) {
        for (QueueStats queue : queues) {
            double value = metric.reader().read(queue, node);
            if (!Double.isNaN(value)) { // a queue name needs no escaping
                text.append(metric.name()).append("{queue=\"").append(queue.name());
                line("\"}", number(value));
            }
        }
    }

    private void nodeMetrics() {
        header("raftqueue_node_info", "gauge", "Always 1: the labels identify this node, its role and its leader");
        line(
                "raftqueue_node_info{id=\"" + label(status.id()) + "\",cluster=\"" + label(status.clusterId())
                        + "\",role=\"" + status.role().title() + "\",leader=\"" + label(status.leaderId()) + "\"}",
                "1");
        metrics();
        ProblemCounts problems = node.countProblems();
        if (problems != null) {
            ProblemCounts.GAUGES.forEach(
                    each -> gauge(each.name(), each.description(), each.value().applyAsInt(problems)));
        }
    }

    private void serverMetrics() {
        new TreeMap<>(status.latencies()).forEach(this::histogram);
        responseCounts();
        if (!insecureRequests.isEmpty()) {
            header(
                    "raftqueue_http_unprepared_total",
                    "counter",
                    "Requests without TLS (plain) or without a sufficient token (tokenless): once neither"
                            + " grows, both can be enforced");
            insecureRequests.forEach(
                    (reason, count) -> sample("raftqueue_http_unprepared_total", "why", reason, count));
        }
        process();
    }

    private void histogram(String operation, Histogram durations) {
        String name = "raftqueue_" + operation + "_seconds";
        header(
                name,
                "histogram",
                "Duration of each " + operation + " in seconds, since this node started: slow disks increase it"
                        + (operation.equals("commit") ? ", and so does a slow network" : ""));
        durations
                .atMost()
                .forEach((bound, count) -> line(name + "_bucket{le=\"" + number(bound) + "\"}", Long.toString(count)));
        line(name + "_bucket{le=\"+Inf\"}", Long.toString(durations.count()));
        line(name + "_sum", number(durations.seconds()));
        line(name + "_count", Long.toString(durations.count()));
    }

    private void metrics() {
        String last = "";
        for (Metric metric : Metric.of(status, List.of())) {
            if (!metric.name().equals(last)) {
                last = metric.name();
                header(last, metric.counter() ? "counter" : "gauge", metric.description());
            }
            double value = metric.value();
            if (!Double.isNaN(value)) {
                String[] label = metric.labels();
                line(last + (label.length == 0 ? "" : labelled(label[0], label[1])), number(value));
            }
        }
        header(VoterFigures.CHANGE_METRIC, "gauge", VoterFigures.CHANGE_HELP);
        VoterFigures.changeTimes(node.voterStatus())
                .forEach((change, time) -> line(VoterFigures.CHANGE_METRIC + labelled("change", change), number(time)));
    }

    private void responseCounts() {
        header(
                "raftqueue_http_responses_total",
                "counter",
                "Responses of this HTTP server by status: for 400 and above, the response body gives the " + "cause");
        responses.forEach((code, count) -> sample("raftqueue_http_responses_total", "code", code.toString(), count));
    }

    /** Writes the process metrics, named as in the Prometheus client libraries. */
    private void process() {
        String version = PrometheusExporter.class.getPackage().getImplementationVersion();
        header(
                "raftqueue_build_info",
                "gauge",
                "Always 1, with the release as a label: all members should run the same one");
        sample("raftqueue_build_info", "version", version, 1);
        gauge(
                "process_start_time_seconds",
                "Start time of the process in seconds since the epoch: if it changes often, check the " + "node's log",
                ManagementFactory.getRuntimeMXBean().getStartTime() / 1000);
        Runtime jvm = Runtime.getRuntime();
        gauge(
                "jvm_heap_used_bytes",
                "Heap in use in bytes, including garbage: if it stays near jvm_heap_max_bytes, increase " + "the heap",
                jvm.totalMemory() - jvm.freeMemory());
        gauge("jvm_heap_max_bytes", "Maximum heap size in bytes: set it with -Xmx", jvm.maxMemory());
    }

    private void sample(String name, String label, @Nullable String labelled, long value) {
        line(name + labelled(label, labelled), Long.toString(value));
    }

    private static String labelled(String label, @Nullable String value) {
        return "{" + label + "=\"" + label(value) + "\"}";
    }

    private void gauge(String name, String help, long value) {
        header(name, "gauge", help);
        line(name, Long.toString(value));
    }

    private void line(String series, String value) {
        text.append(series).append(' ').append(value).append('\n');
    }

    private void header(String name, String type, String help) {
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
