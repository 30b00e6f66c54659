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
    private final Settling<T> settling;
    private final HandlerLeases<T> leases;
    private final HandlerFailures failures;

    @GuardedBy("this")
    private final Draining<T> draining;

    private final LimitedWarnings refusals = new LimitedWarnings(1, LOG::warn);

    @GuardedBy("this")
    private final Set<HandlerRun<T>> runs = new LinkedHashSet<>();

    /** Completes when the worker is closed and its handlers have finished, or when the node fails. */
    private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();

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
        Executor answers = options.executor() == null ? workers.readers : workers.callbacks;
        this.intake = new Intake<>(this, queue, workers.timer, answers, threads, work);
        this.settling = new Settling<>(this, workers.timer);
        this.leases = new HandlerLeases<>(this, runs, workers.timer);
        this.failures = new HandlerFailures(queue, options.onFailure());
        this.draining = new Draining<>(this, runs, options.drain());
    }

    /** Requests messages if there are free slots. */
    void ask() {
        intake.ask();
    }

    /** Returns how many more handlers may start under the given concurrency limit. */
    synchronized int free(int most) {
        return Math.min(most - running(), 2 * most - runs.size());
    }

    synchronized void arrived(List<HandlerRun<T>> come) {
        runs.addAll(come);
        leases.scheduleCheck();
    }

    void nodeFailed(NodeFailedException failure) {
        ended.completeExceptionally(failure);
    }

    /** Runs the handler on this thread, and settles its messages. */
    void run(HandlerRun<T> run) {
        if (!begin(run)) {
            return;
        }
        if (run.asks == Thread.currentThread()) { // the user's executor runs it inline, which must not block other runs
            intake.passOnElsewhere();
        }
        Settlement outcome = handle(run);
        boolean interrupted = end(run);
        settling.settle(run, outcome, interrupted);
        intake.free();
    }

    /** Returns false if the run was released by a close or pause, or if all its deliveries are stale. */
    private boolean begin(HandlerRun<T> run) {
        synchronized (this) {
            if (run.over) {
                return false;
            }
            if (run.begin()) {
                workers.handlers.put(Thread.currentThread(), this);
                return true;
            }
        }
        over(run);
        return false;
    }

    private Settlement handle(HandlerRun<T> run) {
        boolean before = Thread.currentThread().isInterrupted();
        try {
            work.handler().handle(queue.together(run.messages));
            boolean interrupted = Thread.currentThread().isInterrupted() && !before;
            if (interrupted && run.messages.stream().anyMatch(each -> !each.isSettled())) {
                // The standard idiom restores the interrupt flag and returns.
                throw new InterruptedException("the handler was interrupted");
            }
            return Settlement.ack();
        } catch (Throwable e) { // other JVM languages throw Throwables that are neither Exceptions nor Errors
            if (!isGivenUp(run)) { // otherwise close() has already logged it
                failures.tell(run.messages, e);
            }
            return Settlement.nack(Causes.textOf(e, e::toString));
        }
    }

    /** Records that the handler has returned. Returns true if {@link #close()} had abandoned it. */
    private synchronized boolean end(HandlerRun<T> run) {
        run.thread = null;
        workers.handlers.remove(Thread.currentThread());
        run.handled = true;
        handled++;
        if (run.givenUp) {
            boolean interrupted = Thread.interrupted(); // do not leak the interrupt to the executor
            LOG.debug("{} ended, interrupted: {}", run, interrupted);
        } else if (run.asks == Thread.currentThread()) {
            // The user's executor ran it inline on a library thread, which goes on to dispatch other messages.
            boolean unused = Thread.interrupted();
        }
        return run.givenUp;
    }

    /** Releases the messages of a run that got no thread, because another worker may have one. */
    void refused(HandlerRun<T> run, Object why) {
        synchronized (this) {
            if (!run.waits()) {
                return; // already released by a close, or just started
            }
            release(run);
        }
        refusals.add(
                "no thread for a worker of queue " + queue.name()
                        + ": its messages are released, and it will retry; give it an executor with " + concurrency()
                        + " free threads or more, or lower its concurrency: "
                        + why,
                System.nanoTime());
        intake.waitAMoment();
        settling.settle(run, run.messages, Settlement.release());
    }

    /** Ensures that no handler gets this run. */
    @GuardedBy("this")
    private void release(HandlerRun<T> run) {
        run.over = true;
        intake.forget(run);
    }

    /** Records that this many messages of the run are settled, or never will be. */
    void settled(HandlerRun<T> run, int messages) {
        boolean all;
        synchronized (this) {
            run.settled += messages;
            all = run.settled == run.messages.size();
        }
        if (all) {
            over(run);
        }
    }

    /** Finishes the run and frees its slot. */
    void over(HandlerRun<T> run) {
        synchronized (this) {
            run.over = true;
            if (runs.remove(run) && run.handled) {
                handled--;
            }
            notifyAll();
        }
        forget();
        intake.free();
    }

    /** Records that no more messages will arrive. */
    synchronized void noMore() {
        closed = true;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    synchronized boolean isGivenUp(HandlerRun<T> run) {
        return run.givenUp;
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
    public void resize(int most) {
        intake.resize(most);
    }

    @Override
    public int concurrency() {
        return intake.concurrency();
    }

    /** Stops leasing, and releases messages whose handler has not started. The first call starts the drain timeout. */
    void stop() {
        synchronized (this) {
            draining.begin();
            closed = true;
        }
        intake.recall();
    }

    void releaseUnbegun() {
        List<HandlerRun<T>> all;
        synchronized (this) {
            all = List.copyOf(runs);
        }
        releaseUnbegun(all);
    }

    /**
     * @param candidates a subset of {@link #runs}
     */
    void releaseUnbegun(Collection<HandlerRun<T>> which) {
        List<HandlerRun<T>> unbegun = new ArrayList<>();
        synchronized (this) {
            for (HandlerRun<T> run : which) {
                if (run.waits()) {
                    release(run);
                    unbegun.add(run);
                }
            }
        }
        unbegun.forEach(run -> settling.settle(run, run.messages, Settlement.release()));
    }

    @Override
    public void close() {
        stop();
        HandlingWorker<?> own = workers.handlers.get(Thread.currentThread());
        if (own != null) {
            own.closesInHandler();
        }
        drain(own != null);
        threads.close();
        forget();
    }

    private synchronized void closesInHandler() {
        draining.closesInHandler();
    }

    private synchronized void drain(boolean inHandler) {
        draining.await(intake::isQuiet, inHandler);
    }

    /** Deregisters this worker from the node once it is stopped and its last handler has returned. */
    private void forget() {
        boolean isOver;
        boolean isEmpty;
        synchronized (this) {
            isOver = draining.isOver();
            isEmpty = draining.hasBegun() && runs.isEmpty();
        }
        if (isOver) {
            ended.complete(null);
        }
        if (isEmpty) {
            workers.remove(this);
        }
    }

    @Override
    public void join() throws InterruptedException {
        var stop = new Thread(workers.closeNode, "raftqueue-" + workers.nodeId + "-shutdown");
        try {
            Runtime.getRuntime().addShutdownHook(stop);
        } catch (IllegalStateException e) { // the JVM is already shutting down
            workers.closeNode.run();
        }
        try {
            Calls.awaitInterruptibly(ended);
        } finally {
            try {
                Runtime.getRuntime().removeShutdownHook(stop);
            } catch (IllegalStateException e) {
                LOG.debug("worker of queue {} stopped because the JVM is shutting down", queue.name());
            }
        }
    }
}
