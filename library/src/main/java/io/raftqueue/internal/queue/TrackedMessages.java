package io.raftqueue.internal.queue;

import io.raftqueue.internal.text.ConsumerName;
import io.raftqueue.internal.wire.WireReader;
import io.raftqueue.internal.wire.WireWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The {@link TrackedMessage}s of one queue, indexed by id, by state and by due time. */
final class TrackedMessages {
    private static final int STATE_COUNT = StoredState.values().length;

    // Flags combined with the state number in a snapshot.
    private static final int SECONDARY_BODY = 8;
    private static final int DELIVERED = 16;
    private static final int ERROR = 32;
    private static final int PURGED = 64;
    private static final int REDELIVERED = 128;
    private static final int FENCED = 256;
    private static final int EXPIRES = 512;
    private static final int GROUPED = 1_024;
    private static final int OWN_TIME_TO_LIVE = 2_048;
    // From level 7 on.
    private static final int DIED_AT = 4_096;
    private static final int CONSUMER = 8_192;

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

    /** The messages that are available now. */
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
        return count(StoredState.READY) - ready.size();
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
        return ready.containsKey(message.id);
    }

    /** Returns the id of the message that this one waits for, or 0 if it is not blocked by its group. */
    long blockedBy(TrackedMessage message) {
        boolean blocked = message.state == StoredState.READY && !isAvailable(message);
        return blocked ? Objects.requireNonNull(groups.get(message.group)).blocker().id : 0;
    }

    /** Returns the ready message with the lowest id, whether it is available or blocked, or null. */
    @Nullable
    TrackedMessage oldestReady() {
        TrackedMessage available = firstReady();
        if (blockedHeads.isEmpty()) {
            return available;
        }
        TrackedMessage blocked = blockedHeads.firstEntry().getValue();
        return available != null && available.id < blocked.id ? available : blocked;
    }

    /** Returns the next message to deliver, or null. */
    @Nullable
    TrackedMessage firstReady() {
        return ready.isEmpty() ? null : ready.firstEntry().getValue();
    }

    /** Returns the first run of available messages with consecutive ids and bodies, and equal delivery counts. */
    List<TrackedMessage> readyRun(int max, long maxBytes, long time) {
        var run = new ArrayList<TrackedMessage>();
        long bytes = 0;
        for (TrackedMessage next : ready.values()) {
            TrackedMessage head = run.isEmpty() ? next : run.get(0);
            boolean consecutive = next.id == head.id + run.size()
                    && next.bodyQueue == head.bodyQueue
                    && next.body == head.body + run.size()
                    && next.deliveries == head.deliveries;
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
        index(message);
    }

    void remove(TrackedMessage message) {
        byId.remove(message.id);
        unindex(message);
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
        unindex(message);
        message.state = state;
        message.until = until;
        index(message);
    }

    void extendLeases(long millis) {
        for (TrackedMessage message : List.copyOf(byId.values())) {
            if (message.state == StoredState.LEASED) {
                setState(message, StoredState.LEASED, message.until + millis);
            }
        }
    }

    private void index(TrackedMessage message) {
        counts[message.state.number()]++;
        liveBytes += message.state.isDead() ? 0 : message.bytes;
        if (message.state.isDead()) {
            dead.put(message.id, message);
        }
        if (message.group != 0 && !message.state.isDead()) {
            Group group = groups.computeIfAbsent(message.group, hash -> new Group());
            group.add(message);
            refresh(group);
        } else if (message.state == StoredState.READY) {
            ready.put(message.id, message);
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

    private void unindex(TrackedMessage message) {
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
        } else if (message.state == StoredState.READY) {
            ready.remove(message.id);
        }
        long at = dueAt(message);
        if (at > 0) {
            due.remove(new Due(at, message.id));
        }
    }

    void write(WireWriter out, long queueUid, int level) {
        var holders = new TreeSet<UUID>();
        var consumers = new TreeSet<String>();
        byId.values().forEach(message -> {
            if (message.holder != null) {
                holders.add(message.holder);
            }
            if (message.consumer != null) {
                consumers.add(message.consumer);
            }
        });
        out.putVarint(holders.size());
        holders.forEach(out::putUuid);
        List<UUID> numbered = List.copyOf(holders);
        if (level >= CommandCodec.LEVEL_7) {
            out.putVarint(consumers.size());
            consumers.forEach(out::putString);
        }
        List<String> numberedConsumers = List.copyOf(consumers);
        out.putVarint(byId.size());
        TrackedMessage previous = new TrackedMessage(0, 0, 0, 0, 0);
        for (TrackedMessage message : byId.values()) {
            boolean inPlace = message.bodyQueue == queueUid;
            boolean hasDiedAt = message.state.isDead() && message.until > 0;
            out.putVarint(message.id - previous.id - 1);
            out.putVarint(message.state.number()
                    | (inPlace ? 0 : SECONDARY_BODY)
                    | (message.entry == 0 ? 0 : DELIVERED)
                    | (message.errorBody == 0 ? 0 : ERROR)
                    | (message.purged ? PURGED : 0)
                    | (message.redelivered ? REDELIVERED : 0)
                    | (message.fenced ? FENCED : 0)
                    | (message.expires > 0 ? EXPIRES : 0)
                    | (message.group != 0 ? GROUPED : 0)
                    | (message.timeToLive >= 0 ? OWN_TIME_TO_LIVE : 0)
                    | (hasDiedAt ? DIED_AT : 0)
                    | (message.consumer != null ? CONSUMER : 0));
            if (!inPlace) {
                out.putVarint(message.body);
            }
            out.putVarint(message.bytes);
            out.putSigned(message.sentAtMillis - previous.sentAtMillis);
            if (message.entry > 0) {
                out.putVarint(message.entry);
                out.putVarint(message.deliveries);
                out.putVarint(Collections.binarySearch(numbered, Objects.requireNonNull(message.holder)));
            }
            if (message.errorBody > 0) {
                out.putVarint(message.errorBody);
                out.putVarint(message.errorBytes);
            }
            if (message.state == StoredState.LEASED || message.state == StoredState.DELAYED || hasDiedAt) {
                out.putVarint(message.until);
            }
            if (message.expires > 0) {
                out.putVarint(message.expires);
            }
            if (message.group != 0) {
                out.putLong(message.group);
            }
            if (message.timeToLive >= 0) {
                out.putVarint(message.timeToLive);
            }
            if (message.consumer != null) {
                out.putVarint(Collections.binarySearch(numberedConsumers, message.consumer));
            }
            previous = message;
        }
    }

    /**
     * @param endId an exclusive upper bound on the ids
     * @param bodies the queue's bodies
     */
    static TrackedMessages read(WireReader in, long queueUid, long endId, MessageBodies bodies, int level) {
        SecondaryBodies secondary = bodies.secondary;
        TrackedMessages messages = new TrackedMessages();
        List<UUID> holders = readHolders(in);
        var used = new TreeSet<UUID>();
        boolean level7 = level >= CommandCodec.LEVEL_7;
        List<String> consumers = level7 ? readConsumers(in) : List.of();
        var usedConsumers = new TreeSet<String>();
        int count = in.getCount(0, Integer.MAX_VALUE, 4, "number of tracked messages");
        long previousId = 0;
        long previousSentAt = 0;
        for (int i = 0; i < count; i++) {
            if (previousId >= endId - 1) {
                throw in.malformed("more tracked messages than were sent");
            }
            long id = previousId + 1 + in.getVarint(0, endId - 2 - previousId, "distance of an id");
            int flags = (int) in.getVarint(0, 2 * (level7 ? CONSUMER : OWN_TIME_TO_LIVE) - 1, "state of a message");
            if ((flags & 7) >= STATE_COUNT) {
                throw in.malformed("a message in state " + (flags & 7));
            }
            boolean inPlace = (flags & SECONDARY_BODY) == 0;
            long body = inPlace ? bodies.number(id) : secondary.readBody(in);
            long bytes = in.getVarint(0, Long.MAX_VALUE - messages.liveBytes, "bytes of a message");
            previousSentAt += in.getSigned();
            TrackedMessage message =
                    new TrackedMessage(id, inPlace ? queueUid : secondary.uid(), body, bytes, previousSentAt);
            if ((flags & DELIVERED) != 0) {
                message.entry = in.getVarint(1, Long.MAX_VALUE, "entry of a delivery");
                message.deliveries = (int) in.getVarint(0, Integer.MAX_VALUE, "number of deliveries");
                message.holder = holders.get((int) in.getVarint(0, holders.size() - 1L, "holder"));
                used.add(message.holder);
            }
            if ((flags & ERROR) != 0) {
                message.errorBody = secondary.readBody(in);
                message.errorBytes = in.getVarint(0, Integer.MAX_VALUE, "bytes of an error");
            }
            message.purged = (flags & PURGED) != 0;
            message.redelivered = (flags & REDELIVERED) != 0;
            message.fenced = (flags & FENCED) != 0;
            message.state = StoredState.of(flags & 7);
            if (message.state == StoredState.LEASED || message.state == StoredState.DELAYED) {
                message.until = in.getVarint(1, Long.MAX_VALUE, "end of a lease or delay");
            }
            if ((flags & DIED_AT) != 0) {
                if (!message.state.isDead()) {
                    throw in.malformed("a dead-letter time in state " + message.state);
                }
                message.until = in.getVarint(1, Long.MAX_VALUE, "dead-letter time");
            }
            if ((flags & EXPIRES) != 0) {
                message.expires = in.getVarint(1, Long.MAX_VALUE, "expiry time");
            }
            if ((flags & GROUPED) != 0) {
                message.group = in.getLong();
                if (message.group == 0) {
                    throw in.malformed("a group without a hash");
                }
            }
            if ((flags & OWN_TIME_TO_LIVE) != 0) {
                message.timeToLive = in.getVarint(0, Setting.TIME_TO_LIVE.max(), "time to live");
            }
            if ((flags & CONSUMER) != 0) {
                if (consumers.isEmpty()) {
                    throw in.malformed("a consumer without a name");
                }
                message.consumer = consumers.get((int) in.getVarint(0, consumers.size() - 1L, "consumer"));
                usedConsumers.add(message.consumer);
            }
            messages.add(message);
            previousId = id;
        }
        if (used.size() < holders.size()) {
            throw in.malformed("a member without a lease");
        }
        if (usedConsumers.size() < consumers.size()) {
            throw in.malformed("a consumer without a lease");
        }
        return messages;
    }

    private static List<UUID> readHolders(WireReader in) {
        int count = in.getCount(0, Integer.MAX_VALUE, 16, "number of members with leases");
        var holders = new ArrayList<UUID>(count);
        for (int i = 0; i < count; i++) {
            UUID holder = in.getUuid();
            if (i > 0 && holder.compareTo(holders.get(i - 1)) <= 0) {
                throw in.malformed("member " + holder + " out of order");
            }
            holders.add(holder);
        }
        return holders;
    }

    private static List<String> readConsumers(WireReader in) {
        int count = in.getCount(0, Integer.MAX_VALUE, 2, "number of consumers");
        var consumers = new ArrayList<String>(count);
        for (int i = 0; i < count; i++) {
            String name = in.getString(ConsumerName.MAX_LENGTH, "name of a consumer");
            if (!ConsumerName.isValid(name) || (i > 0 && name.compareTo(consumers.get(i - 1)) <= 0)) {
                throw in.malformed("consumer name '" + name + "' not allowed here");
            }
            consumers.add(name);
        }
        return consumers;
    }
}
