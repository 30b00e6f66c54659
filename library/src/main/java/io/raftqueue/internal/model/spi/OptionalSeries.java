package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.ArrayList;
import java.util.List;
import java.util.function.DoubleSupplier;

/**
 * One {@link OptionalMetric} of one queue or subscription, for a metrics registry.
 *
 * @param labels names and values in turn
 * @param value reads local state, and returns NaN while the queue does not have this series
 */
public record OptionalSeries(OptionalMetric<?> metric, List<String> labels, DoubleSupplier value) {
    /** Returns the series that a queue has now. */
    public static List<OptionalSeries> of(InternalNode node, String queue) {
        List<OptionalSeries> all = new ArrayList<>(ofTopic(node, queue));
        if (node.outcomeStats(queue) != null) {
            OptionalMetric.OF_OUTCOMES.forEach(metric ->
                    all.add(new OptionalSeries(metric, List.of("queue", queue), () -> {
                        OutcomeStats now = node.outcomeStats(queue);
                        return now == null ? Double.NaN : metric.value().applyAsDouble(now);
                    })));
        }
        return all;
    }

    private static List<OptionalSeries> ofTopic(InternalNode node, String topic) {
        List<SubscriberStats> subscribers = node.topic(topic).subscribers();
        if (subscribers.isEmpty()) {
            return List.of();
        }
        List<OptionalSeries> all = new ArrayList<>();
        for (OptionalMetric<TopicStats> metric : OptionalMetric.OF_TOPIC) {
            all.add(new OptionalSeries(metric, List.of("topic", topic), () -> {
                TopicStats now = node.topic(topic);
                return now.subscribers().isEmpty() ? Double.NaN : metric.value().applyAsDouble(now);
            }));
        }
        for (SubscriberStats subscriber : subscribers) {
            String queue = subscriber.queue();
            List<String> labels = List.of("topic", topic, "subscriber", queue);
            OptionalMetric.OF_SUBSCRIPTION.forEach(metric -> all.add(new OptionalSeries(
                    metric,
                    labels,
                    () -> node.subscribers(topic).stream()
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
