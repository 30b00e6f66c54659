package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A model of a queue's delivery rules, with a virtual clock and an event loop for {@link SimulatedWorker}s. */
final class SimulatedQueue {
    /** The clock wraps around after a second, as {@link System#nanoTime()} may. */
    private static final long ORIGIN = Long.MAX_VALUE - 1_000_000_000L;

    private record Event(long at, long sequence, Runnable action) {}

    private static final class Stored {
        final long id;
        final int size;
        int deliveries;
        int expirations;
        long expiresAt;

        /** The last delivery, which stays valid until the next one. */
        @Nullable
        Leased current;

        Stored(long id, int size) {
            this.id = id;
            this.size = size;
        }
    }

    /** A delivery, with what its worker knows about it. */
    static final class Leased implements HeldMessage {
        private final Stored stored;
        private final int deliveryCount;
        private final int expirations;
        private final long leaseNanos;
        long leaseDeadline;
        boolean settled;
        boolean ended;
        boolean started;

        private Leased(Stored stored, long leaseNanos, long now) {
            this.stored = stored;
            this.deliveryCount = stored.deliveries;
            this.expirations = stored.expirations;
            this.leaseNanos = leaseNanos;
            this.leaseDeadline = now + leaseNanos;
        }

        /** Returns whether the queue has given the message to nobody else since. */
        boolean isCurrent() {
            return stored.current == this;
        }

        @Override
        public long id() {
            return stored.id;
        }

        @Override
        public long queueUid() {
            return 1;
        }

        @Override
        public int size() {
            return stored.size;
        }

        @Override
        public int deliveryCount() {
            return deliveryCount;
        }

        @Override
        public int expirations() {
            return expirations;
        }

        @Override
        public long leaseNanos() {
            return leaseNanos;
        }

        @Override
        public long leaseDeadline() {
            return leaseDeadline;
        }

        @Override
        public boolean isSettled() {
            return settled;
        }

        @Override
        public boolean isAckUrgent() {
            return stored.id % 7 == 0;
        }

        @Override
        public boolean hasEnded() {
            return ended;
        }

        @Override
        public String toString() {
            return "delivery " + deliveryCount + " of message " + id();
        }
    }

    Duration lease = Duration.ofSeconds(30);
    int maxDeliveries = 20;
    int acked;
    final List<Long> dead = new ArrayList<>();

    private final PriorityQueue<Event> events =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::sequence));
    private final TreeMap<Long, Stored> ready = new TreeMap<>();
    private final Map<Long, Stored> leased = new LinkedHashMap<>();
    private final Map<LeaseRequest, Consumer<List<Leased>>> waiting = new LinkedHashMap<>();
    private boolean expiryScheduled;
    private long elapsed;
    private long sequence;
    private long lastId;

    long now() {
        return ORIGIN + elapsed;
    }

    Duration elapsed() {
        return Duration.ofNanos(elapsed);
    }

    void after(long nanos, Runnable action) {
        events.add(new Event(elapsed + Math.max(0, nanos), sequence++, action));
    }

    void runUntil(BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            Event next = events.poll();
            if (next == null || steps > 5_000_000) {
                throw new AssertionError((next == null ? "nothing happens after " : "no end after ") + elapsed());
            }
            elapsed = next.at();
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
        runUntil(events::isEmpty);
    }

    void send(int count, int size) {
        for (int i = 0; i < count; i++) {
            lastId++;
            ready.put(lastId, new Stored(lastId, size));
        }
        serve();
    }

    int leased() {
        return leased.size();
    }

    int waitingRequests() {
        return waiting.size();
    }

    boolean hasReady() {
        return !ready.isEmpty();
    }

    boolean isEmpty() {
        return ready.isEmpty() && leased.isEmpty();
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
            LeaseRequest request = waiting.keySet().iterator().next();
            List<Leased> messages = new ArrayList<>();
            for (long bytes = 0; messages.size() < request.max && !ready.isEmpty() && bytes < 4 << 20; ) {
                Stored next = ready.pollFirstEntry().getValue();
                next.deliveries++;
                next.current = new Leased(next, lease.toNanos(), now());
                next.expiresAt = now() + lease.toNanos();
                leased.put(next.id, next);
                messages.add(next.current);
                bytes += next.size;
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
                    each.expirations++;
                    fail(each);
                });
        serve();
    }

    private void fail(Stored message) {
        leased.remove(message.id);
        if (maxDeliveries > 0 && message.deliveries >= maxDeliveries) {
            ready.remove(message.id);
            message.current = null;
            dead.add(message.id);
        } else {
            ready.put(message.id, message);
        }
    }

    void settle(List<Leased> deliveries, Settlement.Kind kind) {
        for (Leased delivery : deliveries) {
            Stored message = delivery.stored;
            if (!delivery.isCurrent()) {
                continue;
            }
            message.current = null;
            if (kind == Settlement.Kind.ACK) {
                leased.remove(message.id);
                ready.remove(message.id);
                acked++;
            } else {
                message.deliveries -= kind == Settlement.Kind.RELEASE ? 1 : 0;
                message.expirations = kind == Settlement.Kind.RELEASE ? message.expirations : 0;
                fail(message);
            }
        }
        serve();
    }

    /** Returns false if the delivery is stale. */
    boolean extend(Leased delivery, long nanos) {
        Stored message = delivery.stored;
        if (delivery.isCurrent()) {
            ready.remove(message.id);
            leased.put(message.id, message);
            message.expiresAt = now() + Math.max(nanos, message.expiresAt - now());
            serve();
        }
        return delivery.isCurrent();
    }
}
