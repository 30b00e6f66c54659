package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.base.wire.WireWriter;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.queue.SettledRecords.Settled;
import io.raftqueue.internal.model.command.DeliveryCommand.Delivery;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which delivery acknowledged a removed message, and what the ack sent, so that a worker whose response was
 * lost can retry the ack for 20 minutes. At capacity, the oldest records are evicted early.
 *
 * <p>Nearly every message is removed by a plain ack of its first delivery. Such a message has no record: a delivery
 * without a record counts as acknowledged. But that would also hold for old deliveries of a message whose record was
 * evicted. Each queue therefore keeps a watermark, the newest delivery to which this may apply; at or below it, a
 * delivery without a record is stale. A retried ack may then fail, but an ack that had no effect never succeeds.
 *
 * <p>The watermark must not pass a message that was acknowledged without a record in the last 20 minutes, even if it
 * was leased for weeks. So records are retained for an extra minute, and a message leased before that minute gets a
 * record: see {@link #needsNoRecord}.
 */
final class SettledDeliveries {
    private static final long MINUTE = 60_000;
    private static final long RETENTION_MILLIS = 21 * MINUTE;

    /** The per-queue watermarks. */
    private static final class Watermarks {
        /** The newest delivery that ever had a record. */
        long newest;

        /** The newest delivery whose record was evicted. */
        long evicted;
    }

    /**
     * The first entry of a minute.
     *
     * @param end the end offset of the records older than this minute
     */
    private record Minute(long time, long index, long end) {}

    /**
     * The messages sent with an ack.
     *
     * @param fingerprint a hash of the sends
     */
    record Sent(long fingerprint, List<Long> ids) {}

    final SettledRecords records = new SettledRecords();

    /** Keyed by queue uid. */
    private final TreeMap<Long, Watermarks> watermarks = new TreeMap<>();

    /** The first minute starts after the oldest record. */
    private final ArrayDeque<Minute> minutes = new ArrayDeque<>();

    long heapBytes() {
        return records.heapBytes();
    }

    /**
     * Evicts up to {@code limit} expired records. Must be called for every entry at or after {@link #nextDue}; optional
     * for others.
     */
    void evictExpired(long index, long time, int limit) {
        if (minutes.isEmpty() || time >= minutes.getLast().time() + MINUTE) {
            minutes.add(new Minute(time, index, records.end()));
        }
        long expiredEnd = 0;
        for (Minute minute : minutes) {
            expiredEnd = minute.time() <= time - RETENTION_MILLIS ? minute.end() : expiredEnd;
        }
        for (int remaining = limit; remaining > 0 && records.start() < expiredEnd; remaining--) {
            evictOldest();
        }
        while (!minutes.isEmpty() && minutes.getFirst().end() <= records.start()) {
            minutes.remove();
        }
    }

    /** Returns the time before which {@link #evictExpired} has no effect. */
    long nextDue() {
        if (minutes.isEmpty()) {
            return isEmpty() ? Long.MAX_VALUE : 0;
        }
        Minute first = minutes.getFirst();
        return first.end() <= records.start()
                ? 0
                : Math.min(first.time() + RETENTION_MILLIS, minutes.getLast().time() + MINUTE);
    }

    /** Evicts up to so many of the oldest records before they have expired. */
    void forget(int count) {
        for (int i = 0; i < count && !isEmpty(); i++) {
            evictOldest();
        }
    }

    boolean isEmpty() {
        return records.start() == records.end();
    }

    private void evictOldest() {
        Settled oldest = records.removeFirst();
        Watermarks queue = watermarks.get(oldest.queue());
        if (queue != null) {
            queue.evicted = Math.max(queue.evicted, Math.abs(oldest.entry()));
        }
    }

    /** Records that a message was removed, by an ack of its latest delivery or for another reason. */
    void onRemoved(long queue, TrackedMessage message, boolean acknowledged) {
        // A message with a moved body may have been taken and returned.
        boolean first = !message.redelivered && message.bodyQueue == queue;
        if (message.entry == 0 || (acknowledged && first && needsNoRecord(queue, message.entry))) {
            return;
        }
        Settled record = records.find(queue, message.id);
        // An ack with sends has already added its record.
        if (record == null || record.entry() != message.entry) {
            watermarks.computeIfAbsent(queue, uid -> new Watermarks());
            add(queue, message.id, acknowledged ? message.entry : -message.entry, 0, List.of());
        }
    }

    /** Whether an ack of this delivery can be retried for 20 minutes without a record. */
    private boolean needsNoRecord(long queue, long entry) {
        Watermarks marks = watermarks.get(queue);
        return marks == null || entry > marks.newest || (entry > marks.evicted && entry >= firstRecentEntry());
    }

    /**
     * Returns the index of an entry from at least a minute ago. Every record evicted in the next 20 minutes belongs to
     * a delivery before it.
     */
    private long firstRecentEntry() {
        Iterator<Minute> newestFirst = minutes.descendingIterator();
        if (newestFirst.hasNext()) {
            newestFirst.next(); // skip the current minute
        }
        return newestFirst.hasNext() ? newestFirst.next().index() : 0;
    }

    /** Records an ack that also sends messages. */
    void recordAckWithSends(long queue, Delivery delivery, Sent sent) {
        watermarks.computeIfAbsent(queue, uid -> new Watermarks());
        add(queue, delivery.id(), delivery.entry(), sent.fingerprint(), sent.ids());
    }

    void add(long queue, long id, long entry, long fingerprint, List<Long> sent) {
        records.supersede(queue, id);
        while (!records.hasCapacityFor(sent.size())) {
            evictOldest();
        }
        records.add(new Settled(queue, id, entry, fingerprint, sent));
        Watermarks marks = watermarks.get(queue);
        if (marks != null) {
            marks.newest = Math.max(marks.newest, Math.abs(entry));
        }
    }

    /** Whether the removed message was acknowledged by this delivery. */
    boolean wasAckedBy(long queue, long id, long entry) {
        Settled record = records.find(queue, id);
        Watermarks marks = watermarks.get(queue);
        return record != null ? record.entry() == entry : marks == null || entry > marks.evicted;
    }

    /** Returns what was sent with the ack of this delivery, or null if there was no such ack. */
    @Nullable
    Sent sent(long queue, Delivery delivery) {
        Settled record = records.find(queue, delivery.id());
        return record == null
                        || record.entry() != delivery.entry()
                        || record.sent().isEmpty()
                ? null
                : new Sent(record.fingerprint(), record.sent());
    }

    /**
     * Registers a queue that was created before level 5.
     *
     * @param evicted the delivery up to which one without a record is stale
     */
    void register(long queue, long evicted) {
        Watermarks marks = new Watermarks();
        marks.evicted = evicted;
        marks.newest = evicted;
        watermarks.put(queue, marks);
    }

    /** Removes the watermarks of a deleted queue. The records of what its acks sent are retained. */
    void drop(long queue) {
        watermarks.remove(queue);
    }

    void write(Image image) {
        WireWriter out = image.out();
        out.putVarint(watermarks.size());
        for (Map.Entry<Long, Watermarks> entry : watermarks.entrySet()) {
            out.putVarint(entry.getKey());
            out.putVarint(entry.getValue().newest);
            out.putVarint(entry.getValue().evicted);
        }
        out.putVarint(minutes.size());
        for (Minute minute : minutes) {
            out.putVarint(minute.time());
            out.putVarint(minute.index());
            out.putVarint(Math.max(0, minute.end() - records.start()));
        }
        records.write(image);
    }

    static SettledDeliveries read(WireReader in) {
        SettledDeliveries settled = new SettledDeliveries();
        int queues = in.getCount(0, Integer.MAX_VALUE, 3, "number of queues with settled deliveries");
        long uid = 0;
        for (int i = 0; i < queues; i++) {
            uid = in.getVarint(uid + 1, Long.MAX_VALUE, "queue uid");
            Watermarks marks = new Watermarks();
            marks.newest = in.getNumber("newest delivery with a record");
            marks.evicted = in.getNumber("newest evicted delivery");
            settled.watermarks.put(uid, marks);
        }
        int minutes = in.getCount(0, Integer.MAX_VALUE, 3, "number of minutes");
        Minute last = new Minute(0, 0, 0);
        for (int i = 0; i < minutes; i++) {
            last = new Minute(
                    in.getVarint(last.time(), Long.MAX_VALUE, "time of a minute"),
                    in.getVarint(last.index(), Long.MAX_VALUE, "entry of a minute"),
                    in.getVarint(last.end(), SettledRecords.CAPACITY, "end of a minute"));
            settled.minutes.add(last);
        }
        settled.records.read(in, last.end());
        return settled;
    }
}
