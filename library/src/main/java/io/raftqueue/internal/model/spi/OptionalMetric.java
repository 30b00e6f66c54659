package io.raftqueue.internal.model.spi;

import io.raftqueue.internal.model.command.OutcomeStats;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.SubscriberStats;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** The definition of a metric that only some queues have: topics, their subscriptions, or those that keep outcomes. */
public record OptionalMetric<S>(String name, String description, ToDoubleFunction<S> value) {
    /** These have the label {@code topic}. */
    public static final List<OptionalMetric<TopicStats>> OF_TOPIC = List.of(
            new OptionalMetric<>(
                    "raftqueue_topic_published_total",
                    "Messages that the topic accepted: its rate is the publish throughput",
                    TopicStats::published),
            new OptionalMetric<>(
                    "raftqueue_topic_unmatched_total",
                    "Published messages that matched no subscriber's filter: nobody gets them",
                    TopicStats::unmatched));

    /** These have the labels {@code topic} and {@code subscriber}. */
    public static final List<OptionalMetric<SubscriberReport>> OF_SUBSCRIPTION = List.of(
            counter(
                    "forwarded",
                    "Messages that the subscriber got: its queue has the backlog",
                    SubscriberStats::forwarded),
            counter(
                    "dropped",
                    "Messages that the subscriber missed because it was full: add consumers, or raise its limits",
                    SubscriberStats::dropped),
            counter(
                    "refused",
                    "Messages that the subscriber's settings refused: their sends failed, and no subscriber got them",
                    SubscriberStats::refused),
            new OptionalMetric<>(
                    "raftqueue_subscription_blocking",
                    "1 if the subscriber refuses sends to the topic: it is full, or has used up its share of the heap",
                    report -> report.blocks() ? 1 : 0));

    /** These have the label {@code queue}. */
    public static final List<OptionalMetric<OutcomeStats>> OF_OUTCOMES = List.of(
            new OptionalMetric<>(
                    "raftqueue_outcomes_kept",
                    "Finished messages whose outcomes the queue remembers: keepOutcomes says for how long",
                    OutcomeStats::kept),
            new OptionalMetric<>(
                    "raftqueue_outcomes_bytes",
                    "Approximate bytes of the kept results and errors: every node stores them on its disk",
                    OutcomeStats::bytes),
            new OptionalMetric<>(
                    "raftqueue_outcomes_forgotten_total",
                    "Outcomes forgotten early, which read as unknown: shorten keepOutcomes, or give all nodes more heap or disk space",
                    OutcomeStats::forgotten));

    private static OptionalMetric<SubscriberReport> counter(
            String name, String description, ToDoubleFunction<SubscriberStats> value) {
        return new OptionalMetric<>(
                "raftqueue_subscription_" + name + "_total",
                description,
                report -> value.applyAsDouble(report.stats()));
    }

    public boolean counter() {
        return name.endsWith("_total");
    }
}
