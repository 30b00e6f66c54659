package io.raftqueue.internal.queue;

import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one queue. Most messages are stored as a range of ids with aggregate sizes. A message has its own
 * {@link TrackedMessage} if it was leased or returned, has its own delay, group or TTL, or is dead-lettered on expiry.
 * The ready message with the lowest id is delivered first.
 */
final class Queue {
    private final String name;
    private final long uid;
    private final Range range;
    final TrackedMessages tracked;

    final MessageBodies bodies;

    /** Shared by all queues. */
    private final SettledDeliveries settled;

    private Returnable returnable = new Returnable();
    final Counters counters;
    private QueueFigures.Settings settings = QueueFigures.Settings.INITIAL;

    Queue(String name, long uid, long firstId, Queues queues) {
        this(
                name,
                uid,
                new Range(firstId, new Backlog(queues.level(), queues.stretches)),
                new Counters(),
                queues.settled);
        thirdLevel(queues.rules());
    }

    /** Creates a queue in which no message was ever leased or returned. */
    private Queue(String name, long uid, Range range, Counters counters, SettledDeliveries settled) {
        this(name, uid, range, new TrackedMessages(), new MessageBodies(uid, range), counters, settled);
    }

    private Queue(
            String name,
            long uid,
            Range range,
            TrackedMessages tracked,
            MessageBodies bodies,
            Counters counters,
            SettledDeliveries settled) {
        this.name = name;
        this.uid = uid;
        this.range = range;
        this.tracked = tracked;
        this.bodies = bodies;
        this.settled = settled;
        this.counters = counters;
    }

    String name() {
        return name;
    }

    long uid() {
        return uid;
    }

    long nextId() {
        return range.nextId();
    }

    /** Returns the log's number for the body of the next message. */
    long nextBody() {
        return bodies.number(nextId());
    }

    /** Advances the next id by {@code ids}. */
    void skipIds(long ids) {
        range.skip(ids);
    }

    /** Returns when the next lease, delay or TTL expires, or {@link Long#MAX_VALUE} for never. */
    long nextDue() {
        return Math.min(tracked.nextDue(), range.nextDue());
    }

    long setting(Setting setting) {
        return settings.get(setting);
    }

    /** Returns the next message to deliver if it is tracked; null if it is in the range or no message is ready. */
    @Nullable
    Tracked trackedHead() {
        Tracked ready = tracked.firstReady();
        return ready != null && (ready.id < range.firstId() || range.isEmpty()) ? ready : null;
    }

    /** Whether the next message to deliver has expired. */
    boolean hasExpiredHead(long time) {
        Tracked head = trackedHead();
        long expires = head == null ? range.expires(range.firstId()) : head.expires;
        return expires > 0 && expires <= time;
    }

    /** Returns the number of messages, excluding dead letters. */
    long living() {
        return range.count() + tracked.all() - tracked.dead();
    }

    long bytes() {
        return range.bytes() + tracked.livingBytes();
    }

    private long sent() {
        return range.count() + tracked.all() + counters.gone();
    }

    boolean hasRoomFor(long messages, long bytes) {
        long maxMessages = setting(Setting.MAX_MESSAGES);
        long maxBytes = setting(Setting.MAX_BYTES);
        return (maxMessages == 0 || messages <= maxMessages - living())
                && (maxBytes == 0 || bytes <= maxBytes - bytes());
    }

    /**
     * Adds a message.
     *
     * @param delay -1 to use the queue's setting
     * @param timeToLive -1 to use the queue's setting
     * @param time the current time
     */
    void add(MessageBody message, long delay, long timeToLive, long time, Rules rules) {
        String group = rules.groups() ? message.group() : null;
        long wait = delay >= 0 ? delay : group == null ? setting(Setting.DELAY) : 0;
        long life = timeToLive >= 0 ? timeToLive : setting(Setting.TIME_TO_LIVE);
        boolean limited = setting(Setting.MAX_BYTES) > 0;
        long expires = life == 0 ? 0 : time + life;
        if (!settings.tracks(group != null, delay, timeToLive)) {
            range.add(message.payload().length, message.sentAtMillis(), expires, life, limited);
            return;
        }
        long id = nextId();
        Tracked itself = new Tracked(id, uid, nextBody(), message.payload().length, message.sentAtMillis());
        itself.state = wait == 0 ? StoredState.READY : StoredState.DELAYED;
        itself.until = wait == 0 ? 0 : time + wait;
        itself.expires = expires;
        itself.timeToLive = timeToLive;
        itself.group = Group.mark(group);
        range.addApart(message.sentAtMillis(), limited);
        tracked.add(itself);
    }

    void refuse(long messages) {
        counters.refused += messages;
    }

    /** Whether the message with this id was taken and may be returned. */
    private boolean misses(long id) {
        return range.hasPassed(id)
                && returnable.has(id)
                && id >= nextBody() - sent()
                && counters.taken > 0
                && tracked.find(id) == null;
    }

    /** Returns a taken message to its original position. The result is null if the message cannot be returned. */
    @Nullable
    Tracked putBack(long id, MessageBody message, int slot, BatchContext batch) {
        if (!misses(id)) {
            return null;
        }
        long body = bodies.later.add(slot, batch.uids, batch.runs);
        Tracked back = new Tracked(id, bodies.later.uid(), body, message.payload().length, message.sentAtMillis());
        back.group = Group.mark(message.group());
        returnable.cameBack(id);
        batch.queues.lastTaken.cameBack(uid, back);
        tracked.add(back);
        counters.taken--;
        counters.putBack++;
        return back;
    }

    /** Removes messages from the head, as specified by {@link Command.Take}. */
    Result.Taken take(int max, long maxBytes, BatchContext batch) {
        List<Tracked> run = readyRun(max, maxBytes, batch.time);
        if (!run.isEmpty()) {
            Tracked head = run.get(0);
            for (Tracked message : run) {
                remove(message, false, batch.runs);
                returnable.taken(message.id, batch.queues.rules().limits().older());
                batch.queues.lastTaken.taken(uid, message);
            }
            counters.taken += run.size();
            return new Result.Taken(uid, head.id, run.size(), head.bodyQueue, head.body);
        }
        long from = range.firstId();
        int count = rangeHead(max, maxBytes, batch.time);
        if (count == 0) {
            return takeNone();
        }
        StoredMessage first = bodies.ofRange(from);
        if (range.nextDue() < Long.MAX_VALUE) {
            batch.queues.lastTaken.taken(uid, from, count, range::expires);
        }
        leaveRange(from, count, batch.runs);
        counters.taken += count;
        return new Result.Taken(uid, from, count, first.bodyQueue(), first.body());
    }

    /** Returns how many messages at the head of the range can be removed as one run with contiguous bodies. */
    private int rangeHead(int max, long maxBytes, long time) {
        return range.head((int) Math.min(max, bodies.moved.together(range.firstId())), maxBytes, time);
    }

    /** Returns an empty take result. */
    Result.Taken takeNone() {
        return new Result.Taken(uid, range.firstId(), 0);
    }

    /** Returns the run of tracked messages at the head; empty if the range comes first. */
    List<Tracked> readyRun(int max, long maxBytes, long time) {
        return trackedHead() == null ? List.of() : tracked.readyRun(max, maxBytes, time);
    }

    /** Permanently removes messages from the range and releases their bodies. */
    private void leaveRange(long id, long count, ChangeRuns runs) {
        for (long from = id; from < id + count; ) {
            long together = Math.min(id + count - from, bodies.moved.together(from));
            bodies.leftRange(from, together, range.remove(from, together), runs);
            from += together;
        }
        bodies.moved.passed(range.firstId());
    }

    /** Removes the message from the range and returns it as a tracked message. */
    private Tracked trackOne(long id) {
        StoredMessage where = bodies.ofRange(id);
        Tracked message = range.track(id, where);
        bodies.moved.passed(range.firstId());
        return message;
    }

    /**
     * Removes messages from the head of the range and returns them as tracked messages. The caller adds them to
     * {@link #tracked}.
     */
    List<Tracked> track(int max, long maxBytes, long time) {
        int count = rangeHead(max, maxBytes, time);
        var messages = new ArrayList<Tracked>(count);
        for (int i = 0; i < count; i++) {
            messages.add(trackOne(range.firstId()));
        }
        return messages;
    }

    /**
     * Expires the messages in the range whose TTL has elapsed.
     *
     * @param keep whether to dead-letter them
     * @param limit the maximum number of runs to expire; each dead-lettered message counts as a run
     * @return the number of runs expired
     */
    int expireRange(long time, boolean keep, int most, ChangeRuns runs) {
        int expired = 0;
        long id = range.firstExpired(time);
        while (id < Long.MAX_VALUE && expired < most) {
            if (keep) {
                Tracked message = trackOne(id);
                message.state = StoredState.EXPIRED;
                message.fenced = true;
                tracked.add(message);
                counters.setAside++;
            } else {
                long together = range.expiringWith(id);
                leaveRange(id, together, runs);
                counters.expired += together;
            }
            expired++;
            id = range.firstExpired(time);
        }
        return expired;
    }

    /**
     * Returns the tracked message with this id, or null. If the id is the head of the range, that message becomes
     * tracked.
     */
    @Nullable
    Tracked track(long id) {
        if (id == range.firstId() && !range.isEmpty()) {
            tracked.add(trackOne(id));
        }
        return tracked.find(id);
    }

    /** Returns the first messages of the range whose bodies are in the given body queue. */
    List<StoredMessage> firstOfRange(int most, long bodyQueue) {
        List<StoredMessage> found = new ArrayList<>();
        long id = range.firstId();
        while (id < nextId() && found.size() < most) {
            StoredMessage message = bodies.ofRange(id);
            boolean there = message.bodyQueue() == bodyQueue;
            if (there) {
                found.add(message);
            }
            long together = there ? 1 : Math.min(nextId() - id, bodies.moved.together(id));
            id = range.next(id + together);
        }
        return found;
    }

    /** Rewrites the body of a message in the range. Returns false if the range does not contain it. */
    boolean rewriteOfRange(DeliveryCommand.Rewritten each, int slot, BatchContext batch) {
        if (range.has(each.id())) {
            bodies.rewriteOfRange(each.id(), each, slot, batch.uids, batch.runs);
            return true;
        }
        return false;
    }

    /** Permanently removes the message, by an ack of its latest delivery or for another reason. */
    void remove(Tracked message, boolean acknowledged, ChangeRuns runs) {
        tracked.remove(message);
        left(message, acknowledged, runs);
    }

    private void left(Tracked message, boolean acknowledged, ChangeRuns runs) {
        settled.left(uid, message, acknowledged);
        bodies.left(message, runs);
    }

    /** Whether the message was removed by an ack of this delivery. */
    boolean wasEnded(long id, long entry) {
        return range.hasPassed(id) && settled.ended(uid, id, entry);
    }

    /** Deletes a message from the range. Returns false if the range does not contain it. */
    boolean deleteFromRange(long id, ChangeRuns runs) {
        boolean there = range.has(id);
        if (there) {
            leaveRange(id, 1, runs);
        }
        return there;
    }

    /**
     * Removes the ready and delayed messages. Leased messages stay with their workers but are not redelivered. Dead
     * letters are kept.
     */
    long purge(BatchContext batch) {
        ChangeRuns runs = batch.runs;
        long count = range.count();
        for (Tracked message : tracked.removeWaiting()) {
            left(message, false, runs);
            count++;
        }
        tracked.inOrder().forEach(message -> message.purged = message.state == StoredState.LEASED);
        while (!range.isEmpty()) {
            leaveRange(range.firstId(), range.neighbours(), runs);
        }
        counters.purged += count;
        returnable.purged(batch.queues.rules().purgesWhatIsOut() ? range.firstId() : 0, tracked.inOrder());
        batch.queues.lastTaken.drop(uid);
        return count;
    }

    QueueFigures.Settings settings() {
        return settings;
    }

    void set(QueueFigures.Settings changed) {
        settings = changed;
    }

    /** Releases the resources of a deleted queue. */
    void drop(ChangeRuns runs) {
        if (bodies.later.uid() > 0) {
            runs.bodiesDropped(bodies.later.uid());
        }
        range.drop();
        runs.dropped(this);
    }

    QueueFigures figures() {
        Tracked head = trackedHead();
        return new QueueFigures(
                name,
                uid,
                range.count() + tracked.count(StoredState.READY),
                bytes(),
                head == null ? range.firstId() : head.id,
                nextId(),
                head == null ? range.oldestSentAt() : head.sentAtMillis,
                counters.taken,
                counters.purged,
                counters.putBack,
                counters.refused,
                new QueueFigures.Deliveries(
                        tracked.count(StoredState.LEASED),
                        tracked.count(StoredState.DELAYED),
                        tracked.dead(),
                        tracked.blocked(),
                        counters.acked,
                        counters.redelivered,
                        counters.setAside,
                        counters.expired,
                        head != null),
                settings);
    }

    /** Returns up to {@code limit} messages in the given states, in id order starting at {@code fromId}. */
    List<StoredMessage> messages(Set<StoredState> states, long fromId, int limit) {
        List<StoredMessage> found = new ArrayList<>();
        Iterator<Tracked> known = tracked.from(fromId, states).iterator();
        Tracked next = nextIn(states, known);
        long ofRange = states.contains(StoredState.READY) ? range.next(fromId) : nextId();
        while (found.size() < limit) {
            long end = next == null ? nextId() : Math.min(nextId(), next.id);
            if (ofRange < end) {
                found.add(bodies.ofRange(ofRange).expiring(range.expires(ofRange)));
                ofRange = range.next(ofRange + 1);
            } else if (next != null) {
                boolean blocked = next.state == StoredState.READY && !tracked.isAvailable(next);
                found.add(StoredMessage.of(next, blocked, bodies.later.uid()));
                next = nextIn(states, known);
            } else {
                break;
            }
        }
        return found;
    }

    private static @Nullable Tracked nextIn(Set<StoredState> states, Iterator<Tracked> messages) {
        while (messages.hasNext()) {
            Tracked next = messages.next();
            if (states.contains(next.state)) {
                return next;
            }
        }
        return null;
    }

    /** Switches to the rules of level 5. */
    void secondLevel() {
        range.secondLevel();
        settled.begin(uid, 0);
    }

    /** Switches to the rules of level 6. */
    void thirdLevel(Rules rules) {
        if (rules.countsInRuns()) {
            returnable.thirdLevel(tracked.inOrder());
        }
    }

    void write(WireWriter out, int level) {
        out.putString(name);
        out.putVarint(uid);
        out.putVarint(range.firstId());
        counters.write(out);
        settings.write(out, 1);
        range.writeSums(out);
        if (level >= CommandCodec.THIRD_LEVEL) {
            range.skipped.writeRuns(out, 0);
        }
        if (level > 1) {
            settings.write(out, CommandCodec.SECOND_LEVEL);
            writeSecondLevel(out, level);
        }
        for (int higher = CommandCodec.SECOND_LEVEL + 1; higher <= level; higher++) {
            settings.write(out, higher);
        }
    }

    private void writeSecondLevel(WireWriter out, int level) {
        returnable.write(out);
        counters.writeSecondLevel(out);
        bodies.write(out, range.firstId(), nextId(), level);
        tracked.write(out, uid);
        range.write(out, level);
    }

    /**
     * @param interim non-null if the snapshot has an interim level
     */
    static Queue read(WireReader in, String name, Queues queues, @Nullable InterimLevels interim) {
        int level = queues.level();
        long uid = in.getVarint(1, queues.nextUid() - 1, "queue uid");
        long firstId = in.getVarint(1, Long.MAX_VALUE, "first id");
        Counters counters = Counters.read(in, firstId);
        QueueFigures.Settings settings = QueueFigures.Settings.INITIAL.read(in, 1);
        Backlog backlog = Backlog.read(in, level, queues.stretches);
        if (firstId + backlog.messages() < firstId) {
            throw in.malformed("ids of queue " + name + " past the largest number");
        }
        Range range = new Range(firstId, backlog);
        if (level >= CommandCodec.THIRD_LEVEL) {
            range.readSkipped(in);
        }
        if (level > 1) {
            settings = settings.read(in, CommandCodec.SECOND_LEVEL);
        }
        Queue queue = level > 1
                ? readSecondLevel(in, name, uid, range, counters, queues, interim)
                : new Queue(name, uid, range, counters, queues.settled);
        for (int higher = CommandCodec.SECOND_LEVEL + 1; higher <= level; higher++) {
            settings = settings.read(in, higher);
        }
        queue.settings = settings;
        if (queue.sent() < 0 || queue.sent() > queue.nextId() - 1) {
            throw in.malformed("more messages were removed from queue " + name + " than were sent");
        }
        return queue;
    }

    private static Queue readSecondLevel(
            WireReader in,
            String name,
            long uid,
            Range range,
            Counters counters,
            Queues queues,
            @Nullable InterimLevels interim) {
        Returnable returnable = Returnable.read(
                in, uid, range.firstId(), queues.rules().countsInRuns(), interim == null ? null : queues.lastTaken);
        counters.readSecondLevel(in, range);
        long nextId = range.nextId();
        MessageBodies bodies = MessageBodies.read(in, uid, range, queues.nextUid(), queues.level());
        TrackedMessages tracked = TrackedMessages.read(in, uid, nextId, bodies);
        Queue queue = new Queue(name, uid, range, tracked, bodies, counters, queues.settled);
        if (interim != null) {
            interim.readSettled(in, uid);
        }
        range.read(in, queues.level());
        queue.returnable = returnable;
        return queue;
    }
}
