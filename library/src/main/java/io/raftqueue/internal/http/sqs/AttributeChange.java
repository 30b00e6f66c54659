package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.http.Uri;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.spi.RawQueues.Change;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The validated attributes of a {@code CreateQueue} or {@code SetQueueAttributes}, as settings and labels.
 *
 * <p>A longer {@code MessageRetentionPeriod} also gives the stored messages that much more time, unless they were sent with a
 * TTL of their own.
 */
final class AttributeChange {
    private static final int MIN_RETENTION_SECONDS = 60;
    private static final int MIN_MESSAGE_BYTES = 1_024;
    private static final int MIN_KEY_REUSE_SECONDS = 60;
    private static final int MAX_KEY_REUSE_SECONDS = 86_400;

    /** Amazon's defaults, which differ from those of other queues. */
    private static final Map<Setting, Long> DEFAULTS = Map.of(
            Setting.LEASE,
            TimeUnit.SECONDS.toMillis(30),
            Setting.TIME_TO_LIVE,
            TimeUnit.DAYS.toMillis(4),
            Setting.MAX_MESSAGE_BYTES,
            (long) MessageEncoder.MAX_BYTES,
            Setting.MAX_DELIVERIES,
            0L);

    private static final Map<Setting, Long> FIFO_DEFAULTS =
            Map.of(Setting.FIFO, 1L, Setting.DEDUPLICATION_WINDOW, TimeUnit.MINUTES.toMillis(5));

    private final boolean fifo;
    private final Map<Setting, Long> settings = new EnumMap<>(Setting.class);
    private final Map<String, String> putLabels = new HashMap<>();
    private final Set<String> removeLabels = new HashSet<>();

    /** What the attributes read as after the change. The redrive policy is compared by its settings instead. */
    private final Map<QueueAttribute, String> expected = new EnumMap<>(QueueAttribute.class);

    /** Null if unchanged, and empty to remove it. */
    private @Nullable String deadLetterQueue;

    /** Validates the attributes for a queue of this kind. */
    AttributeChange(Map<String, String> attributes, boolean fifo) {
        this.fifo = fifo;
        attributes.forEach((name, value) -> add(QueueAttribute.named(name), value));
    }

    private void add(QueueAttribute attribute, String value) {
        switch (attribute) {
            case VISIBILITY_TIMEOUT -> visibility(number(attribute, value, 0, QueueAttribute.MAX_VISIBILITY_SECONDS));
            case DELAY ->
                settings.put(Setting.DELAY, 1000 * number(attribute, value, 0, QueueAttribute.MAX_DELAY_SECONDS));
            case RETENTION_PERIOD ->
                settings.put(
                        Setting.TIME_TO_LIVE,
                        1000 * number(attribute, value, MIN_RETENTION_SECONDS, QueueAttribute.MAX_RETENTION_SECONDS));
            case MAXIMUM_MESSAGE_SIZE ->
                settings.put(
                        Setting.MAX_MESSAGE_BYTES,
                        number(attribute, value, MIN_MESSAGE_BYTES, MessageEncoder.MAX_BYTES));
            case WAIT_TIME -> label(attribute, number(attribute, value, 0, QueueAttribute.MAX_WAIT_SECONDS));
            case KMS_DATA_KEY_REUSE_PERIOD ->
                label(attribute, number(attribute, value, MIN_KEY_REUSE_SECONDS, MAX_KEY_REUSE_SECONDS));
            case REDRIVE_POLICY -> redrive(value);
            case FIFO_QUEUE -> kind(flag(attribute, value));
            case CONTENT_BASED_DEDUPLICATION -> fifoLabel(attribute, value.toLowerCase(Locale.ROOT), "true", "false");
            case DEDUPLICATION_SCOPE -> fifoLabel(attribute, value, "queue", "messageGroup");
            case FIFO_THROUGHPUT_LIMIT -> fifoLabel(attribute, value, "perQueue", "perMessageGroupId");
            case REDRIVE_ALLOW_POLICY -> redriveAllow(value);
            case POLICY -> refuseIf(!value.isEmpty(), attribute, "permissions are granted in the access file");
            case KMS_MASTER_KEY_ID -> refuseIf(!value.isEmpty(), attribute, "messages are not encrypted at rest");
            case MANAGED_SSE_ENABLED ->
                refuseIf(flag(attribute, value), attribute, "messages are not encrypted at rest");
            default -> throw SqsError.INVALID_ATTRIBUTE_NAME.exception(attribute.wireName + " is read-only");
        }
    }

    private long number(QueueAttribute attribute, String value, int min, int max) {
        int number = Struct.number(attribute.wireName, value, min, max, SqsError.INVALID_ATTRIBUTE_VALUE);
        expected.put(attribute, Integer.toString(number));
        return number;
    }

    static boolean flag(QueueAttribute attribute, String value) {
        return Boolean.parseBoolean(oneOf(attribute, value.toLowerCase(Locale.ROOT), List.of("true", "false")));
    }

    private static String oneOf(QueueAttribute attribute, String value, List<String> allowed) {
        if (!allowed.contains(value)) {
            throw SqsError.INVALID_ATTRIBUTE_VALUE.exception(attribute.wireName + " is " + Uri.abbreviate(value)
                    + ": it must be " + String.join(" or ", allowed));
        }
        return value;
    }

    private void label(QueueAttribute attribute, Object value) {
        putLabels.put(attribute.labelName, value.toString());
    }

    private void fifoLabel(QueueAttribute attribute, String value, String... allowed) {
        if (!fifo && attribute == QueueAttribute.CONTENT_BASED_DEDUPLICATION) {
            throw QueueAttribute.unknown(attribute.wireName);
        } else if (!fifo) {
            throw SqsError.INVALID_ATTRIBUTE_NAME.exception(
                    "You can specify the " + attribute.wireName + " only when FifoQueue is set to true.");
        }
        label(attribute, oneOf(attribute, value, List.of(allowed)));
        expected.put(attribute, value);
    }

    private void visibility(long seconds) {
        settings.put(Setting.LEASE, Math.max(Setting.LEASE.min(), 1000 * seconds));
        if (seconds == 0) {
            label(QueueAttribute.VISIBILITY_TIMEOUT, 0);
        } else {
            removeLabels.add(QueueAttribute.VISIBILITY_TIMEOUT.labelName);
        }
    }

    private void kind(boolean wantsFifo) {
        if (wantsFifo != fifo) {
            throw fifo
                    ? SqsError.INVALID_ATTRIBUTE_VALUE.exception(
                            "Invalid value for the parameter FifoQueue. Reason: Modifying queue type is not supported.")
                    : QueueAttribute.unknown(QueueAttribute.FIFO_QUEUE.wireName);
        } else if (!fifo) {
            label(QueueAttribute.FIFO_QUEUE, false); // only so that it reads back
        }
    }

    private void redrive(String value) {
        if (value.isEmpty()) {
            deadLetterQueue = "";
            settings.put(Setting.MAX_DELIVERIES, 0L);
            removeLabels.add(QueueAttribute.REDRIVE_POLICY.labelName);
        } else {
            RedrivePolicy policy = RedrivePolicy.parse(value);
            deadLetterQueue = policy.target();
            settings.put(Setting.MAX_DELIVERIES, policy.maxReceiveCount());
            label(QueueAttribute.REDRIVE_POLICY, policy.targetArn());
        }
    }

    private void redriveAllow(String value) {
        removeLabels.addAll(RedriveAllowPolicy.LABELS); // they are removed first
        if (!value.isEmpty()) {
            RedriveAllowPolicy policy = RedriveAllowPolicy.parse(value);
            putLabels.putAll(policy.toLabels());
            expected.put(QueueAttribute.REDRIVE_ALLOW_POLICY, policy.toJson());
        }
    }

    /** Refuses a setting that would only pretend to protect the queue. */
    private static void refuseIf(boolean refused, QueueAttribute attribute, String reason) {
        if (refused) {
            throw SqsError.INVALID_ATTRIBUTE_VALUE.exception(attribute.wireName + " is not supported: " + reason);
        }
    }

    /** Returns the dead-letter queue that this change sets, or null. */
    @Nullable
    String redriveTarget() {
        return deadLetterQueue == null || deadLetterQueue.isEmpty() ? null : deadLetterQueue;
    }

    Change toUpdate() {
        return new Change(settings, deadLetterQueue, putLabels, removeLabels);
    }

    /** @param pipelines whether all members can lease runs, which a FIFO queue then uses as Amazon's does */
    Change toCreation(Map<String, String> otherLabels, boolean pipelines) {
        var all = new EnumMap<>(DEFAULTS);
        all.putAll(fifo ? FIFO_DEFAULTS : Map.of());
        if (fifo && pipelines) {
            all.put(Setting.PIPELINED_RECEIVES, 1L);
        }
        all.putAll(settings);
        var labels = new HashMap<>(putLabels);
        labels.putAll(otherLabels);
        return new Change(all, redriveTarget(), labels, Set.of());
    }

    /** Returns an attribute of this change that the queue has another value for, or null if there is none. */
    @Nullable
    QueueAttribute findDifference(ReplicatedQueueStats queue) {
        if (fifo != QueueAttribute.isFifo(queue)) {
            return QueueAttribute.FIFO_QUEUE;
        } else if (deadLetterQueue != null && !hasSameRedrivePolicy(queue.settings())) {
            return QueueAttribute.REDRIVE_POLICY;
        }
        return expected.entrySet().stream()
                .filter(entry -> !entry.getValue().equals(entry.getKey().read(queue, "")))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(null);
    }

    private boolean hasSameRedrivePolicy(ReplicatedQueueStats.Settings current) {
        String target = redriveTarget();
        return Objects.equals(target, current.deadLetterQueue())
                && (target == null
                        || Objects.equals(settings.get(Setting.MAX_DELIVERIES), current.get(Setting.MAX_DELIVERIES)));
    }
}
