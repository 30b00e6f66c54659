package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.queue.MessageTable.Frozen;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The snapshot format of {@link TrackedMessages}. Each message has flags that say which of its fields follow. */
final class TrackedMessagesCodec {
    private static final int STATE_COUNT = StoredState.values().length;

    // Flags combined with the state number in a snapshot.
    private static final int SECONDARY_BODY = 8;
    private static final int DELIVERED = 16;
    private static final int ERROR = 32;
    private static final int PURGED = 64;
    private static final int REDELIVERED = 128;
    private static final int FENCED = 256;
    private static final int EXPIRES = 512;
    private static final int GROUPED = 1_024;
    private static final int OWN_TIME_TO_LIVE = 2_048;
    // From level 7 on.
    private static final int DIED_AT = 4_096;
    private static final int CONSUMER = 8_192;
    private static final int PRIORITY = 1 << 14;
    private static final int NAMED = 1 << 15;
    private static final int LOST_NAME = 1 << 16;
    private static final int FIRST_DELIVERY = 1 << 17;

    // From level 8 on.
    private static final int RELEASED = 1 << 18;
    private static final int EXPIRATIONS = 1 << 19;
    private static final int IN_RUN = 1 << 20;

    // From level 9 on.
    private static final int TENANT = 1 << 21;
    private static final int SIZES = 1 << 22;

    // From level 10 on.
    private static final int PROGRESS = 1 << 23;
    private static final int CANCELLED = 1 << 24;

    private TrackedMessagesCodec() {}

    /** @param tables with no id in common */
    static void write(List<Frozen> tables, Image image, long queueUid, int level) {
        if (tables.isEmpty()) {
            write(tables, image.out(), queueUid, level);
        } else {
            image.defer(out -> write(tables, out, queueUid, level));
        }
    }

    private static void write(List<Frozen> tables, WireWriter out, long queueUid, int level) {
        var holders = new TreeSet<UUID>();
        var consumers = new TreeSet<String>();
        for (Frozen table : tables) {
            for (Recipients.Recipient recipient : table.recipients()) {
                Optional.ofNullable(recipient.holder()).ifPresent(holders::add);
                Optional.ofNullable(recipient.consumer()).ifPresent(consumers::add);
            }
        }
        out.putVarint(holders.size());
        holders.forEach(out::putUuid);
        List<UUID> numbered = List.copyOf(holders);
        if (level >= CommandCodec.LEVEL_7) {
            out.putVarint(consumers.size());
            consumers.forEach(out::putString);
        }
        List<String> numberedConsumers = List.copyOf(consumers);
        out.putVarint(tables.stream().mapToInt(table -> table.rows().size()).sum());
        Merged messages = new Merged(tables);
        TrackedMessage previous = new TrackedMessage(0, 0, 0, 0, 0);
        for (TrackedMessage message = messages.next(); message != null; message = messages.next()) {
            boolean inPlace = message.bodyQueue == queueUid;
            boolean hasDiedAt = message.state.isDead() && message.until > 0;
            boolean hasSizes = level >= CommandCodec.LEVEL_9 && hasSizes(message);
            out.putVarint(message.id - previous.id - 1);
            out.putVarint(message.state.number()
                    | (inPlace ? 0 : SECONDARY_BODY)
                    | (hasSizes ? SIZES : 0)
                    | (message.entry == 0 ? 0 : DELIVERED)
                    | (message.errorBody == 0 ? 0 : ERROR)
                    | (message.purged ? PURGED : 0)
                    | (message.cancelled ? CANCELLED : 0)
                    | (message.redelivered ? REDELIVERED : 0)
                    | (message.fenced ? FENCED : 0)
                    | (message.expires > 0 ? EXPIRES : 0)
                    | (message.group != 0 ? GROUPED : 0)
                    | (message.timeToLive >= 0 ? OWN_TIME_TO_LIVE : 0)
                    | (hasDiedAt ? DIED_AT : 0)
                    | (message.consumer != null ? CONSUMER : 0)
                    | (message.priority > 0 ? PRIORITY : 0)
                    | (message.name != null ? NAMED : 0)
                    | (message.lostName ? LOST_NAME : 0)
                    | (message.firstDeliveredAtMillis > 0 ? FIRST_DELIVERY : 0)
                    | (message.released ? RELEASED : 0)
                    | (message.expirations > 0 ? EXPIRATIONS : 0)
                    | (message.runEnd > 0 ? IN_RUN : 0)
                    | (message.progressBody > 0 ? PROGRESS : 0)
                    | (message.tenant != Tenants.NONE ? TENANT : 0));
            if (!inPlace) {
                out.putVarint(message.body);
            }
            out.putVarint(message.bytes);
            if (hasSizes) {
                out.putVarint(message.maxBytes + 1).putVarint(message.metadataBytes);
            }
            out.putSigned(message.sentAtMillis - previous.sentAtMillis);
            if (message.entry > 0) {
                out.putVarint(message.entry);
                out.putVarint(message.deliveries);
                out.putVarint(Collections.binarySearch(numbered, Objects.requireNonNull(message.holder)));
            }
            if (message.errorBody > 0) {
                out.putVarint(message.errorBody);
                out.putVarint(message.errorBytes);
            }
            if (message.state == StoredState.LEASED || message.state == StoredState.DELAYED || hasDiedAt) {
                out.putVarint(message.until);
            }
            if (message.expires > 0) {
                out.putVarint(message.expires);
            }
            if (message.group != 0) {
                out.putLong(message.group);
            }
            if (message.timeToLive >= 0) {
                out.putVarint(message.timeToLive);
            }
            if (message.consumer != null) {
                out.putVarint(Collections.binarySearch(numberedConsumers, message.consumer));
            }
            writeScheduling(message, out);
            if (message.expirations > 0) {
                out.putByte(message.expirations);
            }
            if (message.runEnd > 0) {
                out.putVarint(message.runEnd - message.id);
            }
            if (message.tenant != Tenants.NONE) {
                out.putVarint(message.tenant);
            }
            if (message.progressBody > 0) {
                out.putVarint(message.progressBody).putVarint(message.progressBytes);
            }
            previous = message;
        }
    }

    /** Reads several tables in id order. */
    private static final class Merged {
        private final List<Frozen> tables;
        private final @Nullable Row[] heads;

        Merged(List<Frozen> tables) {
            this.tables = tables;
            heads = new Row[tables.size()];
            for (int i = 0; i < heads.length; i++) {
                heads[i] = tables.get(i).rows().first();
            }
        }

        @Nullable
        TrackedMessage next() {
            int table = 0;
            Row oldest = null;
            for (int i = 0; i < heads.length; i++) {
                Row head = heads[i];
                if (head != null && (oldest == null || Frozen.id(head) < Frozen.id(oldest))) {
                    table = i;
                    oldest = head;
                }
            }
            if (oldest == null) {
                return null;
            }
            TrackedMessage message = tables.get(table).message(oldest);
            heads[table] = oldest.next();
            return message;
        }
    }

    private static boolean hasSizes(TrackedMessage message) {
        return message.maxBytes != 0 || message.metadataBytes != 0;
    }

    private static void readSizes(WireReader in, int flags, TrackedMessage message, int level) {
        message.maxBytes = level >= CommandCodec.LEVEL_9 ? 0 : TrackedMessage.UNKNOWN;
        if ((flags & SIZES) != 0) {
            message.maxBytes = in.getVarint(0, CommandCodec.MAX_BATCH_BYTES + 1, "bound on the size of a message") - 1;
            message.metadataBytes = in.getNumber("metadata bytes of a message");
            if (!hasSizes(message)) {
                throw in.malformed("sizes that are the default");
            }
        }
    }

    private static void writeScheduling(TrackedMessage message, WireWriter out) {
        if (message.priority > 0) {
            out.putByte(message.priority);
        }
        UUID name = message.name;
        if (name != null) {
            out.putUuid(name);
        }
        if (message.firstDeliveredAtMillis > 0) {
            out.putVarint(message.firstDeliveredAtMillis);
        }
    }

    private static void readScheduling(WireReader in, int flags, TrackedMessage message, NameIndex names) {
        if ((flags & GROUPED) != 0 && (flags & (PRIORITY | NAMED)) != 0) {
            throw in.malformed("a priority or name in a group");
        }
        if ((flags & PRIORITY) != 0) {
            message.priority = (byte) in.getVarint(1, MessageBody.MAX_PRIORITY, "priority");
        }
        if ((flags & LOST_NAME) != 0) {
            message.lostName = true;
        }
        if ((flags & NAMED) != 0) {
            UUID name = in.getUuid();
            boolean allowed = message.state.isDead()
                    || (message.lostName ? message.state == StoredState.LEASED : names.holder(name) == null);
            if (!allowed) {
                throw in.malformed("two messages with the same name");
            }
            message.name = name;
        }
        if ((flags & FIRST_DELIVERY) != 0) {
            message.firstDeliveredAtMillis = in.getVarint(1, Long.MAX_VALUE, "time of the first delivery");
        }
    }

    /**
     * @param endId an exclusive upper bound on the ids
     * @param bodies the queue's bodies
     */
    static TrackedMessages read(WireReader in, long queueUid, long endId, MessageBodies bodies, int level) {
        SecondaryBodies secondary = bodies.secondary;
        TrackedMessages messages = new TrackedMessages(queueUid);
        List<UUID> holders = List.copyOf(StateSnapshot.readMembers(in, "number of members with leases"));
        var used = new TreeSet<UUID>();
        boolean level7 = level >= CommandCodec.LEVEL_7;
        int lastFlag = lastFlag(level);
        List<String> consumers = level7 ? readConsumers(in) : List.of();
        var usedConsumers = new TreeSet<String>();
        int count = in.getCount(0, Integer.MAX_VALUE, 4, "number of tracked messages");
        long previousId = 0;
        long previousSentAt = 0;
        for (int i = 0; i < count; i++) {
            if (previousId >= endId - 1) {
                throw in.malformed("more tracked messages than were sent");
            }
            long id = previousId + 1 + in.getVarint(0, endId - 2 - previousId, "distance of an id");
            int flags = (int) in.getVarint(0, 2L * lastFlag - 1, "state of a message");
            if ((flags & 7) >= STATE_COUNT) {
                throw in.malformed("a message in state " + (flags & 7));
            }
            boolean inPlace = (flags & SECONDARY_BODY) == 0;
            long body = inPlace ? bodies.number(id) : secondary.readBody(in);
            long bytes = in.getVarint(0, Long.MAX_VALUE - messages.liveBytes(), "bytes of a message");
            TrackedMessage message = new TrackedMessage(id, inPlace ? queueUid : secondary.uid(), body, bytes, 0);
            readSizes(in, flags, message, level);
            previousSentAt += in.getSigned();
            message.sentAtMillis = previousSentAt;
            if ((flags & DELIVERED) != 0) {
                message.entry = in.getVarint(1, Long.MAX_VALUE, "entry of a delivery");
                message.deliveries = in.getSmallNumber("number of deliveries");
                message.holder = holders.get((int) in.getVarint(0, holders.size() - 1L, "holder"));
                used.add(message.holder);
            }
            if ((flags & ERROR) != 0) {
                message.errorBody = secondary.readBody(in);
                message.errorBytes = in.getSmallNumber("bytes of an error");
            }
            message.purged = (flags & PURGED) != 0;
            message.cancelled = (flags & CANCELLED) != 0;
            message.redelivered = (flags & REDELIVERED) != 0;
            message.fenced = (flags & FENCED) != 0;
            message.state = StoredState.of(flags & 7);
            if (message.state == StoredState.LEASED || message.state == StoredState.DELAYED) {
                message.until = in.getVarint(1, Long.MAX_VALUE, "end of a lease or delay");
            }
            if ((flags & DIED_AT) != 0) {
                if (!message.state.isDead()) {
                    throw in.malformed("a dead-letter time in state " + message.state);
                }
                message.until = in.getVarint(1, Long.MAX_VALUE, "dead-letter time");
            }
            if ((flags & EXPIRES) != 0) {
                message.expires = in.getVarint(1, Long.MAX_VALUE, "expiry time");
            }
            if ((flags & GROUPED) != 0) {
                message.group = in.getLong();
                if (message.group == 0) {
                    throw in.malformed("a group without a hash");
                }
            }
            if ((flags & OWN_TIME_TO_LIVE) != 0) {
                message.timeToLive = in.getVarint(0, Setting.TIME_TO_LIVE.max(), "time to live");
            }
            if ((flags & CONSUMER) != 0) {
                if (consumers.isEmpty()) {
                    throw in.malformed("a consumer without a name");
                }
                message.consumer = consumers.get((int) in.getVarint(0, consumers.size() - 1L, "consumer"));
                usedConsumers.add(message.consumer);
            }
            readScheduling(in, flags, message, messages.names());
            message.released = (flags & RELEASED) != 0;
            if ((flags & EXPIRATIONS) != 0) {
                message.expirations = (int) in.getVarint(1, TrackedMessage.MAX_EXPIRATIONS, "number of expired leases");
            }
            if ((flags & IN_RUN) != 0) {
                message.runEnd = id + in.getVarint(0, endId - 1 - id, "distance to the end of a run");
            }
            if ((flags & TENANT) != 0) {
                message.tenant = in.getVarint(1, TenantNames.MAX_NUMBER, "tenant");
            }
            if ((flags & PROGRESS) != 0) {
                message.progressBody = secondary.readBody(in);
                message.progressBytes =
                        (int) in.getVarint(0, CommandCodec.MAX_BATCH_BYTES, "bytes of a progress value");
            }
            messages.add(message);
            previousId = id;
        }
        if (used.size() < holders.size()) {
            throw in.malformed("a member without a lease");
        }
        if (usedConsumers.size() < consumers.size()) {
            throw in.malformed("a consumer without a lease");
        }
        return messages;
    }

    private static int lastFlag(int level) {
        if (level >= CommandCodec.LEVEL_10) {
            return CANCELLED;
        } else if (level >= CommandCodec.LEVEL_8) {
            return level >= CommandCodec.LEVEL_9 ? SIZES : IN_RUN;
        }
        return level >= CommandCodec.LEVEL_7 ? FIRST_DELIVERY : OWN_TIME_TO_LIVE;
    }

    private static List<String> readConsumers(WireReader in) {
        int count = in.getCount(0, Integer.MAX_VALUE, 2, "number of consumers");
        var consumers = new ArrayList<String>(count);
        for (int i = 0; i < count; i++) {
            String name = in.getString(ConsumerName.MAX_LENGTH, "name of a consumer");
            if (!ConsumerName.isValid(name) || (i > 0 && name.compareTo(consumers.get(i - 1)) <= 0)) {
                throw in.malformed("consumer name '" + name + "' not allowed here");
            }
            consumers.add(name);
        }
        return consumers;
    }
}
