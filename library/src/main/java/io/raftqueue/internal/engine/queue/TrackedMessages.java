package io.raftqueue.internal.engine.queue;

import io.raftqueue.internal.engine.packed.Image;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.StoredState;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link TrackedMessage}s of one queue, found by id, state, due time, priority, group, name and tenant. It returns
 * copies: a change takes effect with {@link #update} or {@link #setState}.
 */
final class TrackedMessages {
    private static final int STATE_COUNT = StoredState.values().length;
    private static final long DEAD_TAGS = tags(StoredState.DEAD);

    /** How much wider a row becomes when its message is delivered and fails. */
    private static final int FAILURE_BYTES = 12;

    /** As many as fit into the largest fetch at the default limit on the size of a message. */
    private static final int MAX_TAKEN_OF_UNBOUNDED_SIZE = 4;

    private final long queueUid;

    /** The dead letters. They have their own table, so that a purge can replace the other. */
    private final MessageTable dead;

    /** The ids of the dead letters, so that a purge need not read them. */
    private final IdRuns deadIds = new IdRuns();

    /** Null until the leader searches the dead letters, and once none is left. */
    private @Nullable HeldDeadLetters held;

    private MessageTable live;
    private Groups groups = new Groups();
    private RunIndex runs = new RunIndex();
    private NameIndex names;

    /** The reads of the tables that purges have replaced. */
    private long earlierReads;

    /** Null until the queue has a tenant, or a limit on their deliveries. */
    private @Nullable Tenants tenants;

    private Rules rules = Rules.of(CommandCodec.MIN_LEVEL);

    private final int[] counts = new int[STATE_COUNT];
    private int available;
    private int availableWithoutTenant;
    private int prioritized;
    private int readyOfUnboundedSize;

    TrackedMessages(long queueUid) {
        this.queueUid = queueUid;
        dead = new MessageTable(queueUid);
        live = new MessageTable(queueUid);
        names = new NameIndex(live);
    }

    static long tags(Set<StoredState> states) {
        return states.stream().mapToLong(MessageTable::tag).sum();
    }

    void setRules(Rules rules) {
        this.rules = rules;
    }

    NameIndex names() {
        return names;
    }

    @Nullable
    Tenants tenants() {
        return tenants;
    }

    Tenants useTenants() {
        if (tenants == null) {
            tenants = new Tenants(rule -> rules.has(rule));
        }
        return tenants;
    }

    /** Returns the tenants if they decide what is delivered next, or null. */
    @Nullable
    Tenants competingTenants() {
        return tenants != null && tenants.affectsDelivery() ? tenants : null;
    }

    /** Returns the {@link TrackedMessage#tenant} for a message that is about to be stored. */
    long tenantOf(MessageBody message, Rules rules) {
        String name = TenantRules.nameOf(message, rules);
        return name.equals(TenantRules.NO_NAME)
                ? Tenants.NONE
                : useTenants().names.findOrAdd(name);
    }

    HeldDeadLetters held() {
        if (held == null) {
            held = new HeldDeadLetters();
        }
        return held;
    }

    int count(StoredState state) {
        return counts[state.number()];
    }

    int dead() {
        return dead.size();
    }

    /** Returns a copy of the ids of the dead letters, in constant time. */
    IdRuns deadIds() {
        return deadIds.copy();
    }

    /** Returns the number of ready messages that are blocked by another message of their group. */
    int blocked() {
        return count(StoredState.READY) - available;
    }

    /** Returns the number of ready messages with a priority above 0. */
    int prioritized() {
        return prioritized;
    }

    /**
     * Returns how many messages a take may remove, which is few while a ready one {@linkplain TrackedMessage#hasUnboundedSize
     * may be of any size}. A lease needs no such limit, because the node that reads its bodies can release the excess.
     */
    int limitTake(int max) {
        return readyOfUnboundedSize > 0 ? Math.min(max, MAX_TAKEN_OF_UNBOUNDED_SIZE) : max;
    }

    int size() {
        return live.size() + dead.size();
    }

    /** Returns the payload bytes of all messages except dead letters. */
    long liveBytes() {
        return live.bytes();
    }

    /** Returns the approximate size of all bodies and error texts in the log. */
    long logBytes() {
        return live.logBytes() + dead.logBytes();
    }

    /** Returns the part of {@link #logBytes} that the dead letters take. */
    long deadLogBytes() {
        return dead.logBytes();
    }

    /** See {@link MessageTable#noteLogBytes}. */
    long noteLogBytes() {
        return live.noteLogBytes() + dead.noteLogBytes();
    }

    int progressValues() {
        return live.progressValues();
    }

    /**
     * Includes room for failures. Leases of these messages are never rejected, so they must not take more than a third
     * above this if all fail: that still fits between the heap limit for sends and the end of the reserve.
     */
    long heapBytes() {
        long bytes = live.heapBytes() + dead.heapBytes() + deadIds.heapBytes() + groups.heapBytes() + names.heapBytes();
        bytes += runs.heapBytes() + (held == null ? 0 : held.heapBytes()) + (tenants == null ? 0 : tenants.heapBytes());
        return Math.max(bytes, (bytes + (long) FAILURE_BYTES * live.undelivered()) * 3 / 4);
    }

    @Nullable
    TrackedMessage find(long id) {
        TrackedMessage message = live.find(id);
        return message != null ? message : dead.find(id);
    }

    /** Returns the first message from this id on that has any of the tags of {@link MessageTable}. */
    @Nullable
    TrackedMessage first(long tags, long fromId) {
        return TrackedMessage.older(
                (tags & ~DEAD_TAGS) == 0 ? null : live.first(tags, fromId),
                (tags & DEAD_TAGS) == 0 ? null : dead.first(tags, fromId));
    }

    /** Returns the messages from this id on that have any of the tags, in order. They may be changed meanwhile. */
    Iterable<TrackedMessage> from(long tags, long fromId) {
        return () -> iterator(tags, fromId);
    }

    private Iterator<TrackedMessage> iterator(long tags, long fromId) {
        return Stream.iterate(first(tags, fromId), Objects::nonNull, message -> first(tags, message.id + 1))
                .iterator();
    }

    /** See {@link QueueState#trackedReads}. */
    long reads() {
        return earlierReads + live.reads() + dead.reads();
    }

    /** See {@link MessageTable#forEachSecondaryBodyBelow}. */
    void forEachSecondaryBodyBelow(long end, MessageTable.BodyVisitor visitor) {
        live.forEachSecondaryBodyBelow(end, visitor);
        dead.forEachSecondaryBodyBelow(end, visitor);
    }

    /** Returns the id of the message that this one waits for, or 0 if it is not blocked by its group. */
    long blockedBy(TrackedMessage message) {
        return message.state == StoredState.READY && !message.available ? groups.head(message.group) : 0;
    }

    /** Returns the oldest message of a group after this id that is not leased, or null. */
    @Nullable
    TrackedMessage nextInGroup(long group, long afterId) {
        return live.find(groups.nextUnleased(group, afterId));
    }

    /** See {@link RunIndex#next}. */
    long nextInRun(long runEnd, long afterId) {
        return runs.next(runEnd, afterId);
    }

    /** Returns the ready message with the lowest id, whether it is available or blocked, or null. */
    @Nullable
    TrackedMessage oldestReady() {
        return count(StoredState.READY) == 0 ? null : live.first(MessageTable.tag(StoredState.READY), 0);
    }

    boolean hasAvailable() {
        return available > 0;
    }

    /**
     * Returns whose message is delivered next, or null if none is available within the limits of its tenant.
     *
     * @param hasRange whether the queue has untracked messages too
     */
    Tenants.@Nullable Choice chooseTenant(DeliveryMode.Kind kind, boolean hasRange) {
        int priorityOfNone = Math.max(highestPriorityWithoutTenant(), hasRange ? 0 : -1);
        return chooseTenant(kind, priorityOfNone);
    }

    /** Like {@link #chooseTenant(DeliveryMode.Kind, boolean)}, but passes over a range that starts at this id, and what must follow it. */
    Tenants.@Nullable Choice chooseTenantBefore(DeliveryMode.Kind kind, long rangeId) {
        int priority = highestPriorityWithoutTenant();
        TrackedMessage first = priority == 0 ? live.first(MessageTable.availableWithoutTenantTag(0), 0) : null;
        return chooseTenant(kind, first != null && first.id > rangeId ? -1 : priority);
    }

    private int highestPriorityWithoutTenant() {
        return availableWithoutTenant == 0 ? -1 : live.highestPriorityWithoutTenant();
    }

    private Tenants.@Nullable Choice chooseTenant(DeliveryMode.Kind kind, int priorityOfNone) {
        if (tenants != null) {
            return tenants.next(kind, priorityOfNone, count(StoredState.LEASED));
        }
        return priorityOfNone < 0 ? null : new Tenants.Choice(Tenants.NONE, priorityOfNone, false);
    }

    /** Returns the first available message of this turn, or null if there are only untracked ones. */
    @Nullable
    TrackedMessage firstReady(Tenants.Choice choice) {
        if (choice.tenant() != Tenants.NONE) {
            return live.find(useTenants().first(choice.tenant(), Tenants.availableList(choice.priority()), 0));
        }
        return availableWithoutTenant == 0
                ? null
                : live.first(MessageTable.availableWithoutTenantTag(choice.priority()), 0);
    }

    /** Returns how many more messages the limits of this tenant allow now. */
    int allowance(long tenant, long time) {
        return tenants == null ? Integer.MAX_VALUE : tenants.allowance(tenant, count(StoredState.LEASED), time);
    }

    /**
     * Returns the run of available messages with consecutive ids and bodies, and equal tenants, priorities and histories.
     *
     * @param head the result of {@link #firstReady}
     */
    List<TrackedMessage> readyRun(TrackedMessage head, int max, long maxBytes, long time) {
        if (max == 1) {
            return head.hasExpired(time) ? List.of() : List.of(head);
        }
        var run = new ArrayList<TrackedMessage>();
        long[] bytes = {0};
        live.visit(head.id, next -> {
            boolean consecutive = next.id == head.id + run.size()
                    && next.available
                    && next.tenant == head.tenant
                    && next.priority == head.priority
                    && next.bodyQueue == head.bodyQueue
                    && next.body == head.body + run.size()
                    && next.deliveries == head.deliveries
                    && next.progressBody == head.progressBody
                    && next.expirations == head.expirations
                    && next.firstDeliveredAtMillis == head.firstDeliveredAtMillis;
            bytes[0] += next.fetchBytes();
            boolean overLimit = maxBytes > 0 && bytes[0] > maxBytes && !run.isEmpty();
            return run.size() < max && consecutive && !overLimit && !next.hasExpired(time) && run.add(next);
        });
        return run;
    }

    /** Returns when the next lease, delay or TTL expires or a tenant's bucket changes, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return tenants == null ? live.nextDue() : Math.min(live.nextDue(), tenants.nextDue());
    }

    /** Returns a message that is due by {@code time}, or null. */
    @Nullable
    TrackedMessage nextDue(long time) {
        long due = live.nextDue();
        return due <= time && due < Long.MAX_VALUE ? live.firstDue() : null;
    }

    /** Adds a message whose id is not tracked. */
    void add(TrackedMessage message) {
        change(message.id, null, message);
    }

    /** Stores the changes to a message. */
    void update(TrackedMessage message) {
        change(message.id, Objects.requireNonNull(find(message.id)), message);
    }

    /**
     * Stores the changes to a message, with a new state.
     *
     * @param until when the new state expires, or 0 for never
     */
    void setState(TrackedMessage message, StoredState state, long until) {
        message.state = state;
        message.until = until;
        update(message);
    }

    void remove(TrackedMessage message) {
        removeUnchanged(Objects.requireNonNull(find(message.id)));
    }

    /** Like {@link #remove}, without a second lookup. Neither the message nor its row may have changed since it was found. */
    void removeUnchanged(TrackedMessage stored) {
        change(stored.id, stored, null);
    }

    /**
     * Removes the ready and delayed messages and returns them, in time proportional to the leased ones. Those stay, and are
     * marked as purged.
     */
    MessageTable purge() {
        List<TrackedMessage> leased = new ArrayList<>();
        from(MessageTable.tag(StoredState.LEASED), 0).forEach(leased::add);
        MessageTable removed = live;
        live = new MessageTable(queueUid);
        earlierReads += removed.reads();
        groups = new Groups();
        runs = new RunIndex();
        names = new NameIndex(live);
        Arrays.setAll(counts, state -> StoredState.of(state).isDead() ? counts[state] : 0);
        available = 0;
        availableWithoutTenant = 0;
        prioritized = 0;
        readyOfUnboundedSize = 0;
        if (tenants != null) {
            tenants.purge();
        }
        for (TrackedMessage message : leased) {
            removed.remove(message);
            message.purged = true;
            add(message);
        }
        return removed;
    }

    void extendLeases(long millis) {
        for (TrackedMessage message : from(MessageTable.tag(StoredState.LEASED), 0)) {
            setState(message, StoredState.LEASED, message.until + millis);
        }
    }

    /** Returns frozen copies of the tables, which have no id in common. */
    List<MessageTable.Frozen> freeze(Image image) {
        return size() == 0 ? List.of() : List.of(live.freeze(image), dead.freeze(image));
    }

    /**
     * The only place that changes the tables and indexes.
     *
     * @param before the message as it is stored, or null
     * @param after what it becomes, or null
     */
    private void change(long id, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        TrackedMessage wasLive = before == null || before.state.isDead() ? null : before;
        TrackedMessage isLive = after == null || after.state.isDead() ? null : after;
        names.update(wasLive, isLive);
        runs.update(id, wasLive, isLive);
        long group = isLive != null ? isLive.group : wasLive != null ? wasLive.group : 0;
        boolean unblocked = group == 0 || updateGroup(group, id, wasLive, isLive) == id;
        if (before != null) {
            count(before, -1);
        }
        if (after != null) {
            after.available = unblocked && after.state == StoredState.READY;
            count(after, 1);
        }
        updateTenants(id, before, after);
        store(live, wasLive, isLive);
        TrackedMessage wasDead = wasLive == null ? before : null;
        TrackedMessage isDead = isLive == null ? after : null;
        store(dead, wasDead, isDead);
        if (wasDead == null && isDead != null) {
            deadIds.add(id, 1);
        } else if (wasDead != null && isDead == null) {
            deadIds.remove(id);
        }
        if (dead.size() == 0) {
            held = null;
        } else if (held != null && (wasDead != null || isDead != null)) {
            held.onChanged(id);
        }
    }

    /** An edit can change the tenant of a message. */
    private void updateTenants(long id, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        long from = before == null ? Tenants.NONE : before.tenant;
        long to = after == null ? Tenants.NONE : after.tenant;
        if (to != Tenants.NONE) {
            useTenants().update(to, id, from == to ? before : null, after);
        }
        if (from != Tenants.NONE && from != to) {
            useTenants().update(from, id, before, null);
        }
    }

    private static void store(MessageTable table, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        if (after != null) {
            table.put(after, before);
        } else if (before != null) {
            table.remove(before);
        }
    }

    /** Updates the availability of the group's other messages, and returns its head. */
    private long updateGroup(long group, long id, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        long oldHead = groups.head(group);
        groups.update(before, after);
        long head = groups.head(group);
        if (head != oldHead) {
            setHead(oldHead == id ? 0 : oldHead, false);
            setHead(head == id ? 0 : head, true);
        }
        return head;
    }

    /** @param id 0 for no message */
    private void setHead(long id, boolean isHead) {
        TrackedMessage message = id == 0 ? null : live.find(id);
        if (message != null && message.state == StoredState.READY) {
            message.available = isHead;
            live.put(message, message); // nothing else has changed
            available += isHead ? 1 : -1;
            if (message.tenant == Tenants.NONE) {
                availableWithoutTenant += isHead ? 1 : -1;
            } else {
                useTenants().onAvailabilityChanged(message);
            }
        }
    }

    private void count(TrackedMessage message, int sign) {
        counts[message.state.number()] += sign;
        available += message.available ? sign : 0;
        availableWithoutTenant += message.available && message.tenant == Tenants.NONE ? sign : 0;
        prioritized += message.available && message.priority > 0 ? sign : 0;
        readyOfUnboundedSize += message.state == StoredState.READY && message.hasUnboundedSize() ? sign : 0;
    }
}
