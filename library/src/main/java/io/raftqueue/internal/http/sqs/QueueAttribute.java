package io.raftqueue.internal.http.sqs;

import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Setting;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of an SQS queue, and how each is read from a queue's state. Those without an equivalent setting are
 * kept in labels. {@link AttributeChange} writes them.
 */
enum QueueAttribute {
    QUEUE_ARN("QueueArn"),
    MESSAGES("ApproximateNumberOfMessages"),
    MESSAGES_NOT_VISIBLE("ApproximateNumberOfMessagesNotVisible"),
    MESSAGES_DELAYED("ApproximateNumberOfMessagesDelayed"),
    CREATED("CreatedTimestamp"),
    LAST_MODIFIED("LastModifiedTimestamp"),
    VISIBILITY_TIMEOUT("VisibilityTimeout"),
    MAXIMUM_MESSAGE_SIZE("MaximumMessageSize"),
    RETENTION_PERIOD("MessageRetentionPeriod"),
    DELAY("DelaySeconds"),
    WAIT_TIME("ReceiveMessageWaitTimeSeconds", "0"),
    REDRIVE_POLICY("RedrivePolicy"),
    FIFO_QUEUE("FifoQueue"),
    CONTENT_BASED_DEDUPLICATION("ContentBasedDeduplication", "false"),
    DEDUPLICATION_SCOPE("DeduplicationScope", "queue"),
    FIFO_THROUGHPUT_LIMIT("FifoThroughputLimit", "perQueue"),
    POLICY("Policy"),
    REDRIVE_ALLOW_POLICY("RedriveAllowPolicy"),
    KMS_MASTER_KEY_ID("KmsMasterKeyId"),
    KMS_DATA_KEY_REUSE_PERIOD("KmsDataKeyReusePeriodSeconds"),
    MANAGED_SSE_ENABLED("SqsManagedSseEnabled");

    static final int MAX_VISIBILITY_SECONDS = (int) (Setting.LEASE.max() / 1000);
    static final int MAX_DELAY_SECONDS = 900;
    static final int MAX_WAIT_SECONDS = 20;
    static final int MAX_RETENTION_SECONDS = 1_209_600;

    final String wireName;
    final String labelName;
    private final String labelDefault;

    QueueAttribute(String wireName) {
        this(wireName, "");
    }

    QueueAttribute(String wireName, String labelDefault) {
        this.wireName = wireName;
        this.labelName = "sqs:" + wireName;
        this.labelDefault = labelDefault;
    }

    static QueueAttribute named(String name) {
        for (QueueAttribute attribute : values()) {
            if (attribute.wireName.equals(name)) {
                return attribute;
            }
        }
        throw unknown(name);
    }

    static SqsException unknown(String name) {
        return SqsError.INVALID_ATTRIBUTE_NAME.exception("Unknown Attribute " + Text.excerpt(name) + ".");
    }

    /** Returns the value of this attribute, or null if the queue does not have it. */
    @Nullable
    String read(ReplicatedQueueStats queue, String region) {
        return switch (this) {
            case QUEUE_ARN -> Identifiers.queueArn(region, queue.name());
            case MESSAGES -> Long.toString(queue.depth());
            // SQS has no count of dead letters that stay in their queue, which would then look empty.
            case MESSAGES_NOT_VISIBLE ->
                Long.toString(
                        (long) queue.deliveries().leased() + queue.deliveries().dead());
            case MESSAGES_DELAYED -> Long.toString(queue.deliveries().delayed());
            case CREATED -> Long.toString(queue.metadata().createdAtMillis() / 1000);
            case LAST_MODIFIED -> Long.toString(queue.metadata().modifiedAtMillis() / 1000);
            case VISIBILITY_TIMEOUT -> hasZeroVisibility(queue) ? "0" : seconds(queue, Setting.LEASE);
            case MAXIMUM_MESSAGE_SIZE -> Long.toString(maxMessageBytes(queue));
            case RETENTION_PERIOD ->
                queue.settings().get(Setting.TIME_TO_LIVE) == 0
                        ? Integer.toString(MAX_RETENTION_SECONDS)
                        : seconds(queue, Setting.TIME_TO_LIVE);
            case DELAY -> seconds(queue, Setting.DELAY);
            case WAIT_TIME -> label(queue);
            case REDRIVE_POLICY -> {
                RedrivePolicy policy = RedrivePolicy.of(queue, region);
                yield policy == null ? null : policy.toJson();
            }
            case FIFO_QUEUE ->
                isFifo(queue) ? "true" : queue.metadata().labels().get(labelName);
            case CONTENT_BASED_DEDUPLICATION, DEDUPLICATION_SCOPE, FIFO_THROUGHPUT_LIMIT ->
                isFifo(queue) ? label(queue) : null;
            case KMS_DATA_KEY_REUSE_PERIOD -> queue.metadata().labels().get(labelName);
            case MANAGED_SSE_ENABLED -> "false";
            case REDRIVE_ALLOW_POLICY -> RedriveAllowPolicy.stored(queue);
            case POLICY, KMS_MASTER_KEY_ID -> null;
        };
    }

    String label(ReplicatedQueueStats queue) {
        return queue.metadata().labels().getOrDefault(labelName, labelDefault);
    }

    /** Rounds up, because other interfaces can set milliseconds. */
    private static String seconds(ReplicatedQueueStats queue, Setting setting) {
        return Long.toString((queue.settings().get(setting) + 999) / 1000);
    }

    static boolean isFifo(ReplicatedQueueStats queue) {
        return queue.settings().get(Setting.FIFO) == 1;
    }

    /** A timeout of 0 is the shortest lease and a label. The label lapses if another interface changes the lease. */
    static boolean hasZeroVisibility(ReplicatedQueueStats queue) {
        return queue.settings().get(Setting.LEASE) == Setting.LEASE.min()
                && VISIBILITY_TIMEOUT.label(queue).equals("0");
    }

    static int waitSeconds(ReplicatedQueueStats queue) {
        // An import can store any text in a label.
        return Struct.number(
                WAIT_TIME.wireName, WAIT_TIME.label(queue), 0, MAX_WAIT_SECONDS, SqsError.INVALID_ATTRIBUTE_VALUE);
    }

    static long maxMessageBytes(ReplicatedQueueStats queue) {
        long limit = queue.settings().get(Setting.MAX_MESSAGE_BYTES);
        return limit == 0 ? MessageEncoder.MAX_BYTES : Math.min(limit, MessageEncoder.MAX_BYTES);
    }
}
