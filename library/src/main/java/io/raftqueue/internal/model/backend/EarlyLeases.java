package io.raftqueue.internal.model.backend;

import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts the lease of a consumer that waits on this member behind a send through this member, so that both share a log entry and
 * the message reaches its handler after one commit. It is the lease that the consumer would have submitted after that commit, and
 * if it finds nothing, the consumer keeps waiting. All commands of a member pass through here, on the threads that submit them.
 *
 * <p>{@link Incoming} says which queues a send feeds, and {@link EarlyLeaseTurns} whose turn it is. While a batch is being
 * collected, {@code TrailingLeases} lets its later sends overtake the lease, so they need none of their own. Thread-safe.
 *
 * @param <C> the type of the backend's calls
 */
public final class EarlyLeases<C extends OpenCall<?>> {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyLeases.class);
    private static final int MIN_SWEEP_SIZE = 64;

    /** The member's queue of calls. */
    public interface Inbox<C> {
        /**
         * Appends calls in one step.
         *
         * @param due how many calls, of these and of earlier ones, should start now. 0 if more are about to follow
         */
        void add(List<C> calls, int due);
    }

    /**
     * The calls of a thread that is collecting leases. The sends wait for the first lease. A lease never waits, because the
     * order of fetches is decided under a lock.
     */
    private static final class Group<C> {
        final Map<String, Incoming> incoming;
        List<C> sends;
        int size;

        Group(List<C> sends, Map<String, Incoming> incoming) {
            this.incoming = incoming;
            this.sends = sends;
            this.size = sends.size();
        }

        /** Returns the sends that still wait, followed by these calls. */
        List<C> release(List<C> calls) {
            List<C> together = new ArrayList<>(sends);
            together.addAll(calls);
            sends = List.of();
            size += calls.size();
            return together;
        }
    }

    private final QueueBackend backend;
    private final BooleanSupplier refusesSends;
    private final Function<C, Command> commandOf;
    private final Inbox<C> inbox;
    private final List<Waiters> kinds = new CopyOnWriteArrayList<>();
    private final Map<String, EarlyLeaseTurns> turns = new ConcurrentHashMap<>();
    private volatile int sweepAt = MIN_SWEEP_SIZE;

    @SuppressWarnings("ThreadLocalUsage") // the state is per backend
    private final ThreadLocal<@Nullable Group<C>> collecting = new ThreadLocal<>();

    /** @param refusesSends whether disks are nearly full, so that a lease would use their space for nothing */
    public EarlyLeases(
            QueueBackend backend, BooleanSupplier refusesSends, Function<C, Command> commandOf, Inbox<C> inbox) {
        this.backend = backend;
        this.refusesSends = refusesSends;
        this.commandOf = commandOf;
        this.inbox = inbox;
    }

    public void register(Waiters waiters) {
        kinds.add(waiters);
    }

    /** Passes the calls to the inbox, followed by the leases for the messages that they send. */
    public void submit(List<C> calls) {
        Group<C> open = collecting.get();
        if (open != null) {
            calls.forEach(call -> onCollected(call, open));
            inbox.add(open.release(calls), 0);
            return;
        }
        Group<C> group = null;
        try {
            Map<String, Incoming> incoming = inspect(calls);
            if (!incoming.isEmpty() && backend.hasLeader() && !refusesSends.getAsBoolean()) {
                group = new Group<>(calls, incoming);
                collecting.set(group);
                assign(incoming.values(), calls.get(calls.size() - 1).caller).forEach(Waiters::leaseEarly);
            }
        } catch (RuntimeException | Error e) { // the sends go ahead, so their callers must not get an exception
            if (!backend.supervisor().handles(e)) {
                LOG.error("a lease could not be submitted together with a send", e);
            }
        }
        if (group == null) {
            inbox.add(calls, calls.size());
        } else {
            collecting.set(null);
            inbox.add(group.sends, group.size);
        }
    }

    private void onCollected(C call, Group<C> group) {
        Command command = commandOf.apply(call).unwrap();
        Incoming incoming = group.incoming.get(command.queue());
        if (incoming == null) {
            return;
        }
        // The lease of a client stands between two no-ops of its session.
        call.trailsSends = command instanceof DeliveryCommand.Lease || command instanceof DeliveryCommand.PassTime;
        if (command instanceof DeliveryCommand.Lease lease) {
            EarlyLeaseTurns ofQueue = turnsOf(incoming.queue());
            ofQueue.onEarlyLease(call, lease, incoming);
            var unused = call.caller.whenComplete((result, failure) -> ofQueue.onLeaseDone(call));
        }
    }

    private Map<String, Incoming> inspect(List<C> calls) {
        Incoming.Collector collector = null;
        for (int i = 0; i < calls.size(); i++) {
            Command command = commandOf.apply(calls.get(i)).unwrap();
            // A send that waits for an upgrade would be rejected for blocking the lease behind it.
            if (Incoming.isSend(command) && mayFeedWaiter(command) && command.level() <= backend.formatLevel()) {
                collector = collector == null ? new Incoming.Collector(this::statsOf, this::hasWaiter) : collector;
                collector.add(command);
            }
        }
        return collector == null ? Map.of() : collector.byQueue();
    }

    /** Decides the common case without allocating memory. */
    private boolean mayFeedWaiter(Command send) {
        if (Incoming.hasSeveralDestinations(send) || hasWaiter(send.queue())) {
            return true;
        }
        ReplicatedQueueStats stats = backend.queueStats(send.queue());
        return stats != null && stats.isTopic();
    }

    private boolean hasWaiter(String queue) {
        for (int i = 0; i < kinds.size(); i++) {
            if (kinds.get(i).hasWaiter(queue)) {
                return true;
            }
        }
        return false;
    }

    /** The first send creates its queue, so a queue that does not exist counts as empty. */
    private ReplicatedQueueStats statsOf(String queue) {
        ReplicatedQueueStats stats = backend.queueStats(queue);
        return stats == null ? ReplicatedQueueStats.ofNewQueue(queue) : stats;
    }

    private Map<Waiters, List<Incoming>> assign(Collection<Incoming> incoming, Future<?> send) {
        Map<Waiters, List<Incoming>> byKind = new LinkedHashMap<>(4);
        for (Incoming sent : incoming) {
            EarlyLeaseTurns ofQueue = turnsOf(sent.queue());
            Incoming each = ofQueue.onSend(sent, send);
            Waiters next = ofQueue.tryJoinLastLease(each) ? null : ofQueue.next(kinds, each.queue());
            if (next != null) {
                byKind.computeIfAbsent(next, none -> new ArrayList<>(1)).add(each);
            }
        }
        return byKind;
    }

    private EarlyLeaseTurns turnsOf(String queue) {
        if (turns.size() >= sweepAt) {
            turns.keySet().removeIf(name -> backend.queueStats(name) == null);
            sweepAt = Math.max(MIN_SWEEP_SIZE, 2 * turns.size());
        }
        return turns.computeIfAbsent(queue, name -> new EarlyLeaseTurns());
    }
}
