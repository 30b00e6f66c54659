package io.raftqueue.spring;

import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.internal.text.FilterText;
import io.raftqueue.internal.text.HeaderFilter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The subscription of a listener. A message that a filter has excluded is lost for good, so an application only widens an
 * existing filter until it is ready. A failed start leaves the wider filter, because another instance may rely on it by then.
 */
record DeclaredSubscription(RaftQueue<?> topic, ListenerSubscription declared) implements Declaration {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConfigurer.class);

    @Override
    public String name() {
        return declared.name();
    }

    @Override
    public boolean apply(boolean ready) {
        Subscription wanted = declared.subscription();
        Subscription before;
        try {
            before = current();
        } catch (UnsupportedOperationException | NotAllowedException unreadable) {
            topic.addSubscription(wanted); // works through a partial wrapper, or names the roles that the token lacks
            return true;
        }
        Subscription next = ready || before == null ? wanted : widened(before, wanted);
        topic.addSubscription(next);
        if (before == null || before.equals(wanted)) {
            LOG.info("applied {}", this);
        } else if (next.equals(wanted)) {
            LOG.warn("{} replaces {} with {}", this, describe(before), describe(wanted));
        } else {
            LOG.warn(
                    "{} will replace {} with {} when the application is ready, and has {} until then",
                    this,
                    describe(before),
                    describe(wanted),
                    describe(next));
        }
        if (before == null && ready) { // a service that only starts now expects no earlier messages
            reportMissed();
        }
        return next.equals(wanted);
    }

    /** A filter that only approximates the union would give the running listeners messages that no version wants. */
    private static Subscription widened(Subscription current, Subscription wanted) {
        HeaderFilter union = FilterText.parseAll(wanted.filter()).union(FilterText.parseAll(current.filter()));
        return union == null
                ? current
                : Subscription.of(current.queue())
                        .filter(FilterText.format(union))
                        .dropWhenFull(current.dropWhenFull());
    }

    private void reportMissed() {
        long stored = topic.size();
        if (stored > 0) {
            LOG.warn(
                    "topic {} holds {} messages that were sent while it had no subscriber: once all services have subscribed,"
                            + " pass them on with `queue move {} {}`",
                    topic.name(),
                    stored,
                    topic.name(),
                    topic.name());
        }
    }

    @Override
    public @Nullable String difference() {
        Subscription actual = current();
        return declared.subscription().equals(actual)
                ? null
                : "declares " + describe(declared.subscription()) + ", but the cluster has "
                        + (actual == null ? "no such subscription" : describe(actual));
    }

    private @Nullable Subscription current() {
        return topic.subscriptions().stream()
                .map(SubscriptionStatus::subscription)
                .filter(each -> each.queue().equals(declared.subscription().queue()))
                .findAny()
                .orElse(null);
    }

    private static String describe(Subscription subscription) {
        return (subscription.filter().isEmpty() ? "the empty filter" : "the filter " + subscription.filter())
                + (subscription.dropWhenFull() ? " and dropWhenFull" : "");
    }

    @Override
    public String toString() {
        return declared.toString();
    }
}
