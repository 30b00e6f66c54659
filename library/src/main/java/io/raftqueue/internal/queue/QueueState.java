package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.MalformedBytesException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * All queues of a cluster, as a function of the batches applied: equal batches at equal indexes give equal answers,
 * equal {@link #snapshot} bytes and an equal {@link #hash} on every member. It has no clock, no randomness and no I/O,
 * and belongs to one thread; {@link Changes} and {@link QueueFigures} show it to other threads.
 *
 * <p>It holds ids and counters, never bodies. Messages of a queue have consecutive ids and leave in their order, so a
 * queue is a range of ids and the few messages that differ from it, see {@link Queue}. The result of a take is a run of
 * ids and the place of the bodies in the log.
 *
 * <p>Its only clock is the time of the entries, see {@link #moveCalendar}: a lease or a delay ends with the first batch that
 * is not earlier than its end.
 *
 * <p>A batch is applied once, however often it arrives: each member has a session that knows the epoch (start) and the
 * serial of its last batch. The same or an earlier serial gets the stored answers. A serial that skips one is a
 * {@link Outcome.Gap}, and an older epoch is refused for good.
 */
public final class QueueState {
    /** The most queues that may exist at a time. */
    public static final int DEFAULT_MAX_QUEUES = 1_000;

    /** Answers kept per session: a member may have that many batches in flight. */
    public static final int KEPT_ANSWERS = 16;

    /** Bytes of answers kept per session; the newest answer is kept whatever its length. */
    public static final int KEPT_ANSWER_BYTES = 64 << 10;

    /** The longest time without a leader that counts. No message may be delayed for longer. */
    private static final long MOST_AWAY_MILLIS = Setting.DELAY.max();

    private final SortedSet<UUID> members;
    private final SortedMap<UUID, Session> sessions;
    private final Queues queues;
    private long appliedIndex;
    private long time;

    /** How far the calendar is ahead of the cluster's time, in milliseconds. */
    private long calendarAhead;

    public QueueState() {
        this(DEFAULT_MAX_QUEUES);
    }

    /**
     * With another limit on the number of queues. It must be the same on every member, or their states would differ.
     */
    public QueueState(int maxQueues) {
        this(maxQueues, Rules::of);
    }

    QueueState(int maxQueues, IntFunction<Rules> byLevel) {
        this(0, 0, 0, new TreeSet<>(), new TreeMap<>(), new Queues(maxQueues, CommandCodec.FIRST_LEVEL, byLevel));
    }

    QueueState(
            long appliedIndex,
            long time,
            long calendarAhead,
            SortedSet<UUID> members,
            SortedMap<UUID, Session> sessions,
            Queues queues) {
        this.appliedIndex = appliedIndex;
        this.time = time;
        this.calendarAhead = calendarAhead;
        this.members = members;
        this.sessions = sessions;
        this.queues = queues;
    }

    /** The index of the last entry applied, 0 at the beginning. */
    public long appliedIndex() {
        return appliedIndex;
    }

    /** The calendar at the last entry applied. */
    public long time() {
        return time;
    }

    /** How far the calendar is ahead of the cluster's time, in milliseconds: so long was the cluster without a leader. */
    public long calendarAhead() {
        return calendarAhead;
    }

    /**
     * The calendar goes on while there is no leader, and the cluster's time does not. Delays, times to live and the windows
     * of keys go by the calendar. Leases go by the cluster's time: they end so much later.
     *
     * @param ahead of the cluster's time, in milliseconds; the calendar never goes back, and at most
     *     {@link #MOST_AWAY_MILLIS} on
     */
    public void moveCalendar(long ahead) {
        long passed = Math.min(ahead - calendarAhead, MOST_AWAY_MILLIS);
        if (queues.level() < CommandCodec.THIRD_LEVEL) {
            queues.reach(CommandCodec.THIRD_LEVEL);
        }
        if (passed > 0) {
            calendarAhead += passed;
            queues.all().forEach(queue -> queue.tracked.prolongLeases(passed));
        }
    }

    /**
     * The members began again from older copies of their directories. What happened since those were made is forgotten, but
     * not by everybody: consumers remember ids and receipts. So new messages and queues go on far above all that were ever
     * given out, and older receipts are not valid any more. Messages that are still here keep their ids.
     */
    public void restored() {
        queues.restored(time);
    }

    /** The highest level of any command applied: see {@link CommandBatch#level}. */
    public int level() {
        return queues.level();
    }

    /** Passes an entry without commands: a no-op or a configuration. */
    public void advance(long index, long entryTime) {
        if (index <= appliedIndex) {
            throw new IllegalStateException("entry " + index + " was given to a state that has applied up to "
                    + appliedIndex + ": each entry may be applied once only");
        }
        appliedIndex = index;
        time = Math.max(time, entryTime + calendarAhead);
    }

    /**
     * Applies the batch of the entry at {@code index}.
     *
     * @param index larger than that of any entry before
     * @param entryTime cluster time of the entry
     */
    public Outcome apply(long index, long entryTime, CommandBatch batch, Changes changes) {
        advance(index, entryTime);
        Session session = sessions.get(batch.node());
        Outcome refusal = refusal(session, batch);
        if (refusal != null) {
            return refusal;
        }
        if (session == null) {
            session = new Session(batch.epoch());
            sessions.put(batch.node(), session);
        } else if (session.epoch() != batch.epoch()) {
            session.begin(batch.epoch());
        }
        if (batch.level() > queues.level()) {
            queues.reach(batch.level());
        }
        List<Result> results = queues.apply(index, time, batch, changes);
        session.answered(batch.serial(), results);
        return new Outcome.Applied(results);
    }

    /** Why the batch is not applied now, or null when it is its turn. */
    private @Nullable Outcome refusal(@Nullable Session session, CommandBatch batch) {
        if (!members.isEmpty() && !members.contains(batch.node())) {
            return new Outcome.Fenced(-1);
        }
        if (session != null && batch.epoch() < session.epoch()) {
            return new Outcome.Fenced(session.epoch());
        }
        long last = session == null || batch.epoch() > session.epoch() ? 0 : session.lastSerial();
        if (batch.serial() > last + 1) {
            return new Outcome.Gap(last + 1);
        }
        if (session != null && batch.serial() <= last) {
            return new Outcome.Duplicate(session.answer(batch.serial()));
        }
        return null;
    }

    /**
     * Ends the sessions of all nodes that are no members, and opens none for them from now on. Call this when a
     * configuration is applied, at the same index on every member. Before the first call every node may open a session.
     *
     * <p>An ended session is not forgotten, but fenced by the next epoch. Otherwise old batches would be applied again
     * when a removed member joins again, or when they arrive late.
     *
     * @param incarnations of all members, voters and learners
     */
    public void retainSessions(Set<UUID> incarnations) {
        SortedSet<UUID> removed = new TreeSet<>(members);
        removed.removeAll(incarnations);
        for (UUID node : members.isEmpty() ? List.copyOf(sessions.keySet()) : removed) {
            Session session = sessions.get(node);
            if (session != null && !incarnations.contains(node)) {
                session.begin(session.epoch() + 1);
            }
        }
        members.clear();
        members.addAll(incarnations);
    }

    /** The results of that batch, or null when it was not applied or the answer is no longer kept. */
    public @Nullable List<Result> answers(UUID node, long epoch, long serial) {
        Session session = sessions.get(node);
        return session == null || session.epoch() != epoch ? null : session.answer(serial);
    }

    /**
     * The part of a kept answer that is still true. Of a lease that is the first run of messages whose deliveries can
     * still be settled: others may have been delivered again and acknowledged, and the log may have moved their bodies.
     */
    public Result asOfNow(Result kept) {
        return queues.asOfNow(kept);
    }

    /** The takes in the kept answers of that node, which may not have read the messages yet. */
    public List<Result.Taken> keptTakes(UUID node) {
        Session session = sessions.get(node);
        List<Result.Taken> takes = new ArrayList<>();
        for (Result result : session == null ? List.<Result>of() : session.keptResults()) {
            if (result instanceof Result.Taken taken && taken.count() > 0) {
                takes.add(taken);
            }
        }
        return takes;
    }

    /** The serial of the last applied batch in that epoch of the node, 0 when there is none. */
    public long lastSerial(UUID node, long epoch) {
        Session session = sessions.get(node);
        return session == null || session.epoch() != epoch ? 0 : session.lastSerial();
    }

    /** The epoch in force of that node's session: older ones are fenced; -1 when it never had a session. */
    public long sessionEpoch(UUID node) {
        Session session = sessions.get(node);
        return session == null ? -1 : session.epoch();
    }

    /** The figures of one queue, or null when there is no such queue. */
    public @Nullable QueueFigures figures(String queue) {
        Queue found = queues.find(queue);
        return found == null ? null : found.figures();
    }

    /** How many messages are tracked: each takes some heap, and time in {@link #snapshot} and {@link #hash}. */
    public long tracked() {
        return queues.all().stream().mapToLong(queue -> queue.tracked.all()).sum();
    }

    /** How many groups these messages have. */
    public long groups() {
        return queues.all().stream().mapToLong(queue -> queue.tracked.groups()).sum();
    }

    /** How many of them are dead letters. */
    public long dead() {
        return queues.dead();
    }

    /** How many keys of sends, settled deliveries and taken messages are kept: each takes as much of that time. */
    public int keys() {
        return queues.keys();
    }

    /** Sorted by name. */
    public List<QueueFigures> allFigures() {
        return queues.all().stream().map(Queue::figures).toList();
    }

    /** Up to {@code limit} ready messages, those with ids from {@code fromId} on, in order. */
    public List<StoredMessage> waiting(String queue, long fromId, int limit) {
        return messages(queue, EnumSet.of(StoredState.READY), fromId, limit);
    }

    /** Up to {@code limit} messages in these states, those with ids from {@code fromId} on, in order. */
    public List<StoredMessage> messages(String queue, Set<StoredState> states, long fromId, int limit) {
        Queue found = queues.find(queue);
        return found == null ? List.of() : found.messages(states, fromId, limit);
    }

    /** A queue in which a lease or a delay has ended by that time: it takes effect with the next batch. Null if there is none. */
    public @Nullable String due(long clusterTime) {
        Queue due = queues.due(clusterTime);
        return due == null ? null : due.name();
    }

    /** Cluster time when the next lease or delay ends; {@link Long#MAX_VALUE} if there is none. */
    public long nextDue() {
        return queues.nextDue();
    }

    /**
     * Up to {@code most} of the oldest bodies that keep the log from deleting others behind them. Null while all queues
     * together keep it from deleting less than {@code deadBytes}. Of a queue, at least as many bytes must be dead as its
     * tracked messages have: else it would be written again and again.
     */
    public @Nullable PinningBodies pinning(long deadBytes, int most) {
        long all = queues.all().stream()
                .mapToLong(queue -> queue.bodies.deadBytes())
                .sum();
        if (all < deadBytes) {
            return null;
        }
        return queues.all().stream()
                .filter(queue -> queue.bodies.deadBytes()
                        >= Math.max(1, BodyQueue.inLog(queue.tracked.all(), queue.tracked.livingBytes())))
                .sorted(Comparator.comparingLong((Queue queue) -> queue.bodies.deadBytes())
                        .reversed())
                .map(queue -> queue.bodies.pinning(queue, most))
                .filter(found -> !found.bodies().isEmpty())
                .findFirst()
                .orElse(null);
    }

    /**
     * Bodies that are still needed, though many behind them are not.
     *
     * @param bodies of messages, and of their errors
     */
    public record PinningBodies(String queue, long queueUid, List<StoredMessage> bodies) {}

    /** The secret from which receipts are made; 0 until something is leased. */
    public long secret() {
        return queues.secret();
    }

    /**
     * The whole state as versioned bytes: see {@link StateSnapshot}. A few kilobytes for each queue, up to about 300 if
     * it has a limit on bytes, and 10 to 20 bytes for each tracked message.
     */
    public byte[] snapshot() {
        return StateSnapshot.write(this);
    }

    /** Restores the state of a snapshot; throws {@link MalformedBytesException} when this release cannot read it. */
    public static QueueState restore(byte[] snapshot) {
        return StateSnapshot.read(snapshot, Rules::of);
    }

    /**
     * A hash of queues, sessions and members, without the index and time of the last entry: equal on all members at
     * equal index.
     */
    public long hash() {
        return StateSnapshot.hash(this);
    }

    SortedSet<UUID> members() {
        return members;
    }

    SortedMap<UUID, Session> sessions() {
        return sessions;
    }

    Queues queues() {
        return queues;
    }
}
