package io.raftqueue.internal.model.health;

import io.raftqueue.QueueStats;
import io.raftqueue.internal.base.text.UsagePart;
import io.raftqueue.internal.model.command.QueueUsage;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.settings.Effects;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.model.spi.InternalNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** The topics among some queues, and the health issues of their subscribers. */
public final class TopicHealth {
    static final TopicHealth NONE = new TopicHealth();

    private static final int MAX_ISSUES = 5;

    private final Map<String, List<SubscriberReport>> byTopic = new LinkedHashMap<>();
    private final Set<String> fullSubscribers = new HashSet<>();

    /** Of the topics that are paused, or for whose messages a consumer waits on this node. */
    private final Map<String, List<HealthIssue>> withoutEffect = new LinkedHashMap<>();

    private TopicHealth() {}

    static TopicHealth of(InternalNode node, List<QueueStats> queues) {
        var topics = new TopicHealth();
        for (QueueStats queue : queues) {
            List<SubscriberReport> subscribers = node.subscribers(queue.name());
            if (!subscribers.isEmpty()) {
                topics.byTopic.put(queue.name(), subscribers);
                topics.checkEffects(node, queue);
                subscribers.stream()
                        .filter(SubscriberReport::full)
                        .forEach(full -> topics.fullSubscribers.add(full.stats().queue()));
            }
        }
        return topics;
    }

    /** Returns the part that concerns one of the queues. */
    TopicHealth only(QueueStats queue) {
        var part = new TopicHealth();
        if (isTopic(queue)) {
            part.byTopic.put(queue.name(), subscribers(queue));
            part.withoutEffect.put(queue.name(), withoutEffect.getOrDefault(queue.name(), List.of()));
        } else if (coversFull(queue)) {
            part.fullSubscribers.add(queue.name());
        }
        return part;
    }

    /** Returns none unless the queue is a topic. */
    public List<SubscriberReport> subscribers(QueueStats queue) {
        return byTopic.getOrDefault(queue.name(), List.of());
    }

    public boolean isTopic(QueueStats queue) {
        return byTopic.containsKey(queue.name());
    }

    /** Whether it would mislead to report the queue as full: a topic never is, and a subscriber has an issue of its own. */
    boolean coversFull(QueueStats queue) {
        return isTopic(queue) || fullSubscribers.contains(queue.name());
    }

    /** Returns an issue for each of the first subscribers that block, then for those that drop, and for consumed or paused topics. */
    List<HealthIssue> issues(Function<String, QueueUsage> usage) {
        var found = new ArrayList<HealthIssue>();
        byTopic.forEach((topic, subscribers) -> subscribers.stream()
                .filter(subscriber -> subscriber.blocks() || subscriber.drops())
                .forEach(subscriber -> found.add(issue(topic, subscriber, usage))));
        found.sort(Comparator.comparing(issue -> !issue.critical()));
        if (found.size() > MAX_ISSUES) {
            int more = found.size() - MAX_ISSUES;
            found.subList(MAX_ISSUES, found.size()).clear();
            found.add(HealthIssue.ofNode(
                    "more-subscribers",
                    false,
                    "Further subscribers block or drop: " + more,
                    "The list of queues marks their topics."));
        }
        withoutEffect.values().stream().flatMap(List::stream).limit(MAX_ISSUES).forEach(found::add);
        return found;
    }

    private void checkEffects(InternalNode node, QueueStats queue) {
        String topic = queue.name();
        List<HealthIssue> issues = withoutEffect.computeIfAbsent(topic, unused -> new ArrayList<>());
        if (node.hasWaitingConsumers(topic)) {
            issues.add(consumerIssue(node, topic));
        }
        if (queue.settings().paused()) {
            issues.add(warning(
                    "paused",
                    topic,
                    topic + " is paused only for the messages that it still holds",
                    Effects.ofTopicSettings(topic, "paused", node.subscriberNames(topic))));
        }
    }

    /** Returns only the issues that no other member knows: those of the consumers that wait on this node. */
    public static List<HealthIssue> ofLocalConsumers(InternalNode node, List<QueueStats> queues) {
        return queues.stream()
                .map(QueueStats::name)
                .filter(queue -> node.isTopic(queue) && node.hasWaitingConsumers(queue))
                .limit(MAX_ISSUES)
                .map(topic -> consumerIssue(node, topic))
                .toList();
    }

    private static HealthIssue consumerIssue(InternalNode node, String topic) {
        return warning(
                "topic-consumed",
                topic,
                "A consumer waits on topic " + topic,
                Effects.ofReceiving(topic, node.subscriberNames(topic)));
    }

    private static HealthIssue warning(String kind, String topic, String description, String warning) {
        return new HealthIssue(kind, false, description, "Queue " + warning + ".", List.of(topic), 0);
    }

    private static HealthIssue issue(String topic, SubscriberReport subscriber, Function<String, QueueUsage> usage) {
        String queue = subscriber.stats().queue();
        String remedy = "Consume or purge its messages, or raise its limits (\"queue set " + queue + "\").";
        String description = "Subscriber " + queue + " is full, and ";
        if (subscriber.heapFull()) {
            description = "Subscriber " + queue + " has used up its share of the heap, and blocks those sends to topic "
                    + topic + " that need heap";
            remedy = UsagePart.largest(usage.apply(queue).heapParts())
                            .remedyOr("unsubscribe it, or " + UsagePart.MORE_HEAP)
                    + ".";
        } else if (subscriber.blocks()) {
            description += "blocks sends to topic " + topic;
            remedy += " With dropWhenFull, it would miss messages instead: "
                    + Effects.dropWhenFullCommand(
                            topic,
                            QueueDefinition.subscription(subscriber.stats().subscriber()));
        } else {
            description += "misses messages of topic " + topic;
        }
        String kind = subscriber.blocks() ? "subscriber-blocks" : "subscriber-drops";
        return new HealthIssue(kind, subscriber.blocks(), description, remedy, List.of(queue), 0);
    }
}
