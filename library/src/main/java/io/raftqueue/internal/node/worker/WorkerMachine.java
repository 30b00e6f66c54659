package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.async.Calls;
import java.util.ArrayList;
import java.util.List;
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
 * <p>Its {@linkplain State states}, and the events that change them:
 *
 * <pre>
 *            pause, or idle
 *   PAUSED ◄──────────────── ACTIVE ── leaseFailed, fatally ──► DISCONNECTED
 *      │   ────────────────►    │                                    │
 *      │        resume          │                                    │
 *      └───────── stop ───────► ▼ ◄────────────── stop ──────────────┘
 *                            DRAINING
 *                               │ endDrain, and then stopWaiting
 *                               ▼
 *                            CLOSING
 *                               │ only abandoned handlers and settlements remain
 *                               ▼
 *                            DRAINED
 *                               │ the last handler has returned, and the last request has been answered
 *                               ▼
 *                           TERMINATED
 * </pre>
 *
 * @param <M> the message type
 */
final class WorkerMachine<M extends HeldMessage> {
    /** How long the requests of a worker that {@linkplain #pauseWhenIdle pauses when idle} wait while it is busy. */
    private static final long BUSY_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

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
    private final HandlerTasks<M> tasks = new HandlerTasks<>();
    private final LeaseExtensions<M> extensions = new LeaseExtensions<>(this::emit);
    private final LeaseRequests<M> requests;
    private final AckPacing acks;
    private final SlowTenants<M> tenants;

    /** Whether handlers are held back until messages have been returned; see {@link #shed} and {@link #release}. */
    private boolean shedding;

    private boolean pausesWhenIdle;

    /** See {@link #onQueueState}. */
    private boolean queueIsEmpty;

    /** The last request that was made while the worker held nothing. If it gets no message, the worker is idle. */
    private @Nullable LeaseRequest idleCheck;

    /** When to look for prefetched messages that have waited too long. */
    private final Deadline prefetchCheck = new Deadline();

    /** The earliest {@link #tick} that was requested. */
    private final Deadline wake = new Deadline();

    WorkerMachine(WorkerOptions options, int batchSize, long fillNanos, Quarantine quarantine) {
        this.batchSize = batchSize;
        this.maxRunNanos = Calls.nanos(options.maxRun());
        this.reusesTasks = options.executor() == null; // a user's executor may have other work to interleave
        this.concurrency = options.concurrency();
        this.prefetch = new Prefetch(options.prefetch(), batchSize);
        this.sizing = new RequestSizing(prefetch, batchSize);
        this.buffer = new InvocationBuffer<>(batchSize, fillNanos);
        this.suspects = new Suspects<>(quarantine, buffer, tasks, settlements);
        this.requests = new LeaseRequests<>(prefetch, sizing, this::emit);
        this.acks = new AckPacing(prefetch, sizing, settlements);
        this.tenants = new SlowTenants<>(prefetch, tasks, buffer);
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
        return tasks.running().size() + Math.min(buffer.size(), freeSlots());
    }

    /** Returns whether closing has nothing to wait for, apart from the handlers of exempt tasks. */
    boolean isQuiescent(Predicate<Task<M>> exempt) {
        return requests.isEmpty()
                && settlements.messages() == 0
                && tasks.running().stream().allMatch(exempt);
    }

    /** Returns whether closing waits for an interrupted handler, or for a settlement. */
    boolean awaitsInterrupted() {
        return settlements.messages() > 0
                || tasks.running().stream().anyMatch(task -> task.invocation().state == Invocation.State.INTERRUPTED);
    }

    boolean holdsNothing() {
        return !hasWork() && settlements.messages() == 0;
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
        return Math.max(0, concurrency - tasks.running().size());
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
            requests.cancelAll();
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
            requests.cancelAll();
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
            requests.recall(backlog, now);
            releaseUnstarted(now);
        }
        advance(now);
    }

    /**
     * Interrupts the handlers of all tasks that are not exempt. If one ends before {@link #stopWaiting}, its messages are
     * released, because a shutdown is no fault of theirs. That excludes an overdue handler, and a queue that allows only one
     * delivery, whose messages must not run again.
     *
     * @param maxDeliveries the queue's delivery limit, or -1 if it is unknown
     * @return whether there is a handler to wait for
     */
    boolean endDrain(Predicate<Task<M>> exempt, int maxDeliveries, long now) {
        boolean awaited = false;
        for (Task<M> task : tasks.running()) {
            Invocation<M> invocation = task.invocation();
            if (!invocation.hasOutlastedDrain() && !exempt.test(task)) {
                boolean uncounted = invocation.state == Invocation.State.RUNNING && maxDeliveries != 1;
                invocation.state = uncounted ? Invocation.State.INTERRUPTED : Invocation.State.ABANDONED;
                awaited |= uncounted;
                emit(new Effect.Interrupt<>(task, invocation, uncounted));
            }
        }
        advance(now);
        return awaited;
    }

    /** Ends the wait that follows {@link #endDrain}, and abandons the interrupted handlers that are still running. */
    void stopWaiting(long now) {
        if (state == State.DRAINING) {
            state = State.CLOSING;
        }
        requests.cancelAll();
        settlements.abandon(now);
        for (Task<M> task : tasks.running()) {
            Invocation<M> invocation = task.invocation();
            if (invocation.state == Invocation.State.INTERRUPTED) {
                invocation.state = Invocation.State.ABANDONED;
                emit(new Effect.Abandon<>(invocation));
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
            tasks.onStarted(task);
            extensions.scheduleCheck(task.invocation().messages.get(0).leaseNanos(), now);
        }
        settlements.takeOver(old.settlements, now);
        List<M> unstarted = new ArrayList<>();
        old.buffer.forEach(invocation -> unstarted.addAll(invocation.messages));
        settlements.release(unstarted, now);
        advance(now);
    }

    // Events from the queue

    /**
     * Says, before an event, whether the queue has ready messages. With a fixed prefetch, a request that no free handler
     * needs is made only then, and never waits, because it would take the next message from a free handler elsewhere.
     */
    void onQueueState(boolean hasReadyMessages) {
        queueIsEmpty = !hasReadyMessages;
    }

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
        requests.onOutcome(request);
        boolean full = messages.size() >= request.max;
        if (full && sizing.hasBacklog()) {
            prefetch.onLeaseFromBacklog(now - request.requestedAt);
        }
        sizing.onResponse(full, blockedBacklog && messages.stream().anyMatch(HeldMessage::hasGroup));
        acks.onResponse(full, concurrency, now);
        prefetch.onLimits(maxDeliveries, maxPrefetchBytes);
        if (request.state != LeaseRequest.State.WANTED) {
            settlements.release(messages, now);
        } else if (messages.isEmpty() && request == idleCheck) {
            state = State.PAUSED;
        } else {
            int kept = suspects.admit(messages, concurrency * batchSize, maxDeliveries, now);
            if (kept > 0) {
                admit(request, messages.subList(0, kept), maxDeliveries, now);
            }
            if (kept < messages.size()) {
                emit(new Effect.HeldBack<>(messages.get(kept)));
            }
            if (suspects.areLimited()) {
                isolate(messages.subList(kept, messages.size()), now);
            } else if (kept < messages.size()) {
                defer(messages.subList(kept, messages.size()), now);
            }
        }
        advance(now);
    }

    private void admit(LeaseRequest request, List<M> messages, int maxDeliveries, long now) {
        long bytes = 0;
        int allowance = Prefetch.MAX_MESSAGES;
        List<M> startable = new ArrayList<>(messages.size());
        List<M> blocked = new ArrayList<>(0);
        long blockedRun = 0;
        for (M message : messages) {
            bytes += message.size();
            tenants.onReceived(message, now);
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
        boolean prefetched = request.prefetches || buffer.endsWithPrefetched();
        buffer.addAll(startable, maxDeliveries, prefetched, request.requestedAt, now);
        release(blocked, now);
        prefetch.onMessageSize(bytes / messages.size());
        extensions.scheduleCheck(messages.get(0).leaseNanos(), now);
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
            requests.recall(false, now);
            settlements.release(surplus, now);
        }
    }

    /** Begins a round of {@link Suspects}. No handler starts until the surplus is back and no more can arrive. */
    private void isolate(List<M> surplus, long now) {
        shedding = true;
        buffer.closeLast();
        requests.recall(true, now);
        settlements.release(surplus, now);
    }

    private void defer(List<M> refused, long now) {
        if (isSequential()) {
            awaitReturns(now);
        }
        settlements.release(suspects.defer(refused, now), now);
        if (!refused.get(0).canBeDeferred()) {
            requests.backOff(now);
        }
    }

    void leaseFailed(LeaseRequest request, Failure failure, long now) {
        requests.onOutcome(request);
        if (request.state == LeaseRequest.State.WANTED) {
            if (failure == Failure.FATAL) {
                state = State.DISCONNECTED;
                requests.cancelAll();
                releaseUnstarted(now);
            } else {
                requests.backOffAfter(failure, now);
            }
        }
        advance(now);
    }

    /** @param stale the messages that were not settled. Somebody else may have returned them, with the rest of their runs */
    void settled(Settlements.Command<M> command, List<M> stale, long now) {
        long roundTrip = settlements.succeeded(command, now);
        if (roundTrip >= 0) {
            prefetch.onRoundTrip(roundTrip);
        }
        if (!stale.isEmpty() && !command.returnsMessages()) {
            release(buffer.removeAfter(stale, isSequential()), now);
        }
        buffer.onSettled(command.messages);
        advance(now);
    }

    /** Returns whether the command will be retried. */
    boolean settleFailed(Settlements.Command<M> command, Failure failure, long now) {
        boolean retried = settlements.failed(command, failure, now);
        buffer.onSettled(retried ? List.of() : command.messages);
        advance(now);
        return retried;
    }

    /** Reports the end of an extension. The messages themselves show what it achieved. */
    void extended(boolean succeeded, long submittedAt, long now) {
        extensions.onResponse(succeeded, submittedAt, now);
        advance(now);
    }

    // Events from handler threads

    /** Reports that the user's executor has queued the task. */
    void taskAccepted(Task<M> task, long now) {
        tasks.onAccepted(task);
        advance(now);
    }

    /** Returns whether messages were released, because another worker may have a thread for them. */
    boolean taskRejected(Task<M> task, long now) {
        boolean released = false;
        if (tasks.dequeue(task) && !(buffer.endsWithPrefetched() && tasks.tryBackOff(now))) {
            released = giveUp(buffer.remove(tasks.queued(), isSequential(), invocation -> true), now);
        }
        advance(now);
        return released;
    }

    /** Returns the invocation to execute on the task's thread, or null if there is none and the task has ended. */
    @Nullable
    Invocation<M> taskStarted(Task<M> task, long now) {
        Invocation<M> invocation =
                tasks.dequeue(task) && tasks.running().size() < concurrency ? assignNext(task, now) : null;
        if (invocation != null) {
            tasks.onStarted(task);
        }
        advance(now);
        return invocation;
    }

    /** Returns the next invocation to execute on the same thread, or null if the task has ended. */
    @Nullable
    Invocation<M> handlerReturned(Task<M> task, HandlerResult<M> outcome, long now) {
        Invocation<M> invocation = task.invocation();
        boolean abandoned = invocation.state == Invocation.State.ABANDONED;
        // An interrupted handler that returns may have swallowed the interrupt, and left its work unfinished.
        Settlement settlement =
                invocation.state == Invocation.State.INTERRUPTED ? Settlement.release() : outcome.settlement();
        boolean acked = settlement.kind() == Settlement.Kind.ACK;
        tenants.onHandled(invocation, now);
        prefetch.onHandled(invocation, now - invocation.startedAt);
        for (int i = 0; i < outcome.submitted().size(); i++) {
            settlements.adopt(outcome.submitted().get(i), abandoned);
        }
        List<M> givenUp = new ArrayList<>(0);
        List<M> unsettled = outcome.unsettled();
        if (acked && !invocation.isAnyReturned()) {
            continueRun(invocation, unsettled, now);
        } else {
            unsettled = acked && !abandoned ? invocation.withoutOvertaking(unsettled, givenUp) : unsettled;
            givenUp.addAll(buffer.onFailed(invocation, isSequential()));
            if (isSequential()) {
                prefetch.restart();
                awaitReturns(now);
            }
        }
        if (invocation.state == Invocation.State.OVERDUE) {
            unsettled = duplicates.resolve(invocation, unsettled, acked, givenUp);
        }
        if (!abandoned && !unsettled.isEmpty()) {
            if (acked && !outcome.ordered()) {
                settlements.gatherAck(unsettled, now);
            } else {
                settlements.submit(unsettled, settlement, now);
            }
        }
        settlements.release(givenUp, now);
        invocation.state = Invocation.State.RETURNED;
        Invocation<M> next = reusesTasks && tasks.running().size() <= concurrency ? assignNext(task, now) : null;
        if (next == null) {
            tasks.onEnded(task);
        }
        advance(now);
        return next;
    }

    /** Only the response to an ack shows that the run was returned from elsewhere, so a slow handler's followers wait for it. */
    private void continueRun(Invocation<M> succeeded, List<M> unsettled, long now) {
        if ((succeeded.next != null || (isSequential() && buffer.size() > 0))
                && succeeded.state == Invocation.State.RUNNING
                && prefetch.isSlow(now - succeeded.startedAt)
                && (unsettled.contains(succeeded.last()) || settlements.anyMatch(succeeded.last()::equals))) {
            buffer.awaitSettlement(succeeded);
        } else {
            buffer.onSucceeded(succeeded);
        }
    }

    // The timer

    void tick(long now) {
        wake.expire(now);
        tasks.tick(now);
        extensions.tick(now);
        settlements.retryDue(now);
        requests.tick(now);
        tenants.tick(now);
        if (prefetchCheck.expire(now)) {
            releaseStalePrefetch(now);
        }
        if (extensions.pollCheck(now)) {
            enforceMaxRun(now);
            extensions.extend(heldMessages(now), now);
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
            requests.cancelAll(); // each of them would lease these messages again
            release(stale, now);
        }
    }

    private void enforceMaxRun(long now) {
        for (Task<M> task : tasks.running()) {
            Invocation<M> invocation = task.invocation();
            if (invocation.state == Invocation.State.RUNNING && now - invocation.startedAt >= maxRunNanos) {
                invocation.state = Invocation.State.OVERDUE;
                duplicates.watch(invocation);
                emit(new Effect.Overdue<>(task, invocation));
            }
        }
        boolean awaitedThread = tasks.queued() > 0;
        tasks.dropQueued(maxRunNanos, now);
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
        requests.backOff(now);
        release(messages, now);
        return true;
    }

    /** Returns the messages whose leases must not expire. */
    private List<M> heldMessages(long now) {
        List<M> held = settlements.pendingAcks();
        for (Task<M> task : tasks.running()) {
            if (task.invocation().isExtended()) {
                held.addAll(task.invocation().messages);
            }
        }
        buffer.forEach(invocation -> held.addAll(invocation.messages));
        for (Invocation<M> duplicate : duplicates.held()) {
            if (now - duplicate.arrivedAt < maxRunNanos) {
                held.addAll(duplicate.messages);
            }
        }
        return held;
    }

    // What follows every event

    private void advance(long now) {
        if (shedding && !settlements.isReturning() && requests.isEmpty()) {
            shedding = false;
        }
        suspects.update(now);
        if (acks.holdsRequests()) {
            acks.update(expectsAcksSoon(now), now);
        }
        if (state == State.ACTIVE) {
            requestThread(now); // first, because a message is waiting for it
            requestMessages(now);
            if (!prefetch.isAutomatic() && queueIsEmpty && freeSlots() == 0) {
                requests.cancelWaiting(); // a later request has overtaken it, and has occupied its handler
            }
        }
        if (state != State.ACTIVE || !settlements.isAnyInFlight()) {
            flushAcks(now);
        }
        if (state == State.CLOSING
                && settlements.areAllAbandoned()
                && tasks.running().stream().allMatch(task -> task.invocation().state == Invocation.State.ABANDONED)) {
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
        acks.flush(expectsAcks(), state == State.ACTIVE ? concurrency : 0, now);
    }

    private boolean expectsAcks() {
        return state == State.ACTIVE && hasWork();
    }

    /** A handler that has already taken far longer than the usual one is not about to finish. */
    private boolean expectsAcksSoon(long now) {
        return state == State.ACTIVE
                && (buffer.size() > 0
                        || !tasks.running().stream()
                                .allMatch(task -> prefetch.isOutlier(now - task.invocation().startedAt)));
    }

    private boolean hasWork() {
        return !tasks.running().isEmpty() || buffer.size() > 0;
    }

    private void requestThread(long now) {
        if (tasks.maySubmit()
                && tasks.queued() < freeSlots()
                && canStartFirst(now)
                && tasks.queued() < buffer.ready(now)) {
            emit(new Effect.Start<>(tasks.submit(now)));
        }
    }

    /** Returns whether a handler may start the first invocation. If its lease may have expired, it is renewed first. */
    private boolean canStartFirst(long now) {
        Invocation<M> first = firstIntact(now);
        boolean heldBack = shedding || suspects.holdsHandlers() || (isSequential() && buffer.awaitedSettlements() > 0);
        if (first == null || heldBack || buffer.ready(now) == 0 || tenants.exceedsShare(first, concurrency, now)) {
            return false;
        }
        if (!first.isLeaseOver(now)) {
            return true;
        }
        if (extensions.mayRenew()) {
            extensions.renew(heldMessages(now), now);
        }
        return false;
    }

    /** Returns the first invocation, after releasing those that are out of turn, cancelled, or beyond a slow tenant's share. */
    private @Nullable Invocation<M> firstIntact(long now) {
        for (Invocation<M> first = tenants.next(concurrency, now);
                first != null;
                first = tenants.next(concurrency, now)) {
            Predicate<Invocation<M>> unfit = first.hasStaleMessageOfRun() || first.hasCancelledMessage()
                    ? first::equals
                    : tenants.surplus(first, concurrency, now);
            if (unfit == null) {
                return first;
            }
            prefetch.restart();
            release(buffer.remove(0, isSequential(), unfit), now);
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
        if (shedding
                || acks.holdsRequests()
                || requests.isBackingOff()
                || suspects.holdsRequests(freeSlots() > 0, now)) {
            return;
        }
        if (pausesWhenIdle && holdsNothing()) {
            // An earlier request may have missed a message that the last ack unblocked.
            if (requests.isEmpty()) {
                idleCheck =
                        request(Math.min(concurrency * batchSize, DeliveryCommand.MAX_DELIVERIES), 0, false, 0, now);
            }
            return;
        }
        tenants.limitPrefetch(concurrency, now);
        int slots = concurrency - tasks.running().size() - buffer.size();
        int window = prefetch.window(concurrency, buffer, now);
        int forSlots =
                slots * batchSize + (slots < 0 || buffer.isFilling(now) ? buffer.lastRoom() : 0) - requests.messages();
        // A slot is free once its handler returns, so leasing overlaps with settling, but only up to a limit.
        int unsettled = (settlements.messages() + batchSize - 1) / batchSize * batchSize;
        int ahead = Math.max(0, window - buffer.followers() * batchSize);
        int wanted = forSlots + ahead - Math.max(0, unsettled - concurrency * batchSize - 2 * window);
        for (int max = sizing.next(wanted, forSlots, window, concurrency, requests.size());
                max > 0;
                max = sizing.next(wanted, forSlots, window, concurrency, requests.size())) {
            boolean onlyReady = !prefetch.isAutomatic() && !isHandlerLeft(forSlots);
            if (onlyReady && !expectsReadyMessages()) {
                return;
            }
            flushAcks(now); // an ack travels with the lease, and may unblock the next message of its group
            long waitNanos = Math.min(buffer.fillRemaining(now), pausesWhenIdle ? BUSY_WAIT_NANOS : Long.MAX_VALUE);
            request(max, onlyReady ? 0 : waitNanos, max > forSlots, window, now);
            if (suspects.areLimited()) {
                return;
            }
            wanted -= max;
            forSlots -= max;
        }
    }

    /**
     * Returns whether a handler stays free for the next request, whatever the open ones return. A single message can take the
     * slot of a whole batch, and a run takes its slot back when its ack is confirmed.
     */
    private boolean isHandlerLeft(int forSlots) {
        return forSlots > buffer.awaitedSettlements() * batchSize && (batchSize == 1 || requests.isEmpty());
    }

    /** Without a backlog, an open request gets the few messages that are ready. */
    private boolean expectsReadyMessages() {
        return !queueIsEmpty && (requests.isEmpty() || !sizing.isDrained());
    }

    private LeaseRequest request(int max, long waitNanos, boolean prefetches, int window, long now) {
        int runLength = batchSize + window / concurrency / batchSize * batchSize;
        var request = new LeaseRequest(
                Math.min(max, suspects.limit()), waitNanos, prefetches, runLength, concurrency == 1, now);
        request.followsAcks = sizing.expectsUnblocking(concurrency) && settlements.isAnyInFlight();
        requests.submit(request);
        return request;
    }

    private void requestTick(long now) {
        if (prefetch.isAutomatic() && !prefetchCheck.isSet() && buffer.endsWithPrefetched()) {
            prefetchCheck.setNoLaterThan(now + prefetch.patienceNanos() / 2);
        }
        long delay = Math.min(buffer.fillRemaining(now), settlements.untilRetry(now));
        delay = Math.min(delay, Math.min(acks.untilDue(now), prefetchCheck.remaining(now)));
        delay = Math.min(delay, Math.min(requests.untilDue(now), tasks.untilDue(now)));
        delay = Math.min(delay, Math.min(extensions.untilDue(now), suspects.untilDue(now)));
        delay = Math.min(delay, tenants.untilDue(now));
        wake.expire(now - LeaseExtensions.MAX_CHECK_INTERVAL_NANOS); // scheduling may have failed for lack of memory
        if (delay < wake.remaining(now) && wake.remaining(now) > 0) {
            wake.setNoLaterThan(now + delay);
            emit(new Effect.Wake<>(delay));
        }
    }

    // Returning messages

    private void releaseUnstarted(long now) {
        tasks.dropAllQueued();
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
        requests.recall(false, now);
    }

    private void emit(Effect<M> effect) {
        effects.add(effect);
    }
}
