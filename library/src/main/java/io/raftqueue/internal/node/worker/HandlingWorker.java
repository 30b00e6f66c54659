package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.lifecycle.DaemonThreads;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.ErrorText;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.backend.ThreadOrder;
import io.raftqueue.internal.model.backend.WorkerActivity;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.worker.LeasedDelivery.Attempt;
import io.raftqueue.internal.node.worker.Settlements.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a {@link WorkerMachine} to a queue, a clock and threads. It reports each event under its lock, and performs
 * the effects outside the lock on the same thread. That may be a thread of the backend, so no effect blocks or runs user
 * code.
 *
 * @param <T> the payload type
 */
final class HandlingWorker<T> implements Worker {
    private static final Logger LOG = LoggerFactory.getLogger(HandlingWorker.class);

    /** How long closing waits for cancelled leases, from its start. During an outage they expire instead. */
    private static final long RETURN_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** How long closing waits for the handlers that it has interrupted, and for the release of their messages. */
    private static final Duration INTERRUPT_TIMEOUT = Duration.ofSeconds(2);

    private static final int RESPONSES_BEFORE_ADVICE = 500;

    private final WorkSource<T> queue;
    private final WorkerOptions options;
    private final Work<T> work;
    private final Workers workers;
    private final Clock clock;
    private final String threadPrefix;
    private final HandlerFailures failures;
    private final LimitedWarnings threadWarnings = new LimitedWarnings(1, LOG::warn);
    private final LimitedWarnings refusalWarnings = new LimitedWarnings(1, LOG::warn);
    private final LimitedWarnings suspectWarnings = new LimitedWarnings(1, LOG::warn);

    /** A purge or an outage makes thousands of prefetched deliveries stale at once. */
    private final LimitedWarnings staleWarnings = new LimitedWarnings(100, LOG::warn);

    /** Completes when the worker is closed and its handlers have finished, or when the node fails. */
    private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();

    /** The number of consecutive responses after which pipelining would have helped. */
    private final AtomicInteger waitsForNetwork = new AtomicInteger();

    /** Not this object's monitor, which the application can hold. */
    private final Object lock = new Object();

    @GuardedBy("lock")
    private WorkerMachine<LeasedDelivery<T>> machine;

    @GuardedBy("lock")
    private final Map<Task<LeasedDelivery<T>>, HandlerContext> contexts = new HashMap<>();

    @GuardedBy("lock")
    private final Map<LeaseRequest, CompletableFuture<?>> responses = new HashMap<>();

    /** When closing began. */
    @GuardedBy("lock")
    private long stoppedAt;

    /** A closing thread has interrupted handlers at this time, and waits for them to end. */
    private record Interruption(Thread by, long at) {}

    /** The latest one, because several threads may close the worker. Null if no handler has outlasted the drain. */
    @GuardedBy("lock")
    private @Nullable Interruption interruption;

    HandlingWorker(WorkSource<T> queue, Workers workers, WorkerOptions options, Work<T> work) {
        this.queue = queue;
        this.options = options;
        this.work = work;
        this.workers = workers;
        this.clock = workers.clock;
        this.threadPrefix = "raftqueue-" + workers.nodeId + "-" + queue.name() + "-handler-";
        this.failures = new HandlerFailures(queue, options, clock);
        this.machine = new WorkerMachine<>(options, work.maxBatchSize(), work.fillNanos(), workers.quarantine);
    }

    String queueName() {
        return queue.name();
    }

    // Events

    @FunctionalInterface
    private interface Event<T, R> {
        R apply(WorkerMachine<LeasedDelivery<T>> machine, long now);
    }

    @FunctionalInterface
    private interface VoidEvent<T> {
        void apply(WorkerMachine<LeasedDelivery<T>> machine, long now);
    }

    /** Reports an event, performs its effects, and returns its result. */
    private <R> R ask(Event<T, R> event) {
        return ask(ThreadOrder.IGNORES, event);
    }

    /** @param order applies to the commands that the effects submit */
    private <R> R ask(ThreadOrder order, Event<T, R> event) {
        R result;
        WorkerMachine<LeasedDelivery<T>> origin;
        List<Effect<LeasedDelivery<T>>> effects;
        synchronized (lock) {
            try {
                result = event.apply(machine, clock.leaseNanoTime());
                effects = machine.takeEffects();
            } catch (VirtualMachineError e) {
                workers.supervisor.report(e);
                throw e;
            }
            origin = machine;
            if (machine.isClosed()) {
                lock.notifyAll();
            }
        }
        if (settlesBeforeLease(effects)) {
            order.during(() -> queue.joinAcks(() -> performAll(origin, effects)));
        } else if (!effects.isEmpty()) {
            order.during(() -> performAll(origin, effects));
        }
        return result;
    }

    private boolean settlesBeforeLease(List<Effect<LeasedDelivery<T>>> effects) {
        for (int i = 1; i < effects.size(); i++) {
            if (effects.get(i) instanceof Effect.Lease && effects.get(i - 1) instanceof Effect.Settle) {
                return true;
            }
        }
        return false;
    }

    private void performAll(WorkerMachine<LeasedDelivery<T>> origin, List<Effect<LeasedDelivery<T>>> effects) {
        for (int i = 0; i < effects.size(); i++) {
            try {
                perform(origin, effects.get(i));
            } catch (RuntimeException | Error e) { // the other effects must still happen
                if (!workers.supervisor.handles(e)) {
                    LOG.error("an action of the worker of queue {} failed", queue.name(), e);
                }
            }
        }
    }

    private void report(VoidEvent<T> event) {
        // Only a fixed prefetch needs to know: an automatic one requests only what the handlers will start soon.
        // Without a prefetch, no message counts as ready, so that nothing is requested unless a handler is free.
        boolean ready = options.prefetch() > 0 && queue.hasReadyMessages();
        boolean unused = ask((machine, now) -> {
            machine.onQueueState(ready);
            event.apply(machine, now);
            return true;
        });
    }

    /** Reports the outcome of an effect, unless the machine that asked for it has been replaced. */
    private void reportTo(WorkerMachine<LeasedDelivery<T>> origin, VoidEvent<T> event) {
        report((machine, now) -> {
            if (machine == origin) {
                event.apply(machine, now);
            }
        });
    }

    // Effects

    private void perform(WorkerMachine<LeasedDelivery<T>> origin, Effect<LeasedDelivery<T>> effect) {
        if (effect instanceof Effect.Start<LeasedDelivery<T>> start) {
            requestThread(start.task());
        } else if (effect instanceof Effect.Settle<LeasedDelivery<T>> settle) {
            Command<LeasedDelivery<T>> command = settle.command();
            watch(origin, command, Calls.start(() -> queue.settle(command.messages, command.settlement)));
        } else if (effect instanceof Effect.Lease<LeasedDelivery<T>> lease) {
            lease(origin, lease.request());
        } else if (effect instanceof Effect.Cancel<LeasedDelivery<T>> cancel) {
            cancel(cancel.request());
        } else if (effect instanceof Effect.Extend<LeasedDelivery<T>> extend) {
            long submittedAt = clock.leaseNanoTime();
            Calls.whenDone(
                    Calls.start(() -> queue.extend(extend.messages(), extend.nanos())),
                    (done, failure) ->
                            reportTo(origin, (machine, now) -> machine.extended(failure == null, submittedAt, now)));
        } else if (effect instanceof Effect.Wake<LeasedDelivery<T>> wake) {
            var unused = workers.timer.schedule(this::tick, wake.delayNanos(), TimeUnit.NANOSECONDS);
        } else if (effect instanceof Effect.Overdue<LeasedDelivery<T>> overdue) {
            onOverdue(overdue.task(), overdue.invocation());
        } else if (effect instanceof Effect.Interrupt<LeasedDelivery<T>> late) {
            late.invocation().messages.forEach(message -> message.onDrainTimeout(late.uncounted()));
            LOG.warn(
                    "{} is still being handled after {}: its handler is interrupted",
                    Invocation.describe(late.invocation().messages),
                    TimeText.of(options.drain()));
            interrupt(late.task(), late.invocation());
        } else if (effect instanceof Effect.Abandon<LeasedDelivery<T>> abandon) {
            LOG.warn(
                    "the handler of {} did not end within {} of its interrupt, so its lease will expire, which counts as a"
                            + " failed delivery: let the handler react to interrupts or report progress, or raise drain",
                    Invocation.describe(abandon.invocation().messages),
                    TimeText.of(INTERRUPT_TIMEOUT));
        } else if (effect instanceof Effect.HeldBack<LeasedDelivery<T>> heldBack) {
            warnHeldBack(heldBack.suspect());
        } else if (effect instanceof Effect.Starved) {
            warnNoThread("no thread became available within " + TimeText.of(options.maxRun()));
        } else if (effect instanceof Effect.Drained) {
            drained.complete(null);
        } else if (effect instanceof Effect.Terminated) {
            workers.remove(this);
        } else {
            throw new IllegalArgumentException("unknown effect " + effect);
        }
    }

    private void lease(WorkerMachine<LeasedDelivery<T>> origin, LeaseRequest request) {
        CompletableFuture<Deliveries<T>> response = Calls.start(() -> work.pausesWhenIdle()
                ? queue.leaseWithoutTimeout(request.max, request.waitNanos)
                : queue.lease(
                        request.max, request.waitNanos, request.runLength, request.sequential, request.followsAcks));
        boolean cancelled;
        synchronized (lock) {
            responses.put(request, response);
            // Another thread may have withdrawn it, and found no response yet.
            cancelled = machine != origin || request.state == LeaseRequest.State.CANCELLED;
        }
        Calls.whenDone(response, (deliveries, failure) -> {
            synchronized (lock) {
                responses.remove(request);
            }
            if (failure == null) {
                onLeased(origin, request, deliveries);
            } else {
                onLeaseFailed(origin, request, Causes.unwrap(failure));
            }
        });
        if (cancelled) {
            cancel(request);
        }
    }

    private void cancel(LeaseRequest request) {
        CompletableFuture<?> response;
        synchronized (lock) {
            response = responses.get(request);
        }
        if (response != null) {
            response.cancel(false); // returns its messages, unless they have just arrived
        }
    }

    private void onLeased(WorkerMachine<LeasedDelivery<T>> origin, LeaseRequest request, Deliveries<T> deliveries) {
        List<LeasedDelivery<T>> messages = new ArrayList<>();
        for (Delivery<T> delivery : deliveries) {
            messages.add((LeasedDelivery<T>) delivery);
        }
        int maxDeliveries = queue.maxDeliveries();
        // A prefetched message would use up a limit that all workers share, and start later than the limit allowed it.
        long maxBytes = queue.limitsDeliveries() ? 0 : workers.prefetchBytesPerWorker();
        boolean blockedBacklog = queue.hasBacklogForRuns(false);
        report((machine, now) -> {
            if (machine != origin) { // the new machine does not know the request, so a pause has not withdrawn it
                request.state = LeaseRequest.State.CANCELLED;
            }
            machine.leased(request, messages, maxDeliveries, maxBytes, blockedBacklog, now);
        });
        adviseOnce(request);
    }

    private void adviseOnce(LeaseRequest request) {
        if (waitsForNetwork.get() >= RESPONSES_BEFORE_ADVICE) {
            return;
        }
        if (!queue.hasBacklogForRuns(request.sequential) || !isNetworkBound()) {
            waitsForNetwork.set(0);
        } else if (waitsForNetwork.incrementAndGet() == RESPONSES_BEFORE_ADVICE) {
            LOG.info(
                    "the worker of queue {} waits a round trip for each message or batch, and there is a backlog: pipelining would keep the order"
                            + " without that wait; see RaftQueue.pipelined()",
                    queue.name());
        }
    }

    private boolean isNetworkBound() {
        synchronized (lock) {
            return machine.isNetworkBound();
        }
    }

    private void onLeaseFailed(WorkerMachine<LeasedDelivery<T>> origin, LeaseRequest request, Throwable cause) {
        reportTo(origin, (machine, now) -> machine.leaseFailed(request, classify(cause), now));
        if (cause instanceof NodeFailedException) {
            drained.completeExceptionally(cause);
        } else if (cause instanceof NotAllowedException) {
            refusalWarnings.add(
                    "the worker of queue " + queue.name() + " cannot receive messages, and will retry: "
                            + cause.getMessage(),
                    clock.nanoTime());
        } else if (!(cause instanceof CancellationException)) {
            LOG.debug("the worker of queue {} received no messages", queue.name(), cause);
        }
    }

    /** Reports the outcome of an attempt to settle messages. */
    private void watch(
            WorkerMachine<LeasedDelivery<T>> origin,
            Command<LeasedDelivery<T>> command,
            CompletableFuture<List<LeasedDelivery<T>>> attempt) {
        Calls.whenDone(attempt, (stale, failure) -> {
            if (failure == null) {
                List<LeasedDelivery<T>> own = stale.isEmpty()
                        ? stale
                        : stale.stream().filter(command.messages::contains).toList();
                try {
                    own.forEach(each -> logStale(each, command));
                } finally {
                    reportTo(origin, (machine, now) -> machine.settled(command, own, now));
                }
                return;
            }
            Throwable cause = Causes.unwrap(failure);
            boolean retried =
                    ask((machine, now) -> machine != origin || machine.settleFailed(command, classify(cause), now));
            if (!retried) {
                LOG.warn(
                        "{} could not be settled: it will be redelivered when its lease expires",
                        Invocation.describe(command.messages),
                        cause);
            }
        });
    }

    private void logStale(LeasedDelivery<T> message, Command<LeasedDelivery<T>> command) {
        LeasedDelivery.Attempt<T> last = message.lastAttempt(); // a nack, if its result was refused
        if (command.settlement.kind() == Settlement.Kind.ACK
                && (last == null || last.settlement().kind() != Settlement.Kind.NACK)) {
            String reason = queue.stale(message.id()).getMessage();
            staleWarnings.add(message + " was handled, and may be handled again: " + reason, clock.nanoTime());
        } else {
            LOG.debug("{} was already settled or redelivered", message);
        }
    }

    private static Failure classify(Throwable cause) {
        if (cause instanceof ClosedException || cause instanceof NodeFailedException) {
            return Failure.FATAL;
        } else if (cause instanceof NotAllowedException) {
            return Failure.NOT_ALLOWED;
        }
        boolean retryable = cause instanceof RaftQueueException e
                ? e.retry() != RaftQueueException.Retry.USELESS
                : cause instanceof VirtualMachineError; // such as a transient OutOfMemoryError
        return retryable ? Failure.TRANSIENT : Failure.PERMANENT;
    }

    private void warnHeldBack(LeasedDelivery<T> suspect) {
        suspectWarnings.add(
                "the worker of queue " + queue.name() + " may leave handlers idle: message " + suspect.id()
                        + " has to wait, because its earlier lease expired, as after a crash. Such messages run a few at a"
                        + " time, so that one that crashes the process does not dead-letter the others",
                clock.nanoTime());
    }

    private void onOverdue(Task<LeasedDelivery<T>> task, Invocation<LeasedDelivery<T>> invocation) {
        HandlerContext context;
        synchronized (lock) {
            context = task.invocation == invocation ? contexts.get(task) : null;
        }
        if (context == null) {
            return;
        }
        var stack = new TimeoutException("the stack of thread " + context.thread.getName());
        stack.setStackTrace(context.thread.getStackTrace());
        boolean advancing = invocation.messages.stream()
                .anyMatch(each -> each.nanosSinceProgressChanged() < Calls.nanos(options.maxRun()) / 2);
        LOG.warn(
                "{} is still being handled after {} (maxRun): {}{}",
                Invocation.describe(invocation.messages),
                TimeText.of(options.maxRun()),
                options.interruptAtMaxRun()
                        ? "its handler is interrupted"
                        : "its lease is no longer extended, so another worker may receive it",
                advancing ? "; its progress was still advancing: raise maxRun if such a job needs longer" : "",
                stack);
        if (options.interruptAtMaxRun()) {
            interrupt(task, invocation);
        }
    }

    /** Interrupts the handler under the lock, so that the interrupt cannot hit the next one on the same thread. */
    private void interrupt(Task<LeasedDelivery<T>> task, Invocation<LeasedDelivery<T>> invocation) {
        synchronized (lock) {
            HandlerContext context = contexts.get(task);
            if (context != null && task.invocation == invocation) {
                context.timedOut = invocation.state == Invocation.State.OVERDUE;
                context.thread.interrupt();
            }
        }
    }

    // Handler threads

    private void requestThread(Task<LeasedDelivery<T>> task) {
        Executor executor = options.executor();
        try {
            if (executor == null) {
                workers.threads.execute(threadPrefix, options.virtualThreads(), () -> runTask(task, true));
            } else {
                workers.callbacks.execute(() -> submit(executor, task));
            }
        } catch (RuntimeException | Error e) { // such as a failure to create a thread
            onRejected(task, e);
        }
    }

    /** Submits a task to the user's executor, which may block, throw anything, or run the task on this thread. */
    private void submit(Executor executor, Task<LeasedDelivery<T>> task) {
        Thread submitter = Thread.currentThread();
        try {
            executor.execute(() -> runTask(task, Thread.currentThread() == submitter));
            report((machine, now) -> machine.taskAccepted(task, now));
        } catch (Throwable e) {
            onRejected(task, e);
        } finally {
            boolean unused = Thread.interrupted(); // this thread goes on to run other callbacks
        }
    }

    private void onRejected(Task<LeasedDelivery<T>> task, Throwable cause) {
        boolean released = ask((machine, now) -> machine.taskRejected(task, now));
        if (released) {
            warnNoThread(Causes.textOf(cause, cause::toString));
        }
    }

    private void warnNoThread(String reason) {
        threadWarnings.add(
                "no thread for a worker of queue " + queue.name()
                        + ": its messages are released, and it will retry; give it an executor with " + concurrency()
                        + " free threads or more, or lower its concurrency: "
                        + reason,
                clock.nanoTime());
    }

    /**
     * Runs handlers on this thread for as long as the machine has invocations for the task.
     *
     * @param libraryThread whether the thread belongs to this library, rather than to the user's executor
     */
    private void runTask(Task<LeasedDelivery<T>> task, boolean libraryThread) {
        var context = new HandlerContext(this);
        HandlerContext outer = workers.enter(context);
        try {
            Invocation<LeasedDelivery<T>> invocation =
                    ask((machine, now) -> onTaskStarted(task, context, now)).orElse(null);
            while (invocation != null) {
                invocation = finish(task, context, invocation, handleInTrace(context, invocation), libraryThread);
            }
        } catch (VirtualMachineError e) {
            context.ended = true; // before the recovery can look
            workers.supervisor.report(e); // the application's executor would not
            throw e;
        } finally {
            workers.leave(outer);
        }
    }

    // The on... methods take the lock again, because @GuardedBy is not checked through a lambda.
    private Optional<Invocation<LeasedDelivery<T>>> onTaskStarted(
            Task<LeasedDelivery<T>> task, HandlerContext context, long now) {
        synchronized (lock) {
            Invocation<LeasedDelivery<T>> invocation = machine.taskStarted(task, now);
            if (invocation != null) {
                contexts.put(task, context);
            }
            return Optional.ofNullable(invocation);
        }
    }

    /** The messages of a batch have different traces. */
    private Settlement handleInTrace(HandlerContext context, Invocation<LeasedDelivery<T>> invocation) {
        return work.maxBatchSize() == 1
                ? invocation.messages.get(0).handleInTrace(() -> handle(context, invocation))
                : handle(context, invocation);
    }

    /** Runs the handler, and returns what to do with the messages that it did not settle. Never throws. */
    private Settlement handle(HandlerContext context, Invocation<LeasedDelivery<T>> invocation) {
        context.submittedCommand = false;
        // A user's executor may hand over an interrupted thread.
        boolean before = options.executor() != null && context.thread.isInterrupted();
        try {
            work.handler().handle(queue, invocation.messages);
            // The standard idiom restores the interrupt flag and returns.
            boolean interrupted = context.timedOut || (context.thread.isInterrupted() && !before);
            if (interrupted && invocation.messages.stream().anyMatch(each -> !each.isSettled())) {
                throw new InterruptedException("the handler was interrupted");
            }
            return Settlement.ack();
        } catch (Throwable e) { // other JVM languages throw Throwables that are neither Exceptions nor Errors
            if (hasOutlastedDrain(invocation) || invocation.messages.stream().anyMatch(each -> each.isStoppedBy(e))) {
                return Settlement.release(); // removes a cancelled message, and costs the others no delivery
            }
            Duration delay = failures.backoff(invocation.messages, e);
            failures.report(invocation.messages, e, delay);
            String prefix = context.timedOut ? "the handler exceeded maxRun: " : "";
            return new Settlement(Settlement.Kind.NACK, delay, prefix + ErrorText.of(e));
        }
    }

    private boolean hasOutlastedDrain(Invocation<LeasedDelivery<T>> invocation) {
        synchronized (lock) {
            return invocation.hasOutlastedDrain();
        }
    }

    /** Reports that a handler has returned, and returns the next invocation for its thread. */
    private @Nullable Invocation<LeasedDelivery<T>> finish(
            Task<LeasedDelivery<T>> task,
            HandlerContext context,
            Invocation<LeasedDelivery<T>> invocation,
            Settlement settlement,
            boolean libraryThread) {
        // The worker's own commands on this thread do not count, or one ack would keep the next from being coalesced.
        boolean ordered = context.submittedCommand && queue.hasPendingCallsOnThisThread();
        List<LeasedDelivery<T>> unsettled = new ArrayList<>(invocation.messages.size());
        Map<Attempt<T>, Command<LeasedDelivery<T>>> submitted = null;
        for (LeasedDelivery<T> message : invocation.messages) {
            boolean settled = message.isSettled(); // first, because another thread may be settling it
            Attempt<T> attempt = message.lastAttempt();
            if (attempt != null) {
                Settlement retry = settlement.kind() == Settlement.Kind.ACK ? attempt.settlement() : settlement;
                submitted = submitted == null ? new LinkedHashMap<>() : submitted;
                submitted
                        .computeIfAbsent(attempt, none -> new Command<>(new ArrayList<>(), retry))
                        .messages
                        .add(message);
            } else if (!settled) {
                unsettled.add(message);
            }
        }
        var outcome = new HandlerResult<>(
                settlement, unsettled, submitted == null ? List.of() : List.copyOf(submitted.values()), ordered);
        Returned<T> returned = ask(
                ordered ? ThreadOrder.FOLLOWS : ThreadOrder.IGNORES,
                (machine, now) -> onHandlerReturned(task, context, outcome, libraryThread, now));
        if (submitted != null) {
            submitted.forEach((attempt, command) -> watch(returned.machine, command, attempt.done()));
        }
        return returned.next;
    }

    /** The machine that a handler returned to, and the next invocation for its thread. */
    private record Returned<T>(
            WorkerMachine<LeasedDelivery<T>> machine,
            @Nullable Invocation<LeasedDelivery<T>> next) {}

    private Returned<T> onHandlerReturned(
            Task<LeasedDelivery<T>> task,
            HandlerContext context,
            HandlerResult<LeasedDelivery<T>> outcome,
            boolean libraryThread,
            long now) {
        synchronized (lock) {
            // Only an interrupt that the application caused on its own thread is left to the application.
            if (libraryThread || context.timedOut || task.invocation().hasOutlastedDrain()) {
                boolean unused = Thread.interrupted();
            }
            if (task.invocation().state == Invocation.State.OVERDUE
                    && outcome.settlement().kind() == Settlement.Kind.ACK) {
                task.invocation()
                        .withoutOvertaking(outcome.unsettled(), new ArrayList<>())
                        .forEach(LeasedDelivery::onLateSuccess);
            }
            context.closing = false;
            context.timedOut = false;
            Invocation<LeasedDelivery<T>> next = machine.handlerReturned(task, outcome, now);
            if (next == null) {
                contexts.remove(task);
            }
            return new Returned<>(machine, next);
        }
    }

    // Control

    void start() {
        boolean mayBeLimited = queue.limitsDeliveries() || queue.maxDeliveries() < 0;
        report((machine, now) -> {
            if (mayBeLimited) {
                machine.deferPrefetch();
            }
            if (work.pausesWhenIdle()) {
                machine.pauseWhenIdle();
            }
            machine.start(now);
        });
    }

    /** Replaces the machine, and keeps the handlers that are running. Safe to repeat. */
    void restart() {
        List<CompletableFuture<?>> forgotten = ask((machine, now) -> onRestart(now));
        forgotten.forEach(response -> response.cancel(false));
    }

    /** Returns the responses that the old machine was waiting for. */
    private List<CompletableFuture<?>> onRestart(long now) {
        synchronized (lock) {
            contexts.entrySet().removeIf(each -> each.getValue().ended || each.getKey().invocation == null);
            var next = new WorkerMachine<LeasedDelivery<T>>(
                    options, work.maxBatchSize(), work.fillNanos(), workers.quarantine);
            next.takeOver(machine, List.copyOf(contexts.keySet()), now);
            List<CompletableFuture<?>> forgotten = List.copyOf(responses.values());
            responses.clear();
            machine = next;
            return forgotten;
        }
    }

    void tick() {
        report(WorkerMachine::tick);
    }

    boolean isIdle() {
        boolean backlog = queue.hasReadyMessages();
        synchronized (lock) {
            return machine.holdsNothing() && !(backlog && machine.state() == WorkerMachine.State.ACTIVE);
        }
    }

    /** Returns the messages whose handlers are running. */
    List<LeasedDelivery<T>> runningMessages() {
        List<LeasedDelivery<T>> messages = new ArrayList<>();
        synchronized (lock) {
            for (Task<LeasedDelivery<T>> task : contexts.keySet()) {
                if (task.invocation != null) {
                    messages.addAll(task.invocation.messages);
                }
            }
        }
        return messages;
    }

    WorkerActivity activity() {
        synchronized (lock) {
            if (!machine.isClosed()) {
                return new WorkerActivity(!machine.holdsNothing(), 0);
            } else if (machine.isQuiescent(task -> false)) {
                return WorkerActivity.IDLE;
            }
            long left = Calls.nanos(options.drain()) - (clock.nanoTime() - stoppedAt);
            long more = INTERRUPT_TIMEOUT.toNanos();
            return new WorkerActivity(false, Math.max(0, Math.min(left, Long.MAX_VALUE - more) + more));
        }
    }

    @Override
    public int running() {
        synchronized (lock) {
            return machine.occupiedSlots();
        }
    }

    @Override
    public void pause() {
        report(WorkerMachine::pause);
    }

    @Override
    public void resume() {
        report(WorkerMachine::resume);
    }

    @Override
    public boolean isPaused() {
        synchronized (lock) {
            return machine.state() == WorkerMachine.State.PAUSED;
        }
    }

    @Override
    public void resize(int limit) {
        int checked = WorkerOptions.of(limit).concurrency();
        report((machine, now) -> machine.resize(checked, now));
    }

    @Override
    public int concurrency() {
        synchronized (lock) {
            return machine.concurrency();
        }
    }

    /** Stops leasing, and releases messages whose handler has not started. The first call starts the drain timeout. */
    void stop() {
        boolean backlog = queue.hasReadyMessages();
        report((machine, now) -> onStop(backlog, now));
    }

    private void onStop(boolean backlog, long now) {
        synchronized (lock) {
            if (!machine.isClosed()) {
                stoppedAt = clock.nanoTime();
            }
            machine.stop(backlog, now);
        }
    }

    @Override
    public void close() {
        stop();
        drain();
        finishClosing();
    }

    /** Waits for the handlers until the drain timeout, and then interrupts them. Call {@link #stop} first. */
    void drain() {
        HandlerContext caller = workers.currentHandler();
        if (caller != null) {
            caller.worker.markClosing(caller);
        }
        List<HandlerContext> exiting = handlers();
        exiting.removeIf(context -> !context.isExitingJvm());
        Predicate<Task<LeasedDelivery<T>>> exempt = task -> isExempt(task, exiting, caller != null);
        await(machine -> machine.isQuiescent(exempt), stoppedAt(), Calls.nanos(options.drain()));
        int maxDeliveries = queue.maxDeliveries();
        report((machine, now) -> onDrainEnded(exempt, maxDeliveries, now));
    }

    private void onDrainEnded(Predicate<Task<LeasedDelivery<T>>> exempt, int maxDeliveries, long now) {
        synchronized (lock) {
            if (machine.endDrain(exempt, maxDeliveries, now)) {
                interruption = new Interruption(Thread.currentThread(), clock.nanoTime());
            }
        }
    }

    /** Waits briefly for the handlers that {@link #drain} has interrupted, and abandons those that run on. */
    void finishClosing() {
        synchronized (lock) {
            if (interruption != null) {
                await(
                        machine -> leavesClosingToOtherThread() || !machine.awaitsInterrupted(),
                        interruption.at,
                        INTERRUPT_TIMEOUT.toNanos());
            }
        }
        long sinceStop = clock.nanoTime() - stoppedAt();
        queue.awaitReturns(Math.min(RETURN_TIMEOUT_NANOS, Calls.nanos(options.drain())) - sinceStop);
        report((machine, now) -> {
            if (!leavesClosingToOtherThread()) { // in the same step, or this handler could be interrupted in between
                machine.stopWaiting(now);
            }
        });
    }

    /** A handler must not wait for those that another thread has interrupted: it may be one of them, and would lose its lease. */
    private boolean leavesClosingToOtherThread() {
        synchronized (lock) {
            return workers.isHandlerThread() && interruption != null && interruption.by != Thread.currentThread();
        }
    }

    private long stoppedAt() {
        synchronized (lock) {
            return stoppedAt;
        }
    }

    private List<HandlerContext> handlers() {
        synchronized (lock) {
            return new ArrayList<>(contexts.values());
        }
    }

    private void markClosing(HandlerContext context) {
        synchronized (lock) {
            context.closing = true;
            lock.notifyAll();
        }
    }

    /** A handler that closes a worker waits neither for itself nor for others that do so, or they would deadlock. */
    private boolean isExempt(Task<LeasedDelivery<T>> task, List<HandlerContext> exiting, boolean inHandler) {
        synchronized (lock) {
            HandlerContext context = Objects.requireNonNull(contexts.get(task));
            return context.thread == Thread.currentThread()
                    || (inHandler && context.closing)
                    || exiting.contains(context);
        }
    }

    /** Waits for the condition or the timeout, even if this thread is interrupted. The interrupt is kept. */
    private void await(Predicate<WorkerMachine<LeasedDelivery<T>>> condition, long start, long timeoutNanos) {
        boolean interrupted = false;
        synchronized (lock) {
            while (clock.nanoTime() - start < timeoutNanos && !condition.test(machine)) {
                try {
                    clock.waitUntil(lock, start + timeoutNanos);
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void join() throws InterruptedException {
        var shutdownHook = DaemonThreads.create("raftqueue-" + workers.nodeId + "-shutdown", workers.closeNode);
        try {
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        } catch (IllegalStateException e) { // the JVM is already shutting down
            workers.closeNode.run();
        }
        try {
            Calls.awaitInterruptibly(drained);
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException e) {
                LOG.debug("worker of queue {} stopped because the JVM is shutting down", queue.name());
            }
        }
    }
}
