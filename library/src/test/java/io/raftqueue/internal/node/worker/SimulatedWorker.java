package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.worker.Settlements.Command;
import io.raftqueue.internal.node.worker.SimulatedQueue.Leased;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Performs the effects of a {@link WorkerMachine} on a {@link SimulatedQueue}, and checks each against the rules. */
final class SimulatedWorker {
    static final long MAX_PREFETCH_BYTES = 8 << 20;

    private static final long MAX_BATCH_BYTES = 4 << 20;

    /** Longer than any backoff of a worker whose commands succeed. */
    private static final long MAX_IDLE_NANOS = Duration.ofSeconds(3).toNanos();

    /** Whatever the round trip is, a run goes on after such a handler only when its ack is confirmed. */
    private static final long SLOW_HANDLER_NANOS = Duration.ofSeconds(4).toNanos();

    private static final long INTERRUPT_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

    /** What the workers of one node or client share. */
    static final class Host {
        final Quarantine quarantine = new Quarantine();
        final List<SimulatedWorker> workers = new ArrayList<>();

        /** The memory for prefetched messages, of which each worker gets an equal share. */
        long prefetchBytes = Long.MAX_VALUE;

        void crash() {
            for (SimulatedWorker worker : workers) {
                worker.crashed = true;
                worker.open.forEach(worker.queue::withdraw);
            }
        }
    }

    enum Ending {
        RETURNS,
        THROWS,
        /** Returns while a send of its own is in flight. */
        SENDS,
        /** Starts an asynchronous ack of its first message, and returns. */
        ACKS,
        /** Starts to settle some of its messages as {@link #ownSettlement} says, and returns. */
        SETTLES,
        CRASHES_PROCESS
    }

    enum Executing {
        RUNS,
        REJECTS,
        DISCARDS
    }

    /** The time that a command or a response travels. */
    LongSupplier latency = () -> 0;

    LongSupplier threadDelay = () -> 20_000;
    Supplier<Executing> executing = () -> Executing.RUNS;
    Supplier<@Nullable Failure> failure = () -> null;
    ToLongFunction<Leased> handlingNanos = message -> 20_000;
    Function<Leased, Ending> ending = message -> Ending.RETURNS;

    /** How long a handler takes to end after its interrupt at the drain timeout, unless it finishes sooner anyway. */
    LongSupplier reactionNanos = () -> 20_000;

    /** How a handler that {@link Ending#SETTLES} settles a message, or null if it leaves that to the worker. */
    Function<Leased, @Nullable Settlement> ownSettlement = message -> null;

    /** The messages that crash the process, at any position of a batch. */
    Predicate<Leased> crashes = message -> false;

    final WorkerMachine<Leased> machine;
    final List<Long> startedIds = new ArrayList<>();

    /** The deliveries that arrived and were neither started nor released. */
    final Set<Leased> unstarted = new LinkedHashSet<>();

    int maxUnstarted;
    int leaseRequests;
    int leasesBehindAcks;
    int cancellations;
    int ackCommands;
    int released;
    int wakeUps;
    boolean crashed;
    boolean drained;
    boolean terminated;

    private final SimulatedQueue queue;
    private final Host host;
    private final long maxRunNanos;
    private final int batchSize;
    private final Duration drain;
    private final boolean fixedPrefetch;
    private final Set<Task<Leased>> running = new HashSet<>();
    private final Set<Long> overdueIds = new HashSet<>();
    private final Set<Long> succeededIds = new HashSet<>();
    private final Set<Invocation<Leased>> finished = new HashSet<>();
    private final Set<Invocation<Leased>> interrupted = new HashSet<>();
    private final Set<Invocation<Leased>> abandoned = new HashSet<>();

    /** The deliveries whose handler a shutdown has interrupted. The worker must neither ack nor nack them. */
    private final Set<Leased> cutShort = new HashSet<>();

    private final Map<Leased, Command<Leased>> commands = new HashMap<>();

    /** The deliveries whose handler has returned, and that the worker has yet to settle, with their batch. */
    private final Map<Leased, List<Leased>> owed = new HashMap<>();

    private final Set<LeaseRequest> open = new LinkedHashSet<>();
    private boolean closing;
    private boolean awaitsInterrupted;

    /** The deliveries whose handler is overdue or abandoned, so that the worker need not extend them. */
    private final Set<Leased> forsaken = new HashSet<>();

    /** The deliveries that arrived while a handler for their message was overdue. */
    private final Set<Leased> duplicates = new HashSet<>();

    /** The deliveries that their handler returned to the queue, and those behind them in their batch and run. */
    private final Set<Leased> returning = new HashSet<>();

    /** Until then a failed or slow command, or a freeze, may have effects. At other times the worker is healthy. */
    private long troubledUntil;

    /** Since when the worker has been active without a handler, a message or a request, or null. */
    private @Nullable Long idleSince;

    private long maxPrefetchBytes = Long.MAX_VALUE;

    /** The events that wait for the end of a {@link #freeze}, or null. */
    private @Nullable List<LongConsumer> deferred;

    SimulatedWorker(SimulatedQueue queue, WorkerOptions options, int batchSize, Duration fill) {
        this(queue, options, batchSize, fill, new Host());
    }

    SimulatedWorker(SimulatedQueue queue, WorkerOptions options, int batchSize, Duration fill, Host host) {
        this.host = host;
        this.maxRunNanos = options.maxRun().toNanos();
        this.troubledUntil = queue.now();
        host.workers.add(this);
        this.queue = queue;
        this.batchSize = batchSize;
        this.drain = options.drain();
        this.fixedPrefetch = options.prefetch() > 0;
        this.machine = new WorkerMachine<>(options, batchSize, fill.toNanos(), host.quarantine);
        queue.after(0, () -> report(machine::start));
    }

    int running() {
        return running.size();
    }

    /** Stops the process for a while. Its requests keep waiting at the queue. */
    void freeze(Duration time) {
        List<LongConsumer> events = new ArrayList<>();
        deferred = events;
        troubleFor(time.toNanos());
        queue.after(time.toNanos(), () -> {
            deferred = null;
            events.forEach(this::report);
        });
    }

    void report(LongConsumer event) {
        if (deferred != null) {
            deferred.add(event);
        } else if (!crashed) {
            machine.onQueueState(fixedPrefetch && queue.hasReady());
            event.accept(queue.now());
            machine.takeEffects().forEach(this::perform);
            maxUnstarted = Math.max(maxUnstarted, unstarted.size());
            checkNotIdle();
            if (closing && machine.isQuiescent(task -> false)) {
                endDrain();
            } else if (awaitsInterrupted && !machine.awaitsInterrupted()) {
                stopWaiting();
            }
        }
    }

    void close() {
        closing = true;
        queue.after(drain.toNanos(), this::endDrain);
        report(now -> machine.stop(queue.hasReady(), now));
    }

    private void endDrain() {
        if (closing) {
            closing = false;
            report(now -> {
                awaitsInterrupted = machine.endDrain(task -> false, queue.maxDeliveries, now);
                queue.after(awaitsInterrupted ? INTERRUPT_TIMEOUT_NANOS : 0, this::stopWaiting);
            });
        }
    }

    private void stopWaiting() {
        awaitsInterrupted = false;
        report(machine::stopWaiting);
    }

    /** Checks that the worker has left no delivery to expire, apart from those of abandoned handlers. */
    void checkNothingIsHeld() {
        check(owed.isEmpty(), "never settled", owed.keySet());
        check(unstarted.stream().noneMatch(Leased::isCurrent), "neither started nor released", unstarted);
    }

    private static void check(boolean condition, String violation, Object subject) {
        if (!condition) {
            throw new AssertionError(violation + ": " + subject);
        }
    }

    private void troubleFor(long nanos) {
        troubledUntil += Math.max(0, queue.now() + nanos + 2 * queue.lease.toNanos() - troubledUntil);
    }

    private boolean isHealthy() {
        return !crashed && queue.now() - troubledUntil >= 0;
    }

    /** A healthy worker lets a lease expire only after {@code maxRun} or the drain timeout, however slow its handlers are. */
    private void checkMayExpire(Leased message, long leasedAt) {
        boolean heldTooLong = duplicates.contains(message) && queue.now() - leasedAt >= maxRunNanos;
        check(!isHealthy() || forsaken.contains(message) || heldTooLong, "a healthy worker's lease expired", message);
    }

    /** A healthy worker that has nothing to do asks for messages, whatever the other workers of its host do. */
    private void checkNotIdle() {
        if (!isHealthy()
                || machine.state() != WorkerMachine.State.ACTIVE
                || !running.isEmpty()
                || !open.isEmpty()
                || machine.occupiedSlots() > 0) {
            idleSince = null;
        } else if (idleSince == null) {
            idleSince = queue.now();
        } else {
            check(queue.now() - idleSince < MAX_IDLE_NANOS, "leases nothing at", queue.elapsed());
        }
    }

    /** A crash ends the handlers of all queues, so a host runs the suspects of one worker, and a last attempt alone. */
    private void checkQuarantine() {
        List<Leased> suspects = runningSuspects().toList();
        for (SimulatedWorker other : host.workers) {
            check(other == this || other.runningSuspects().findAny().isEmpty(), "two workers run suspects", suspects);
        }
        check(
                suspects.size() <= 1 || suspects.stream().noneMatch(each -> each.isLastAttempt(queue.maxDeliveries)),
                "a last attempt runs beside other suspects",
                suspects);
    }

    private Stream<Leased> runningSuspects() {
        return running.stream()
                .filter(task -> task.invocation.isExtended())
                .flatMap(task -> task.invocation.messages.stream())
                .filter(this::isSuspect);
    }

    private boolean isSuspect(Leased message) {
        return message.expirations() > (message.isLastAttempt(queue.maxDeliveries) ? 0 : 1);
    }

    private long bufferedBytes() {
        return unstarted.stream()
                .filter(each -> !each.ended && !duplicates.contains(each))
                .mapToLong(Leased::size)
                .sum();
    }

    private @Nullable Failure nextFailure() {
        Failure failed = failure.get();
        if (failed != null) {
            troubleFor(MAX_IDLE_NANOS);
        }
        return failed;
    }

    private void travel(Runnable arrival) {
        long nanos = latency.getAsLong();
        if (nanos > queue.lease.toNanos() / 8) {
            troubleFor(nanos);
        }
        queue.after(nanos, arrival);
    }

    private void perform(Effect<Leased> effect) {
        if (effect instanceof Effect.Lease<Leased> lease) {
            lease(lease.request());
        } else if (effect instanceof Effect.Cancel<Leased> cancel) {
            cancellations++;
            travel(() -> {
                if (queue.withdraw(cancel.request())) {
                    leaseFailed(cancel.request(), Failure.PERMANENT);
                }
            });
        } else if (effect instanceof Effect.Start<Leased> start) {
            requestThread(start.task());
        } else if (effect instanceof Effect.Settle<Leased> settle) {
            checkSettlement(settle.command());
            settle(settle.command());
        } else if (effect instanceof Effect.Extend<Leased> extend) {
            extend(extend.messages(), extend.nanos());
        } else if (effect instanceof Effect.Wake<Leased> wake) {
            wakeUps++;
            queue.after(wake.delayNanos(), () -> report(machine::tick));
        } else if (effect instanceof Effect.Overdue<Leased> overdue) {
            overdue.invocation().messages.forEach(each -> overdueIds.add(each.id()));
            forsaken.addAll(overdue.invocation().messages);
            check(queue.now() - overdue.invocation().startedAt >= maxRunNanos, "overdue early", overdueIds);
        } else if (effect instanceof Effect.Interrupt<Leased> interrupt) {
            interrupt(interrupt.task(), interrupt.invocation());
        } else if (effect instanceof Effect.Abandon<Leased> abandon) {
            check(interrupted.contains(abandon.invocation()), "never interrupted", abandon.invocation().messages);
            check(abandoned.add(abandon.invocation()), "abandoned twice", abandon.invocation().messages);
            forsaken.addAll(abandon.invocation().messages);
        } else if (effect instanceof Effect.Drained) {
            check(running.stream().allMatch(task -> abandoned.contains(task.invocation)), "drained early", running);
            drained = true;
        } else if (effect instanceof Effect.Terminated) {
            check(drained && !terminated && running.isEmpty(), "terminated early or twice", running);
            terminated = true;
        }
    }

    private void interrupt(Task<Leased> task, Invocation<Leased> invocation) {
        check(interrupted.add(invocation), "interrupted twice", invocation.messages);
        cutShort.addAll(invocation.messages);
        if (queue.maxDeliveries == 1 || forsaken.contains(invocation.messages.get(0))) {
            abandoned.add(invocation);
            forsaken.addAll(invocation.messages);
        }
        queue.after(reactionNanos.getAsLong(), () -> finish(task, invocation, Ending.THROWS));
    }

    private void lease(LeaseRequest request) {
        check(machine.state() == WorkerMachine.State.ACTIVE, "leases while", machine.state());
        check(request.max >= 1 && request.max <= DeliveryCommand.MAX_DELIVERIES, "requests", request.max);
        check(!request.prefetches || bufferedBytes() < maxPrefetchBytes, "prefetches beyond", maxPrefetchBytes);
        leaseRequests++;
        leasesBehindAcks += request.followsAcks ? 1 : 0;
        open.add(request);
        check(open.size() <= 8, "requests in flight", open.size());
        travel(() -> {
            Failure failed = request.state == LeaseRequest.State.CANCELLED ? Failure.PERMANENT : nextFailure();
            if (failed != null || crashed) {
                travel(() -> leaseFailed(request, failed));
                return;
            }
            queue.lease(request, messages -> {
                long leasedAt = queue.now();
                for (Leased message : messages) {
                    message.onExpired = () -> checkMayExpire(message, leasedAt);
                }
                travel(() -> leased(request, messages));
            });
            if (request.waitNanos != Long.MAX_VALUE) {
                queue.after(request.waitNanos, () -> {
                    if (queue.withdraw(request)) {
                        travel(() -> leased(request, List.of()));
                    }
                });
            }
        });
    }

    private void leased(LeaseRequest request, List<Leased> messages) {
        open.remove(request);
        report(now -> {
            unstarted.addAll(messages);
            messages.stream().filter(each -> overdueIds.contains(each.id())).forEach(duplicates::add);
            maxPrefetchBytes = Math.min(MAX_PREFETCH_BYTES, host.prefetchBytes / host.workers.size());
            machine.leased(request, messages, queue.maxDeliveries, maxPrefetchBytes, queue.hasBlockedBacklog(), now);
        });
    }

    private void leaseFailed(LeaseRequest request, Failure failed) {
        open.remove(request);
        report(now -> machine.leaseFailed(request, failed, now));
    }

    private void checkSettlement(Command<Leased> command) {
        check(command.messages.size() <= DeliveryCommand.MAX_DELIVERIES, "too large", command.messages.size());
        Settlement.Kind kind = command.settlement.kind();
        ackCommands += kind == Settlement.Kind.ACK ? 1 : 0;
        released += kind == Settlement.Kind.RELEASE ? command.messages.size() : 0;
        Set<Long> ids = new HashSet<>();
        command.messages.forEach(each -> ids.add(each.id()));
        for (Leased message : command.messages) {
            check(commands.computeIfAbsent(message, none -> command) == command, "settled twice", message);
            boolean returns = returning.contains(message);
            if (cutShort.contains(message) && owed.containsKey(message)) {
                check(kind == Settlement.Kind.RELEASE, "a shutdown ended in " + kind, message);
            } else if (kind == Settlement.Kind.RELEASE) {
                check(!message.started || returns || cutShort.contains(message), "released after its start", message);
            }
            check(!isBeingHandled(message), "settled while its handler runs", message);
            check(kind != Settlement.Kind.ACK || !returns, "acked ahead of a returned message", message);
            check(kind != Settlement.Kind.NACK || message.started, "failed without a start", message);
            check(kind != Settlement.Kind.ACK || succeededIds.contains(message.id()), "acked in error", message);
            unstarted.remove(message);
            List<Leased> batch = owed.remove(message);
            check(batch == null || batch.stream().allMatch(each -> ids.contains(each.id())), "batch is split", batch);
            if (kind == Settlement.Kind.ACK && !message.started) { // in place of the delivery to an overdue handler
                owed.keySet().removeIf(each -> each.id() == message.id() && !each.isCurrent());
            }
        }
    }

    private boolean isBeingHandled(Leased message) {
        return message.started && running.stream().anyMatch(task -> task.invocation.messages.contains(message));
    }

    private void settle(Command<Leased> command) {
        command.messages.forEach(each -> each.settled = true);
        travel(() -> {
            Failure failed = nextFailure();
            if (failed == null && !crashed) {
                List<Leased> stale = command.messages.stream()
                        .filter(each -> !each.isCurrent())
                        .toList();
                queue.settle(command.messages, command.settlement.kind(), command.settlement.time());
                travel(() -> {
                    command.messages.forEach(each -> each.ended = true);
                    report(now -> {
                        if (command.settlement.kind() == Settlement.Kind.ACK) {
                            stale.forEach(SimulatedWorker::expectEndOfRun);
                        }
                        machine.settled(command, stale, now);
                    });
                });
            } else {
                travel(() -> report(now -> {
                    boolean retried = machine.settleFailed(command, failed, now);
                    boolean lasts = command.messages.stream().anyMatch(each -> each.leaseDeadline - now > 0);
                    check(retried || !lasts || machine.isClosed(), "not retried", command.messages);
                }));
            }
        });
    }

    private static void expectEndOfRun(Leased delivery) {
        if (delivery.revoked) {
            delivery.later().forEach(later -> later.knownRevoked = true);
        }
    }

    private void extend(List<Leased> messages, long nanos) {
        long submittedAt = queue.now();
        travel(() -> {
            boolean succeeded = nextFailure() == null && !crashed;
            List<Boolean> valid = succeeded
                    ? messages.stream().map(each -> queue.extend(each, nanos)).toList()
                    : List.of();
            travel(() -> {
                for (int i = 0; i < valid.size(); i++) {
                    Leased message = messages.get(i);
                    if (valid.get(i)) {
                        message.leaseDeadline += Math.max(0, submittedAt + nanos - message.leaseDeadline);
                    } else {
                        message.ended = true;
                    }
                }
                report(now -> machine.extended(succeeded, submittedAt, now));
            });
        });
    }

    private void requestThread(Task<Leased> task) {
        Executing decision = executing.get();
        queue.after(
                threadDelay.getAsLong(),
                () -> report(now -> {
                    switch (decision) {
                        case RUNS -> handle(task, machine.taskStarted(task, now));
                        case REJECTS -> machine.taskRejected(task, now);
                        case DISCARDS -> machine.taskAccepted(task, now);
                    }
                }));
    }

    private void handle(Task<Leased> task, @Nullable Invocation<Leased> invocation) {
        if (invocation == null) {
            return;
        }
        running.add(task);
        check(machine.state() == WorkerMachine.State.ACTIVE, "starts while", machine.state());
        check(running.size() <= machine.concurrency(), "handlers", running.size());
        check(!invocation.messages.isEmpty() && invocation.messages.size() <= batchSize, "batch", invocation.messages);
        long bytes = invocation.messages.stream().mapToLong(Leased::size).sum();
        check(invocation.messages.size() == 1 || bytes <= MAX_BATCH_BYTES, "bytes of a batch", bytes);
        if (invocation.messages.stream().anyMatch(this::isSuspect)) {
            checkQuarantine();
        }
        for (Leased message : invocation.messages) {
            check(!message.started && !message.settled, "started twice, or after its release", message);
            check(!message.knownRevoked, "started although its run was returned", message);
            check(message.revoked || message.isCurrent(), "started after its redelivery", message);
            check(
                    message.mayRunTwice() || !overdueIds.contains(message.id()),
                    "started beside its overdue handler",
                    message);
            check(message.revoked || message.isNextInGroup(invocation.messages), "started out of order", message);
            check(message.isNextInRun(invocation.messages), "started ahead of its run", message);
            message.started = true;
            unstarted.remove(message);
            startedIds.add(message.id());
        }
        Ending end = invocation.messages.stream().anyMatch(crashes)
                ? Ending.CRASHES_PROCESS
                : ending.apply(invocation.messages.get(0));
        if (end == Ending.CRASHES_PROCESS) {
            host.crash();
        } else {
            queue.after(handlingNanos.applyAsLong(invocation.messages.get(0)), () -> finish(task, invocation, end));
        }
    }

    private void finish(Task<Leased> task, Invocation<Leased> invocation, Ending end) {
        if (!finished.add(invocation)) {
            return; // its interrupt has ended it
        }
        running.remove(task);
        if (queue.now() - invocation.startedAt >= SLOW_HANDLER_NANOS) {
            invocation.messages.forEach(SimulatedWorker::expectEndOfRun);
        }
        if (invocation.state != Invocation.State.RUNNING) {
            invocation.messages.forEach(each -> overdueIds.remove(each.id()));
        }
        List<Leased> unsettled = new ArrayList<>();
        List<Command<Leased>> submitted = new ArrayList<>();
        List<Leased> returned = new ArrayList<>();
        for (Leased message : invocation.messages) {
            Settlement own = null;
            if (returned.stream().anyMatch(message::follows)) {
                returning.add(message);
            } else if (end == Ending.SETTLES) {
                own = ownSettlement.apply(message);
            } else if (end == Ending.ACKS && submitted.isEmpty()) {
                own = Settlement.ack();
            }
            if (own == null) {
                unsettled.add(message);
            } else {
                var command = new Command<>(List.of(message), own);
                submitted.add(command);
                settle(command);
                message.returned = own.kind() == Settlement.Kind.NACK || own.kind() == Settlement.Kind.RELEASE;
            }
            if (message.returned) {
                returned.add(message);
                returning.add(message);
            } else if (end != Ending.THROWS && !returning.contains(message)) {
                succeededIds.add(message.id());
                message.onSucceeded();
            }
        }
        if (!abandoned.contains(invocation)) {
            unsettled.stream()
                    .collect(Collectors.partitioningBy(returning::contains))
                    .values()
                    .forEach(together -> together.forEach(each -> owed.put(each, together)));
        }
        var outcome = new HandlerResult<>(
                end == Ending.THROWS ? Settlement.nack("failed") : Settlement.ack(),
                unsettled,
                submitted,
                end == Ending.SENDS);
        report(now -> handle(task, machine.handlerReturned(task, outcome, now)));
        if (!crashed && (end == Ending.SENDS || end == Ending.THROWS)) {
            check(unsettled.stream().noneMatch(owed::containsKey), "not settled by its own thread", unsettled);
        }
        if (abandoned.contains(invocation)) {
            check(unsettled.stream().noneMatch(commands::containsKey), "settled though abandoned", unsettled);
        }
    }
}
