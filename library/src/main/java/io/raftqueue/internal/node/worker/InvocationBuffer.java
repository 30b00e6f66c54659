package io.raftqueue.internal.node.worker;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The messages that no handler has started, in arrival order and grouped into invocations. If messages must start in order, only
 * the first invocation is in line for a handler. The others are its followers, each {@linkplain Invocation#next linked} to the one whose
 * handler must succeed first.
 *
 * @param <M> the message type
 */
final class InvocationBuffer<M extends HeldMessage> implements Iterable<Invocation<M>> {
    private final int batchSize;
    private final long fillNanos;
    private final Deque<Invocation<M>> invocations = new ArrayDeque<>();

    /** The invocations that have started and have followers. */
    private final Set<Invocation<M>> started = new LinkedHashSet<>();

    /** The invocations whose followers wait for the outcome of their last message. */
    private final Map<M, Invocation<M>> unconfirmed = new LinkedHashMap<>();

    private final FailingTenants failing = new FailingTenants();

    private int followers;
    private long bytes;

    /** False if all invocations are known to have the same tenant, which saves searching them for every event. */
    private boolean mixed;

    InvocationBuffer(int batchSize, long fillNanos) {
        this.batchSize = batchSize;
        this.fillNanos = fillNanos;
    }

    /**
     * Adds the messages of one response to the last batch or to new invocations. A redelivery on its last attempt gets an invocation of its
     * own, so that a poison message cannot dead-letter the rest of its batch. {@link FailingTenants} share no batch.
     */
    void addAll(List<M> messages, int maxDeliveries, boolean prefetched, long requestedAt, long now) {
        Invocation<M> previous = null;
        long previousEnd = 0;
        for (M message : batchSize == 1 ? messages : failing.arrange(messages)) {
            boolean alone = batchSize == 1 || (message.deliveryCount() > 1 && message.isLastAttempt(maxDeliveries));
            Invocation<M> predecessor = message.runEnd() != 0 && message.runEnd() == previousEnd ? previous : null;
            Invocation<M> invocation = predecessor != null ? predecessor : invocations.peekLast();
            if (alone || invocation == null || !mayShare(invocation, message) || !invocation.tryAdd(message)) {
                invocation = new Invocation<>(
                        message, alone ? 0 : batchSize - 1, prefetched || predecessor != null, requestedAt, now);
                if (predecessor == null) {
                    noteTenant(invocation, invocations.peekLast());
                    invocations.add(invocation);
                } else {
                    predecessor.room = 0;
                    predecessor.next = invocation;
                    followers++;
                }
            }
            bytes += message.size();
            previous = invocation;
            previousEnd = message.runEnd();
        }
    }

    private void noteTenant(Invocation<M> added, @Nullable Invocation<M> neighbour) {
        mixed |= neighbour != null && !Objects.equals(added.tenant, neighbour.tenant);
    }

    /** The first message stands for the batch, because a failing tenant has it to itself. */
    private boolean mayShare(Invocation<M> batch, M next) {
        M first = batch.messages.get(0);
        return !(failing.has(first) || failing.has(next)) || Objects.equals(first.tenant(), next.tenant());
    }

    /** Returns the first invocation, after dropping stale deliveries from the front of the buffer, except those of runs. */
    @Nullable
    Invocation<M> first() {
        for (Invocation<M> first = invocations.peek(); first != null; first = invocations.peek()) {
            first.messages.removeIf(message -> message.runEnd() == 0 && message.hasEnded());
            if (!first.messages.isEmpty()) {
                return first;
            }
            onSucceeded(removeFirst());
        }
        return null;
    }

    /** Moves the first invocation of another tenant to the front, if there is one. A batch that has room is left where it is. */
    void promoteAnotherTenant() {
        if (!mixed) {
            return;
        }
        String tenant = invocations.getFirst().tenant;
        for (Iterator<Invocation<M>> all = invocations.iterator(); all.hasNext(); ) {
            Invocation<M> invocation = all.next();
            if (!Objects.equals(tenant, invocation.tenant)) {
                if (invocation.room == 0) {
                    all.remove();
                    invocations.addFirst(invocation);
                }
                return;
            }
        }
        mixed = false;
    }

    /** Removes the first invocation to start it. Its followers stay until {@link #onSucceeded} or {@link #onFailed}. */
    Invocation<M> removeFirst() {
        Invocation<M> first = invocations.remove();
        bytes -= first.bytes;
        if (first.next != null) {
            started.add(first);
        }
        return first;
    }

    /** Makes the follower of a started invocation the next to start. */
    void onSucceeded(Invocation<M> invocation) {
        failing.onSucceeded(invocation.messages);
        Invocation<M> next = invocation.next;
        if (next != null && started.remove(invocation)) {
            invocation.next = null;
            next.room = 0; // its group can supply nothing until it is done
            followers--;
            noteTenant(next, invocations.peekFirst());
            invocations.addFirst(next);
        }
    }

    /** Like {@link #onSucceeded}, but only once {@link #onSettled} reports the invocation's last message. */
    void awaitSettlement(Invocation<M> invocation) {
        unconfirmed.put(invocation.last(), invocation);
    }

    void onSettled(List<M> messages) {
        for (int i = 0; i < messages.size() && !unconfirmed.isEmpty(); i++) {
            Invocation<M> invocation = unconfirmed.remove(messages.get(i));
            if (invocation != null) {
                onSucceeded(invocation);
            }
        }
    }

    int awaitedSettlements() {
        return unconfirmed.size();
    }

    /** Removes the messages that are behind these in their runs, and returns them. */
    List<M> removeAfter(List<M> stale, boolean sequential) {
        Map<Long, M> firstByRun = new LinkedHashMap<>();
        stale.stream().filter(each -> each.runEnd() != 0).forEach(each -> firstByRun.putIfAbsent(each.runEnd(), each));
        return firstByRun.isEmpty()
                ? List.of()
                : remove(0, sequential, invocation -> invocation.continuesAny(firstByRun));
    }

    /**
     * Removes the followers of a started invocation, and returns their messages.
     *
     * @param sequential whether the later messages of their tenants must go too. Those of others stay, or a tenant that always
     *     fails and has the first turn would starve them
     */
    List<M> onFailed(Invocation<M> invocation, boolean sequential) {
        if (batchSize > 1) {
            failing.onFailed(invocation.messages);
        }
        Set<@Nullable String> tenants = new LinkedHashSet<>();
        addTenants(invocation, tenants);
        List<M> removed = new ArrayList<>();
        if (started.remove(invocation)) {
            removeFollowers(invocation, removed);
        }
        if (sequential) {
            removed.addAll(remove(0, false, later -> {
                boolean overtakes = later.messages.stream().anyMatch(message -> tenants.contains(message.tenant()));
                if (overtakes) {
                    addTenants(later, tenants);
                }
                return overtakes;
            }));
        }
        return removed;
    }

    /** Adds the tenants of an invocation and its followers. */
    private void addTenants(Invocation<M> first, Set<@Nullable String> tenants) {
        for (Invocation<M> invocation = first; invocation != null; invocation = invocation.next) {
            invocation.messages.forEach(message -> tenants.add(message.tenant()));
        }
    }

    /** Like {@link #remove(int, int, boolean, Predicate)}, and keeps no follower that matches. */
    List<M> remove(int keep, boolean sequential, Predicate<Invocation<M>> filter) {
        return remove(keep, 0, sequential, filter);
    }

    /**
     * Removes the matching invocations with their followers, and returns their messages.
     *
     * @param keep the number of first invocations to keep in any case. Followers count after all others
     * @param maxFollowers how many of these may be followers
     * @param sequential whether all later invocations must go with a removed one, because they would overtake it
     */
    List<M> remove(int keep, int maxFollowers, boolean sequential, Predicate<Invocation<M>> filter) {
        List<M> removed = new ArrayList<>();
        int size = invocations.size();
        int keepFollowers = Math.min(maxFollowers, keep - size);
        for (Invocation<M> invocation : started) {
            keepFollowers = trim(invocation, keepFollowers, filter, removed);
        }
        started.removeIf(invocation -> invocation.next == null);
        for (int i = 0; i < size; i++) {
            Invocation<M> invocation = invocations.remove();
            if ((sequential && !removed.isEmpty()) || (i >= keep && filter.test(invocation))) {
                removed.addAll(invocation.messages);
                bytes -= invocation.bytes;
                removeFollowers(invocation, removed);
            } else {
                invocations.add(invocation);
                keepFollowers = trim(invocation, keepFollowers, filter, removed);
            }
        }
        return removed;
    }

    /** Removes the followers from the first match after {@code keep} on, and returns how many more are to be kept. */
    private int trim(Invocation<M> first, int keep, Predicate<Invocation<M>> filter, List<M> removed) {
        int remaining = keep;
        for (Invocation<M> invocation = first; invocation.next != null; invocation = invocation.next) {
            if (remaining-- <= 0 && filter.test(invocation.next)) {
                removeFollowers(invocation, removed);
                break;
            }
        }
        return remaining;
    }

    private void removeFollowers(Invocation<M> first, List<M> removed) {
        for (Invocation<M> invocation = first.next; invocation != null; invocation = invocation.next) {
            removed.addAll(invocation.messages);
            bytes -= invocation.bytes;
            followers--;
        }
        first.next = null;
    }

    /** Returns the number of invocations, without followers. */
    int size() {
        return invocations.size();
    }

    int followers() {
        return followers;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the number of invocations that are not waiting for more messages. */
    int ready(long now) {
        return invocations.size() - (isFilling(now) ? 1 : 0);
    }

    /** Returns whether the last invocation is waiting for more messages. */
    boolean isFilling(long now) {
        return lastRoom() > 0 && now - invocations.getLast().arrivedAt < fillNanos;
    }

    /** Returns the remaining fill time of the last invocation, or {@code Long.MAX_VALUE} if it is not being filled. */
    long fillRemaining(long now) {
        return isFilling(now) ? fillNanos - (now - invocations.getLast().arrivedAt) : Long.MAX_VALUE;
    }

    /** Returns how many more messages the last invocation can hold. */
    int lastRoom() {
        return invocations.isEmpty() ? 0 : invocations.getLast().room;
    }

    /** Lets the last invocation start without waiting for more messages. */
    void closeLast() {
        if (!invocations.isEmpty()) {
            invocations.getLast().room = 0;
        }
    }

    boolean endsWithPrefetched() {
        return followers > 0 || (!invocations.isEmpty() && invocations.getLast().prefetched);
    }

    /** Returns how long the first invocation has waited, or 0 if there is none. */
    long longestWait(long now) {
        return invocations.isEmpty() ? 0 : now - invocations.getFirst().arrivedAt;
    }

    /** Includes the followers, each after its predecessor. */
    @Override
    public Iterator<Invocation<M>> iterator() {
        if (followers == 0) {
            return invocations.iterator();
        }
        List<Invocation<M>> all = new ArrayList<>(invocations.size() + followers);
        started.forEach(invocation -> collect(invocation.next, all));
        invocations.forEach(invocation -> collect(invocation, all));
        return all.iterator();
    }

    private void collect(@Nullable Invocation<M> first, List<Invocation<M>> all) {
        for (Invocation<M> invocation = first; invocation != null; invocation = invocation.next) {
            all.add(invocation);
        }
    }
}
