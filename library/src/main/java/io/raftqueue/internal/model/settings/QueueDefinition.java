package io.raftqueue.internal.model.settings;

import io.raftqueue.QueueSettings;
import io.raftqueue.Subscription;
import io.raftqueue.internal.base.text.FilterText;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Subscriber;
import java.util.List;
import java.util.Map;

/**
 * Everything that is configured for a queue: its settings, and what SQS clients set beyond them.
 *
 * @param labels SQS tags and attributes that do not affect the queue's behavior
 * @param subscriptions empty unless the queue is a topic; always empty on a client
 */
public record QueueDefinition(Settings settings, Map<String, String> labels, List<Subscription> subscriptions) {
    /** A data directory from which definitions can be read. */
    public interface Source {
        /** Returns the definitions of all queues, sorted by name. */
        Map<String, QueueDefinition> definitions();
    }

    public static QueueDefinition of(QueueSettings settings) {
        return new QueueDefinition(SettingValues.withPublic(Settings.INITIAL, settings), Map.of(), List.of());
    }

    public static QueueDefinition of(ReplicatedQueueStats queue) {
        return new QueueDefinition(
                queue.settings(),
                queue.metadata().labels(),
                queue.topic().subscribers().stream()
                        .map(each -> subscription(each.subscriber()))
                        .toList());
    }

    /** Returns the public form of a stored subscription. */
    public static Subscription subscription(Subscriber subscriber) {
        return Subscription.of(subscriber.queue())
                .filter(FilterText.format(subscriber.filter()))
                .dropWhenFull(subscriber.dropWhenFull());
    }

    /** Whether it is an SQS FIFO queue. */
    public boolean fifo() {
        return settings.isFifo();
    }

    /** Formats the value of a setting. */
    public String text(QueueSetting setting) {
        return setting.text(settings);
    }

    /** Returns the settings to show, in display order: {@linkplain QueueSetting#optional optional} ones only if set. */
    public List<QueueSetting> shown() {
        return QueueSetting.ALL.stream()
                .filter(each -> !each.optional() || !text(each).equals(each.defaultText()))
                .toList();
    }
}
