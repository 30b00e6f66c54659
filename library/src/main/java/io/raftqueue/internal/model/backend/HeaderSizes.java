package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.base.text.MessageSizes;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.EncodedMessages;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.command.Subscribe;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What a node or client knows about the queues whose messages have large headers. The byte limit of a take or lease
 * counts only payloads, so fetches from these queues ask for fewer messages, and reserve memory for the headers.
 *
 * <p>A member learns from every entry that it applies. It has not seen the messages of a snapshot, and may have
 * forgotten those that return to the head, such as requeued dead letters. So it takes only as many of them at once as
 * it could hold if all had the largest headers. Leases need no such caution, because their excess can be released
 * unread: see {@link Tally}.
 *
 * <p>Before level 9, the state may underestimate the payloads of messages that have been leased, and the same two measures
 * bound those. Thread-safe.
 */
public final class HeaderSizes {
    /** The limit for the headers of one fetch, and that for its payloads. */
    private static final long MAX_FETCH_BYTES = 4 << 20;

    /** The default limit for one payload. */
    private static final long LARGE_PAYLOAD_BYTES = 1 << 20;

    /** Headers up to this size cannot exceed the limit, even in the largest fetch. */
    private static final long NEGLIGIBLE_BYTES = 4 << 10;

    /** The number of messages that are within the limit even if their headers have the maximum length. */
    private static final int SAFE_MESSAGES = (int) (MAX_FETCH_BYTES / MessageBody.MAX_METADATA_LENGTH);

    private static final int MIN_SWEEP_SIZE = 1_024;

    /** Knows of no large headers and learns nothing. */
    static final HeaderSizes NONE = new HeaderSizes(queue -> null, Long.MAX_VALUE);

    /**
     * Describes the messages of a queue with ids below {@code nextId}.
     *
     * @param uid 0 if the queue is about to be created
     * @param largest the largest headers of one message
     * @param total the sum of the large headers
     */
    private record Note(long uid, long nextId, long largest, long total) {
        boolean isCurrent(ReplicatedQueueStats stats) {
            ReplicatedQueueStats.Deliveries held = stats.deliveries();
            return (uid == 0 || stats.uid() == uid)
                    && (stats.headId() < nextId
                            || held.delayed() > 0
                            || held.blocked() > 0
                            || held.prioritized() > 0
                            || held.tenants() > 0);
        }

        Note plus(Note later) {
            return uid != 0 && later.uid != uid
                    ? later
                    : new Note(
                            later.uid,
                            Math.max(nextId, later.nextId),
                            Math.max(largest, later.largest),
                            total + later.total);
        }
    }

    private final Function<String, @Nullable ReplicatedQueueStats> stats;
    private final int maxUnseenMessages;
    private final long maxEstimatedMessages;
    private volatile boolean estimatesPayloads;
    private final Map<String, Note> large = new ConcurrentHashMap<>();
    private final Map<String, Note> unseen = new ConcurrentHashMap<>();
    private volatile int sweepAt = MIN_SWEEP_SIZE;

    /** @param heap the maximum heap size */
    public HeaderSizes(Function<String, @Nullable ReplicatedQueueStats> stats, long heap) {
        this.stats = stats;
        this.maxUnseenMessages =
                (int) Math.min(Integer.MAX_VALUE, Math.max(SAFE_MESSAGES, heap / 16 / MessageBody.MAX_METADATA_LENGTH));
        this.maxEstimatedMessages = Math.max(MAX_FETCH_BYTES, heap / 16) / LARGE_PAYLOAD_BYTES;
    }

    /** Tells a member's instance the format level of its state. */
    public void setLevel(int level) {
        estimatesPayloads = !Feature.RECORDED_SIZES.isIn(level);
    }

    /** Returns the approximate heap use of a decoded message's headers. */
    public static long of(MessageBody message) {
        return MessageSizes.headerBytes(message.contentType(), message.headers());
    }

    /** Returns how many of the wanted messages one command may fetch. */
    public int limit(String queue, int wanted, boolean leases) {
        Note note = wanted == 1 ? null : current(large, queue);
        long limit = note == null || note.total <= MAX_FETCH_BYTES ? wanted : MAX_FETCH_BYTES / note.largest;
        if (!leases && wanted > maxUnseenMessages && current(unseen, queue) != null) {
            limit = Math.min(limit, maxUnseenMessages);
        }
        if (!leases && estimatesPayloads && mayRedeliver(stats.apply(queue))) {
            limit = Math.min(limit, maxEstimatedMessages);
        }
        return (int) Math.max(1, Math.min(wanted, limit));
    }

    /** Whether a message that has been leased may be ready by the time that a take is applied. */
    private static boolean mayRedeliver(@Nullable ReplicatedQueueStats queue) {
        ReplicatedQueueStats.Deliveries held =
                queue == null ? ReplicatedQueueStats.Deliveries.NONE : queue.deliveries();
        return held.headTracked() || held.leased() > 0 || held.delayed() > 0 || held.dead() > 0;
    }

    /** Returns the memory to reserve for the headers of a fetch of up to this many messages. */
    public long estimate(String queue, long messages) {
        Note note = messages == 0 ? null : current(large, queue);
        return note == null ? 0 : Math.min(Math.min(note.total, MAX_FETCH_BYTES), messages * note.largest);
    }

    private @Nullable Note current(Map<String, Note> notes, String queue) {
        Note note = notes.get(queue);
        ReplicatedQueueStats now = note == null ? null : stats.apply(queue);
        if (note != null && now != null && !note.isCurrent(now)) {
            notes.remove(queue, note);
            return null;
        }
        return note;
    }

    /** Called when a snapshot has replaced the state. */
    public void onSnapshot(Collection<ReplicatedQueueStats> queues) {
        unseen.clear();
        for (ReplicatedQueueStats queue : queues) {
            if (queue.totalMessages() > maxUnseenMessages) {
                unseen.put(queue.name(), new Note(queue.uid(), queue.nextId(), 0, 0));
            }
        }
    }

    /** Called when the stats of a queue have changed, before its consumers are woken. */
    public void onChanged(@Nullable ReplicatedQueueStats before, ReplicatedQueueStats now) {
        if (before != null && now.headId() < before.headId() && now.totalMessages() > maxUnseenMessages) {
            unseen.merge(now.name(), new Note(now.uid(), before.headId(), 0, 0), Note::plus);
        }
    }

    public void onDeleted(String queue) {
        unseen.remove(queue);
    }

    /** Called before a batch is applied, because applying it may trigger fetches of its messages. */
    public void onApplying(CommandBatch batch) {
        long bodies = 0;
        List<String> subscribing = new ArrayList<>(0); // the stats do not show these subscriptions yet
        for (Command command : batch.commands()) {
            if (command.unwrap() instanceof Subscribe subscribe) {
                subscribe.forEachOtherQueue(subscribing::add);
            } else if (command.bodies() > 0) {
                bodies += command.bodies();
                long arriving = bodies;
                Tally tally = new Tally();
                EncodedMessages encoded = command.encodedBodies();
                for (int i = 0; i < command.bodies(); i++) {
                    if (encoded == null || !encoded.isBare(i)) {
                        tally.add(command.body(i));
                    }
                }
                if (tally.largest > NEGLIGIBLE_BYTES) {
                    Set<String> queues = new HashSet<>(subscribing);
                    addWithSubscribers(command.queue(), queues);
                    command.forEachOtherQueue(other -> addWithSubscribers(other, queues));
                    queues.forEach(queue -> note(queue, arriving, tally.largest, tally.total));
                }
            }
        }
    }

    private void addWithSubscribers(String queue, Set<String> queues) {
        ReplicatedQueueStats known = stats.apply(queue);
        queues.add(queue);
        if (known != null) {
            known.topic().subscribers().forEach(subscriber -> queues.add(subscriber.queue()));
        }
    }

    /** Learns from the messages of a fetch. Those that follow them are probably alike. */
    public void onFetched(String queue, Tally tally) {
        if (tally.largest > NEGLIGIBLE_BYTES
                && tally.total > MAX_FETCH_BYTES / 8
                && stats.apply(queue) != null
                && (tally.total > MAX_FETCH_BYTES || current(large, queue) == null)) {
            note(queue, 0, tally.largest, 2 * MAX_FETCH_BYTES);
        }
    }

    /** @param arriving an upper bound on the ids that the stats do not show yet */
    private void note(String queue, long arriving, long largest, long total) {
        ReplicatedQueueStats now = stats.apply(queue);
        Note note = now == null
                ? new Note(0, 1 + arriving, largest, total)
                : new Note(now.uid(), now.nextId() + arriving, largest, total);
        large.merge(queue, note, Note::plus);
        if (large.size() >= sweepAt) { // nobody asks about deleted queues
            large.keySet().removeIf(name -> !name.equals(queue) && stats.apply(name) == null);
            sweepAt = Math.max(MIN_SWEEP_SIZE, 2 * large.size());
        }
    }

    /** Adds up the headers and payloads of messages while they are read. Not thread-safe. */
    public static final class Tally {
        private long largest;
        private long total;
        private long payloads;

        public void add(MessageBody message) {
            long bytes = of(message);
            largest = Math.max(largest, bytes);
            total += bytes;
            payloads += message.size();
        }

        /**
         * Whether the remaining messages of a lease must be released unread. It depends only on the messages, so every
         * member answers a client's retry with the same ones.
         */
        public boolean isFull() {
            return total > MAX_FETCH_BYTES || payloads > MAX_FETCH_BYTES;
        }
    }
}
