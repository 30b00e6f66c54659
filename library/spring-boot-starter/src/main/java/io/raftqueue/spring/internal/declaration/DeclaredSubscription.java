package io.raftqueue.spring.internal.declaration;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftqueue.NotAllowedException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftQueue;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.base.text.HeaderFilter;
import io.raftqueue.spring.internal.support.Loggers;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The subscription of a listener. A message that a filter has excluded cannot be recovered, so an application only widens an
 * existing filter until it is ready. A failed start leaves the wider filter, because another instance may rely on it by then.
 * For the same reason, a stopping instance widens its filter for another version that runs, until that one has taken over.
 */
final class DeclaredSubscription implements Declaration {
    private static final Logger LOG = Loggers.of(QueueConfigurer.class);

    private final RaftQueue<?> topic;
    private final ListenerSubscription declared;
    private final DeclaredValue handover;

    DeclaredSubscription(QueueProvider provider, ListenerSubscription declared, HandoverNotes notes) {
        this.topic = provider.queue(declared.topic(), PayloadCodec.raw());
        this.declared = declared;
        this.handover = new DeclaredValue(notes, "topic=" + topic.name() + " ", text(declared.subscription()));
    }

    @Override
    public String name() {
        return declared.name();
    }

    @Override
    public boolean apply(Stage stage) {
        boolean ready = stage == Stage.READY;
        Subscription wanted = declared.subscription();
        Subscription before;
        try {
            before = current();
        } catch (UnsupportedOperationException | NotAllowedException unreadable) {
            topic.addSubscription(wanted); // works through a partial wrapper, or names the roles that the token lacks
            return true;
        }
        Subscription next = ready || before == null ? wanted : widened(before, wanted, stage);
        if (before != null && !before.equals(next)) {
            handover.beforeReplacing(text(before));
        } else if (wanted.equals(before)) {
            handover.join();
        }
        if (before != null && ready) { // a start that may still fail must not override a sibling that is cut off
            Stream.of(wanted, before).distinct().forEach(each -> handover.cancelReturnsFrom(text(each)));
        }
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

    @Override
    public Collection<DeclaredValue> values() {
        return List.of(handover);
    }

    @Override
    public Collection<DeclaredValue> valuesInEffect() {
        return declared.subscription().equals(current()) ? values() : List.of();
    }

    @Override
    public void handOver(DeclaredValue value, Duration claimTime) {
        Subscription own = declared.subscription();
        String alternative = value.alternative();
        Subscription successor =
                alternative == null ? own : Subscription.of(own.queue()).filter(decode(alternative));
        Subscription interim = widened(own, successor, Stage.STARTING);
        if (interim.equals(own)) {
            value.handOver(claimTime);
        } else {
            topic.addSubscription(interim);
            // The other version reports only its filter, and may have either value of dropWhenFull.
            List<String> successors = List.of(text(successor.dropWhenFull(false)), text(successor.dropWhenFull(true)));
            value.handOver(text(interim), successors, claimTime);
            LOG.info("{} leaves {} until a running instance applies its own", this, describe(interim));
        }
    }

    /** Instances of different releases read this text. */
    private static String encode(List<String> filter) {
        return filter.stream().map(term -> URLEncoder.encode(term, UTF_8)).collect(Collectors.joining("&"));
    }

    private static List<String> decode(String filter) {
        return filter.isEmpty()
                ? List.of()
                : Stream.of(filter.split("&", -1))
                        .map(term -> URLDecoder.decode(term, UTF_8))
                        .toList();
    }

    @Override
    public boolean takeOver(Duration claimTime) {
        Subscription wanted = declared.subscription();
        Subscription actual = current();
        if (actual == null || actual.equals(wanted)) {
            return false;
        } else if (!handover.takeOver(text(actual), claimTime)) {
            handover.reportAlternative(text(actual), encode(wanted.filter()), claimTime);
            return false;
        }
        topic.addSubscription(wanted);
        LOG.warn("{} replaces {} with {}", this, describe(actual), describe(wanted));
        return true;
    }

    /** Instances of different releases compare this text. */
    private static String text(Subscription subscription) {
        return "filter=" + subscription.filter() + " dropWhenFull=" + subscription.dropWhenFull();
    }

    /**
     * A filter that only approximates the union gives the listeners messages that no version wants, so it is used only where the
     * application would otherwise lose its own sends.
     */
    private static Subscription widened(Subscription current, Subscription wanted, Stage stage) {
        HeaderFilter own = FilterText.parseAll(wanted.filter());
        HeaderFilter other = FilterText.parseAll(current.filter());
        HeaderFilter union = stage == Stage.SENDING ? own.cover(other) : own.union(other);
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
