package io.raftqueue.internal.model.command;

import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.text.Name;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Encodes queue stats and message metadata for clients. A client may run a different release than the server, so
 * unknown settings are skipped, and the fields of level 7 are included only if {@code extended} is set.
 */
public final class QueueStatsCodec {
    /** Marks a topic in the list of settings, where released clients skip it. No {@link Setting} has this number. */
    private static final long TOPIC_MARKER = 1_000;

    /** Likewise for {@link TopicStats#groupsSkipDelay}. */
    private static final long SKIPPED_DELAY_MARKER = 1_001;

    private QueueStatsCodec() {}

    /**
     * Writes the stats: string name, varints in the order of {@link ReplicatedQueueStats} and
     * {@link ReplicatedQueueStats.Deliveries}, a flag; then the number of settings, each as number and value.
     */
    public static void write(ReplicatedQueueStats stats, boolean extended, WireWriter out) {
        ReplicatedQueueStats.Deliveries deliveries = stats.deliveries();
        out.putString(stats.name())
                .putVarint(stats.uid())
                .putVarint(stats.depth())
                .putVarint(stats.bytes())
                .putVarint(stats.headId())
                .putVarint(stats.nextId())
                .putSigned(stats.headSentAtMillis())
                .putVarint(stats.taken())
                .putVarint(stats.purged())
                .putVarint(stats.putBack())
                .putVarint(stats.refused())
                .putVarint(deliveries.leased())
                .putVarint(deliveries.delayed())
                .putVarint(deliveries.dead())
                .putVarint(extended ? blocked(stats) : blockedForVersion1(stats))
                .putVarint(deliveries.acked())
                .putVarint(deliveries.redelivered())
                .putVarint(deliveries.deadLettered())
                .putVarint(deliveries.expired())
                .putFlag(deliveries.headTracked());
        if (extended) {
            out.putVarint(deliveries.failed())
                    .putVarint(deliveries.prioritized())
                    .putVarint(deliveries.tokens());
        }
        out.putVarint(stats.settings().values().size()
                + (stats.isTopic() ? 1L : 0)
                + (stats.topic().groupsSkipDelay() ? 1 : 0));
        if (stats.topic().groupsSkipDelay()) {
            out.putVarint(SKIPPED_DELAY_MARKER).putVarint(1);
        }
        if (stats.isTopic()) {
            out.putVarint(TOPIC_MARKER).putVarint(1);
        }
        stats.settings()
                .values()
                .forEach((setting, value) -> out.putVarint(setting.number()).putVarint(value));
        if (extended) {
            stats.settings().writeDeadLetterQueue(out);
        }
    }

    /** So a client needs to know nothing about tenants to wait for their limits. */
    private static long blocked(ReplicatedQueueStats stats) {
        return stats.deliveries().tenantsThrottled()
                ? Math.min(Integer.MAX_VALUE, stats.depth())
                : stats.deliveries().blocked();
    }

    /** An old client knows no delivery limits, and would ask without pause for the messages that they hold back. */
    private static long blockedForVersion1(ReplicatedQueueStats stats) {
        return stats.settings().limitsDeliveries()
                ? stats.depth() - stats.available(true)
                : stats.deliveries().blocked();
    }

    public static ReplicatedQueueStats read(WireReader in, boolean extended) {
        Set<Long> otherNumbers = new TreeSet<>();
        return new ReplicatedQueueStats(
                in.getString(Name.MAX_LENGTH, "queue name"),
                in.getNumber("queue uid"),
                in.getNumber("depth"),
                in.getNumber("bytes"),
                in.getNumber("head"),
                in.getNumber("next id"),
                in.getSigned(),
                in.getNumber("taken"),
                in.getNumber("purged"),
                in.getNumber("put back"),
                in.getNumber("refused"),
                new ReplicatedQueueStats.Deliveries(
                        in.getSmallNumber("leased"),
                        in.getSmallNumber("delayed"),
                        in.getSmallNumber("dead"),
                        in.getSmallNumber("blocked"),
                        in.getNumber("acked"),
                        in.getNumber("redelivered"),
                        in.getNumber("dead-lettered"),
                        in.getNumber("expired"),
                        in.getFlag(),
                        extended ? in.getNumber("failed") : 0,
                        extended ? in.getSmallNumber("prioritized") : 0,
                        extended ? in.getSmallNumber("tokens") : 0,
                        0,
                        false,
                        false),
                extended ? settings(in, otherNumbers).readDeadLetterQueue(in) : settingsOfVersion1(in, otherNumbers),
                QueueMetadata.NONE,
                List.of(),
                otherNumbers.contains(TOPIC_MARKER)
                        ? TopicStats.unlisted(otherNumbers.contains(SKIPPED_DELAY_MARKER))
                        : TopicStats.NONE,
                OutcomeStats.NONE);
    }

    /** Without its tokens, a rate limit would seem to be exhausted. See {@link #blockedForVersion1}. */
    private static ReplicatedQueueStats.Settings settingsOfVersion1(WireReader in, Set<Long> otherNumbers) {
        return settings(in, otherNumbers).with(Collections.singletonMap(Setting.RATE_MESSAGES, 0L));
    }

    /** @param otherNumbers receives the numbers that are no settings of this release */
    private static ReplicatedQueueStats.Settings settings(WireReader in, Set<Long> otherNumbers) {
        Map<Setting, Long> values = new EnumMap<>(Setting.class);
        for (int remaining = in.getCount(0, Integer.MAX_VALUE, 2, "number of settings"); remaining > 0; remaining--) {
            long number = in.getNumber("setting");
            Setting setting = Setting.of(number);
            long value = in.getNumber("value of a setting");
            if (setting != null) {
                values.put(setting, value);
            } else {
                otherNumbers.add(number);
            }
        }
        return ReplicatedQueueStats.Settings.INITIAL.with(values);
    }

    /** Writes a message's metadata, without its body: varints and flags in the order of {@link StoredMessage}. */
    public static void write(StoredMessage message, boolean extended, WireWriter out) {
        UUID holder = message.holder();
        out.putVarint(message.id())
                .putVarint(message.bodyQueue())
                .putVarint(message.body())
                .putByte(message.state().number())
                .putFlag(message.blocked())
                .putVarint(message.until())
                .putVarint(message.expires())
                .putVarint(message.deliveries())
                .putFlag(holder != null);
        if (holder != null) {
            out.putUuid(holder);
        }
        out.putVarint(message.errorQueue()).putVarint(message.errorBody());
        if (extended) {
            String consumer = message.consumer();
            out.putVarint(message.blockedBy()).putVarint(message.diedAt()).putFlag(consumer != null);
            if (consumer != null) {
                out.putString(consumer);
            }
            out.putByte(message.priority()).putFlag(message.lostName());
        }
    }

    public static StoredMessage readMessage(WireReader in, boolean extended) {
        return new StoredMessage(
                in.getNumber("id"),
                in.getNumber("body queue"),
                in.getNumber("id of a body"),
                StoredState.of(in.getByte()),
                in.getFlag(),
                in.getNumber("end of a lease or delay"),
                in.getNumber("expiry time"),
                in.getSmallNumber("number of deliveries"),
                in.getFlag() ? in.getUuid() : null,
                in.getNumber("queue of an error"),
                in.getNumber("id of an error"),
                extended ? in.getNumber("blocking message") : 0,
                extended ? in.getNumber("dead-letter time") : 0,
                extended && in.getFlag() ? in.getString(ConsumerName.MAX_LENGTH, "name of a consumer") : null,
                extended ? (int) in.getVarint(0, MessageBody.MAX_PRIORITY, "priority") : 0,
                extended && in.getFlag());
    }
}
