package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import io.raftqueue.internal.engine.queue.Recipients.Recipient;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.StoredState;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * {@link TrackedMessage}s in id order, as the rows of a {@link PackedTable}: about 10 bytes each, plus 8 for a group and
 * 16 for a name. Every method returns new objects. Searches by tag, due time and body use the table's summaries.
 */
final class MessageTable {
    // Tags. The lowest bits are the states, followed by the priorities of available messages.
    private static final int FIRST_PRIORITY_TAG = StoredState.values().length;
    private static final int PRIORITIES = MessageBody.MAX_PRIORITY + 1;

    /** Tags a ready message with priority 0, even if its group blocks it. */
    static final long READY_WITHOUT_PRIORITY = 1L << (FIRST_PRIORITY_TAG + PRIORITIES);

    /** Tags a message whose latest delivery can still be settled. */
    static final long OPEN_DELIVERY = READY_WITHOUT_PRIORITY << 1;

    /** Followed by the other priorities of available messages without a tenant. */
    private static final int FIRST_TAG_WITHOUT_TENANT = FIRST_PRIORITY_TAG + PRIORITIES + 2;

    // Columns.
    private static final int ID = 0;
    private static final int FLAGS = 1;
    private static final int BYTES = 2;
    private static final int SENT_AT = 3;
    private static final int BODY_QUEUE = 4;

    /** The number of a primary body minus the id, which is usually constant. */
    private static final int BODY_OFFSET = 5;

    /** The number of a secondary body, or 0. */
    private static final int SECONDARY_BODY = 6;

    /** When the lease, delay or TTL expires, or 0. The next two columns leave out a time that is here. */
    private static final int DUE_AT = 7;

    private static final int UNTIL = 8;
    private static final int EXPIRES = 9;

    /** Plus 1, so that the usual value is 0. */
    private static final int TIME_TO_LIVE = 10;

    private static final int GROUP = 11;
    private static final int DELIVERIES = 12;
    private static final int ENTRY = 13;
    private static final int RECIPIENT = 14;
    private static final int ERROR_BODY = 15;
    private static final int ERROR_BYTES = 16;
    private static final int NAME_HIGH = 17;
    private static final int NAME_LOW = 18;
    private static final int FIRST_DELIVERY = 19;

    /** The distance to the end of the run plus 1, or 0. */
    private static final int RUN_END = 20;

    private static final int MAX_BYTES = 21;
    private static final int METADATA_BYTES = 22;
    private static final int TENANT = 23;

    private static final int PROGRESS_BODY = 24;
    private static final int PROGRESS_BYTES = 25;
    private static final int COLUMNS = 26;

    // Flags. Those that vary most come first, so that the column usually takes one byte.
    private static final int STATE_MASK = 7;
    private static final int AVAILABLE = 1 << 3;
    private static final int FENCED = 1 << 4;
    private static final int REDELIVERED = 1 << 5;
    private static final int OPEN = 1 << 6;
    private static final int PRIORITY_SHIFT = 7;
    private static final int PRIORITY_MASK = 15;
    private static final int NAMED = 1 << 11;
    private static final int LOST_NAME = 1 << 12;
    private static final int PURGED = 1 << 13;
    private static final int RELEASED = 1 << 14;
    private static final int EXPIRATIONS_SHIFT = 15;
    private static final int HAS_TENANT = 1 << 18;
    private static final int CANCELLED = 1 << 19;

    private static final Summary TAGS = Summary.union(0, FLAGS, MessageTable::tags);
    private static final Summary DUE = Summary.minimum(1, DUE_AT);
    private static final Summary OLDEST_SECONDARY_BODY = Summary.minimum(2, SECONDARY_BODY);
    private static final Summary OLDEST_ERROR = Summary.minimum(3, ERROR_BODY);
    private static final Summary OLDEST_PROGRESS = Summary.minimum(4, PROGRESS_BODY);

    /** Receives the number of a body, and the id of its message. */
    interface BodyVisitor {
        void body(long id, long body);
    }

    /** An immutable copy of a table. */
    record Frozen(PackedTable rows, List<Recipient> recipients) {
        TrackedMessage message(Row row) {
            return decode(row, recipients);
        }

        static long id(Row row) {
            return row.get(ID);
        }
    }

    private final long queueUid;
    private final PackedTable rows = PackedTable.withKey();
    private final Recipients recipients = new Recipients();
    private long bytes;
    private long metadataBytes;

    /** The number of error texts and progress values. */
    private long notes;

    private long noteBytes;
    private int progressValues;
    private int undelivered;
    private long reads;

    MessageTable(long queueUid) {
        this.queueUid = queueUid;
    }

    static long tag(StoredState state) {
        return 1L << state.number();
    }

    /** Returns the tag of the available messages with this priority. */
    static long availableTag(int priority) {
        return 1L << (FIRST_PRIORITY_TAG + priority);
    }

    static long availableWithoutTenantTag(int priority) {
        return 1L << (FIRST_TAG_WITHOUT_TENANT + priority);
    }

    private static long tags(long flags) {
        long state = flags & STATE_MASK;
        int priority = (int) (flags >>> PRIORITY_SHIFT) & PRIORITY_MASK;
        return (1L << state)
                | ((flags & AVAILABLE) != 0 ? availableTag(priority) : 0)
                | ((flags & (AVAILABLE | HAS_TENANT)) == AVAILABLE ? availableWithoutTenantTag(priority) : 0)
                | (state == StoredState.READY.number() && priority == 0 ? READY_WITHOUT_PRIORITY : 0)
                | ((flags & OPEN) != 0 ? OPEN_DELIVERY : 0);
    }

    private static long dueAt(TrackedMessage message) {
        return switch (message.state) {
            case READY -> message.expires;
            case LEASED -> message.until;
            case DELAYED -> message.expires > 0 ? Math.min(message.until, message.expires) : message.until;
            default -> 0;
        };
    }

    int size() {
        return rows.size();
    }

    /** Returns the number of messages that were never leased. */
    int undelivered() {
        return undelivered;
    }

    /** See {@link QueueState#trackedReads}. */
    long reads() {
        return reads;
    }

    /** Returns the payload bytes. */
    long bytes() {
        return bytes;
    }

    /** Returns the approximate size of the bodies, error texts and progress values in the log. */
    long logBytes() {
        return BodyQueue.estimatedLogBytes(rows.size() + notes, bytes + metadataBytes + noteBytes);
    }

    /** Returns the part of {@link #logBytes} that error texts and progress take. */
    long noteLogBytes() {
        return BodyQueue.estimatedLogBytes(notes, noteBytes);
    }

    int progressValues() {
        return progressValues;
    }

    /** Includes the log's index of the bodies, which takes up to 4 bytes for each. */
    long heapBytes() {
        return rows.heapBytes() + recipients.heapBytes() + 2 * (rows.size() + notes);
    }

    @Nullable
    TrackedMessage find(long id) {
        return decode(rows.find(id));
    }

    @Nullable
    TrackedMessage first() {
        return decode(rows.first());
    }

    /** Returns the first message from this id on that has any of the tags. */
    @Nullable
    TrackedMessage first(long tags, long fromId) {
        return decode(rows.firstMatch(TAGS, tags, fromId));
    }

    /** Returns the highest priority of an available message without a tenant, or -1. */
    int highestPriorityWithoutTenant() {
        long available = (rows.summarize(TAGS) >>> FIRST_TAG_WITHOUT_TENANT) & ((1L << PRIORITIES) - 1);
        return Long.SIZE - 1 - Long.numberOfLeadingZeros(available);
    }

    /** Visits the messages from this id on, until the visitor returns false. It must not change the table. */
    void visit(long fromId, Predicate<TrackedMessage> visitor) {
        Row row = rows.ceiling(fromId);
        while (row != null && visitor.test(Objects.requireNonNull(decode(row)))) {
            row = row.next();
        }
    }

    /** Returns when the next lease, delay or TTL expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return rows.summarize(DUE);
    }

    /** Returns the message with the lowest id among those that are due at {@link #nextDue}. There must be one. */
    @Nullable
    TrackedMessage firstDue() {
        return decode(rows.firstMatch(DUE, nextDue(), 0));
    }

    /** Reports each rewritten body, error text and progress value that has a number below {@code end}. */
    void forEachSecondaryBodyBelow(long end, BodyVisitor visitor) {
        forEachBelow(OLDEST_SECONDARY_BODY, SECONDARY_BODY, end, visitor);
        forEachBelow(OLDEST_ERROR, ERROR_BODY, end, visitor);
        forEachBelow(OLDEST_PROGRESS, PROGRESS_BODY, end, visitor);
    }

    private void forEachBelow(Summary summary, int column, long end, BodyVisitor visitor) {
        for (Row row = rows.firstMatch(summary, end - 1, 0);
                row != null;
                row = rows.firstMatch(summary, end - 1, row.get(ID) + 1)) {
            visitor.body(row.get(ID), row.get(column));
        }
    }

    /** @param stored the message with this id as it is in the table, or null if there is none */
    void put(TrackedMessage message, @Nullable TrackedMessage stored) {
        rows.put(encode(message, recipients.acquire(message)));
        count(message, 1);
        if (stored != null) {
            recipients.release(stored);
            count(stored, -1);
        }
    }

    /** @param stored the message as it is in the table */
    void remove(TrackedMessage stored) {
        rows.remove(stored.id);
        recipients.release(stored);
        count(stored, -1);
    }

    private void count(TrackedMessage message, int sign) {
        bytes += sign * message.bytes;
        metadataBytes += sign * message.metadataBytes;
        undelivered += message.entry == 0 ? sign : 0;
        notes += sign * (Long.signum(message.errorBody) + (long) Long.signum(message.progressBody));
        progressValues += sign * Long.signum(message.progressBody);
        noteBytes += (long) sign * (message.errorBytes + message.progressBytes);
    }

    Frozen freeze(Image image) {
        return new Frozen(image.freeze(rows), List.copyOf(recipients.byNumber()));
    }

    private long[] encode(TrackedMessage message, int recipient) {
        UUID name = message.name;
        long[] row = new long[COLUMNS];
        row[ID] = message.id;
        row[FLAGS] = message.state.number()
                | (message.available ? AVAILABLE : 0)
                | (message.fenced ? FENCED : 0)
                | (message.redelivered ? REDELIVERED : 0)
                | (message.hasOpenDelivery() ? OPEN : 0)
                | (message.priority << PRIORITY_SHIFT)
                | (name != null ? NAMED : 0)
                | (message.lostName ? LOST_NAME : 0)
                | (message.purged ? PURGED : 0)
                | (message.cancelled ? CANCELLED : 0)
                | (message.released ? RELEASED : 0)
                | (message.tenant != Tenants.NONE ? HAS_TENANT : 0)
                | (message.expirations << EXPIRATIONS_SHIFT);
        row[BYTES] = message.bytes;
        row[MAX_BYTES] = message.maxBytes;
        row[METADATA_BYTES] = message.metadataBytes;
        row[SENT_AT] = message.sentAtMillis;
        row[BODY_QUEUE] = message.bodyQueue;
        row[BODY_OFFSET] = message.bodyQueue == queueUid ? message.body - message.id : 0;
        row[SECONDARY_BODY] = message.bodyQueue == queueUid ? 0 : message.body;
        row[DUE_AT] = dueAt(message);
        row[UNTIL] = message.until == row[DUE_AT] ? 0 : message.until;
        row[EXPIRES] = message.state == StoredState.READY ? 0 : message.expires;
        row[TIME_TO_LIVE] = message.timeToLive + 1;
        row[GROUP] = message.group;
        row[DELIVERIES] = message.deliveries;
        row[ENTRY] = message.entry;
        row[RECIPIENT] = recipient;
        row[ERROR_BODY] = message.errorBody;
        row[ERROR_BYTES] = message.errorBytes;
        row[NAME_HIGH] = name == null ? 0 : name.getMostSignificantBits();
        row[NAME_LOW] = name == null ? 0 : name.getLeastSignificantBits();
        row[FIRST_DELIVERY] = message.firstDeliveredAtMillis;
        row[RUN_END] = message.runEnd == 0 ? 0 : message.runEnd - message.id + 1;
        row[TENANT] = message.tenant;
        row[PROGRESS_BODY] = message.progressBody;
        row[PROGRESS_BYTES] = message.progressBytes;
        return row;
    }

    private @Nullable TrackedMessage decode(@Nullable Row row) {
        reads++;
        return row == null ? null : decode(row, recipients.byNumber());
    }

    private static TrackedMessage decode(Row row, List<Recipient> recipients) {
        long id = row.get(ID);
        int flags = (int) row.get(FLAGS);
        long secondary = row.get(SECONDARY_BODY);
        long body = secondary > 0 ? secondary : id + row.get(BODY_OFFSET);
        var message = new TrackedMessage(id, row.get(BODY_QUEUE), body, row.get(BYTES), row.get(SENT_AT));
        message.maxBytes = row.get(MAX_BYTES);
        message.metadataBytes = row.get(METADATA_BYTES);
        message.state = StoredState.of(flags & STATE_MASK);
        message.available = (flags & AVAILABLE) != 0;
        message.fenced = (flags & FENCED) != 0;
        message.redelivered = (flags & REDELIVERED) != 0;
        message.priority = (byte) ((flags >>> PRIORITY_SHIFT) & PRIORITY_MASK);
        message.name = (flags & NAMED) == 0 ? null : new UUID(row.get(NAME_HIGH), row.get(NAME_LOW));
        message.lostName = (flags & LOST_NAME) != 0;
        message.purged = (flags & PURGED) != 0;
        message.cancelled = (flags & CANCELLED) != 0;
        message.released = (flags & RELEASED) != 0;
        message.expirations = (flags >>> EXPIRATIONS_SHIFT) & TrackedMessage.MAX_EXPIRATIONS;
        boolean ready = message.state == StoredState.READY;
        long until = row.get(UNTIL);
        message.until = ready || until != 0 ? until : row.get(DUE_AT);
        message.expires = row.get(ready ? DUE_AT : EXPIRES);
        message.timeToLive = row.get(TIME_TO_LIVE) - 1;
        message.group = row.get(GROUP);
        message.deliveries = (int) row.get(DELIVERIES);
        message.entry = row.get(ENTRY);
        Recipient recipient = recipients.get((int) row.get(RECIPIENT));
        message.holder = recipient.holder();
        message.consumer = recipient.consumer();
        message.errorBody = row.get(ERROR_BODY);
        message.errorBytes = (int) row.get(ERROR_BYTES);
        message.firstDeliveredAtMillis = row.get(FIRST_DELIVERY);
        message.tenant = row.get(TENANT);
        message.progressBody = row.get(PROGRESS_BODY);
        message.progressBytes = (int) row.get(PROGRESS_BYTES);
        long toRunEnd = row.get(RUN_END);
        message.runEnd = toRunEnd == 0 ? 0 : id + toRunEnd - 1;
        return message;
    }
}
