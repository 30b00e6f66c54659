package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.queue.DeliveryCommand;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All decisions of a worker, as a state machine without a clock, threads or I/O. Each event is a method that takes the
 * current time. It updates the state and ends in {@link #advance}, which requests whatever the new state calls for. The
 * caller then collects the {@linkplain #takeEffects effects}. Not thread-safe.
 *
 * <pre>
 * LeaseRequest ──► InvocationBuffer ──► Task (handler) ──► Settlements
 *                      └───────── release ──────────────┘
 * </pre>
 *
 * @param <M> the message type
 */
final class WorkerMachine<M extends HeldMessage> {
    private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** A longer delay after an authorization failure, which only an operator can fix. */
    private static final long NOT_ALLOWED_DELAY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long the requests of a worker that {@linkplain #pauseWhenIdle pauses when idle} wait while it is busy. */
    private static final long BUSY_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final int MAX_RESUBMISSIONS = 5;
    private static final long RESUBMIT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    enum State {
        /** Leases messages and starts handlers. */
        ACTIVE,
        /** Holds only the messages of running handlers, until it is resumed. */
        PAUSED,
        /** The node serves no more requests. Running handlers are still settled if possible. */
        DISCONNECTED,
        /** Closing, and waiting for running handlers and for settlements. */
        DRAINING,
        /** Closing has stopped waiting. A handler that closed its own worker is still running, or being settled. */
        CLOSING,
        /** Only abandoned handlers and settlements remain. */
        DRAINED,
        /** Nothing remains. */
        TERMINATED
    }

    private final int batchSize;
    private final long maxRunNanos;
    private final boolean reusesTasks;

    private State state = State.ACTIVE;
    private int concurrency;
    private List<Effect<M>> effects = new ArrayList<>();

    private final Prefetch prefetch;
    private final RequestSizing sizing;
    private final InvocationBuffer<M> buffer;
    private final Suspects<M> suspects;
    private final Duplicates<M> duplicates = new Duplicates<>();
    private final Settlements<M> settlements = new Settlements<>(this::emit);

    private final List<LeaseRequest> requests = new ArrayList<>();

    /** The tasks that wait for a thread, and those that run a handler. */
    private final Set<Task<M>> queued = new LinkedHashSet<>();

    private final Set<Task<M>> running = new LinkedHashSet<>();

    /** The queued task that is being submitted. One at a time, so that quick handlers wake few threads. */
    private @Nullable Task<M> submitting;

    /** The number of consecutive tasks that the executor rejected. */
    private int rejections;

    /** Whether handlers are held back until messages have been returned; see {@link #shed} and {@link #release}. */
    private boolean shedding;

    private boolean pausesWhenIdle;

    /** The last request that was made while the worker held nothing. If it gets no message, the worker is idle. */
    private @Nullable LeaseRequest idleCheck;

    private int extensionsInFlight;
    private long lastExtensionNanos;

    private final Deadline leaseBackoff = new Deadline();
    private final Deadline startBackoff = new Deadline();
    private final Deadline renewalBackoff = new Deadline();
    private final Deadline leaseCheck = new Deadline();
    private final Deadline prefetchCheck = new Deadline();
    private final Deadline cancellation = new Deadline();
    private final Deadline ackHold = new Deadline();

    /** Until then, acks and the next request wait for the handlers; see {@link RequestSizing#leasesBehindAcks}. */
    private final Deadline leaseHold = new Deadline();

    /** The earliest {@link #tick} that was requested. */
    private final Deadline wake = new Deadline();

    WorkerMachine(WorkerOptions options, int batchSize, long fillNanos, Quarantine quarantine) {
        this.suspects = new Suspects<>(quarantine);
        this.batchSize = batchSize;
        this.maxRunNanos = Calls.nanos(options.maxRun());
        this.reusesTasks = options.executor() == null; // a user's executor may have other work to interleave
        this.concurrency = options.concurrency();
        this.prefetch = new Prefetch(options.prefetch(), batchSize);
        this.sizing = new RequestSizing(prefetch, batchSize);
        this.buffer = new InvocationBuffer<>(batchSize, fillNanos);
    }

    // Queries

    /** Returns the effects of the events since the last call. */
    List<Effect<M>> takeEffects() {
        if (effects.isEmpty()) {
            return List.of();
        }
        List<Effect<M>> taken = effects;
        effects = new ArrayList<>();
        return taken;
    }

    State state() {
        return state;
    }

    int concurrency() {
        return concurrency;
    }

    /** Returns the number of occupied slots: running handlers, and invocations that wait only for a thread or to be filled. */
    int occupiedSlots() {
        return running.size() + Math.min(buffer.size(), freeSlots());
    }

    /** Returns whether closing has nothing to wait for, apart from the handlers of exempt tasks. */
    boolean isQuiescent(Predicate<Task<M>> exempt) {
        return requests.isEmpty()
                && settlements.messages() == 0
                && running.stream().allMatch(exempt);
    }

    boolean isClosed() {
        return state.compareTo(State.DRAINING) >= 0;
    }

    boolean isNetworkBound() {
        return prefetch.isNetworkBound();
    }

    /** Returns whether the only handler gets runs, which must start in the order of their arrival. */
    private boolean isSequential() {
        return concurrency == 1 && prefetch.isInRuns();
    }

    private int freeSlots() {
        return Math.max(0, concurrency - running.size());
    }

    // Events from the user

    /** Prefetches nothing until the first response, which says how much the queue allows. Call it before the start. */
    void deferPrefetch() {
        prefetch.onLimits(-1, 0);
    }

    /** Makes the worker pause when it holds nothing and has since found nothing to lease. Call it before the start. */
    void pauseWhenIdle() {
        pausesWhenIdle = true;
    }

    void start(long now) {
        advance(now);
    }

    void pause(long now) {
        if (state == State.ACTIVE) {
            state = State.PAUSED;
            cancelRequests();
            releaseUnstarted(now);
        }
        advance(now);
    }

    void resume(long now) {
        if (state == State.PAUSED) {
            state = State.ACTIVE;
        }
        advance(now);
    }

    void resize(int limit, long now) {
        if ((limit < concurrency || (limit > 1 && isSequential())) && state == State.ACTIVE) {
            cancelRequests();
            releaseUnstarted(now);
        }
        concurrency = limit;
        advance(now);
    }

    /**
     * Begins a graceful shutdown.
     *
     * @param backlog whether the queue is known to have ready messages
     */
    void stop(boolean backlog, long now) {
        if (!isClosed()) {
            state = State.DRAINING;
            recallRequests(backlog, now);
            releaseUnstarted(now);
        }
        advance(now);
    }

    /** Ends the wait that follows {@link #stop}, and abandons the handlers of all tasks that are not exempt. */
    void stopWaiting(Predicate<Task<M>> exempt, long now) {
        if (state == State.DRAINING) {
            state = State.CLOSING;
        }
        cancelRequests();
        settlements.abandon(now);
        for (Task<M> task : running) {
            Invocation<M> invocation = invocationOf(task);
            if (invocation.state != Invocation.State.ABANDONED && !exempt.test(task)) {
                invocation.state = Invocation.State.ABANDONED;
                emit(new Effect.Abandon<>(task, invocation));
            }
        }
        advance(now);
    }

    /**
     * Starts this new machine in the place of one that an error may have left inconsistent. The old one's requests are
     * forgotten, its settlements are repeated, and a message that it has lost is redelivered when its lease expires.
     *
     * @param handlers the old machine's tasks whose handlers will still return
     */
    void takeOver(WorkerMachine<M> old, List<Task<M>> handlers, long now) {
        // The old machine's last effects may have been lost, so a closed worker drains again.
        state = old.isClosed() && old.state != State.DRAINING ? State.CLOSING : old.state;
        state = state == State.DISCONNECTED ? State.ACTIVE : state; // the next lease fails again
        concurrency = old.concurrency;
        pausesWhenIdle = old.pausesWhenIdle;
        old.suspects.leaveQuarantine();
        deferPrefetch();
        for (Task<M> task : handlers) {
            running.add(task);
            scheduleLeaseCheck(invocationOf(task).messages.get(0).leaseNanos(), now);
        }
        settlements.takeOver(old.settlements, now);
        List<M> unstarted = new ArrayList<>();
        old.buffer.forEach(invocation -> unstarted.addAll(invocation.messages));
        settlements.release(unstarted, now);
        advance(now);
    }

    // Events from the queue

    /**
     * @param maxDeliveries the queue's delivery limit, or -1 if it is unknown
     * @param maxPrefetchBytes the memory that this worker may use for prefetched messages
     * @param blockedBacklog whether a backlog waits behind groups, which deliver one message at a time
     */
    void leased(
            LeaseRequest request,
            List<M> messages,
            int maxDeliveries,
            long maxPrefetchBytes,
            boolean blockedBacklog,
            long now) {
        requests.remove(request);
        boolean full = messages.size() >= request.max;
        if (full && sizing.hasBacklog()) {
            prefetch.onLeaseFromBacklog(now - request.requestedAt);
        }
        sizing.onResponse(full, blockedBacklog && messages.stream().anyMatch(HeldMessage::hasGroup));
        if (!full && sizing.leasesBehindAcks()) {
            leaseHold.setNoLaterThan(now + prefetch.roundTripNanos() / 2);
        }
        prefetch.onLimits(maxDeliveries, maxPrefetchBytes);
        if (request.state != LeaseRequest.State.WANTED) {
            settlements.release(messages, now);
        } else if (messages.isEmpty() && request == idleCheck) {
            state = State.PAUSED;
        } else {
            int kept = suspects.admit(messages, concurrency * batchSize, maxDeliveries, () -> heldSuspects(now));
            if (kept > 0) {
                admit(messages.subList(0, kept), request.prefetches || buffer.endsWithPrefetched(), maxDeliveries, now);
            }
            if (suspects.areLimited()) {
                isolate(messages.subList(kept, messages.size()), now);
            }
        }
        advance(now);
    }

    private void admit(List<M> messages, boolean prefetched, int maxDeliveries, long now) {
        long bytes = 0;
        int allowance = Prefetch.MAX_MESSAGES;
        List<M> startable = new ArrayList<>(messages.size());
        List<M> blocked = new ArrayList<>(0);
        long blockedRun = 0;
        for (M message : messages) {
            bytes += message.size();
            if (duplicates.tryHold(message, now)) {
                blockedRun = message.runEnd();
            } else if (blockedRun != 0 && message.runEnd() == blockedRun) {
                blocked.add(message); // it would overtake the overdue handler
            } else {
                startable.add(message);
                allowance = Math.min(allowance, prefetch.allowance(message));
            }
        }
        prefetch.onResponse(messages.get(0));
        buffer.addAll(startable, maxDeliveries, prefetched, now);
        release(blocked, now);
        prefetch.onMessageSize(bytes / messages.size());
        scheduleLeaseCheck(messages.get(0).leaseNanos(), now);
        if (allowance < Prefetch.MAX_MESSAGES) {
            shed(allowance, now);
        }
    }

    /**
     * Shrinks the prefetch window, and releases the messages beyond it that another crash would endanger. A request that was
     * made earlier can return a thousand redeliveries, and the first may be the one that crashes the process. No
     * handler therefore starts until the others are back in the queue.
     */
    private void shed(int window, long now) {
        prefetch.shrinkTo(window);
        List<M> surplus = buffer.remove(
                freeSlots() + window / batchSize,
                window / batchSize, // a free handler does not start a follower
                isSequential(),
                invocation ->
                        invocation.prefetched && invocation.messages.stream().anyMatch(prefetch::isAtRisk));
        if (!surplus.isEmpty()) {
            shedding = true;
            recallRequests(false, now);
            settlements.release(surplus, now);
        }
    }

    /** Begins a round of {@link Suspects}. No handler starts until the surplus is back and no more can arrive. */
    private void isolate(List<M> surplus, long now) {
        shedding = true;
        buffer.closeLast();
        recallRequests(true, now);
        settlements.release(surplus, now);
    }

    private int heldSuspects(long now) {
        int count = 0;
        for (Invocation<M> invocation : buffer) {
            count += suspects.count(invocation, now);
        }
        for (Task<M> task : running) {
            count += suspects.count(invocationOf(task), now);
        }
        return count;
    }

    private boolean isRoundOver(long now) {
        return requests.isEmpty() && settlements.messages() == 0 && heldSuspects(now) == 0;
    }

    void leaseFailed(LeaseRequest request, Failure failure, long now) {
        requests.remove(request);
        if (request.state == LeaseRequest.State.WANTED) {
            if (failure == Failure.FATAL) {
                state = State.DISCONNECTED;
                cancelRequests();
                releaseUnstarted(now);
            } else {
                leaseBackoff.setNoLaterThan(
                        now + (failure == Failure.NOT_ALLOWED ? NOT_ALLOWED_DELAY_NANOS : RETRY_DELAY_NANOS));
            }
        }
        advance(now);
    }

    void settled(Settlements.Command<M> command, long now) {
        long roundTrip = settlements.succeeded(command, now);
        if (roundTrip >= 0) {
            prefetch.onRoundTrip(roundTrip);
        }
        advance(now);
    }

    /** Returns whether the command will be retried. */
    boolean settleFailed(Settlements.Command<M> command, Failure failure, long now) {
        boolean retried = settlements.failed(command, failure, now);
        advance(now);
        return retried;
    }

    /** Reports the end of an extension. The messages themselves show what it achieved. */
    void extended(boolean succeeded, long submittedAt, long now) {
        extensionsInFlight--;
        if (succeeded) {
            lastExtensionNanos = now - submittedAt;
        } else {
            renewalBackoff.setNoLaterThan(now + RETRY_DELAY_NANOS);
        }
        advance(now);
    }

    // Events from handler threads

    /** Reports that the user's executor has queued the task. */
    void taskAccepted(Task<M> task, long now) {
        if (submitting == task) {
            submitting = null;
        }
        advance(now);
    }

    /** Returns whether messages were released, because another worker may have a thread for them. */
    boolean taskRejected(Task<M> task, long now) {
        boolean released = false;
        if (dequeue(task)) {
            if (buffer.endsWithPrefetched() && rejections < MAX_RESUBMISSIONS) {
                // A pool without a queue rejects a task until the thread of the previous one is idle again.
                startBackoff.setNoLaterThan(now + (RESUBMIT_DELAY_NANOS << rejections++));
            } else {
                released = giveUp(buffer.remove(queued.size(), isSequential(), invocation -> true), now);
            }
        }
        advance(now);
        return released;
    }

    /** Returns the invocation to execute on the task's thread, or null if there is none and the task has ended. */
    @Nullable
    Invocation<M> taskStarted(Task<M> task, long now) {
        Invocation<M> invocation = dequeue(task) && running.size() < concurrency ? assignNext(task, now) : null;
        if (invocation != null) {
            running.add(task);
            rejections = 0;
        }
        advance(now);
        return invocation;
    }

    /**
     * What a handler left behind.
     *
     * @param settlement what to do with the unsettled messages
     * @param submitted the settlements that the handler submitted, whose outcome will be reported
     * @param ordered whether the settlement must be submitted by the handler's thread, to follow its other calls
     */
    record Outcome<M extends HeldMessage>(
            Settlement settlement, List<M> unsettled, List<Settlements.Command<M>> submitted, boolean ordered) {}

    /** Returns the next invocation to execute on the same thread, or null if the task has ended. */
    @Nullable
    Invocation<M> handlerReturned(Task<M> task, Outcome<M> outcome, long now) {
        Invocation<M> invocation = invocationOf(task);
        boolean abandoned = invocation.state == Invocation.State.ABANDONED;
        boolean acked = outcome.settlement().kind() == Settlement.Kind.ACK;
        prefetch.onHandled(invocation, now - invocation.startedAt);
        for (int i = 0; i < outcome.submitted().size(); i++) {
            settlements.adopt(outcome.submitted().get(i), abandoned);
        }
        List<M> givenUp = new ArrayList<>(0);
        List<M> unsettled = outcome.unsettled();
        if (acked && !invocation.isAnyReturned()) {
            buffer.onSucceeded(invocation);
        } else {
            unsettled = acked && !abandoned ? withoutOvertaking(invocation, unsettled, givenUp) : unsettled;
            givenUp.addAll(buffer.onFailed(invocation));
            if (isSequential()) {
                prefetch.restart();
                givenUp.addAll(buffer.remove(0, true, each -> true));
                awaitReturns(now);
            }
        }
        if (invocation.state == Invocation.State.OVERDUE) {
            unsettled = resolveDuplicates(invocation, unsettled, acked, givenUp);
        }
        if (!abandoned && !unsettled.isEmpty()) {
            if (acked && !outcome.ordered()) {
                settlements.gatherAck(unsettled, now);
            } else {
                settlements.submit(unsettled, outcome.settlement(), now);
            }
        }
        settlements.release(givenUp, now);
        invocation.state = Invocation.State.RETURNED;
        Invocation<M> next = reusesTasks && running.size() <= concurrency ? assignNext(task, now) : null;
        if (next == null) {
            running.remove(task);
            task.invocation = null;
        }
        advance(now);
        return next;
    }

    /**
     * Returns the messages of a batch that may be acknowledged. Those behind one that the handler nacked or released go to
     * {@code givenUp}, or their ack could arrive first.
     */
    private List<M> withoutOvertaking(Invocation<M> invocation, List<M> candidates, List<M> givenUp) {
        Set<M> unsettled = new LinkedHashSet<>(candidates);
        Set<Long> brokenRuns = new HashSet<>();
        for (M message : invocation.messages) {
            // To the handler, the messages without a group are one run, however many responses filled its batch.
            long run = message.runEnd() == 0 || message.hasGroup() ? message.runEnd() : -1;
            if (run != 0 && message.isReturned()) {
                brokenRuns.add(run);
            } else if (brokenRuns.contains(run) && unsettled.remove(message)) {
                givenUp.add(message);
            }
        }
        return List.copyOf(unsettled);
    }

    /**
     * Returns the deliveries to settle for an overdue invocation. If it succeeded, a redelivery is acked in place of the stale
     * original. Otherwise the redelivery is handled next, or given up if it must keep its place in a run.
     */
    private List<M> resolveDuplicates(Invocation<M> invocation, List<M> unsettled, boolean acked, List<M> givenUp) {
        List<M> current = new ArrayList<>(unsettled);
        for (M message : invocation.messages) {
            Invocation<M> duplicate = duplicates.unwatch(message);
            if (duplicate != null) {
                int index = acked ? current.indexOf(message) : -1;
                if (index >= 0) {
                    current.set(index, duplicate.messages.get(0));
                } else if (duplicate.messages.get(0).runEnd() != 0) {
                    givenUp.addAll(duplicate.messages);
                } else {
                    buffer.addFirst(duplicate);
                }
            }
        }
        return current;
    }

    // The timer

    void tick(long now) {
        wake.expire(now);
        leaseBackoff.expire(now);
        startBackoff.expire(now);
        renewalBackoff.expire(now);
        settlements.retryDue(now);
        if (cancellation.expire(now)) {
            requests.stream()
                    .filter(request -> request.state == LeaseRequest.State.UNWANTED)
                    .forEach(this::cancel);
        }
        if (prefetchCheck.expire(now)) {
            releaseStalePrefetch(now);
        }
        if (leaseCheck.expire(now)) {
            enforceMaxRun(now);
            extendLeases(0, now);
        }
        advance(now);
    }

    /** Releases prefetched messages that have waited too long, because the handlers have become slow. */
    private void releaseStalePrefetch(long now) {
        long patience = prefetch.patienceNanos();
        List<M> stale = buffer.remove(
                freeSlots(),
                isSequential(),
                invocation -> invocation.prefetched && now - invocation.arrivedAt >= patience);
        if (!stale.isEmpty()) {
            prefetch.restart();
            release(stale, now);
        }
    }

    private void enforceMaxRun(long now) {
        for (Task<M> task : running) {
            Invocation<M> invocation = invocationOf(task);
            if (invocation.state == Invocation.State.RUNNING && now - invocation.startedAt >= maxRunNanos) {
                invocation.state = Invocation.State.OVERDUE;
                duplicates.watch(invocation);
                emit(new Effect.Overdue<>(task, invocation));
            }
        }
        // An executor may block a submission, or silently drop a task.
        boolean awaitedThread = !queued.isEmpty();
        submitting = null;
        queued.removeIf(task -> now - task.createdAt >= maxRunNanos);
        if (giveUp(buffer.remove(0, isSequential(), invocation -> now - invocation.arrivedAt >= maxRunNanos), now)
                && awaitedThread) {
            emit(new Effect.Starved<>());
        }
    }

    /** Releases messages that got no thread, and backs off. Returns false if there are none. */
    private boolean giveUp(List<M> messages, long now) {
        if (messages.isEmpty()) {
            return false;
        }
        prefetch.restart();
        leaseBackoff.setNoLaterThan(now + RETRY_DELAY_NANOS);
        release(messages, now);
        return true;
    }

    /** Extends, in one command, all leases of which a third has elapsed, and schedules the next check. */
    private void extendLeases(long minNanos, long now) {
        List<M> held = settlements.pendingAcks();
        for (Task<M> task : running) {
            if (invocationOf(task).state == Invocation.State.RUNNING) {
                held.addAll(invocationOf(task).messages);
            }
        }
        buffer.forEach(invocation -> held.addAll(invocation.messages));
        for (Invocation<M> duplicate : duplicates.held()) {
            if (now - duplicate.arrivedAt < maxRunNanos) {
                held.addAll(duplicate.messages);
            }
        }
        held.stream().mapToLong(HeldMessage::leaseNanos).min().ifPresent(lease -> scheduleLeaseCheck(lease, now));
        held.removeIf(each -> each.hasEnded() || each.leaseDeadline() - now >= each.leaseNanos() / 3 * 2);
        if (!held.isEmpty()) {
            extensionsInFlight++;
            emit(new Effect.Extend<>(held, Math.max(minNanos, held.get(0).leaseNanos())));
        }
    }

    /**
     * Schedules a check at a quarter of the lease, and at least once per second. Checks are aligned across workers so
     * that their extensions share log entries.
     */
    private void scheduleLeaseCheck(long leaseNanos, long now) {
        long interval = Math.max(MIN_CHECK_INTERVAL_NANOS, Math.min(MAX_CHECK_INTERVAL_NANOS, leaseNanos / 4));
        leaseCheck.setNoLaterThan(now + interval - Math.floorMod(now, interval));
    }

    // What follows every event

    private void advance(long now) {
        if (shedding && !settlements.isReturning() && requests.isEmpty()) {
            shedding = false;
        }
        if (suspects.occupiesQuarantine() && isRoundOver(now)) {
            suspects.leaveQuarantine();
        }
        if (state != State.ACTIVE || (running.isEmpty() && buffer.size() == 0) || leaseHold.remaining(now) <= 0) {
            leaseHold.clear();
        }
        if (state == State.ACTIVE) {
            requestThread(now); // first, because a message is waiting for it
            requestMessages(now);
        }
        if (state != State.ACTIVE || !settlements.isAnyInFlight()) {
            flushAcks(now);
        }
        if (state == State.CLOSING
                && settlements.areAllAbandoned()
                && running.stream().allMatch(task -> invocationOf(task).state == Invocation.State.ABANDONED)) {
            state = State.DRAINED;
            emit(new Effect.Drained<>());
        }
        if (state == State.DRAINED && isQuiescent(task -> false)) {
            state = State.TERMINATED;
            emit(new Effect.Terminated<>());
        }
        requestTick(now);
    }

    private void flushAcks(long now) {
        if (leaseHold.isSet() || awaitsMoreAcks(now)) {
            return;
        }
        ackHold.clear();
        settlements.flushPaced(state == State.ACTIVE && sizing.isDrained() ? concurrency / 2 : 0, now);
    }

    /**
     * Returns whether to hold back the acks of groups for handlers that are about to finish. The groups then share one round
     * trip, instead of taking turns with two.
     */
    private boolean awaitsMoreAcks(long now) {
        if (state != State.ACTIVE
                || !sizing.isDrained()
                || (running.isEmpty() && buffer.size() == 0)
                || sizing.leasesBehindAcks() // they have waited for the lease hold
                || prefetch.isInRuns()
                || !prefetch.isNetworkBound()
                || !settlements.isAnyAckUrgent()) {
            return false;
        }
        ackHold.setNoLaterThan(now + prefetch.roundTripNanos() / 4);
        return ackHold.remaining(now) > 0;
    }

    private void requestThread(long now) {
        if (submitting == null
                && !startBackoff.isSet()
                && queued.size() < freeSlots()
                && canStartFirst(now)
                && queued.size() < buffer.ready(now)) {
            var task = new Task<M>(now);
            submitting = task;
            queued.add(task);
            emit(new Effect.Start<>(task));
        }
    }

    /** Returns whether a handler may start the first invocation. If its lease may have expired, it is renewed first. */
    private boolean canStartFirst(long now) {
        Invocation<M> first = firstIntact(now);
        if (first == null || shedding || buffer.ready(now) == 0) {
            return false;
        }
        if (!first.isLeaseOver(now)) {
            return true;
        }
        if (extensionsInFlight == 0 && !renewalBackoff.isSet()) {
            // On a cluster that responds more slowly than the lease lasts, only a longer one is still valid on arrival.
            extendLeases(2 * lastExtensionNanos, now);
        }
        return false;
    }

    /** Returns the first invocation, after releasing those that would overtake a stale message of their run. */
    private @Nullable Invocation<M> firstIntact(long now) {
        for (Invocation<M> first = buffer.first(); first != null; first = buffer.first()) {
            if (!first.hasStaleMessageOfRun()) {
                return first;
            }
            Invocation<M> broken = first;
            prefetch.restart();
            release(buffer.remove(0, isSequential(), invocation -> invocation == broken), now);
        }
        return null;
    }

    private @Nullable Invocation<M> assignNext(Task<M> task, long now) {
        if (!canStartFirst(now)) {
            return null;
        }
        Invocation<M> invocation = buffer.removeFirst();
        invocation.state = Invocation.State.RUNNING;
        invocation.startedAt = now;
        task.invocation = invocation;
        return invocation;
    }

    /** Requests messages for the free slots and the prefetch window. */
    private void requestMessages(long now) {
        if (shedding || leaseHold.isSet() || leaseBackoff.isSet() || (suspects.areLimited() && !isRoundOver(now))) {
            return;
        }
        if (suspects.awaitsQuarantine()) {
            leaseBackoff.setNoLaterThan(now + RETRY_DELAY_NANOS);
            return;
        }
        if (pausesWhenIdle && running.isEmpty() && buffer.size() == 0 && settlements.messages() == 0) {
            // An earlier request may have missed a message that the last ack unblocked.
            if (requests.isEmpty()) {
                idleCheck =
                        request(Math.min(concurrency * batchSize, DeliveryCommand.MAX_DELIVERIES), 0, false, 0, now);
            }
            return;
        }
        int window = prefetch.window(concurrency, buffer, now);
        int slots = concurrency - running.size() - buffer.size();
        int forSlots = slots * batchSize + (slots < 0 || buffer.isFilling(now) ? buffer.lastRoom() : 0);
        for (int i = 0; i < requests.size(); i++) {
            forSlots -= requests.get(i).max;
        }
        // A slot is free once its handler returns, so leasing overlaps with settling, but only up to a limit.
        int unsettled = (settlements.messages() + batchSize - 1) / batchSize * batchSize;
        int ahead = Math.max(0, window - buffer.followers() * batchSize);
        int wanted = forSlots + ahead - Math.max(0, unsettled - concurrency * batchSize - 2 * window);
        for (int max = sizing.next(wanted, forSlots, window, concurrency, requests.size());
                max > 0;
                max = sizing.next(wanted, forSlots, window, concurrency, requests.size())) {
            flushAcks(now); // an ack travels with the lease, and may unblock the next message of its group
            long waitNanos = Math.min(buffer.fillRemaining(now), pausesWhenIdle ? BUSY_WAIT_NANOS : Long.MAX_VALUE);
            request(max, waitNanos, max > forSlots, window, now);
            if (suspects.areLimited()) {
                return;
            }
            wanted -= max;
            forSlots -= max;
        }
    }

    private LeaseRequest request(int max, long waitNanos, boolean prefetches, int window, long now) {
        int runLength = batchSize + window / concurrency / batchSize * batchSize;
        var request = new LeaseRequest(
                Math.min(max, suspects.limit()), waitNanos, prefetches, runLength, concurrency == 1, now);
        request.followsAcks = sizing.leasesBehindAcks() && settlements.isAnyInFlight();
        requests.add(request);
        emit(new Effect.Lease<>(request));
        return request;
    }

    private void requestTick(long now) {
        if (prefetch.isAutomatic() && !prefetchCheck.isSet() && buffer.endsWithPrefetched()) {
            prefetchCheck.setNoLaterThan(now + prefetch.patienceNanos() / 2);
        }
        if (buffer.size() > 0 && !leaseCheck.isSet()) { // a duplicate that is no longer held back
            leaseCheck.setNoLaterThan(now + MIN_CHECK_INTERVAL_NANOS);
        }
        long delay = Math.min(buffer.fillRemaining(now), settlements.untilRetry(now));
        delay = Math.min(delay, untilHoldEnds(now));
        delay = Math.min(delay, Math.min(leaseBackoff.remaining(now), startBackoff.remaining(now)));
        delay = Math.min(delay, Math.min(renewalBackoff.remaining(now), cancellation.remaining(now)));
        delay = Math.min(delay, Math.min(leaseCheck.remaining(now), prefetchCheck.remaining(now)));
        wake.expire(now - MAX_CHECK_INTERVAL_NANOS); // scheduling may have failed for lack of memory
        if (delay < wake.remaining(now) && wake.remaining(now) > 0) {
            wake.setNoLaterThan(now + delay);
            emit(new Effect.Wake<>(delay));
        }
    }

    /** Returns the time until acks or a request that are held back are due, or {@code Long.MAX_VALUE}. */
    private long untilHoldEnds(long now) {
        if (leaseHold.isSet()) {
            return leaseHold.remaining(now);
        }
        return ackHold.isSet() && !settlements.isAnyInFlight() ? ackHold.remaining(now) : settlements.untilFlush(now);
    }

    // Returning messages

    private void releaseUnstarted(long now) {
        queued.clear();
        submitting = null;
        List<M> unstarted = buffer.remove(0, isSequential(), invocation -> true);
        unstarted.addAll(duplicates.removeAll());
        release(unstarted, now);
    }

    private void release(List<M> messages, long now) {
        if (!messages.isEmpty() && isSequential()) {
            awaitReturns(now);
        }
        settlements.release(messages, now);
    }

    /** Starts and leases nothing until messages are back in the queue, because a later response would overtake them. */
    private void awaitReturns(long now) {
        shedding = true;
        recallRequests(false, now);
    }

    /**
     * Withdraws all requests. The messages of a cancelled request return to the queue in the background. A lease from a
     * backlog is about to be answered, so it is awaited instead, and the worker knows when its messages are back.
     */
    private void recallRequests(boolean backlog, long now) {
        for (LeaseRequest request : requests) {
            if (request.state == LeaseRequest.State.WANTED
                    && (backlog || (request.prefetches && sizing.hasBacklog()))) {
                request.state = LeaseRequest.State.UNWANTED;
                cancellation.setNoLaterThan(now + prefetch.patienceNanos());
            } else if (request.state == LeaseRequest.State.WANTED) {
                cancel(request);
            }
        }
    }

    private void cancelRequests() {
        requests.forEach(this::cancel);
    }

    private void cancel(LeaseRequest request) {
        if (request.state != LeaseRequest.State.CANCELLED) {
            request.state = LeaseRequest.State.CANCELLED;
            emit(new Effect.Cancel<>(request));
        }
    }

    private boolean dequeue(Task<M> task) {
        if (submitting == task) {
            submitting = null;
        }
        return queued.remove(task);
    }

    private Invocation<M> invocationOf(Task<M> task) {
        return Objects.requireNonNull(task.invocation, "the task runs no handler");
    }

    private void emit(Effect<M> effect) {
        effects.add(effect);
    }
}
