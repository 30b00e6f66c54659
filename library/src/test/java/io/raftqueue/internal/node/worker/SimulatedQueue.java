package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A model of a queue's delivery rules, with a virtual clock and an event loop for {@link SimulatedWorker}s. */
final class SimulatedQueue {
    /** The clock wraps around after a second, as {@link System#nanoTime()} may. */
    private static final long ORIGIN = Long.MAX_VALUE - 1_000_000_000L;

    private record Event(long at, long sequence, Runnable action) {}

    private static final class Timeline {
        final PriorityQueue<Event> events =
                new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
        long elapsed;
        long sequence;
    }

    private static final class Stored {
        final long id;
        final int size;

        /** The messages of its group that are neither acknowledged nor dead, or null if it has no group. */
        final @Nullable TreeMap<Long, Stored> group;

        /** Whether a handler has succeeded with it or rejected it, so that the messages behind it may start. */
        boolean succeeded;

        /** Whether one of its deliveries was revoked. A handler may then get it while another still has it. */
        boolean revoked;

        int deliveries;
        int expirations;
        long expiresAt;

        /** The last delivery, which stays valid until the next one. */
        @Nullable
        Leased current;

        Stored(long id, int size, @Nullable TreeMap<Long, Stored> group) {
            this.group = group;
            this.id = id;
            this.size = size;
        }
    }

    /** A delivery, with what its worker knows about it. */
    static final class Leased extends ScriptedWorker.Message {
        private final Stored stored;
        private final long leaseNanos;
        boolean started;

        /** Whether somebody else has returned it, or an earlier message of its run, to the queue. */
        boolean revoked;

        /** Whether its worker had to learn of that before it could start. */
        boolean knownRevoked;

        /** Called when the queue lets the lease expire. */
        Runnable onExpired = () -> {};

        private List<Leased> run = List.of();
        private @Nullable Leased previousInRun;

        private Leased(Stored stored, long leaseNanos, long now) {
            super(stored.id, now + leaseNanos);
            this.stored = stored;
            this.size = stored.size;
            this.grouped = stored.group != null;
            this.deliveryCount = stored.deliveries;
            this.expirations = stored.expirations;
            this.leaseNanos = leaseNanos;
        }

        void onSucceeded() {
            stored.succeeded = true;
        }

        /** Returns whether each earlier message of its group has succeeded, is dead, or precedes it in the batch. */
        boolean isNextInGroup(List<Leased> batch) {
            return stored.group == null
                    || stored.group.headMap(id()).values().stream()
                            .allMatch(earlier -> earlier.succeeded
                                    || batch.subList(0, batch.indexOf(this)).contains(earlier.current));
        }

        /** Like {@link #isNextInGroup} for its run, which the messages without a group can form too. */
        boolean isNextInRun(List<Leased> batch) {
            return previousInRun == null
                    || previousInRun.stored.succeeded
                    || batch.subList(0, batch.indexOf(this)).contains(previousInRun);
        }

        /** Returns whether it must not be acknowledged if this earlier message of its batch returns to the queue. */
        boolean follows(Leased earlier) {
            return runEnd() != 0
                    && earlier.runEnd() != 0
                    && (hasGroup() ? runEnd() == earlier.runEnd() : !earlier.hasGroup());
        }

        private void revoke() {
            revoked = true;
            stored.revoked = true;
        }

        boolean mayRunTwice() {
            return stored.revoked;
        }

        /** Returns the later messages of its run. */
        List<Leased> later() {
            return run.stream().filter(each -> each.id() > id()).toList();
        }

        /** Returns whether the queue has given the message to nobody else since. */
        boolean isCurrent() {
            return stored.current == this;
        }

        @Override
        public long runEnd() {
            return run.isEmpty() ? 0 : run.get(run.size() - 1).id();
        }

        @Override
        public long leaseNanos() {
            return leaseNanos;
        }

        @Override
        public boolean isAckUrgent() {
            return stored.group != null || stored.id % 7 == 0;
        }

        @Override
        public String toString() {
            return "delivery " + deliveryCount + " of message " + id();
        }
    }

    Duration lease = Duration.ofSeconds(30);
    int maxDeliveries = 20;
    boolean pipelined;

    /** The opposite of the usual order, which a server sees if a client's requests overtake each other. */
    boolean servesNewestRequestFirst;

    /** The number of groups that new messages are spread over. */
    int groups;

    int acked;
    final List<Long> dead = new ArrayList<>();

    private final Timeline timeline;

    /** The messages that can be leased now. */
    private final TreeMap<Long, Stored> ready = new TreeMap<>();

    private final Map<Long, TreeMap<Long, Stored>> groupsByNumber = new HashMap<>();
    private final Set<Long> deferred = new HashSet<>();
    private final Map<Long, Stored> leased = new LinkedHashMap<>();
    private final Map<LeaseRequest, Consumer<List<Leased>>> waiting = new LinkedHashMap<>();
    private boolean expiryScheduled;
    private long lastId;

    SimulatedQueue() {
        timeline = new Timeline();
    }

    /** Creates a queue that shares the clock and the event loop of another. */
    SimulatedQueue(SimulatedQueue other) {
        timeline = other.timeline;
    }

    long now() {
        return ORIGIN + timeline.elapsed;
    }

    Duration elapsed() {
        return Duration.ofNanos(timeline.elapsed);
    }

    void after(long nanos, Runnable action) {
        timeline.events.add(new Event(timeline.elapsed + Math.max(0, nanos), timeline.sequence++, action));
    }

    void runUntil(BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            Event next = timeline.events.poll();
            if (next == null || steps > 5_000_000) {
                throw new AssertionError((next == null ? "nothing happens after " : "no end after ") + elapsed());
            }
            timeline.elapsed = next.at();
            next.action().run();
        }
    }

    void runFor(Duration time) {
        boolean[] over = {false};
        after(time.toNanos(), () -> over[0] = true);
        runUntil(() -> over[0]);
    }

    /** Runs until no timer is set and nothing is in transit. */
    void runUntilIdle() {
        runUntil(timeline.events::isEmpty);
    }

    void send(int count, int size) {
        for (int i = 0; i < count; i++) {
            lastId++;
            var message = new Stored(
                    lastId,
                    size,
                    groups == 0 ? null : groupsByNumber.computeIfAbsent(lastId % groups, none -> new TreeMap<>()));
            if (message.group != null) {
                message.group.put(lastId, message);
            }
            if (message.group == null || message.group.size() == 1) {
                ready.put(lastId, message);
            }
        }
        serve();
    }

    /** Leases all ready messages to processes that crash, this many times in a row. */
    void expireAll(int times) {
        for (int i = 0; i < times && hasReady(); i++) {
            lease(new LeaseRequest(Integer.MAX_VALUE, 0, false, 1, false, 0), lost -> {});
            runUntil(leased::isEmpty);
        }
    }

    /** Releases a leased message, as an operator does, and with it the rest of its run. */
    void revoke(int position) {
        if (!leased.isEmpty()) {
            Leased delivery = List.copyOf(leased.values()).get(position % leased.size()).current;
            delivery.revoke();
            delivery.later().stream().filter(Leased::isCurrent).forEach(Leased::revoke);
            settle(List.of(delivery), Settlement.Kind.RELEASE);
        }
    }

    int leased() {
        return leased.size();
    }

    int waitingRequests() {
        return waiting.size();
    }

    /** Returns whether a request would get a message that is sent later. */
    boolean isAwaited() {
        return waiting.keySet().stream().anyMatch(request -> request.waitNanos > 0);
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    boolean hasBlockedBacklog() {
        return !pipelined && groupsByNumber.values().stream().anyMatch(group -> group.size() > 10);
    }

    boolean isEmpty() {
        return ready.isEmpty() && leased.isEmpty() && deferred.isEmpty();
    }

    void lease(LeaseRequest request, Consumer<List<Leased>> respond) {
        waiting.put(request, respond);
        serve();
    }

    /** Returns whether the request was still waiting. */
    boolean withdraw(LeaseRequest request) {
        return waiting.remove(request) != null;
    }

    private void serve() {
        while (!ready.isEmpty() && !waiting.isEmpty()) {
            LeaseRequest request = List.copyOf(waiting.keySet()).get(servesNewestRequestFirst ? waiting.size() - 1 : 0);
            List<Leased> messages = new ArrayList<>();
            List<Leased> ungrouped = new ArrayList<>();
            List<Leased> run = ungrouped;
            Stored follower = null;
            for (long bytes = 0;
                    messages.size() < request.max && (follower != null || !ready.isEmpty()) && bytes < 4 << 20; ) {
                Stored next =
                        follower != null ? follower : ready.pollFirstEntry().getValue();
                run = follower != null ? run : next.group == null ? ungrouped : new ArrayList<>();
                next.deliveries++;
                next.current = new Leased(next, lease.toNanos(), now());
                next.expiresAt = now() + lease.toNanos();
                leased.put(next.id, next);
                messages.add(next.current);
                bytes += next.size;
                if (pipelined && (next.group != null || request.sequential)) {
                    next.current.previousInRun = run.isEmpty() ? null : run.get(run.size() - 1);
                    run.add(next.current);
                    next.current.run = run;
                }
                Map.Entry<Long, Stored> after = pipelined && next.group != null && run.size() < request.runLength
                        ? next.group.higherEntry(next.id)
                        : null;
                follower = after == null || deferred.contains(after.getKey()) ? null : after.getValue();
            }
            waiting.remove(request).accept(messages);
        }
        if (!leased.isEmpty() && !expiryScheduled) {
            expiryScheduled = true;
            after(100_000_000, this::expire);
        }
    }

    private void expire() {
        expiryScheduled = false;
        leased.values().stream()
                .filter(each -> each.expiresAt - now() <= 0)
                .toList()
                .forEach(each -> {
                    each.current.onExpired.run();
                    each.expirations++;
                    fail(each);
                });
        serve();
    }

    private void fail(Stored message) {
        if (maxDeliveries > 0 && message.deliveries >= maxDeliveries) {
            remove(message);
            dead.add(message.id);
        } else {
            makeReady(message);
        }
    }

    private void remove(Stored message) {
        message.current = null;
        leased.remove(message.id);
        ready.remove(message.id);
        if (message.group != null) {
            message.group.remove(message.id);
            unblock(message.group);
        }
    }

    private void makeReady(Stored message) {
        leased.remove(message.id);
        if (message.group != null) {
            unblock(message.group);
        } else if (!deferred.contains(message.id)) {
            ready.put(message.id, message);
        }
    }

    private void unblock(TreeMap<Long, Stored> group) {
        if (!group.isEmpty()
                && !deferred.contains(group.firstKey())
                && leased.keySet().stream().noneMatch(group::containsKey)) {
            ready.put(group.firstKey(), group.firstEntry().getValue());
        }
    }

    void settle(List<Leased> deliveries, Settlement.Kind kind) {
        settle(deliveries, kind, null);
    }

    /** @param delay of a release */
    void settle(List<Leased> deliveries, Settlement.Kind kind, @Nullable Duration delay) {
        List<Leased> returned = new ArrayList<>();
        for (Leased delivery : deliveries) {
            Stored message = delivery.stored;
            if (!delivery.isCurrent()) {
                continue;
            }
            if (kind == Settlement.Kind.ACK) {
                remove(message);
                acked++;
                continue;
            }
            if (kind == Settlement.Kind.REJECT) {
                remove(message);
                dead.add(message.id);
                continue;
            }
            returned.add(delivery);
            if (kind == Settlement.Kind.RELEASE) {
                if (delay != null) {
                    defer(message, delay);
                }
                release(message);
            } else {
                message.current = null;
                message.expirations = 0;
                fail(message);
            }
        }
        for (Leased delivery : returned) {
            delivery.run.stream()
                    .filter(later -> later.id() > delivery.id() && later.isCurrent())
                    .forEach(later -> release(later.stored));
        }
        serve();
    }

    private void defer(Stored message, Duration delay) {
        deferred.add(message.id);
        ready.remove(message.id);
        after(delay.toNanos(), () -> {
            deferred.remove(message.id);
            makeReady(message);
            serve();
        });
    }

    private void release(Stored message) {
        message.current = null;
        message.deliveries--;
        makeReady(message);
    }

    /** Returns false if the delivery is stale. */
    @SuppressWarnings("ReferenceEquality")
    boolean extend(Leased delivery, long nanos) {
        Stored message = delivery.stored;
        Map.Entry<Long, Stored> before = message.group == null ? null : message.group.lowerEntry(message.id);
        Leased previous = before == null ? null : before.getValue().current;
        boolean inTurn = before == null
                || leased.containsKey(message.id)
                || (previous != null && previous.run == delivery.run && leased.containsKey(previous.id()));
        boolean extended = delivery.isCurrent() && inTurn;
        if (extended) {
            ready.remove(message.id);
            leased.put(message.id, message);
            message.expiresAt = now() + Math.max(nanos, message.expiresAt - now());
            serve();
        }
        return extended;
    }
}
