package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Result.Refusal;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.TopicStats;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds and removes subscriptions; {@link AtomicSend} forwards the sends. Every subscriber exists, and a topic gets messages
 * from no other queue, so a send is forwarded at most once.
 */
final class TopicRules {
    private TopicRules() {}

    /** @param existing null if the topic does not exist */
    static Result subscribe(Subscribe command, @Nullable QueueData existing, BatchContext batch) {
        Result.Refused refused = check(command, existing, batch.queues);
        if (refused != null) {
            return refused;
        }
        QueueData queue = touchOrCreate(command.queue(), command, batch);
        Topic topic = queue.topic == null ? new Topic() : queue.topic;
        queue.topic = topic;
        for (Subscriber subscriber : command.subscribers()) {
            touchOrCreate(subscriber.queue(), command, batch);
            topic.put(subscriber);
        }
        return new Result.Configured();
    }

    private static QueueData touchOrCreate(String name, Subscribe command, BatchContext batch) {
        QueueData queue = batch.queues.find(name);
        if (queue == null) {
            queue = Objects.requireNonNull(batch.queues.create(name, command.epochMillis(), batch.node));
        }
        batch.queues.touched.add(queue);
        return queue;
    }

    private static Result.@Nullable Refused check(Subscribe command, @Nullable QueueData existing, Queues queues) {
        Topic topic = existing == null ? null : existing.topic;
        int newQueues = existing == null ? 1 : 0;
        int subscriptions = topic == null ? 0 : topic.queues().size();
        for (Subscriber subscriber : command.subscribers()) {
            QueueData queue = queues.find(subscriber.queue());
            Result.Refused refused = checkTarget(queue);
            if (refused != null) {
                return refused;
            }
            newQueues += queue == null ? 1 : 0;
            subscriptions += topic != null && topic.queues().contains(subscriber.queue()) ? 0 : 1;
        }
        Result.Refused source = topic == null ? checkSources(command.queue(), queues) : null;
        if (source != null) {
            return source;
        } else if (topic == null && existing != null && existing.hasDelivered() && !command.converts()) {
            return Result.Refused.by(command.queue(), Refusal.IN_USE);
        } else if (subscriptions > Subscriber.MAX_SUBSCRIBERS) {
            return Result.Refused.by(command.queue(), Refusal.TOO_MANY_SUBSCRIBERS);
        }
        return queues.hasCapacityFor(newQueues) ? null : new Result.Refused(Refusal.TOO_MANY_QUEUES);
    }

    /** Refuses a topic where a queue is to get the messages of another. */
    static Result.@Nullable Refused checkTarget(@Nullable QueueData target) {
        return target == null || target.topic == null ? null : Result.Refused.by(target.name(), Refusal.IS_TOPIC);
    }

    /** Refuses a queue that gets messages from another. A deleted dead-letter queue does so once it exists again. */
    private static Result.@Nullable Refused checkSources(String name, Queues queues) {
        for (QueueData other : queues.all()) {
            if (other.topic != null && other.topic.queues().contains(name)) {
                return Result.Refused.by(other.name(), Refusal.IS_SUBSCRIBER);
            } else if (name.equals(other.settings().deadLetterQueue()) || other.redrives.leadsTo(name)) {
                return Result.Refused.by(other.name(), Refusal.GETS_DEAD_LETTERS);
            }
        }
        return null;
    }

    /** Returns whether there was such a subscription. After its last one, a queue stores its sends again. */
    static boolean unsubscribe(QueueData queue, String subscriber) {
        Topic topic = queue.topic;
        if (topic == null || !topic.remove(subscriber)) {
            return false;
        }
        queue.topic = topic.queues().isEmpty() ? null : topic;
        return true;
    }

    /** Removes the subscriptions of a queue that was deleted. */
    static void onDeleted(String name, Queues queues) {
        for (QueueData queue : queues.all()) {
            if (unsubscribe(queue, name)) {
                queues.touched.add(queue);
            }
        }
    }

    /** Returns the queues to which this one forwards. */
    static List<QueueData> subscribers(QueueData queue, Queues queues) {
        return queue.topic == null
                ? List.of()
                : queue.topic.queues().stream()
                        .map(name -> Objects.requireNonNull(queues.find(name)))
                        .toList();
    }

    static void write(QueueData queue, WireWriter out) {
        out.putFlag(queue.leasedOnce);
        queue.topicStats().write(out);
    }

    static void read(QueueData queue, WireReader in) {
        queue.leasedOnce = in.getFlag();
        TopicStats stats = TopicStats.read(in);
        queue.topic = stats.subscribers().isEmpty() ? null : Topic.of(stats);
    }

    /** Checks the queues of a snapshot, once all have been read. */
    static void verify(Queues queues, WireReader in) {
        for (QueueData queue : queues.all()) {
            for (String name : queue.topic == null ? List.<String>of() : queue.topic.queues()) {
                QueueData subscriber = queues.find(name);
                if (subscriber == null || subscriber.topic != null) {
                    throw in.malformed("subscriber " + name + " is missing, or is a topic");
                }
            }
        }
    }
}
