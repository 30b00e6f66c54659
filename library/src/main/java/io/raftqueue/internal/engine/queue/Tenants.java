package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.base.wire.WireReader;
import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.engine.packed.PackedTable;
import io.raftqueue.internal.engine.packed.Row;
import io.raftqueue.internal.engine.packed.Summary;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats.Settings;
import io.raftqueue.internal.model.command.Setting;
import io.raftqueue.internal.model.command.StoredState;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tenants of one queue, and whose turn it is. A tenant gets a new turn number when its first message arrives, and for
 * each message that it is served. Its wait is the count of turn numbers from its own on. A tenant that has reached a limit
 * is passed over.
 *
 * <p>Within the highest priority, a take serves the tenant with the longest wait. A lease serves the least-leased tenant, and among
 * those the longest wait. So that one long job does not stop its tenant, a tenant with a single lease goes first once it has waited
 * four times as long, unless some tenant holds two leases. Slow tenants therefore hold one handler each, and one more together.
 *
 * <p>Old entries replay by their own rules. Before {@link Rule#OVERTAKES_ONE_AT_A_TIME}, any tenant could go first, with its wait
 * divided by 4 for its first extra lease and by 32 for each further one. Before {@link Rule#WEIGHS_LEASES}, none could.
 *
 * <p>The messages without a tenant are the tenant {@link #NONE}. They have no rows here, because most are in the queue's
 * range: the caller says what it has of them.
 *
 * <p>Names, turn numbers and buckets are replicated state. Everything else is derived from the messages.
 */
final class Tenants {
    static final long NONE = 0;

    // The lists of a tenant's messages. Those from 0 on have the available ones, by descending priority.
    static final int BLOCKED = MessageBody.MAX_PRIORITY + 1;
    static final int DELAYED = BLOCKED + 1;
    private static final int LIST_BITS = 4;

    /** The heap bytes of this object and its empty tables, beside {@link #heapBytes}. */
    static final int OBJECT_BYTES = 800;

    /** The second column of {@link #live} and {@link #dead} is this minus the count, so that the minimum is the largest. */
    private static final long MAX_COUNT = Integer.MAX_VALUE + 1L;

    private static final Summary LARGEST = Summary.minimum(0, 1);

    // The binary logarithms of the divisors of a wait.
    private static final int FIRST_LEASE_SHIFT = 2;
    private static final int FURTHER_LEASE_SHIFT = 5;

    /** With more extra leases, every wait is divided to 0. It also bounds the lookups for a lease. */
    private static final int MAX_EXTRA_LEASES = 1 + (Long.SIZE - 1 - FIRST_LEASE_SHIFT) / FURTHER_LEASE_SHIFT;

    /** A row of {@link #live}. */
    static final class Counts {
        /** Ready, leased and delayed. */
        long messages;

        long leased;
        long delayed;
        private long turn;

        /** Its key in {@link #order}, or -1 if it is not there. */
        private long rank = -1;

        private Counts(@Nullable Row row) {
            if (row != null) {
                messages = MAX_COUNT - row.get(1);
                leased = row.get(2);
                delayed = row.get(3);
                turn = row.get(4);
                rank = row.get(5) - 1;
            }
        }
    }

    /**
     * The tenant whose message is delivered next.
     *
     * @param contested whether another tenant could be served with this priority
     */
    record Choice(long tenant, int priority, boolean contested) {}

    /** A row of {@link #order}, or the place that {@link #NONE} would have there. */
    private record Waiting(long rank, long turn, long tenant) {
        boolean isBefore(Row row) {
            return rank < row.get(0) || (rank == row.get(0) && turn < row.get(1));
        }
    }

    private final Predicate<Rule> rules;
    final TenantNames names = new TenantNames();
    final TenantBytes bytes = new TenantBytes();
    private final TenantBuckets buckets = new TenantBuckets();

    /** The {@link Counts} of each tenant that has messages other than dead letters. */
    private PackedTable live = PackedTable.withKey();

    /** The number of dead letters of each tenant that has any. They outlast a purge, which replaces the other tables. */
    private final PackedTable dead = PackedTable.withKey();

    /** Rows of tenant and list, and id. */
    private PackedTable lists = PackedTable.withSubkey();

    /** Rows of {@link #rank}, turn number and tenant, for those that have an available message and a token. */
    private PackedTable order = PackedTable.withSubkey();

    private long maxLeased = Long.MAX_VALUE;
    private boolean limited;
    private long lastTurn;
    private long turnOfNone;

    /** The tenant that gets {@link #lastTurn} with the next change of its messages, which saves storing its row twice. */
    private long served = NONE;

    // The sums over all tenants but NONE.
    private long allMessages;
    private long allLeased;
    private long allDead;
    private long tenantsWithLeases;

    /** @param rules tells whether a rule holds now */
    Tenants(Predicate<Rule> rules) {
        this.rules = rules;
    }

    /** @param changes false while a snapshot with these settings is read */
    void configure(Settings settings, boolean changes) {
        long limit = settings.get(Setting.TENANT_MAX_LEASED);
        maxLeased = limit == 0 ? Long.MAX_VALUE : limit;
        limited = settings.limitsTenantDeliveries();
        buckets.configure(settings, changes);
    }

    /** Returns the number of tenants that have messages other than dead letters, without {@link #NONE}. */
    int count() {
        return live.size();
    }

    /** Whether tenants or their limits decide what is delivered next. */
    boolean affectsDelivery() {
        return limited || !live.isEmpty();
    }

    Counts counts(long tenant) {
        return new Counts(live.find(tenant));
    }

    long dead(long tenant) {
        Row row = dead.find(tenant);
        return row == null ? 0 : MAX_COUNT - row.get(1);
    }

    /** Returns the number of ready, leased and delayed messages that have a tenant. */
    long allMessages() {
        return allMessages;
    }

    long allDead() {
        return allDead;
    }

    // Delivery

    /**
     * Returns whose turn it is, or null if no tenant has an available message within its limits.
     *
     * @param priorityOfNone the highest priority of an available message without a tenant, or -1
     * @param leasedInQueue the number of leased messages, with or without a tenant
     */
    @Nullable
    Choice next(DeliveryMode.Kind kind, int priorityOfNone, int leasedInQueue) {
        Row first = order.first();
        while (first != null && leasedAt(first.get(0)) >= maxLeased) { // so are the later ones of its priority
            first = order.ceiling(rank(priorityAt(first.get(0)) - 1, 0));
        }
        long leasedOfNone = leasedInQueue - allLeased;
        boolean noneWaits = priorityOfNone >= 0 && leasedOfNone < maxLeased && !buckets.isThrottled(NONE);
        if (first == null || (noneWaits && priorityOfNone > priorityAt(first.get(0)))) {
            return noneWaits ? new Choice(NONE, priorityOfNone, false) : null;
        }
        int priority = priorityAt(first.get(0));
        Waiting none = noneWaits && priorityOfNone == priority
                ? new Waiting(rank(priority, leasedOfNone), turnOfNone, NONE)
                : null;
        Waiting leastLeased = earlier(first, none);
        Row second = first.next();
        boolean contested = none != null || (second != null && competes(second.get(0), priority));
        Waiting chosen = contested && rules.test(Rule.WEIGHS_LEASES)
                ? longestWaiting(kind, leastLeased, none, leasedInQueue)
                : leastLeased;
        return new Choice(chosen.tenant(), priority, contested);
    }

    private boolean competes(long rank, int priority) {
        return priorityAt(rank) == priority && leasedAt(rank) < maxLeased;
    }

    private static Waiting earlier(Row row, @Nullable Waiting none) {
        return none != null && none.isBefore(row) ? none : new Waiting(row.get(0), row.get(1), row.get(2));
    }

    /** Looks only at the first tenant of each number of leases, because it has waited longer than the others. */
    private Waiting longestWaiting(
            DeliveryMode.Kind kind, Waiting leastLeased, @Nullable Waiting none, int leasedInQueue) {
        Waiting chosen = leastLeased;
        long longest = waitOf(leastLeased);
        for (Waiting rival = firstAbove(leastLeased.rank(), none);
                rival != null && competes(rival.rank(), priorityAt(leastLeased.rank()));
                rival = firstAbove(rival.rank(), none)) {
            long wait = waitOf(rival);
            if (kind != DeliveryMode.Kind.TAKE) {
                long extra = rival.rank() - leastLeased.rank();
                if (!mayOvertake(kind, leasedAt(rival.rank()), extra, leasedInQueue)) {
                    break;
                }
                wait >>= FIRST_LEASE_SHIFT + FURTHER_LEASE_SHIFT * (extra - 1);
            }
            if (wait > longest) {
                chosen = rival;
                longest = wait;
            }
        }
        return chosen;
    }

    private long waitOf(Waiting tenant) {
        return lastTurn - tenant.turn() + 1;
    }

    private @Nullable Waiting firstAbove(long rank, @Nullable Waiting none) {
        Waiting noneAbove = none != null && none.rank() > rank ? none : null;
        Row row = order.ceiling(rank + 1);
        return row == null ? noneAbove : earlier(row, noneAbove);
    }

    /**
     * Whether a tenant may go ahead of one with {@code extra} leases fewer. The state does not know the number of handlers, so
     * it assumes that this lease is for the last one: the tenant must not hold all leases. An undeleted SQS message is exempt,
     * because it occupies no consumer.
     */
    private boolean mayOvertake(DeliveryMode.Kind kind, long leased, long extra, int leasedInQueue) {
        long holders = tenantsWithLeases + (leasedInQueue > allLeased ? 1 : 0);
        if (rules.test(Rule.OVERTAKES_ONE_AT_A_TIME) && leasedInQueue > holders) {
            return false; // some tenant holds two leases
        }
        if (extra == 1) {
            return leased < leasedInQueue || kind == DeliveryMode.Kind.SQS_RECEIVE;
        }
        return extra <= MAX_EXTRA_LEASES && 2 * holders > leasedInQueue;
    }

    private static long rank(int priority, long leased) {
        return (long) availableList(priority) << Integer.SIZE | leased;
    }

    private static int priorityAt(long rank) {
        return MessageBody.MAX_PRIORITY - (int) (rank >>> Integer.SIZE);
    }

    private static long leasedAt(long rank) {
        return (int) rank;
    }

    /** Returns how many more of its messages the limits allow this tenant now. */
    int allowance(long tenant, int leasedInQueue, long time) {
        return limited
                ? (int) Math.min(freeLeases(tenant, leasedInQueue), buckets.tokens(tenant, time))
                : Integer.MAX_VALUE;
    }

    long freeLeases(long tenant, int leasedInQueue) {
        return Math.max(0, maxLeased - (tenant == NONE ? leasedInQueue - allLeased : counts(tenant).leased));
    }

    boolean isThrottled(long tenant) {
        return buckets.isThrottled(tenant);
    }

    /** Records that messages of this tenant are about to be leased or taken. The caller stores that change next. */
    void onServed(long tenant, int messages, long time) {
        buckets.consume(tenant, messages, time);
        if (tenant != NONE) {
            lastTurn += messages;
            served = tenant;
        } else if (!live.isEmpty()) {
            lastTurn += messages;
            turnOfNone = lastTurn;
        }
    }

    /** Returns when {@link #processDue} has something to do, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return buckets.nextDue();
    }

    /** Whether a throttled tenant has a token again at this time. */
    boolean awaitsRefill(long time) {
        return buckets.nextToken() <= time;
    }

    /** Refills up to {@code limit} buckets, and returns their number. */
    int processDue(long time, int limit) {
        int processed = 0;
        for (; processed < limit && buckets.nextDue() <= time; processed++) {
            long tenant = buckets.processNextDue(time);
            if (tenant > NONE) {
                store(tenant, counts(tenant));
            }
        }
        return processed;
    }

    // Messages

    static int availableList(int priority) {
        return MessageBody.MAX_PRIORITY - priority;
    }

    /** Returns the first id from this one on in a list of the tenant, or 0. */
    long first(long tenant, int list, long fromId) {
        Row row = lists.ceiling(key(tenant, list), fromId);
        return row == null || row.get(0) != key(tenant, list) ? 0 : row.get(1);
    }

    private static long key(long tenant, int list) {
        return tenant << LIST_BITS | list;
    }

    /** Returns the list of a waiting message, or -1. */
    private static int waitingList(@Nullable TrackedMessage message) {
        if (message != null && message.state == StoredState.READY) {
            return message.available ? availableList(message.priority) : BLOCKED;
        }
        return message != null && message.state == StoredState.DELAYED ? DELAYED : -1;
    }

    /** Records a change of one message of this tenant. Either side is null if the tenant does not have the message then. */
    void update(long tenant, long id, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        bytes.update(tenant, before, after);
        int from = waitingList(before);
        int to = waitingList(after);
        move(tenant, id, from, to);
        Counts counts = counts(tenant);
        boolean keepsPriority = from == to && counts.rank >= 0 && tenant != served;
        if (tenant == served) {
            served = NONE;
            unschedule(counts);
            counts.turn = lastTurn;
        }
        count(tenant, counts, before, -1);
        count(tenant, counts, after, 1);
        store(tenant, counts, keepsPriority ? priorityAt(counts.rank) : priorityToServe(tenant));
    }

    /** Records that a ready message has become the head of its group, or is no longer that. */
    void onAvailabilityChanged(TrackedMessage message) {
        int available = availableList(message.priority);
        move(message.tenant, message.id, message.available ? BLOCKED : available, waitingList(message));
        store(message.tenant, counts(message.tenant));
    }

    private void move(long tenant, long id, int from, int to) {
        if (from != to && from >= 0) {
            lists.remove(key(tenant, from), id);
        }
        if (from != to && to >= 0) {
            lists.put(key(tenant, to), id);
        }
    }

    private void count(long tenant, Counts counts, @Nullable TrackedMessage message, int sign) {
        if (message != null && message.state.isDead()) {
            allDead += sign;
            long count = dead(tenant) + sign;
            if (count == 0) {
                dead.remove(tenant);
            } else {
                dead.put(tenant, MAX_COUNT - count);
            }
        } else if (message != null) {
            int leased = message.state == StoredState.LEASED ? sign : 0;
            counts.messages += sign;
            tenantsWithLeases += Long.signum(counts.leased + leased) - Long.signum(counts.leased);
            counts.leased += leased;
            counts.delayed += message.state == StoredState.DELAYED ? sign : 0;
            allMessages += sign;
            allLeased += leased;
        }
    }

    /** Returns the highest priority of an available message; -1 if the tenant has none, or no token. */
    private int priorityToServe(long tenant) {
        Row head = lists.ceiling(key(tenant, 0));
        long list = head == null ? BLOCKED : head.get(0) - key(tenant, 0);
        return list >= BLOCKED || buckets.isThrottled(tenant) ? -1 : MessageBody.MAX_PRIORITY - (int) list;
    }

    private void store(long tenant, Counts counts) {
        store(tenant, counts, priorityToServe(tenant));
    }

    /** Stores the counts, and gives the tenant its place in the order. */
    private void store(long tenant, Counts counts, int priority) {
        if (counts.messages == 0) {
            unschedule(counts);
            live.remove(tenant);
            forgetIfUnused(tenant);
            return;
        }
        if (counts.turn == 0) {
            if (live.isEmpty() && rules.test(Rule.WEIGHS_LEASES)) {
                turnOfNone = lastTurn; // the messages without a tenant have waited for nobody so far
            }
            counts.turn = ++lastTurn;
        }
        long rank = priority < 0 ? -1 : rank(priority, counts.leased);
        if (rank != counts.rank) {
            unschedule(counts);
            if (rank >= 0) {
                order.put(rank, counts.turn, tenant);
            }
        }
        live.put(tenant, MAX_COUNT - counts.messages, counts.leased, counts.delayed, counts.turn, rank + 1);
    }

    private void unschedule(Counts counts) {
        if (counts.rank >= 0) {
            order.remove(counts.rank, counts.turn);
            counts.rank = -1;
        }
    }

    /** Forgets a tenant that has no messages and a full bucket. */
    void forgetIfUnused(long tenant) {
        if (live.find(tenant) == null && dead.find(tenant) == null && !buckets.has(tenant)) {
            names.remove(tenant);
            if (names.size() == 0) {
                lastTurn = 0;
                turnOfNone = 0;
            }
        }
    }

    /**
     * Removes all messages but the dead letters, in constant time. The caller passes their tenants to
     * {@link #forgetIfUnused} later.
     */
    void purge() {
        bytes.purge();
        live = PackedTable.withKey();
        lists = PackedTable.withSubkey();
        order = PackedTable.withSubkey();
        allMessages = 0;
        allLeased = 0;
        tenantsWithLeases = 0;
    }

    /** Returns the {@code limit} tenants with the most dead letters, and those with the most other messages. */
    List<Long> largest(int limit) {
        return Stream.concat(largest(live, limit), largest(dead, limit))
                .distinct()
                .toList();
    }

    private record Sized(long tenant, long complement) {}

    /** Reads only the rows that are larger than those found so far. */
    private static Stream<Long> largest(PackedTable table, int limit) {
        var found = new PriorityQueue<>(Comparator.comparingLong(Sized::complement)
                .thenComparingLong(Sized::tenant)
                .reversed());
        Row row = limit == 0 ? null : table.first();
        while (row != null) {
            found.add(new Sized(row.get(0), row.get(1)));
            if (found.size() > limit) {
                found.remove();
            }
            long wanted = found.size() < limit ? MAX_COUNT : found.element().complement() - 1;
            row = table.firstMatch(LARGEST, wanted, row.get(0) + 1);
        }
        return found.stream().map(Sized::tenant).sorted();
    }

    long heapBytes() {
        return bytes.heapBytes()
                + names.heapBytes()
                + buckets.heapBytes()
                + live.heapBytes()
                + dead.heapBytes()
                + lists.heapBytes()
                + order.heapBytes();
    }

    // Snapshots

    /** Whether there is no replicated state, as in a queue that never had a tenant. */
    boolean isEmpty() {
        return names.size() == 0 && buckets.isEmpty();
    }

    /**
     * Writes {@link TenantNames#write} and {@link TenantBuckets#write}, then varints: the last turn number, that of
     * {@link #NONE}, and that of each tenant with messages other than dead letters.
     */
    void write(Image image) {
        names.write(image);
        buckets.write(image);
        image.out().putVarint(lastTurn).putVarint(turnOfNone);
        image.add(live, (frozen, out) -> frozen.forEach(row -> out.putVarint(new Counts(row).turn)));
    }

    /** Call it after the messages have been added, and after {@link #configure}. */
    void read(WireReader in) {
        names.read(in);
        buckets.read(in, tenant -> tenant == NONE || names.has(tenant));
        lastTurn = in.getVarint(0, Long.MAX_VALUE / 2, "last turn");
        turnOfNone = in.getVarint(0, lastTurn, "turn");
        order = PackedTable.withSubkey();
        PackedTable turns = PackedTable.withKey();
        for (Row row = live.first(); row != null; ) {
            long tenant = row.get(0);
            Counts counts = new Counts(row);
            counts.turn = in.getVarint(1, lastTurn, "turn");
            counts.rank = -1;
            if (turns.find(counts.turn) != null) {
                throw in.malformed("two tenants with the same turn");
            }
            turns.put(counts.turn);
            store(tenant, counts);
            row = live.ceiling(tenant + 1);
        }
        for (PackedTable table : List.of(live, dead)) {
            table.forEach(row -> {
                if (!names.has(row.get(0))) {
                    throw in.malformed("a message of the unknown tenant " + row.get(0));
                }
            });
        }
        if (isEmpty()) {
            throw in.malformed("tenants without a name or a rate limit");
        }
    }
}
