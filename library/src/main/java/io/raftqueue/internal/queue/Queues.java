package io.raftqueue.internal.queue;

import io.raftqueue.internal.text.Name;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Holds the queues by name and applies the commands of a batch to them. */
final class Queues {
    /**
     * The ids skipped on a restore: more than a queue issues between two backups. JavaScript represents integers
     * exactly up to 2^53, which allows two million restores.
     */
    private static final long LOST_IDS = 1L << 32;

    /** Sorted, so that every member iterates over the queues in the same order. */
    private final TreeMap<String, Queue> byName = new TreeMap<>();

    private int maxQueues;

    /** The uid of the next queue. Uids are never reused. */
    private long nextUid = 1;

    /** The first id of the next queue. It exceeds all ids of deleted queues, so that a recreated queue reuses none. */
    private long idFloor = 1;

    /** Makes receipts unguessable. 0 until the first lease; not stored at level 1. */
    private long secret;

    /** The level whose rules apply: see {@link CommandBatch#level}. */
    private int level;

    private final IntFunction<Rules> byLevel;

    private Rules rules;

    /** Empty at level 1, like the fields below. */
    SettledDeliveries settled = new SettledDeliveries();

    LastTaken lastTaken;

    /** Empty before level 6. */
    ClientSessions clients = new ClientSessions();

    final StretchBudget stretches = new StretchBudget();

    private SendRules sends = new SendRules(this);

    /**
     * {@link #processDue} has nothing to do before this time. Not part of the replicated state: it is recomputed on the
     * first entry after a restore.
     */
    private long nothingDueBefore;

    /** The queues changed by the current batch. */
    final Set<Queue> touched = new LinkedHashSet<>();

    /**
     * @param byLevel {@link Rules#of}, except in tests
     */
    Queues(int maxQueues, int level, IntFunction<Rules> byLevel) {
        this.maxQueues = maxQueues;
        this.level = level;
        this.byLevel = byLevel;
        this.rules = byLevel.apply(level);
        this.lastTaken = new LastTaken(rules);
        this.stretches.shared = rules.sharesStretches();
    }

    long secret() {
        return secret;
    }

    int level() {
        return level;
    }

    Rules rules() {
        return rules;
    }

    /** Switches to the rules of a higher level. */
    void reach(int newLevel) {
        if (level == CommandCodec.FIRST_LEVEL) {
            byName.values().forEach(Queue::secondLevel);
        }
        if (level < CommandCodec.THIRD_LEVEL && newLevel >= CommandCodec.THIRD_LEVEL) {
            byName.values().forEach(queue -> queue.thirdLevel(byLevel.apply(newLevel)));
        }
        level = newLevel;
        rules = byLevel.apply(level);
        lastTaken = lastTaken.by(rules);
        stretches.shared = rules.sharesStretches();
    }

    long nextUid() {
        return nextUid;
    }

    @Nullable
    Queue find(String name) {
        return byName.get(name);
    }

    Collection<Queue> all() {
        return byName.values();
    }

    /** Returns the number of dead letters in all queues. */
    long dead() {
        long dead = 0;
        for (Queue queue : byName.values()) {
            dead += queue.tracked.dead();
        }
        return dead;
    }

    int keys() {
        return sends.keys.size() + settled.size() + lastTaken.size();
    }

    /** Applies a batch, and returns the results of its commands in order. */
    List<Result> apply(long index, long time, CommandBatch batch, Changes changes) {
        List<Result> results = new ArrayList<>(batch.commands().size());
        ChangeRuns runs = new ChangeRuns(changes, index);
        LongSupplier uids = () -> nextUid++;
        var deliveries = new DeliveryRules(
                index,
                time,
                batch.node(),
                uids,
                runs,
                this::dead,
                rules.limits().ending());
        var context = new BatchContext(this, sends, deliveries, runs, uids, time);
        if (time >= nothingDueBefore) {
            pass(index, time, deliveries);
        }
        for (Command command : batch.commands()) {
            results.add(command instanceof ClientCommand ofClient ? once(ofClient, context) : apply(command, context));
            context.slot += command.bodies();
        }
        runs.flush();
        tellFigures(changes);
        return results;
    }

    private Result apply(Command command, BatchContext context) {
        Queue queue = byName.get(command.queue());
        if (queue == null && command.createsQueue()) {
            queue = create(command.queue());
        }
        if (queue == null) {
            return withoutQueue(command, context);
        }
        touched.add(queue);
        return command.apply(queue, context);
    }

    /** Applies a client command, or returns its original result if it is a retry. */
    private Result once(ClientCommand command, BatchContext context) {
        Result first = clients.answer(command);
        if (first != null) {
            return asOfNow(first);
        }
        Result result = apply(command.command(), context);
        clients.answered(command, result);
        return result;
    }

    /** See {@link QueueState#revalidate}. */
    Result asOfNow(Result kept) {
        if (!(kept instanceof Result.Leased leased) || leased.count() == 0) {
            return kept;
        }
        return byName.values().stream()
                .filter(queue -> queue.uid() == leased.queueUid())
                .findFirst()
                .map(queue -> DeliveryRules.open(queue, leased))
                .orElseGet(() -> DeliveryRules.none(leased.queueUid()));
    }

    private static Result withoutQueue(Command command, BatchContext context) {
        return command.createsQueue()
                ? new Result.Refused(Result.Refusal.TOO_MANY_QUEUES)
                : command.withoutQueue(context);
    }

    /** Adopts the secret proposed by a lease, if there is none yet. */
    void learn(long newSecret, ChangeRuns runs) {
        if (secret == 0 && newSecret > 0) {
            secret = newSecret;
            runs.secret(secret);
        }
    }

    /** Expires everything that is due: leases, delays, TTLs, idempotency keys and records of settled deliveries. */
    private void pass(long index, long time, DeliveryRules deliveries) {
        settled.pass(index, time, rules.limits().settledLeaving());
        for (Queue queue : byName.values()) {
            if (queue.nextDue() <= time && deliveries.pass(queue)) {
                touched.add(queue);
            }
        }
        sends.keys.pass(time);
        nothingDueBefore = nextDue();
    }

    /** Returns a queue with a lease or delay that is due by the given time, or null. */
    @Nullable
    Queue due(long time) {
        if (time >= nothingDueBefore) {
            for (Queue queue : byName.values()) {
                if (queue.nextDue() <= time && queue.nextDue() < Long.MAX_VALUE) {
                    return queue;
                }
            }
        }
        return null;
    }

    /** Returns when the next lease, delay or TTL expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        long next = Long.MAX_VALUE;
        for (Queue queue : byName.values()) {
            next = Math.min(next, queue.nextDue());
        }
        return next;
    }

    /** See {@link QueueState#onRestoredFromBackup}. */
    void restored(long time) {
        nextUid += LOST_IDS;
        idFloor += LOST_IDS;
        byName.values().forEach(queue -> queue.skipIds(LOST_IDS));
        if (secret != 0) { // derive a secret that cannot be guessed without the previous one
            long mixed = (secret ^ time) * 0x9E3779B97F4A7C15L;
            mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
            secret = 1 + ((mixed ^ (mixed >>> 32)) >>> 2);
        }
    }

    void write(WireWriter out) {
        out.putVarint(maxQueues);
        out.putVarint(nextUid);
        out.putVarint(idFloor);
        if (level > 1) {
            out.putVarint(secret);
            sends.keys.write(out, level);
            settled.write(out);
            lastTaken.write(out);
        }
        if (level >= CommandCodec.THIRD_LEVEL) {
            clients.write(out);
        }
        out.putVarint(byName.size());
        byName.values().forEach(queue -> queue.write(out, level));
    }

    /**
     * @param version the snapshot version
     */
    static Queues read(WireReader in, int version, IntFunction<Rules> byLevel) {
        int maxQueues = (int) in.getVarint(0, Integer.MAX_VALUE, "maximum number of queues");
        int level = InterimLevels.has(version) ? CommandCodec.SECOND_LEVEL : version;
        Queues queues = new Queues(maxQueues, level, byLevel);
        InterimLevels interim = InterimLevels.has(version) ? new InterimLevels(queues.settled) : null;
        queues.nextUid = in.getVarint(1, Long.MAX_VALUE, "next queue uid");
        queues.idFloor = in.getVarint(1, Long.MAX_VALUE, "id floor");
        if (level > 1) {
            queues.secret = in.getVarint(0, Long.MAX_VALUE, "secret");
            queues.sends = new SendRules(queues, Keys.read(in, queues, version));
        }
        if (interim != null) {
            interim.readAcks(in, version);
        } else if (level > 1) {
            queues.settled = SettledDeliveries.read(in);
            queues.lastTaken.read(in, 0);
        }
        if (level >= CommandCodec.THIRD_LEVEL) {
            queues.clients = ClientSessions.read(in);
        }
        int count = in.getCount(0, queues.maxQueues, 10, "number of queues");
        String previous = "";
        for (int i = 0; i < count; i++) {
            String name = in.getString(Name.MAX_LENGTH, "queue name");
            if (!Name.isValid(name) || name.compareTo(previous) <= 0) {
                throw in.malformed("queue name '" + name + "' not allowed here");
            }
            queues.byName.put(name, Queue.read(in, name, queues, interim));
            previous = name;
        }
        if (interim != null) {
            interim.end();
        }
        return queues;
    }

    /** Creates a queue, or returns null if the limit on queues has been reached. */
    @Nullable
    Queue create(String name) {
        if (byName.size() >= maxQueues) {
            return null;
        }
        Queue queue = new Queue(name, nextUid++, idFloor, this);
        byName.put(name, queue);
        return queue;
    }

    void delete(Queue queue, ChangeRuns runs) {
        idFloor = Math.max(idFloor, queue.nextId());
        byName.remove(queue.name());
        touched.remove(queue);
        sends.keys.drop(queue);
        settled.drop(queue.uid());
        lastTaken.drop(queue.uid());
        queue.drop(runs);
    }

    /** Whether {@code more} additional queues may be created. */
    boolean hasRoomFor(int more) {
        return byName.size() + more <= maxQueues;
    }

    /** Publishes the stats of the queues that the batch changed, and updates the next due time. */
    private void tellFigures(Changes changes) {
        nothingDueBefore = Math.min(nothingDueBefore, Math.min(settled.nextDue(), sends.keys.noneOverBefore));
        for (Queue queue : touched) {
            nothingDueBefore = Math.min(nothingDueBefore, queue.nextDue());
            changes.figures(queue.figures());
        }
        touched.clear();
    }
}
