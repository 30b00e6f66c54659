package io.raftqueue.internal.queue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The {@link TrackedMessage}s of one queue, indexed by id, state, due time, priority and name. */
final class TrackedMessages {
    private static final int STATE_COUNT = StoredState.values().length;

    /** The time at which a message's lease, delay or TTL expires. */
    private record Due(long at, long id) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return at == other.at ? Long.compare(id, other.id) : Long.compare(at, other.at);
        }
    }

    private final TreeMap<Long, TrackedMessage> byId = new TreeMap<>();

    /** The dead letters. */
    private final TreeMap<Long, TrackedMessage> dead = new TreeMap<>();

    final PriorityIndex prioritized = new PriorityIndex();
    final NameIndex names = new NameIndex();

    /** The messages without a priority that are available now. */
    private final TreeMap<Long, TrackedMessage> ready = new TreeMap<>();

    /** The oldest ready message of each group that has no available one. */
    private final TreeMap<Long, TrackedMessage> blockedHeads = new TreeMap<>();

    private final Map<Long, Group> groups = new TreeMap<>();

    private final TreeSet<Due> due = new TreeSet<>();
    private final int[] counts = new int[STATE_COUNT];
    private long liveBytes;

    int count(StoredState state) {
        return counts[state.number()];
    }

    int dead() {
        return dead.size();
    }

    /** Returns the number of ready messages that are blocked by another message of their group. */
    int blocked() {
        return count(StoredState.READY) - ready.size() - prioritized.size();
    }

    int groups() {
        return groups.size();
    }

    int size() {
        return byId.size();
    }

    /** Returns the payload bytes of all messages except dead letters. */
    long liveBytes() {
        return liveBytes;
    }

    @Nullable
    TrackedMessage find(long id) {
        return byId.get(id);
    }

    /**
     * Returns the messages in the given states, in id order starting at {@code id}. May include messages in other
     * states.
     */
    Collection<TrackedMessage> from(long id, Set<StoredState> states) {
        return (StoredState.DEAD.containsAll(states) ? dead : byId)
                .tailMap(id, true)
                .values();
    }

    Collection<TrackedMessage> inOrder() {
        return byId.values();
    }

    boolean isAvailable(TrackedMessage message) {
        return message.priority > 0 ? message.state == StoredState.READY : ready.containsKey(message.id);
    }

    /** Returns the id of the message that this one waits for, or 0 if it is not blocked by its group. */
    long blockedBy(TrackedMessage message) {
        boolean blocked = message.state == StoredState.READY && !isAvailable(message);
        return blocked ? Objects.requireNonNull(groups.get(message.group)).blocker().id : 0;
    }

    /** Returns the ready message with the lowest id, whether it is available or blocked, or null. */
    @Nullable
    TrackedMessage oldestReady() {
        return TrackedMessage.older(TrackedMessage.older(first(ready), first(blockedHeads)), prioritized.oldest());
    }

    private static @Nullable TrackedMessage first(NavigableMap<Long, TrackedMessage> index) {
        return index.isEmpty() ? null : index.firstEntry().getValue();
    }

    /** Returns the next message to deliver, or null. */
    @Nullable
    TrackedMessage firstReady() {
        return prioritized.size() == 0
                ? first(ready)
                : prioritized.highest().iterator().next();
    }

    /** Returns the first run of available messages with consecutive ids and bodies, and equal delivery counts. */
    List<TrackedMessage> readyRun(int max, long maxBytes, long time) {
        var run = new ArrayList<TrackedMessage>();
        long bytes = 0;
        for (TrackedMessage next : prioritized.size() == 0 ? ready.values() : prioritized.highest()) {
            TrackedMessage head = run.isEmpty() ? next : run.get(0);
            boolean consecutive = next.id == head.id + run.size()
                    && next.bodyQueue == head.bodyQueue
                    && next.body == head.body + run.size()
                    && next.deliveries == head.deliveries
                    && next.firstDeliveredAtMillis() == head.firstDeliveredAtMillis();
            bytes += next.bytes;
            boolean overLimit = maxBytes > 0 && bytes > maxBytes && !run.isEmpty();
            if (run.size() == max || !consecutive || overLimit || next.hasExpired(time)) {
                break;
            }
            run.add(next);
        }
        return run;
    }

    /** Returns when the next lease, delay or TTL expires, or {@link Long#MAX_VALUE}. */
    long nextDue() {
        return due.isEmpty() ? Long.MAX_VALUE : due.first().at();
    }

    /** Returns a message that is due by {@code time}, or null. */
    @Nullable
    TrackedMessage nextDue(long time) {
        return nextDue() <= time ? byId.get(due.first().id()) : null;
    }

    void add(TrackedMessage message) {
        byId.put(message.id, message);
        index(message, true);
    }

    void remove(TrackedMessage message) {
        byId.remove(message.id);
        unindex(message, true);
    }

    /**
     * Removes all messages except leased ones and dead letters, and returns them in order. Rebuilds the indexes if that
     * is cheaper, because there may be a million to remove and few to keep.
     */
    List<TrackedMessage> removeWaiting() {
        List<TrackedMessage> removed = new ArrayList<>();
        List<TrackedMessage> kept = new ArrayList<>();
        for (TrackedMessage message : byId.values()) {
            boolean stays = message.state == StoredState.LEASED || message.state.isDead();
            (stays ? kept : removed).add(message);
        }
        if (removed.size() > kept.size()) {
            clear();
            kept.forEach(this::add);
        } else {
            removed.forEach(this::remove);
        }
        return removed;
    }

    private void clear() {
        byId.clear();
        dead.clear();
        ready.clear();
        prioritized.clear();
        names.clear();
        blockedHeads.clear();
        groups.clear();
        due.clear();
        Arrays.fill(counts, 0);
        liveBytes = 0;
    }

    /**
     * @param until when the new state expires, or 0 for never
     */
    void setState(TrackedMessage message, StoredState state, long until) {
        // The holder of a name stays it, unless it becomes a dead letter or was one.
        boolean keepsName = !message.hasLostName() && !message.state.isDead() && !state.isDead();
        unindex(message, !keepsName);
        message.state = state;
        message.until = until;
        index(message, !keepsName);
    }

    /** Takes the name from a message, so that a new one can have it. */
    void supersede(TrackedMessage message) {
        unindex(message, true);
        message.loseName();
        index(message, true);
    }

    void extendLeases(long millis) {
        for (TrackedMessage message : List.copyOf(byId.values())) {
            if (message.state == StoredState.LEASED) {
                setState(message, StoredState.LEASED, message.until + millis);
            }
        }
    }

    private void index(TrackedMessage message, boolean withName) {
        counts[message.state.number()]++;
        liveBytes += message.state.isDead() ? 0 : message.bytes;
        if (message.state.isDead()) {
            dead.put(message.id, message);
        }
        if (message.group != 0 && !message.state.isDead()) {
            Group group = groups.computeIfAbsent(message.group, hash -> new Group());
            group.add(message);
            refresh(group);
        } else if (message.state == StoredState.READY && message.priority > 0) {
            prioritized.add(message);
        } else if (message.state == StoredState.READY) {
            ready.put(message.id, message);
        }
        UUID name = withName ? message.name() : null;
        if (name != null && !message.state.isDead()) {
            names.add(message, name);
        }
        long at = dueAt(message);
        if (at > 0) {
            due.add(new Due(at, message.id));
        }
    }

    private void refresh(Group group) {
        TrackedMessage next = group.next();
        TrackedMessage blocked = next == null ? group.firstReady() : null;
        replace(ready, group.ready, next);
        replace(blockedHeads, group.blocked, blocked);
        group.ready = next;
        group.blocked = blocked;
    }

    private static void replace(
            Map<Long, TrackedMessage> index, @Nullable TrackedMessage before, @Nullable TrackedMessage after) {
        if (before != after) {
            if (before != null) {
                index.remove(before.id);
            }
            if (after != null) {
                index.put(after.id, after);
            }
        }
    }

    /** Returns when the message's lease, delay or TTL expires, or 0 for never. */
    private static long dueAt(TrackedMessage message) {
        if (message.state.isDead() || message.state == StoredState.READY) {
            return message.state.isDead() ? 0 : message.expires;
        }
        boolean expiresFirst = message.state == StoredState.DELAYED && message.expires > 0;
        return expiresFirst ? Math.min(message.until, message.expires) : message.until;
    }

    private void unindex(TrackedMessage message, boolean withName) {
        counts[message.state.number()]--;
        liveBytes -= message.state.isDead() ? 0 : message.bytes;
        dead.remove(message.id);
        if (message.group != 0 && !message.state.isDead()) {
            Group group = Objects.requireNonNull(groups.get(message.group));
            group.remove(message);
            refresh(group);
            if (group.isEmpty()) {
                groups.remove(message.group);
            }
        } else if (message.state == StoredState.READY && message.priority > 0) {
            prioritized.remove(message);
        } else if (message.state == StoredState.READY) {
            ready.remove(message.id);
        }
        UUID name = withName ? message.name() : null;
        if (name != null && !message.state.isDead()) {
            names.remove(message, name);
        }
        long at = dueAt(message);
        if (at > 0) {
            due.remove(new Due(at, message.id));
        }
    }
}
