package io.raftqueue.internal.spi;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.command.SubscriberStats;
import io.raftqueue.internal.command.TopicStats;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;

/**
 * One {@link TopicMetric} of one topic or subscription, for a metrics registry.
 *
 * @param labels names and values in turn
 * @param value reads local state, and returns NaN while there is no such topic or subscription
 */
public record TopicSeries(TopicMetric<?> metric, List<String> labels, DoubleSupplier value) {
    /** Returns the series that a queue has now; none unless it is a topic. */
    public static List<TopicSeries> of(RaftNode node, String topic) {
        NodeInternals internals = NodeInternals.of(node);
        List<SubscriberStats> subscribers = internals.topic(topic).subscribers();
        if (subscribers.isEmpty()) {
            return List.of();
        }
        List<TopicSeries> all = new ArrayList<>();
        for (TopicMetric<TopicStats> metric : TopicMetric.OF_TOPIC) {
            all.add(new TopicSeries(metric, List.of("topic", topic), () -> {
                TopicStats now = internals.topic(topic);
                return now.subscribers().isEmpty() ? Double.NaN : metric.value().applyAsDouble(now);
            }));
        }
        for (SubscriberStats subscriber : subscribers) {
            String queue = subscriber.queue();
            List<String> labels = List.of("topic", topic, "subscriber", queue);
            TopicMetric.OF_SUBSCRIPTION.forEach(metric -> all.add(new TopicSeries(
                    metric,
                    labels,
                    () -> internals.subscribers(topic).stream()
                            .filter(report -> report.stats().queue().equals(queue))
                            .mapToDouble(metric.value())
                            .findFirst()
                            .orElse(Double.NaN))));
        }
        return all;
    }

    /** Returns what tells it from all other series. */
    public String id() {
        return metric.name() + labels;
    }
}
