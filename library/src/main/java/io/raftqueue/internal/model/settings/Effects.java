package io.raftqueue.internal.model.settings;

import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.internal.base.text.SubscriptionText;
import io.raftqueue.internal.model.command.CancelMessage;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.PurgeTenant;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StartRedrive;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Knows which settings, send options and operations a queue accepts although they do not have their usual effect there. Each
 * warning says why, and what to do. The interfaces only pass it on to their callers.
 */
public final class Effects {
    private static final int MAX_NAMED = 5;

    private static final int MAX_FILTER_LENGTH = 300;

    /** The only settings of a topic that apply to what it forwards. */
    private static final Set<String> APPLIED_BY_TOPIC =
            Set.of("deduplicationWindow", "maxMessageBytes", "fairReceives");

    /** The settings of a subscriber that do not apply to forwarded messages. */
    private static final Set<String> SKIPPED_BY_COPIES = Set.of("deduplicationWindow", "fairReceives");

    /** The settings of a dead-letter queue that do not apply to moved dead letters. */
    private static final Set<String> SKIPPED_BY_DEAD_LETTERS =
            Set.of("delay", "deduplicationWindow", "maxMessageBytes", "tenantMaxMessages", "fairReceives");

    private Effects() {}

    /** Returns those of the settings that do not have their defaults. The others need no warning. */
    public static List<String> inUse(ReplicatedQueueStats queue, Predicate<QueueSetting> selected) {
        return QueueSetting.ALL.stream()
                .filter(selected)
                .filter(setting -> !setting.text(queue.settings()).equals(setting.defaultText()))
                .map(QueueSetting::name)
                .toList();
    }

    /** Whether {@link #ofSettings} needs the sources of the queue, which takes a search of all queues. */
    public static boolean dependOnSources(List<String> settings) {
        return settings.stream()
                .anyMatch(name -> SKIPPED_BY_COPIES.contains(name) || SKIPPED_BY_DEAD_LETTERS.contains(name));
    }

    /**
     * Returns the warnings for settings that are {@link #inUse}.
     *
     * @param sources the queues that {@linkplain ReplicatedQueueStats#feeds feed} this one. They are not named, because the caller may have no role for them
     * @param maxMessageBytes the limit of the node or client
     */
    public static List<String> ofSettings(
            ReplicatedQueueStats queue,
            List<String> settings,
            List<String> subscribers,
            List<ReplicatedQueueStats> sources,
            int maxMessageBytes) {
        String name = queue.name();
        Predicate<ReplicatedQueueStats> movesHere =
                source -> name.equals(source.settings().deadLetterQueue());
        List<String> warnings = new ArrayList<>();
        String skipped = join(settings, setting -> !APPLIED_BY_TOPIC.contains(setting));
        if (queue.isTopic() && !skipped.isEmpty()) {
            warnings.add(ofTopicSettings(name, skipped, subscribers));
        }
        skipped = join(settings, SKIPPED_BY_COPIES::contains);
        if (!skipped.isEmpty() && sources.stream().anyMatch(movesHere.negate())) {
            warnings.add(name + " is a subscriber, and gets forwarded messages regardless of \"" + skipped
                    + "\": set that on its topic");
        }
        skipped = join(settings, SKIPPED_BY_DEAD_LETTERS::contains);
        if (!skipped.isEmpty() && sources.stream().anyMatch(movesHere)) {
            warnings.add(
                    name + " is a dead-letter queue, and gets dead letters regardless of \"" + skipped
                            + "\": to hold them back, use its maxMessages, maxBytes or paused, or the settings of the queue in which they fail");
        }
        if (settings.contains("maxMessageBytes") && queue.settings().get(Setting.MAX_MESSAGE_BYTES) > maxMessageBytes) {
            warnings.add("maxMessageBytes of " + name + " cannot raise the limit of this node or client, which is "
                    + maxMessageBytes + " bytes: raise that too");
        }
        return warnings;
    }

    /** Returns the warning for settings of a topic that do not apply to what it forwards. */
    public static String ofTopicSettings(String topic, String settings, List<String> subscribers) {
        return topic + " is a topic, and forwards its sends regardless of \"" + settings
                + "\": set that on its subscribers" + listed(subscribers);
    }

    private static String join(List<String> settings, Predicate<String> selected) {
        return settings.stream().filter(selected).collect(Collectors.joining(", "));
    }

    /** Whether {@link #ofSend} may have a warning for these options. */
    public static boolean dependOnSettings(SendOptions options) {
        return options.key() != null || options.group() != null;
    }

    /**
     * Returns the warning for a send, or null. It names no subscriber, because a sender may not list them.
     *
     * @param queue null if it is not known
     * @param stats finds the subscribers that a topic lists; on a client, it lists none
     */
    public static @Nullable String ofSend(
            @Nullable ReplicatedQueueStats queue,
            SendOptions options,
            Function<String, @Nullable ReplicatedQueueStats> stats) {
        if (queue == null) {
            return null;
        }
        ReplicatedQueueStats.Settings settings = queue.settings();
        if (options.key() != null && settings.get(Setting.DEDUPLICATION_WINDOW) == 0 && !queue.keepsOutcomes()) {
            return queue.name() + " has a deduplicationWindow of 0, so a key prevents no duplicate: set a window";
        } else if (options.group() != null && options.delay() == null && queue.groupsSkipDelay(stats)) {
            return (queue.isTopic() ? "a subscriber of " : "") + queue.name()
                    + " has a delay, but a message in a group is ready at once: send it without the group, or with a delay of 0 to confirm that";
        }
        return null;
    }

    /** Whether the command changes stored messages, so that on a topic it gets the warning {@link #ofManaging}. */
    public static boolean manages(Command command) {
        return command instanceof Command.Purge
                || command instanceof PurgeTenant
                || command instanceof CancelMessage
                || command instanceof DeliveryCommand.PurgeDead
                || command instanceof DeliveryCommand.Delete
                || command instanceof DeliveryCommand.MakeReady
                || command instanceof DeliveryCommand.Requeue
                || command instanceof DeliveryCommand.RequeueEdited
                || command instanceof StartRedrive;
    }

    /** Returns the warning for an operation that finds, removes, releases or requeues messages of a topic. */
    public static String ofManaging(String topic, List<String> subscribers) {
        return topic
                + " is a topic, so this concerns only the messages that it still holds: for forwarded ones, use its subscribers"
                + listed(subscribers);
    }

    /** Returns the warning for a subscription that discards the filter or the dropWhenFull of an earlier one, or null. */
    public static @Nullable String ofReplacing(Subscription before, Subscription after) {
        List<String> lost = new ArrayList<>();
        if (!before.filter().isEmpty() && !before.filter().equals(after.filter())) {
            String filter = SubscriptionText.filter(before.filter());
            lost.add("the filter "
                    + (filter.length() > MAX_FILTER_LENGTH ? filter.substring(0, MAX_FILTER_LENGTH) + "..." : filter));
        }
        if (before.dropWhenFull() && !after.dropWhenFull()) {
            lost.add("dropWhenFull");
        }
        return lost.isEmpty()
                ? null
                : "this replaced the subscription of " + before.queue() + ", which had " + String.join(" and ", lost)
                        + ": to keep that, subscribe again and state it too";
    }

    /** Returns the shell command that lets a subscriber drop messages, and keeps its filter. */
    public static String dropWhenFullCommand(String topic, Subscription subscription) {
        return "queue subscribe " + topic + " " + subscription.queue()
                + subscription.filter().stream()
                        .map(condition -> " --filter='" + condition.replace("'", "'\\''") + "'")
                        .collect(Collectors.joining())
                + " --drop-when-full";
    }

    /** Returns the warning for a consumer of a topic. Receiving stays allowed, because it drains a converted queue. */
    public static String ofReceiving(String topic, List<String> subscribers) {
        return topic + " is a topic, so it gets no new messages: receive them from one of its subscribers"
                + listed(subscribers) + ", or add one with \"queue subscribe\"";
    }

    /** Returns the first names in parentheses, or nothing if the names are not known. */
    private static String listed(List<String> queues) {
        int named = Math.min(MAX_NAMED, queues.size());
        String more = named == queues.size() ? "" : " and " + (queues.size() - named) + " more";
        return named == 0 ? "" : " (" + String.join(", ", queues.subList(0, named)) + more + ")";
    }
}
