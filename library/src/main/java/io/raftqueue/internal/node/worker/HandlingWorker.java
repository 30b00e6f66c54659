package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.NodeFailedException;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.net.LimitedWarnings;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.text.Causes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leases messages for free handler slots, and settles each message when its handler returns. Each invocation is tracked
 * as a {@link HandlerRun}. Leasing the next messages overlaps with settling the previous ones, so that a handler does
 * not wait for two commits per message. A worker therefore holds at most twice as many messages as it can process
 * concurrently.
 *
 * @param <T> the payload type
 */
final class HandlingWorker<T> implements Worker {
    private static final Logger LOG = LoggerFactory.getLogger(HandlingWorker.class);

    final WorkSource<T> queue;
    final WorkerOptions options;
    private final Work<T> work;
    private final HandlerThreads threads;
    private final Workers workers;
    private final Intake<T> intake;
    private final Settler<T> settler;
    private final HandlerLeases<T> leases;
    private final HandlerFailures failures;

    @GuardedBy("this")
    private final Drainer<T> drainer;

    private final LimitedWarnings rejectionWarnings = new LimitedWarnings(1, LOG::warn);

    @GuardedBy("this")
    private final Set<HandlerRun<T>> runs = new LinkedHashSet<>();

    /** Completes when the worker is closed and its handlers have finished, or when the node fails. */
    private final CompletableFuture<@Nullable Void> terminated = new CompletableFuture<>();

    /** The number of runs that were handled and are being settled. */
    @GuardedBy("this")
    private int handled;

    @GuardedBy("this")
    private boolean closed;

    HandlingWorker(WorkSource<T> queue, Workers workers, WorkerOptions options, Work<T> work) {
        this.queue = queue;
        this.options = options;
        this.work = work;
        this.threads =
                new HandlerThreads(workers.nodeId + "-" + queue.name(), options.concurrency(), options.executor());
        this.workers = workers;
        // A user's executor may run the handler on the calling thread.
        Executor dispatchExecutor = options.executor() == null ? workers.readers : workers.callbacks;
        this.intake = new Intake<>(this, queue, workers.timer, dispatchExecutor, threads, work);
        this.settler = new Settler<>(this, workers.timer);
        this.leases = new HandlerLeases<>(this, runs, workers.timer);
        this.failures = new HandlerFailures(queue, options.onFailure());
        this.drainer = new Drainer<>(this, runs, options.drain());
    }

    /** Requests messages if there are free slots. */
    void requestMessages() {
        intake.requestMessages();
    }

    /** Returns how many more handlers may start under the given concurrency limit. */
    synchronized int freeSlots(int limit) {
        return Math.min(limit - running(), 2 * limit - runs.size());
    }

    synchronized void addRuns(List<HandlerRun<T>> newRuns) {
        runs.addAll(newRuns);
        leases.scheduleCheck();
    }

    void nodeFailed(NodeFailedException failure) {
        terminated.completeExceptionally(failure);
    }

    /** Runs the handler on this thread, and settles its messages. */
    void run(HandlerRun<T> run) {
        if (!startRun(run)) {
            return;
        }
        if (run.submitter == Thread.currentThread()) {
            // The user's executor runs it inline, which must not block other runs.
            intake.dispatchAsync();
        }
        Settlement outcome = handle(run);
        boolean abandoned = onHandlerReturned(run);
        settler.settle(run, outcome, abandoned);
        intake.onSlotFreed();
    }

    /** Returns false if the run was released by a close or pause, or if all its deliveries are stale. */
    private boolean startRun(HandlerRun<T> run) {
        synchronized (this) {
            if (run.isFinished()) {
                return false;
            }
            if (run.start()) {
                workers.handlers.put(Thread.currentThread(), this);
                return true;
            }
        }
        finishRun(run);
        return false;
    }

    private Settlement handle(HandlerRun<T> run) {
        List<LeasedDelivery<T>> messages = run.messages();
        boolean before = Thread.currentThread().isInterrupted();
        try {
            work.handler().handle(queue.asBatch(messages));
            boolean interrupted = Thread.currentThread().isInterrupted() && !before;
            if (interrupted && messages.stream().anyMatch(each -> !each.isSettled())) {
                // The standard idiom restores the interrupt flag and returns.
                throw new InterruptedException("the handler was interrupted");
            }
            return Settlement.ack();
        } catch (Throwable e) { // other JVM languages throw Throwables that are neither Exceptions nor Errors
            if (!run.isAbandoned()) { // otherwise close() has already logged it
                failures.report(messages, e);
            }
            return Settlement.nack(Causes.textOf(e, e::toString));
        }
    }

    /** Records that the handler has returned. Returns true if {@link #close()} had abandoned it. */
    private synchronized boolean onHandlerReturned(HandlerRun<T> run) {
        run.onHandlerReturned();
        workers.handlers.remove(Thread.currentThread());
        handled++;
        if (run.isAbandoned()) {
            boolean interrupted = Thread.interrupted(); // do not leak the interrupt to the executor
            LOG.debug("{} ended, interrupted: {}", run, interrupted);
        } else if (run.submitter == Thread.currentThread()) {
            // The user's executor ran it inline on a library thread, which goes on to dispatch other messages.
            boolean unused = Thread.interrupted();
        }
        return run.isAbandoned();
    }

    /** Releases the messages of a run that got no thread, because another worker may have one. */
    void onRejected(HandlerRun<T> run, Object reason) {
        synchronized (this) {
            if (!run.isQueued()) {
                return; // already released by a close, or just started
            }
            release(run);
        }
        rejectionWarnings.add(
                "no thread for a worker of queue " + queue.name()
                        + ": its messages are released, and it will retry; give it an executor with " + concurrency()
                        + " free threads or more, or lower its concurrency: "
                        + reason,
                System.nanoTime());
        intake.backOff();
        settler.settle(run, run.messages(), Settlement.release());
    }

    /** Ensures that no handler gets this run. */
    @GuardedBy("this")
    private void release(HandlerRun<T> run) {
        run.finish();
        intake.remove(run);
    }

    /** Records that this many messages of the run are settled, or never will be. */
    void onSettled(HandlerRun<T> run, int messages) {
        if (run.onSettled(messages)) {
            finishRun(run);
        }
    }

    /** Finishes the run and frees its slot. */
    void finishRun(HandlerRun<T> run) {
        synchronized (this) {
            run.finish();
            if (runs.remove(run) && run.isHandled()) {
                handled--;
            }
            notifyAll();
        }
        deregisterIfDone();
        intake.onSlotFreed();
    }

    /** Records that no more messages will arrive. */
    synchronized void markClosed() {
        closed = true;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    @Override
    public synchronized int running() {
        return runs.size() - handled;
    }

    @Override
    public void pause() {
        intake.pause(true);
    }

    @Override
    public void resume() {
        intake.pause(false);
    }

    @Override
    public boolean isPaused() {
        return intake.isPaused();
    }

    @Override
    public void resize(int limit) {
        intake.resize(limit);
    }

    @Override
    public int concurrency() {
        return intake.concurrency();
    }

    /** Stops leasing, and releases messages whose handler has not started. The first call starts the drain timeout. */
    void stop() {
        synchronized (this) {
            drainer.start();
            closed = true;
        }
        intake.cancelPending();
    }

    void releasePending() {
        List<HandlerRun<T>> all;
        synchronized (this) {
            all = List.copyOf(runs);
        }
        releasePending(all);
    }

    /**
     * @param candidates a subset of {@link #runs}
     */
    void releasePending(Collection<HandlerRun<T>> candidates) {
        List<HandlerRun<T>> pending = new ArrayList<>();
        synchronized (this) {
            for (HandlerRun<T> run : candidates) {
                if (run.isQueued()) {
                    release(run);
                    pending.add(run);
                }
            }
        }
        pending.forEach(run -> settler.settle(run, run.messages(), Settlement.release()));
    }

    @Override
    public void close() {
        stop();
        HandlingWorker<?> callingWorker = workers.handlers.get(Thread.currentThread());
        if (callingWorker != null) {
            callingWorker.markHandlerClosing();
        }
        drain(callingWorker != null);
        threads.close();
        deregisterIfDone();
    }

    private synchronized void markHandlerClosing() {
        drainer.markHandlerClosing();
    }

    private synchronized void drain(boolean inHandler) {
        drainer.await(intake::isIdle, inHandler);
    }

    /** Deregisters this worker from the node once it is stopped and its last handler has returned. */
    private void deregisterIfDone() {
        boolean drained;
        boolean isEmpty;
        synchronized (this) {
            drained = drainer.isFinished();
            isEmpty = drainer.isStarted() && runs.isEmpty();
        }
        if (drained) {
            terminated.complete(null);
        }
        if (isEmpty) {
            workers.remove(this);
        }
    }

    @Override
    public void join() throws InterruptedException {
        var shutdownHook = new Thread(workers.closeNode, "raftqueue-" + workers.nodeId + "-shutdown");
        try {
            Runtime.getRuntime().addShutdownHook(shutdownHook);
        } catch (IllegalStateException e) { // the JVM is already shutting down
            workers.closeNode.run();
        }
        try {
            Calls.awaitInterruptibly(terminated);
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException e) {
                LOG.debug("worker of queue {} stopped because the JVM is shutting down", queue.name());
            }
        }
    }
}
