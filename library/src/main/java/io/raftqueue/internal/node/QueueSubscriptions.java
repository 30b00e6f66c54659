package io.raftqueue.internal.node;

import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.model.command.Subscribe;
import io.raftqueue.internal.model.command.Subscriber;
import io.raftqueue.internal.model.command.SubscriberReport;
import io.raftqueue.internal.model.command.Unsubscribe;
import io.raftqueue.internal.model.settings.QueueDefinition;
import io.raftqueue.internal.node.async.Calls;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Adds, lists and removes the subscriptions of one topic. */
final class QueueSubscriptions {
    private QueueSubscriptions() {}

    private record Reported(
            Subscription subscription,
            long backlog,
            long forwarded,
            long dropped,
            long refused,
            boolean isBlocking,
            boolean isDropping)
            implements SubscriptionStatus {}

    static void add(ReplicatedQueue<?> topic, Collection<Subscription> subscriptions, boolean converts) {
        topic.checkOpen();
        List<Subscriber> subscribers =
                subscriptions.stream().map(QueueSubscriptions::subscriber).toList();
        Result result = Calls.await(topic.propose(
                new Subscribe(topic.name(), subscribers, converts, topic.node.clock.currentTimeMillis())));
        if (!(result instanceof Result.Configured)) {
            throw topic.node.refusals.of(topic.name(), result);
        }
        Stream.concat(Stream.of(topic.name()), subscribers.stream().map(Subscriber::queue))
                .map(queue -> topic.node.warnings.onConfigured(queue, any -> true))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static Subscriber subscriber(Subscription subscription) {
        HeaderFilter filter = FilterText.parseAll(subscription.filter());
        return new Subscriber(subscription.queue(), filter, subscription.dropWhenFull());
    }

    static boolean remove(ReplicatedQueue<?> topic, String queue) {
        topic.checkOpen();
        Result result = Calls.await(topic.propose(new Unsubscribe(topic.name(), queue)));
        return result instanceof Result.Deleted deleted && deleted.existed();
    }

    static List<SubscriptionStatus> list(ReplicatedQueue<?> topic) {
        topic.checkOpen();
        return Calls.await(topic.node.backend.subscribers(topic.name(), topic.deadline())).stream()
                .map(QueueSubscriptions::status)
                .toList();
    }

    private static SubscriptionStatus status(SubscriberReport report) {
        return new Reported(
                QueueDefinition.subscription(report.stats().subscriber()),
                report.backlog(),
                report.stats().forwarded(),
                report.stats().dropped(),
                report.stats().refused(),
                report.blocks(),
                report.drops());
    }
}
