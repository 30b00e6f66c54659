package io.raftqueue.internal.node.worker;

import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.command.DeliveryCommand;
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
import org.jspecify.annotations.Nullable;

/** Performs the effects of a {@link WorkerMachine} on a {@link SimulatedQueue}, and checks each against the rules. */
final class SimulatedWorker {
    static final long MAX_PREFETCH_BYTES = 8 << 20;

    enum Ending {
        RETURNS,
        THROWS,
        /** Returns while a send of its own is in flight. */
        SENDS,
        /** Starts an asynchronous ack of its first message, and returns. */
        ACKS,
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
    boolean crashed;
    boolean drained;
    boolean terminated;

    private final SimulatedQueue queue;
    private final int batchSize;
    private final Duration drain;
    private final Set<Task<Leased>> running = new HashSet<>();
    private final Set<Long> overdueIds = new HashSet<>();
    private final Set<Long> succeededIds = new HashSet<>();
    private final Set<Invocation<Leased>> abandoned = new HashSet<>();
    private final Map<Leased, Command<Leased>> commands = new HashMap<>();

    /** The deliveries whose handler has returned, and that the worker has yet to settle, with their batch. */
    private final Map<Leased, List<Leased>> owed = new HashMap<>();

    private final Set<LeaseRequest> open = new HashSet<>();
    private boolean closing;

    /** The events that wait for the end of a {@link #freeze}, or null. */
    private @Nullable List<LongConsumer> deferred;

    SimulatedWorker(SimulatedQueue queue, WorkerOptions options, int batchSize, Duration fill) {
        this(queue, options, batchSize, fill, new Quarantine());
    }

    /** @param quarantine shared by the workers of one process */
    SimulatedWorker(SimulatedQueue queue, WorkerOptions options, int batchSize, Duration fill, Quarantine quarantine) {
        this.queue = queue;
        this.batchSize = batchSize;
        this.drain = options.drain();
        this.machine = new WorkerMachine<>(options, batchSize, fill.toNanos(), quarantine);
        queue.after(0, () -> report(machine::start));
    }

    int running() {
        return running.size();
    }

    /** Stops the process for a while. Its requests keep waiting at the queue. */
    void freeze(Duration time) {
        List<LongConsumer> events = new ArrayList<>();
        deferred = events;
        queue.after(time.toNanos(), () -> {
            deferred = null;
            events.forEach(this::report);
        });
    }

    void report(LongConsumer event) {
        if (deferred != null) {
            deferred.add(event);
        } else if (!crashed) {
            event.accept(queue.now());
            machine.takeEffects().forEach(this::perform);
            maxUnstarted = Math.max(maxUnstarted, unstarted.size());
            if (closing && machine.isQuiescent(task -> false)) {
                stopWaiting();
            }
        }
    }

    void close() {
        closing = true;
        queue.after(drain.toNanos(), this::stopWaiting);
        report(now -> machine.stop(queue.hasReady(), now));
    }

    private void stopWaiting() {
        closing = false;
        report(now -> machine.stopWaiting(task -> false, now));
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

    private void travel(Runnable arrival) {
        queue.after(latency.getAsLong(), arrival);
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
            queue.after(wake.delayNanos(), () -> report(machine::tick));
        } else if (effect instanceof Effect.Overdue<Leased> overdue) {
            overdue.invocation().messages.forEach(each -> overdueIds.add(each.id()));
        } else if (effect instanceof Effect.Abandon<Leased> abandon) {
            check(abandoned.add(abandon.invocation()), "interrupted twice", abandon.invocation().messages);
        } else if (effect instanceof Effect.Drained) {
            check(running.stream().allMatch(task -> abandoned.contains(task.invocation)), "drained early", running);
            drained = true;
        } else if (effect instanceof Effect.Terminated) {
            check(drained && !terminated && running.isEmpty(), "terminated early or twice", running);
            terminated = true;
        }
    }

    private void lease(LeaseRequest request) {
        check(machine.state() == WorkerMachine.State.ACTIVE, "leases while", machine.state());
        check(request.max >= 1 && request.max <= DeliveryCommand.MAX_DELIVERIES, "requests", request.max);
        leaseRequests++;
        leasesBehindAcks += request.followsAcks ? 1 : 0;
        open.add(request);
        check(open.size() <= 8, "requests in flight", open.size());
        travel(() -> {
            Failure failed = request.state == LeaseRequest.State.CANCELLED ? Failure.PERMANENT : failure.get();
            if (failed != null || crashed) {
                travel(() -> leaseFailed(request, failed));
                return;
            }
            queue.lease(request, messages -> travel(() -> leased(request, messages)));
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
        unstarted.addAll(messages);
        report(now -> machine.leased(
                request, messages, queue.maxDeliveries, MAX_PREFETCH_BYTES, queue.hasBlockedBacklog(), now));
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
            check(kind != Settlement.Kind.RELEASE || !message.started, "released after its start", message);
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

    private void settle(Command<Leased> command) {
        command.messages.forEach(each -> each.settled = true);
        travel(() -> {
            Failure failed = failure.get();
            if (failed == null && !crashed) {
                queue.settle(command.messages, command.settlement.kind());
                travel(() -> {
                    command.messages.forEach(each -> each.ended = true);
                    report(now -> machine.settled(command, now));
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

    private void extend(List<Leased> messages, long nanos) {
        long submittedAt = queue.now();
        travel(() -> {
            boolean succeeded = failure.get() == null && !crashed;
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
        for (Leased message : invocation.messages) {
            check(!message.started && !message.settled, "started twice, or after its release", message);
            check(message.isCurrent(), "started after its redelivery", message);
            check(!overdueIds.contains(message.id()), "started beside its overdue handler", message);
            check(message.isNextInGroup(invocation.messages), "started out of order", message);
            message.started = true;
            unstarted.remove(message);
            startedIds.add(message.id());
        }
        Ending end = invocation.messages.stream().anyMatch(crashes)
                ? Ending.CRASHES_PROCESS
                : ending.apply(invocation.messages.get(0));
        if (end == Ending.CRASHES_PROCESS) {
            crashed = true;
            open.forEach(queue::withdraw);
        } else {
            queue.after(handlingNanos.applyAsLong(invocation.messages.get(0)), () -> finish(task, invocation, end));
        }
    }

    private void finish(Task<Leased> task, Invocation<Leased> invocation, Ending end) {
        running.remove(task);
        if (invocation.state != Invocation.State.RUNNING) {
            invocation.messages.forEach(each -> overdueIds.remove(each.id()));
        }
        if (end != Ending.THROWS) {
            invocation.messages.forEach(each -> succeededIds.add(each.id()));
            invocation.messages.forEach(Leased::onSucceeded);
        }
        List<Leased> unsettled = new ArrayList<>(invocation.messages);
        List<Command<Leased>> submitted = new ArrayList<>();
        if (end == Ending.ACKS) {
            submitted.add(new Command<>(List.of(unsettled.remove(0)), Settlement.ack()));
            settle(submitted.get(0));
        }
        if (!abandoned.contains(invocation)) {
            unsettled.forEach(each -> owed.put(each, unsettled));
        }
        var outcome = new WorkerMachine.Outcome<>(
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
