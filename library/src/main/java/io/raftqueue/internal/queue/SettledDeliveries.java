package io.raftqueue.internal.queue;

import io.raftqueue.internal.queue.DeliveryCommand.Delivery;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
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
    private static final long KEPT_MILLIS = 21 * MINUTE;

    /** The per-queue watermarks. */
    private static final class Limits {
        /** The newest delivery that ever had a record. */
        long newest;

        /** The newest delivery whose record was evicted. */
        long forgotten;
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
    record Sent(long mark, List<Long> ids) {}

    final SettledRecords records = new SettledRecords();

    /** Keyed by queue uid. */
    private final TreeMap<Long, Limits> limits = new TreeMap<>();

    /** The first minute starts after the oldest record. */
    private final ArrayDeque<Minute> minutes = new ArrayDeque<>();

    /** Returns an upper bound on the number of records. */
    int size() {
        return (int) ((records.end() - records.start()) / SettledRecords.length(0));
    }

    /**
     * Evicts up to {@code limit} expired records. Must be called for every entry at or after {@link #nextDue}; optional
     * for others.
     */
    void pass(long index, long time, int most) {
        if (minutes.isEmpty() || time >= minutes.getLast().time() + MINUTE) {
            minutes.add(new Minute(time, index, records.end()));
        }
        long over = 0;
        for (Minute minute : minutes) {
            over = minute.time() <= time - KEPT_MILLIS ? minute.end() : over;
        }
        for (int left = most; left > 0 && records.start() < over; left--) {
            forgetOldest();
        }
        while (!minutes.isEmpty() && minutes.getFirst().end() <= records.start()) {
            minutes.remove();
        }
    }

    /** Returns the time before which {@link #evictExpired} has no effect. */
    long nextDue() {
        if (minutes.isEmpty()) {
            return records.start() == records.end() ? Long.MAX_VALUE : 0;
        }
        Minute first = minutes.getFirst();
        return first.end() <= records.start()
                ? 0
                : Math.min(first.time() + KEPT_MILLIS, minutes.getLast().time() + MINUTE);
    }

    private void forgetOldest() {
        int oldest = records.first();
        Limits queue = limits.get(records.queue(oldest));
        if (queue != null) {
            queue.forgotten = Math.max(queue.forgotten, Math.abs(records.entry(oldest)));
        }
        records.removeFirst();
    }

    /** Records that a message was removed, by an ack of its latest delivery or for another reason. */
    void left(long queue, Tracked message, boolean acknowledged) {
        boolean first = !message.again
                && message.bodyQueue == queue; // a message with a moved body may have been taken and returned
        if (message.entry == 0 || (acknowledged && first && needsNone(queue, message.entry))) {
            return;
        }
        int known = records.find(queue, message.id);
        if (known < 0
                || records.entry(known)
                        != message.entry) { // otherwise it was acknowledged with sends and already has a record
            limits.computeIfAbsent(queue, uid -> new Limits());
            add(queue, message.id, acknowledged ? message.entry : -message.entry, 0, List.of());
        }
    }

    /** Whether an ack of this delivery can be retried for 20 minutes without a record. */
    private boolean needsNone(long queue, long entry) {
        Limits of = limits.get(queue);
        return of == null || entry > of.newest || (entry > of.forgotten && entry >= freshFrom());
    }

    /**
     * Returns the index of an entry from at least a minute ago. Every record evicted in the next 20 minutes belongs to
     * a delivery before it.
     */
    private long freshFrom() {
        Iterator<Minute> newestFirst = minutes.descendingIterator();
        if (newestFirst.hasNext()) {
            newestFirst.next(); // skip the current minute
        }
        return newestFirst.hasNext() ? newestFirst.next().index() : 0;
    }

    /** Records an ack that also sends messages. */
    void acknowledged(long queue, Delivery delivery, Sent sent) {
        limits.computeIfAbsent(queue, uid -> new Limits());
        add(queue, delivery.id(), delivery.entry(), sent.mark(), sent.ids());
    }

    void add(long queue, long id, long entry, long mark, List<Long> sent) {
        int before = records.find(queue, id);
        if (before >= 0) {
            records.replace(before);
        }
        while (!records.hasRoomFor(sent.size())) {
            forgetOldest();
        }
        records.add(queue, id, entry, mark, sent);
        Limits of = limits.get(queue);
        if (of != null) {
            of.newest = Math.max(of.newest, Math.abs(entry));
        }
    }

    /** Whether the removed message was acknowledged by this delivery. */
    boolean ended(long queue, long id, long entry) {
        int known = records.find(queue, id);
        Limits of = limits.get(queue);
        return known >= 0 ? records.entry(known) == entry : of == null || entry > of.forgotten;
    }

    /** Returns what was sent with the ack of this delivery, or null if there was no such ack. */
    @Nullable
    Sent sent(long queue, Delivery delivery) {
        int known = records.find(queue, delivery.id());
        if (known < 0 || records.entry(known) != delivery.entry() || records.sends(known) == 0) {
            return null;
        }
        return new Sent(records.mark(known), sent(known));
    }

    private List<Long> sent(int place) {
        List<Long> ids = new ArrayList<>();
        for (int i = 0; i < records.sends(place); i++) {
            ids.add(records.sent(place, i));
        }
        return ids;
    }

    /**
     * Registers a queue that was created before level 5.
     *
     * @param evicted the delivery up to which one without a record is stale
     */
    void begin(long queue, long forgotten) {
        Limits of = new Limits();
        of.forgotten = forgotten;
        of.newest = forgotten;
        limits.put(queue, of);
    }

    /** Removes the watermarks of a deleted queue. The records of what its acks sent are retained. */
    void drop(long queue) {
        limits.remove(queue);
    }

    void write(WireWriter out) {
        out.putVarint(limits.size());
        for (Map.Entry<Long, Limits> each : limits.entrySet()) {
            out.putVarint(each.getKey());
            out.putVarint(each.getValue().newest);
            out.putVarint(each.getValue().forgotten);
        }
        out.putVarint(minutes.size());
        for (Minute minute : minutes) {
            out.putVarint(minute.time());
            out.putVarint(minute.index());
            out.putVarint(Math.max(0, minute.end() - records.start()));
        }
        records.write(out);
    }

    static SettledDeliveries read(WireReader in) {
        SettledDeliveries settled = new SettledDeliveries();
        int queues = in.getCount(0, Integer.MAX_VALUE, 3, "number of queues with settled deliveries");
        long uid = 0;
        for (int i = 0; i < queues; i++) {
            uid = in.getVarint(uid + 1, Long.MAX_VALUE, "queue uid");
            Limits of = new Limits();
            of.newest = in.getNumber("newest delivery with a record");
            of.forgotten = in.getNumber("newest evicted delivery");
            settled.limits.put(uid, of);
        }
        int minutes = in.getCount(0, Integer.MAX_VALUE, 3, "number of minutes");
        Minute last = new Minute(0, 0, 0);
        for (int i = 0; i < minutes; i++) {
            last = new Minute(
                    in.getVarint(last.time(), Long.MAX_VALUE, "time of a minute"),
                    in.getVarint(last.index(), Long.MAX_VALUE, "entry of a minute"),
                    in.getVarint(last.end(), SettledRecords.ROOM, "end of a minute"));
            settled.minutes.add(last);
        }
        settled.records.read(in, last.end());
        return settled;
    }
}
