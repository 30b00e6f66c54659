package io.raftqueue.internal.node.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.ClosedException;
import io.raftqueue.NodeFailedException;
import io.raftqueue.NotAllowedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.node.async.Calls;
import io.raftqueue.internal.node.fetch.Fetches.Fetch;
import io.raftqueue.internal.queue.QueueFigures;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.text.Causes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The callers of this node that want messages of one queue, served in the order in which they came.
 *
 * <ul>
 *   <li>Fetches are proposed for the first callers in line, for as many as there are messages. The messages go to the
 *       callers that are first when they arrive, in the order in which the fetches were proposed. So a caller that leaves
 *       before costs nothing.
 *   <li>While fetches are in flight, the next one waits for as many callers: an entry in the log costs far more than a
 *       message.
 *   <li>A caller that does not wait, or no longer waits, is told that there is no message when this replica
 *       shows none after a fetch found none, or after a read barrier confirmed that it is up to date. So an empty queue costs no
 *       entry in the log.
 *   <li>A message belongs to its caller once the caller's future is completed with it. A message that finds no caller
 *       is put back to its old place at once, before anything else is taken.
 * </ul>
 *
 * <p>Each event {@linkplain #change changes} the data under one lock, and then {@link #advance} serves those callers in
 * line for whom nothing is in flight. Futures are completed, and users' code runs, outside the lock. Only the end of a
 * handle or of the node looks at all callers.
 */
final class WaitingCallers {
    private static final Logger LOG = LoggerFactory.getLogger(WaitingCallers.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final String queue;
    private final Asking how;
    private final LocalConsumers consumers;

    @GuardedBy("this")
    private final CallerLine line = new CallerLine();

    @GuardedBy("this")
    private final Fetches fetches;

    private final FetchCommands commands;
    private final Handovers handovers;

    @GuardedBy("this")
    private final Deadlines deadlines;

    private final CallerFailures failures;

    /** Callers in line that do not wait for a message, and for whom nothing is in flight. */
    @GuardedBy("this")
    private final Set<Caller<?>> notWaiting = new LinkedHashSet<>();

    /** True for a short time after a failure. */
    @GuardedBy("this")
    private boolean paused;

    /** Whether only memory was missing to begin the next fetch. */
    @GuardedBy("this")
    private boolean noMemory;

    @GuardedBy("this")
    private boolean retired;

    WaitingCallers(String queue, Asking how, LocalConsumers consumers) {
        this.queue = queue;
        this.how = how;
        this.consumers = consumers;
        this.fetches = new Fetches(consumers.memory);
        this.commands = new FetchCommands(queue, how, consumers);
        this.handovers = new Handovers(this, consumers);
        this.deadlines = new Deadlines(consumers.timer, consumers.clock, this::timeIsUp);
        this.failures = new CallerFailures(queue, consumers);
    }

    /**
     * Adds a caller. It waits up to {@code waitNanos} for a message, and then up to its own timeout for the cluster.
     * False when this object was given up, see {@link #retire}.
     */
    boolean enter(Caller<?> caller, long waitNanos) {
        return change(outside -> onEnter(caller, waitNanos, outside));
    }

    private synchronized void onEnter(Caller<?> caller, long waitNanos, List<Runnable> outside) {
        Supplier<RuntimeException> ended = caller.owner.refusal();
        Supplier<RuntimeException> refusal = ended != null ? ended : consumers.lifecycle.refusal();
        if (refusal != null) {
            outside.add(() -> caller.fail(refusal.get()));
        } else {
            caller.leaving = () -> leave(caller);
            line.add(caller);
            deadlines.begin(caller, waitNanos, consumers.clock.getAsLong());
            uncovered(caller, outside);
        }
    }

    /** Gives up this object if it has no callers and messages, so that deleted queues use no memory. */
    synchronized boolean retire() {
        if (line.size == 0 && fetches.isEmpty() && handovers.isEmpty()) {
            retired = true;
            deadlines.stop();
        }
        return retired;
    }

    /**
     * Handles an event, then serves the callers in line for whom nothing is in flight. False when this object was given
     * up.
     *
     * @param event changes the data, and adds to the list what must run outside the lock. Its {@code on...} method takes the
     *     lock again, because {@code @GuardedBy} is not checked through a lambda
     */
    private boolean change(Consumer<List<Runnable>> event) {
        var outside = new ArrayList<Runnable>(4);
        synchronized (this) {
            if (retired) {
                return false;
            }
            event.accept(outside);
            fetches.cancelNeedless(line.size, outside);
            cover(outside);
            advance(outside);
        }
        for (Runnable each : outside) {
            try {
                each.run();
            } catch (RuntimeException | Error e) { // such as a missing thread: it does not affect the next caller
                LOG.error("a caller who waits for messages could not be served", e);
            }
        }
        return true;
    }

    /** Call this when anything changed for the callers in line. Never blocks. */
    void next() {
        change(outside -> {});
    }

    /** Begins a fetch, or a check for an empty queue, for the callers in line for whom nothing is in flight. */
    @GuardedBy("this")
    private void advance(List<Runnable> outside) {
        noMemory = false;
        // The messages of a cancelled fetch go back first: otherwise others would overtake them.
        if (!paused && fetches.cancelled == 0 && line.firstUncovered != null) {
            QueueFigures figures = consumers.backend.figures(queue);
            long there = Asking.ready(how, figures);
            if (there > fetches.messages && !gathers()) {
                propose(there - fetches.messages, figures == null ? 0 : figures.bytes(), outside);
            } else if (there == 0 && handovers.returning() == 0) {
                outside.add(() -> consumers.backend.awaited(queue, how.leases()));
                checkEmpty(outside);
            }
        }
    }

    /** Whether an answer will come soon, and serve more callers than a fetch now: that fetch is proposed after it. */
    @GuardedBy("this")
    private boolean gathers() {
        return line.size - line.covered < fetches.callers && !fetches.quiet();
    }

    /** Covers as many callers as the fetches in flight are for. */
    @GuardedBy("this")
    private void cover(List<Runnable> outside) {
        while (line.covered < fetches.callers) {
            Caller<?> next = line.coverNext();
            if (next == null) {
                break;
            }
            if (!next.waits) {
                notWaiting.remove(next);
            }
        }
        while (line.covered > fetches.callers) {
            Caller<?> last = line.uncoverLast();
            if (last != null) {
                uncovered(last, outside);
            }
        }
    }

    /** No fetch is in flight for this caller. */
    @GuardedBy("this")
    private void uncovered(Caller<?> caller, List<Runnable> outside) {
        Supplier<RuntimeException> why = caller.stopped;
        if (why != null) {
            remove(caller);
            outside.add(() -> caller.fail(why.get()));
        } else if (!caller.waits && !caller.checking) {
            notWaiting.add(caller);
        }
    }

    /**
     * Proposes a fetch for the first callers in line without one.
     *
     * @param there how many messages this member knows of. It may lag behind the others: so the fetch is for no more
     *     callers, but asks for all that these want
     */
    @GuardedBy("this")
    private void propose(long there, long bytesThere, List<Runnable> outside) {

        var callers = new ArrayList<Caller<?>>(1);
        long wanted = 0;
        long deadline = 0;
        long now = consumers.clock.getAsLong();
        long most = Math.min(there, FetchCommands.LARGEST);
        for (Caller<?> next = line.firstUncovered; next != null && wanted < most; next = next.after) {
            long until = next.waits ? now + next.timeoutNanos : next.due;
            deadline = callers.isEmpty() || until - deadline > 0 ? until : deadline;
            callers.add(next);
            wanted += next.max;
        }
        var fetch = new Fetch(callers, line.lastNumber, now, deadline);
        // Under the lock, so that fetches and returns are applied in the order in which they are noted here.
        noMemory = !commands.submit(fetch, (int) Math.min(wanted, FetchCommands.LARGEST), most, bytesThere, this);
        if (noMemory) {
            return;
        }
        fetches.add(fetch);
        callers.forEach(caller -> caller.fetch = fetch);
        cover(outside);
        outside.add(() -> Calls.whenDone(fetch.result, (result, failure) -> {
            if (failure == null) {
                answered(fetch, result);
            } else {
                failed(fetch, Causes.unwrapped(failure));
            }
        }));
    }

    /** Checks, for callers that do not wait, whether there are messages that this replica does not know yet. */
    @GuardedBy("this")
    private void checkEmpty(List<Runnable> outside) {
        for (Caller<?> caller : notWaiting) {
            caller.checking = true;
            outside.add(() -> Calls.whenDone(
                    consumers.backend.readBarrier(queue, caller.due), (done, failure) -> checked(caller, failure)));
        }
        notWaiting.clear();
    }

    private void checked(Caller<?> caller, @Nullable Throwable failure) {
        change(outside -> onChecked(caller, failure, outside));
    }

    private synchronized void onChecked(Caller<?> caller, @Nullable Throwable failure, List<Runnable> outside) {
        caller.checking = false;
        boolean empty = isEmpty();
        if (line.isCovered(caller)) { // by a fetch that began since: it may serve the caller
            if (failure != null && caller.overdue) {
                fail(caller, outOfTime(caller), outside);
            }
        } else if (failure != null) {
            fail(caller, Causes.unwrapped(failure), outside);
        } else if (empty) {
            none(caller, outside);
        } else if (caller.inLine) {
            uncovered(caller, outside);
        }
    }

    /** Whether this replica shows no message, and none is on its way back. */
    @GuardedBy("this")
    private boolean isEmpty() {
        return handovers.returning() + fetches.cancelled == 0
                && Asking.ready(how, consumers.backend.figures(queue)) == 0;
    }

    /** Handles the result of a fetch, which is null when it will never be known. May run on the replica's threads. */
    void answered(Fetch fetch, @Nullable Result result) {
        if (result == null) {
            lost(fetch);
        } else {
            commands.read(result, fetch.asked, messages -> arrived(fetch, messages));
        }
    }

    private void arrived(Fetch fetch, List<FetchedMessage> messages) {
        change(outside -> onArrived(fetch, messages, outside));
    }

    private synchronized void onArrived(Fetch fetch, List<FetchedMessage> messages, List<Runnable> outside) {
        fetches.settle(fetch, FetchedMessage.size(messages), outside);
        if (fetch.underWay) {
            fetch.arrived = messages;
            serve(outside);
        } else {
            handovers.putBack(messages, outside); // nobody needs them any more
        }
    }

    /** Gives arrived messages to the first callers in line, in the order of the fetches. */
    @GuardedBy("this")
    private void serve(List<Runnable> outside) {
        Fetch fetch = fetches.nextArrived();
        while (fetch != null && fetch.arrived != null) {
            give(fetch.arrived, fetch.lastCaller, outside);
            // A fetch may find none because too many expired before the first that did not: then the next one goes on.
            if (fetch.arrived.isEmpty() && isEmpty()) {
                for (Caller<?> caller : fetch.callers) {
                    if (!caller.waitedAfter(fetch.asked) && caller.stopped == null) {
                        none(caller, outside); // else a message may have come before its wait ended: check again
                    }
                }
            }
            fetch = fetches.nextArrived();
        }
    }

    /** Only to callers that were in line when the fetch was proposed: a later one may know of a purge since then. */
    @GuardedBy("this")
    private void give(List<FetchedMessage> messages, long lastCaller, List<Runnable> outside) {
        int from = 0;
        Caller<?> first = line.first;
        while (from < messages.size() && first != null && first.number <= lastCaller) {
            Caller<?> caller = first;
            remove(caller);
            if (!caller.isGone()) {
                int to = (int) Math.min(messages.size(), (long) from + caller.max);
                handovers.offer(caller, messages.subList(from, to), outside);
                from = to;
            }
            first = line.first;
        }
        handovers.putBack(messages.subList(from, messages.size()), outside);
    }

    /**
     * Puts back messages that their caller received and did not use, and counts their memory again. False when this
     * object was given up, see {@link #retire}.
     *
     * @param done see {@link Returns#putBack}
     */
    boolean putBack(List<FetchedMessage> messages, Consumer<Boolean> done) {
        return change(outside -> {
            consumers.memory.add(FetchedMessage.size(messages));
            handovers.putBack(messages, outside, done);
        });
    }

    private void failed(Fetch fetch, Throwable failure) {
        if (failure instanceof CancellationException) {
            return; // by fetches.cancelNeedless()
        }
        change(outside -> onFailed(fetch, failure, outside));
        if (failure instanceof NodeFailedException) {
            consumers.end(() -> new NodeFailedException(String.valueOf(failure.getMessage()), failure));
        } else if (failure instanceof ClosedException) {
            consumers.end(() -> new ClosedException(String.valueOf(failure.getMessage()), failure));
        }
    }

    private synchronized void onFailed(Fetch fetch, Throwable failure, List<Runnable> outside) {
        boolean unknown = failure instanceof OutcomeUnknownException;
        if (unknown) {
            fetch.overdue = true; // it may still bring messages
        } else {
            fetches.settle(fetch, 0, outside);
            if (fetches.remove(fetch)) {
                pause();
            }
            cover(outside);
        }
        for (Caller<?> caller : fetch.callers) {
            boolean wantsToKnow = !caller.waits && caller.stopped == null && caller.due - fetch.deadline <= 0;
            if (failure instanceof NotAllowedException
                    || (wantsToKnow && (unknown || !line.isCovered(caller)))) { // else another fetch may serve it
                fail(caller, failure, outside);
            }
        }
        serve(outside);
    }

    @GuardedBy("this")
    private void pause() {
        if (!paused) {
            var unused = consumers.timer.schedule(this::resume, PAUSE_NANOS, TimeUnit.NANOSECONDS);
            paused = true;
        }
    }

    private void resume() {
        change(outside -> onResume());
    }

    private synchronized void onResume() {
        paused = false;
    }

    /**
     * It will never be known whether the fetch removed messages: so as many callers fail as it was for, from the first
     * in line on.
     */
    private void lost(Fetch fetch) {
        change(outside -> onLost(fetch, outside));
    }

    private synchronized void onLost(Fetch fetch, List<Runnable> outside) {
        fetches.settle(fetch, 0, outside);
        if (fetches.remove(fetch)) { // else it was cancelled, or failed for sure
            Caller<?> first = line.first;
            for (int left = fetch.callers.size();
                    left > 0 && first != null && first.number <= fetch.lastCaller;
                    left--) {
                fail(first, failures.unknown("its answer is lost"), outside);
                first = line.first;
            }
            serve(outside);
        }
    }

    /** The caller wants no message any more: it has cancelled or completed its future. */
    void leave(Caller<?> caller) {
        change(outside -> onLeave(caller, outside));
    }

    private synchronized void onLeave(Caller<?> caller, List<Runnable> outside) {
        if (!handovers.takeBack(caller, outside)) {
            remove(caller);
        }
    }

    /** Removes a caller from the line; false if it is not there. */
    @GuardedBy("this")
    private boolean remove(Caller<?> caller) {
        if (!line.remove(caller)) {
            return false;
        }
        deadlines.remove(caller);
        if (!caller.waits) {
            notWaiting.remove(caller);
        }
        caller.fetch = null;
        return true;
    }

    @GuardedBy("this")
    private void none(Caller<?> caller, List<Runnable> outside) {
        if (remove(caller)) {
            outside.add(caller::none);
        }
    }

    @GuardedBy("this")
    private void fail(Caller<?> caller, Throwable failure, List<Runnable> outside) {
        if (remove(caller)) {
            outside.add(() -> caller.fail(failure));
        }
    }

    /**
     * A caller whose wait is over wants an answer now. One whose time for the cluster is over fails, unless the replica
     * will answer soon.
     */
    private void timeIsUp() {
        change(outside -> onTimeout(outside));
    }

    private synchronized void onTimeout(List<Runnable> outside) {
        long now = consumers.clock.getAsLong();
        for (Caller<?> caller : deadlines.over(now)) {
            if (caller.waits) {
                endWait(caller, now, outside);
            } else if (!deadlines.awaitsReplica(caller, now)) {
                fail(caller, outOfTime(caller), outside);
            }
        }
    }

    @GuardedBy("this")
    private void endWait(Caller<?> caller, long now, List<Runnable> outside) {
        deadlines.remove(caller);
        deadlines.begin(caller, 0, now);
        if (!line.isCovered(caller)) {
            uncovered(caller, outside);
        }
    }

    @GuardedBy("this")
    private RuntimeException outOfTime(Caller<?> caller) {
        return line.isCovered(caller)
                ? failures.unknown("the time was up; if it was, it is put back")
                : failures.notBegun(caller, handovers.returning() > 0, noMemory);
    }

    /** Fails these callers at once, except those that a fetch in flight may serve: they fail if it does not. */
    void stop(Predicate<Caller<?>> which, Supplier<RuntimeException> why) {
        change(outside -> onStop(which, why, outside));
    }

    private synchronized void onStop(
            Predicate<Caller<?>> which, Supplier<RuntimeException> why, List<Runnable> outside) {
        long now = consumers.clock.getAsLong();
        Caller<?> next = line.first;
        while (next != null) {
            Caller<?> caller = next;
            next = caller.after;
            if (which.test(caller)) {
                caller.stopped = why;
                if (caller.waits) {
                    endWait(caller, now, outside);
                } else if (!line.isCovered(caller)) {
                    uncovered(caller, outside);
                }
            }
        }
    }

    /** Whether no messages are on their way to a caller or back. */
    synchronized boolean quiet() {
        return handovers.isEmpty() && fetches.quiet();
    }

    /**
     * Puts back messages that callers have not accepted yet because their threads are busy. Then these callers fail.
     */
    void recall(Supplier<RuntimeException> why) {
        change(outside -> handovers.recall(why, () -> failures.unknown(why), outside));
    }

    /** The replica gives no more answers: fails all callers. */
    void abandon(Supplier<RuntimeException> why) {
        change(outside -> onAbandon(why, outside));
    }

    private synchronized void onAbandon(Supplier<RuntimeException> why, List<Runnable> outside) {
        Caller<?> first = line.first;
        while (first != null) {
            fail(first, failures.unknown(why), outside);
            first = line.first;
        }
        handovers.abandon(() -> failures.unknown(why), outside);
    }

    /** Messages that were removed, and neither handed to a caller yet nor put back. */
    synchronized int inFlight() {
        return handovers.messages();
    }
}
