package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.text.ReleasedPhrase;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stats of one queue at an applied index, identical on all members at that index. Counters count messages, not
 * commands, since the queue was created.
 *
 * @param uid the queue's unique id; a queue recreated under the same name has a different one
 * @param depth ready messages, including those blocked by their group
 * @param bytes payload bytes of all ready, leased and delayed messages. Exact until more than 65,536 have been waiting
 *     at once, or 131,072 in other queues with a byte limit; after that, if messages are taken in order, the error is
 *     at most 1/16,384 of the peak backlog in bytes. For a queue without a byte limit, the corresponding values are 256
 *     and 1/64. {@link MergeBuckets} increases the error, to at most half of the backlog
 * @param headId the id of the next message to deliver, or of the next message sent if none is ready
 * @param nextId the id of the next message sent
 * @param headSentAtMillis the wall clock send time of the first ready message, even if it is blocked by its group;
 *     interpolated in a long backlog; 0 if no message is ready
 * @param taken messages removed by takes and not returned
 * @param purged messages removed by purges or deleted individually
 * @param putBack the number of times a taken message was returned
 * @param refused messages rejected because the queue was full
 * @param metadata not sent to clients
 * @param redrives the newest first; sent to clients only on request
 * @param topic likewise, except for whether the queue is a topic
 * @param outcomes not sent to clients
 */
public record ReplicatedQueueStats(
        String name,
        long uid,
        long depth,
        long bytes,
        long headId,
        long nextId,
        long headSentAtMillis,
        long taken,
        long purged,
        long putBack,
        long refused,
        Deliveries deliveries,
        Settings settings,
        QueueMetadata metadata,
        List<RedriveProgress> redrives,
        TopicStats topic,
        OutcomeStats outcomes) {
    /**
     * The maximum number of concurrently leased messages per queue. Beyond it, callers wait as if the queue were empty.
     */
    public static final int MAX_LEASED = 100_000;

    /** The limit on the number of queues. */
    public static final int MAX_QUEUES = 10_000;

    /** The limit that a state starts with, until it reaches level 8. */
    public static final int DEFAULT_MAX_QUEUES = 1_000;

    /** Returns the stats of a queue that a send is about to create. It has no uid yet. */
    public static ReplicatedQueueStats ofNewQueue(String name) {
        return new ReplicatedQueueStats(
                name,
                0,
                0,
                0,
                1,
                1,
                0,
                0,
                0,
                0,
                0,
                Deliveries.NONE,
                Settings.INITIAL,
                QueueMetadata.NONE,
                List.of(),
                TopicStats.NONE,
                OutcomeStats.NONE);
    }

    /**
     * The lease, delay and dead-letter stats of a queue.
     *
     * @param leased currently leased messages
     * @param delayed currently delayed messages
     * @param dead dead letters
     * @param blocked ready messages that are blocked by another message of their group
     * @param acked acknowledged messages
     * @param redelivered the number of redeliveries
     * @param deadLettered the number of times a message was dead-lettered
     * @param expired messages dropped because their TTL elapsed
     * @param headTracked whether the next message to deliver is already tracked, so that leasing it needs no additional
     *     heap
     * @param failed deliveries that were nacked or rejected, or whose lease expired; counted from level 7 on
     * @param prioritized ready messages with a priority above 0
     * @param tokens how many deliveries the rate limit allows at least; 0 if there is none
     * @param tenants the number of tenants that have messages other than dead letters; not sent to clients
     * @param tenantsThrottled whether every tenant that has an available message has reached a limit. Clients see those
     *     messages as blocked instead
     * @param trackedAmongTenants whether there are tenants, and a lease of {@linkplain DeliveryCommand.Lease#trackedOnly
     *     tracked messages} would find one; not sent to clients
     */
    public record Deliveries(
            int leased,
            int delayed,
            int dead,
            int blocked,
            long acked,
            long redelivered,
            long deadLettered,
            long expired,
            boolean headTracked,
            long failed,
            int prioritized,
            int tokens,
            int tenants,
            boolean tenantsThrottled,
            boolean trackedAmongTenants) {
        /** The stats of a queue that has never leased a message. */
        public static final Deliveries NONE = new Deliveries(0, 0, 0, 0, 0, 0, 0, 0, false, 0, 0, 0, 0, false, false);
    }

    /**
     * The value of each {@link Setting} of the queue.
     *
     * @param deadLetterQueue where failed and rejected messages are moved, or null if they stay
     */
    public record Settings(
            Map<Setting, Long> values, @Nullable String deadLetterQueue) {
        public static final Settings INITIAL = of(Setting::initial);

        public static Settings of(ToLongFunction<Setting> values) {
            Map<Setting, Long> all = new EnumMap<>(Setting.class);
            for (Setting setting : Setting.values()) {
                all.put(setting, values.applyAsLong(setting));
            }
            return new Settings(Collections.unmodifiableMap(all), null);
        }

        public long get(Setting setting) {
            return Objects.requireNonNull(values.get(setting));
        }

        public boolean isFifo() {
            return get(Setting.FIFO) == 1;
        }

        /** Whether a rate limit or a limit on leases is set, for the queue or its tenants. */
        public boolean limitsDeliveries() {
            return get(Setting.RATE_MESSAGES) > 0 || get(Setting.MAX_LEASED) > 0 || limitsTenantDeliveries();
        }

        public boolean limitsTenantDeliveries() {
            return get(Setting.TENANT_RATE_MESSAGES) > 0 || get(Setting.TENANT_MAX_LEASED) > 0;
        }

        public int maxLeased() {
            long limit = get(Setting.MAX_LEASED);
            return limit == 0 ? MAX_LEASED : (int) limit;
        }

        public boolean isTooLarge(MessageBody message) {
            long limit = get(Setting.MAX_MESSAGE_BYTES);
            return limit > 0 && message.size() > limit;
        }

        /**
         * Returns the delay of a new message.
         *
         * @param own -1 to use the queue's setting
         */
        public long delay(boolean grouped, long own) {
            return own >= 0 ? own : grouped && !isFifo() ? 0 : get(Setting.DELAY);
        }

        /**
         * Whether a message sent now must be tracked from the start, because it differs from the rest of the queue or
         * may be dead-lettered without being leased.
         *
         * @param delay -1 to use the queue's setting
         * @param timeToLive -1 to use the queue's setting
         */
        public boolean requiresTracking(boolean grouped, long delay, long timeToLive) {
            long defaultTtl = get(Setting.TIME_TO_LIVE);
            boolean usesDefaultTtl = timeToLive < 0 || (timeToLive == 0 && defaultTtl == 0);
            return grouped
                    || (delay >= 0 ? delay : get(Setting.DELAY)) > 0
                    || !usesDefaultTtl
                    || (defaultTtl > 0 && get(Setting.KEEP_EXPIRED) == 1);
        }

        /**
         * Whether a message would expire before it can be delivered.
         *
         * @param delay -1 to use the queue's setting
         * @param timeToLive -1 to use the queue's setting
         */
        public boolean expiresBeforeDelivery(boolean grouped, long delay, long timeToLive) {
            long wait = delay(grouped, delay);
            long ttl = timeToLive >= 0 ? timeToLive : get(Setting.TIME_TO_LIVE);
            return ttl > 0 && wait >= ttl;
        }

        public Settings with(Map<Setting, Long> changed) {
            return of(setting -> changed.getOrDefault(setting, get(setting))).withDeadLetterQueue(deadLetterQueue);
        }

        public Settings withDeadLetterQueue(@Nullable String queue) {
            return new Settings(values, queue);
        }

        public void writeDeadLetterQueue(WireWriter out) {
            out.putString(deadLetterQueue == null ? "" : deadLetterQueue);
        }

        /** Returns a copy with the dead-letter queue that is read. */
        public Settings readDeadLetterQueue(WireReader in) {
            String queue = in.getString(Name.MAX_LENGTH, "name of a dead-letter queue");
            if (!queue.isEmpty() && !Name.isValid(queue)) {
                throw in.malformed("queue name '" + queue + "' not allowed here");
            }
            return withDeadLetterQueue(queue.isEmpty() ? null : queue);
        }

        /** Writes the settings introduced at the given level, which is at most 7. */
        public void write(WireWriter out, int level) {
            for (Setting setting : Setting.values()) {
                if (setting.level() == level) {
                    out.putVarint(get(setting));
                }
            }
        }

        /** Reads the settings introduced at the given level, and returns a copy with their values. */
        public Settings read(WireReader in, int level) {
            return of(setting -> setting.level() == level
                    ? in.getVarint(setting.min(), setting.max(), "setting " + setting)
                    : get(setting));
        }

        /**
         * Writes the settings of level 8 and later with their numbers. Those at their default are omitted, so that a
         * new setting does not change the bytes of a queue that does not use it.
         */
        public void writeNumbered(WireWriter out) {
            List<Setting> changed = Stream.of(Setting.values())
                    .filter(setting -> setting.level() >= CommandCodec.LEVEL_8 && get(setting) != setting.initial())
                    .toList();
            out.putVarint(changed.size());
            changed.forEach(setting -> out.putVarint(setting.number()).putVarint(get(setting)));
        }

        /** Reads what {@link #writeNumbered} wrote in a snapshot of the given level, and returns a copy with it. */
        public Settings readNumbered(WireReader in, int level) {
            Map<Setting, Long> changed = Command.Configure.readSettings(in);
            changed.forEach((setting, value) -> {
                if (setting.level() < CommandCodec.LEVEL_8
                        || setting.level() > level
                        || value < setting.min()
                        || value > setting.max()
                        || value == setting.initial()) {
                    throw in.malformed("setting " + setting + " with value " + value + " not allowed here");
                }
            });
            return changed.isEmpty() ? this : with(changed);
        }
    }

    /** Returns the number of messages ever accepted: those still in the queue plus those removed. */
    public long sent() {
        return totalMessages() + taken + purged + deliveries.acked() + deliveries.expired();
    }

    /**
     * Returns the number of messages that can be delivered now: ready, not blocked by their group, and within the
     * rate limit. The limits of tenants count only once they hold back all messages.
     *
     * @param leased whether they would be leased, which is subject to the limit on leases
     */
    public long available(boolean leased) {
        if (settings.get(Setting.PAUSED) == 1
                || deliveries.tenantsThrottled()
                || (leased && deliveries.leased() >= settings.maxLeased())) {
            return 0;
        }
        long available = depth - deliveries.blocked();
        if (leased && settings.get(Setting.MAX_LEASED) > 0) {
            available = Math.min(available, settings.maxLeased() - deliveries.leased());
        }
        return settings.get(Setting.RATE_MESSAGES) > 0 ? Math.min(available, deliveries.tokens()) : available;
    }

    /** Whether more messages are available than in {@code before}, which is null if the queue did not exist. */
    public boolean hasMoreAvailableThan(@Nullable ReplicatedQueueStats before) {
        return before == null
                ? available(false) > 0
                : available(false) > before.available(false) || available(true) > before.available(true);
    }

    public long maxMessages() {
        return settings.get(Setting.MAX_MESSAGES);
    }

    public long maxBytes() {
        return settings.get(Setting.MAX_BYTES);
    }

    /** Returns the number of messages in the queue, in any state. */
    public long totalMessages() {
        return liveMessages() + deliveries.dead();
    }

    /** Returns the number of messages that count towards {@link #maxMessages} and {@link #bytes}. */
    public long liveMessages() {
        return depth + deliveries.leased() + deliveries.delayed();
    }

    /** Returns how many more messages fit, ignoring the byte limit; {@link Long#MAX_VALUE} if unlimited. */
    public long remainingCapacity() {
        return maxMessages() == 0 ? Long.MAX_VALUE : Math.max(0, maxMessages() - liveMessages());
    }

    public boolean keepsOutcomes() {
        return settings().get(Setting.KEEP_OUTCOMES) > 0;
    }

    /** Whether the other queue is its dead-letter queue, or one of its listed subscribers. */
    public boolean feeds(String other) {
        return other.equals(settings.deadLetterQueue())
                || (isTopic() && topic.queues().contains(other));
    }

    /** Whether the queue forwards its sends instead of storing them. */
    public boolean isTopic() {
        return topic.isTopic();
    }

    /** Whether the queue, or for a topic one of its subscribers, has a delay that does not apply to groups. */
    public boolean groupsSkipDelay(Function<String, @Nullable ReplicatedQueueStats> queues) {
        for (SubscriberStats each : topic.subscribers()) {
            ReplicatedQueueStats subscriber = queues.apply(each.queue());
            if (subscriber != null && subscriber.ownGroupsSkipDelay()) {
                return true;
            }
        }
        return isTopic() ? topic.groupsSkipDelay() : ownGroupsSkipDelay();
    }

    private boolean ownGroupsSkipDelay() {
        return settings.delay(true, -1) < settings.get(Setting.DELAY);
    }

    /** Replaces the subscribers of a topic by what a client needs to know about them. */
    public ReplicatedQueueStats forClient(Function<String, @Nullable ReplicatedQueueStats> queues) {
        return !isTopic()
                ? this
                : new ReplicatedQueueStats(
                        name,
                        uid,
                        depth,
                        bytes,
                        headId,
                        nextId,
                        headSentAtMillis,
                        taken,
                        purged,
                        putBack,
                        refused,
                        deliveries,
                        settings,
                        metadata,
                        redrives,
                        TopicStats.unlisted(groupsSkipDelay(queues)),
                        outcomes);
    }

    /** Whether the queue has reached its message limit or its byte limit. */
    public boolean isFull() {
        return remainingCapacity() == 0 || (maxBytes() > 0 && bytes >= maxBytes());
    }

    /** Returns a human-readable description of the queue's contents and limits. */
    public String describeUsage() {
        long forTenant = settings.get(Setting.TENANT_MAX_MESSAGES);
        return "it holds " + liveMessages() + " messages (" + depth + " ready, " + deliveries.leased() + " leased, "
                + deliveries.delayed() + " delayed" + (maxMessages() > 0 ? "; maxMessages " + maxMessages() : "")
                + (forTenant > 0 ? "; tenantMaxMessages " + forTenant + ", " + ReleasedPhrase.NO_TENANT_FULL : "")
                + ")"
                + (maxBytes() > 0 ? " of " + bytes + " bytes (maxBytes " + maxBytes() + ")" : "");
    }
}
