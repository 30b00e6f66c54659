package io.raftqueue.internal.node.fetch;

import static io.raftqueue.internal.node.fetch.RacingReplica.QUEUE;
import static io.raftqueue.simulation.Racing.check;

import io.raftqueue.ClosedException;
import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.RaftQueueException;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.StoredState;
import io.raftqueue.simulation.Racing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The real {@link LocalConsumers} of one schedule, with a record of its calls and messages. Each result is checked as it
 * arrives, and the whole record by {@link #checkAtRest}. The clock moves only when a scenario says so, so that no timer hides
 * a missed wake-up.
 */
final class RacingCallers {
    static final Duration LONG_WAIT = Duration.ofHours(1);
    static final Duration SHORT_WAIT = Duration.ofMillis(20);
    static final FetchMode PIPELINED = FetchMode.LEASE.asWorker().withRuns(FetchMode.Runs.OF_GROUPS);
    private static final List<FetchMode> MODES =
            List.of(FetchMode.TAKE, FetchMode.TAKE, FetchMode.LEASE, FetchMode.LEASE.named("other"), PIPELINED);
    private static final List<Duration> WAITS = List.of(Duration.ZERO, SHORT_WAIT, LONG_WAIT);
    private static final int MESSAGE_BYTES = 100;

    private final SplittableRandom random;
    private final RacingThreads threads;
    private final Executor callbacks;
    private final Lifecycle handle = new Lifecycle();
    private final List<Call> calls = new ArrayList<>();
    private final List<Thread> interrupted = new ArrayList<>();
    final ManualClock clock = new ManualClock();
    final RacingReplica replica;
    final LocalConsumers consumers;

    /** One or two, so that callers share a wait queue in some schedules, and take turns in others. */
    final List<FetchMode> modes;

    private Duration timeout = Duration.ofDays(1);

    /** Whether the scenario gives calls a reason to fail, other than their cancellation or a close. */
    private boolean mayFail;

    private boolean busy;
    private boolean injectsFaults;
    private boolean closing;
    private boolean crashed;
    private boolean restarted;
    private long sent;
    private long purged;
    private int openPutBacks;

    /** @param stepped see {@link RacingThreads} */
    RacingCallers(SplittableRandom random, boolean stepped) {
        this.random = random;
        threads = new RacingThreads(stepped, random);
        callbacks = threads.newSerialExecutor("callbacks");
        modes = random.nextBoolean() ? List.of(draw(MODES)) : List.of(draw(MODES), draw(MODES));
        replica = random.nextInt(4) == 0
                ? new RacingClient(clock, threads, random)
                : new RacingReplica(clock, threads, random);
        long memory = random.nextInt(3) == 0 ? 3 * MESSAGE_BYTES / 2 : 1 << 30;
        // Another member may allow larger messages, which exceed the memory that is reserved for their fetch.
        int maxMessageBytes = random.nextBoolean() ? MESSAGE_BYTES : 1;
        consumers = replica.newConsumers(
                clock.newSteppedScheduler(), threads.newSerialExecutor("reader"), maxMessageBytes, memory);
    }

    /** One call and its outcome. */
    final class Call {
        private final FetchMode mode;
        private final Duration wait;
        private final Caller<List<FetchedMessage>> caller;
        private final long since = clock.nanoTime();
        private final int committedBefore = replica.committed;
        private final long purgedBefore = purged;

        /** The calls of its wait queue that had entered before it began. */
        private final List<Call> earlier = new ArrayList<>();

        private boolean entered;
        private boolean withdrawing;
        private boolean ended;
        private boolean putBack;
        private List<Long> offered = List.of();
        private List<Long> kept = List.of();
        private @Nullable Throwable failure;

        private Call(Lifecycle owner, FetchMode mode, int max, Duration wait) {
            this.mode = mode;
            this.wait = wait;
            calls.stream()
                    .filter(call -> call.entered && call.mode.equals(mode))
                    .forEach(earlier::add);
            Executor completion = busy || random.nextInt(3) == 0 ? callbacks : Runnable::run;
            caller = new Caller<>(owner, max, timeout.toNanos(), completion, this::convert);
            var unused = caller.whenComplete(this::onEnd);
        }

        @SuppressWarnings("ThreadPriorityCheck") // a point at which Fray may switch threads
        private List<FetchedMessage> convert(List<FetchedMessage> messages) {
            checkNoLockIsHeld();
            offered = numbers(messages);
            Thread.yield();
            return messages;
        }

        private void checkNoLockIsHeld() {
            WaitingCallers waitQueue = caller.waitQueue;
            check(waitQueue == null || !Thread.holdsLock(waitQueue), "the code of %s runs under the lock", this);
        }

        private void onEnd(@Nullable List<FetchedMessage> messages, @Nullable Throwable cause) {
            checkNoLockIsHeld();
            ended = true;
            failure = cause;
            if (messages == null) {
                check(hasReason(cause), "%s failed without a reason: %s", this, cause);
            } else if (messages.isEmpty()) {
                check(clock.nanoTime() - since >= wait.toNanos(), "%s ended before its wait", this);
                check(replica.wasEmptySince(committedBefore), "%s found nothing, but the queue was never empty", this);
            } else {
                kept = numbers(messages);
                check(kept.size() <= caller.max, "%s got too many messages: %s", this, kept);
                check(Collections.min(kept) > purgedBefore, "%s got %s after their purge", this, kept);
                for (Call other : earlier) {
                    check(!isOrdered() || !other.caller.enqueued, "%s was served before %s", this, other);
                }
            }
        }

        /** A lease that waits at a server has no place in the order. */
        private boolean isOrdered() {
            return !restarted && (consumers.client == null || !mode.leases());
        }

        private boolean hasReason(@Nullable Throwable cause) {
            if (cause instanceof CancellationException) {
                return withdrawing;
            }
            return cause instanceof ClosedException
                    ? closing || caller.owner.isStopped()
                    : cause instanceof RaftQueueException && mayFail;
        }

        /** Returns whether the call was withdrawn. */
        boolean cancel() {
            withdrawing = true;
            boolean cancelled = caller.cancel(false);
            check(!cancelled || caller.isCancelled(), "%s has a result, although it was cancelled", this);
            return cancelled;
        }

        /** Blocks as {@code take} does, until the call ends or an interrupt withdraws it. */
        void awaitInterruptibly() {
            withdrawing = true;
            try {
                var unused = caller.await();
            } catch (InterruptedException e) {
                check(caller.isCancelled(), "%s was interrupted, but not withdrawn", this);
            } catch (RaftQueueException e) {
                check(caller.isCompletedExceptionally(), "%s threw %s, but has not failed", this, e);
            }
        }

        /** Waits for the numbers of its messages. */
        List<Long> join() {
            return numbers(caller.join());
        }

        /** Returns the messages that it has taken. */
        void putBack() {
            List<FetchedMessage> messages = caller.join();
            putBack = true;
            openPutBacks++;
            consumers.putBack(messages, returned -> {
                openPutBacks--;
                check(returned || mayFail, "%s could not put back its messages", this);
            });
        }

        @Override
        public String toString() {
            return "call " + calls.indexOf(this) + " (" + (mode.leases() ? "lease " : "take ") + caller.max + ", wait "
                    + wait + ")";
        }
    }

    private static List<Long> numbers(List<FetchedMessage> messages) {
        return messages.stream()
                .map(message -> message.readBody().sentAtMillis())
                .toList();
    }

    <T> T draw(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    Call enterAny() {
        return enter(handle, draw(modes), random.nextInt(3) == 0 ? 2 : 1, draw(WAITS));
    }

    Call enter(Lifecycle owner, FetchMode mode, int max, Duration wait) {
        var call = new Call(owner, mode, max, wait);
        calls.add(call);
        consumers.enter(QUEUE, mode, call.caller, wait.toNanos());
        call.entered = true;
        return call;
    }

    /** Fetches messages for new callers whose thread has yet to accept them, as far as the memory allows. */
    void offerToBusyCallers(int count) {
        busy = true;
        send(2 * count + 1, false);
        for (int i = 0; i < count; i++) {
            enterAny();
        }
        busy = false;
        stepExceptCallbacks();
    }

    void stepExceptCallbacks() {
        while (threads.stepExcept(callbacks)) {}
    }

    /** Cancels one of the open calls, if there is any. Between steps, it may interrupt the call instead. */
    void withdrawAny() {
        List<Call> open =
                calls.stream().filter(call -> call.entered && !call.ended).toList();
        if (open.isEmpty()) {
            return;
        }
        Call call = draw(open);
        if (!threads.stepped || random.nextBoolean()) {
            call.cancel();
        } else { // on a thread of its own, because it may block until the scenario takes further steps
            interrupted.add(Racing.start("interrupted", () -> {
                Thread.currentThread().interrupt();
                call.awaitInterruptibly();
            }));
        }
    }

    void sendAny() {
        send(1 + random.nextInt(2), random.nextBoolean());
    }

    /** Sends through another member, or through this one, where an early lease may follow. One thread sends and purges. */
    void send(int count, boolean here) {
        List<MessageBody> bodies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            bodies.add(new MessageBody(new byte[MESSAGE_BYTES], "", Map.of(), ++sent, null));
        }
        var send = new Command.SendAll(QUEUE, bodies);
        if (here) {
            var unused = replica.submit(send, 0);
        } else {
            replica.commitRemote(send);
        }
    }

    void purge() {
        replica.submit(new Command.Purge(QUEUE), 0).join();
        purged = sent;
    }

    void injectFaults(int count) {
        mayFail = true;
        injectsFaults = true;
        replica.faults = count;
    }

    /** Lets the calls from now on time out. */
    void limitTimeouts(Duration limit) {
        mayFail = true;
        timeout = limit;
    }

    void endShortWaits() {
        clock.advance(SHORT_WAIT);
    }

    /** Retires the idle wait queues, as the periodic sweep does. */
    void sweep() {
        consumers.waitQueues.values().removeIf(WaitingCallers::retire);
    }

    void closeHandle() {
        handle.stop(RacingCallers::closed);
        consumers.onHandleClosed(handle, RacingCallers::closed);
    }

    /** Takes the first step of a node's close. */
    void stopNode() {
        closing = true;
        consumers.stop(RacingCallers::closed);
    }

    /** Takes the steps of a node's close up to the end of the time for handing over messages, without that wait. */
    void stopAndRecall() {
        stopNode();
        consumers.waitQueues.values().forEach(waitQueue -> waitQueue.recall(RacingCallers::closed));
    }

    void closeNode() {
        if (random.nextBoolean()) {
            stopNode();
        } else {
            stopAndRecall();
        }
        consumers.finish(RacingCallers::closed);
        replica.close();
        consumers.abandon(RacingCallers::closed);
    }

    void crashNode() {
        closing = true;
        crashed = true;
        mayFail = true;
        consumers.stop(RacingCallers::closed);
        replica.close();
        consumers.abandon(RacingCallers::closed);
    }

    /** Recovers as after an {@link OutOfMemoryError}. */
    void restart() {
        restarted = true;
        mayFail = true;
        consumers.restart();
    }

    private static RuntimeException closed() {
        return new ClosedException("closed");
    }

    /** Runs up to this many tasks of the stepped background work. */
    void step(int tasks) {
        for (int i = 0; i < tasks && threads.step(); i++) {}
    }

    void awaitRest() throws InterruptedException {
        threads.awaitRest();
    }

    private void advance(Duration time) throws InterruptedException {
        clock.advance(time);
        awaitRest();
    }

    /** Call this once the scenario's own threads have ended. */
    void checkAtRest() throws InterruptedException {
        awaitRest();
        if (injectsFaults) {
            replica.faults = 0;
            advance(Duration.ofMillis(100)); // the pause after a failure
        }
        for (Thread thread : interrupted) {
            thread.join();
        }
        awaitRest();
        checkNobodyIsForgotten();
        advance(Duration.ofSeconds(10));
        for (Call call : calls) {
            check(call.ended || call.wait.equals(LONG_WAIT), "%s has outlasted its wait", call);
        }
        advance(LONG_WAIT);
        for (Call call : calls) {
            check(call.ended, "%s never ends", call);
        }
        checkMessages();
        if (replica.returns == 0) {
            calls.forEach(RacingCallers::checkOrder);
        }
        if (!crashed) {
            checkNothingIsHeld();
            sweep();
            check(consumers.waitQueues.isEmpty() && consumers.byQueue.isEmpty(), "an idle wait queue stays");
        }
        check(consumers.waitingByHandle.all().isEmpty(), "a handle still has a call");
    }

    private void checkNobodyIsForgotten() {
        int open = 0;
        for (Call call : calls) {
            if (!call.ended) {
                open++;
                check(!call.wait.isZero(), "%s has no result", call);
                check(!closing && !call.caller.owner.isStopped(), "%s has outlasted a close", call);
                check(replica.ready() == 0, "%s waits beside a ready message", call);
            }
        }
        check(
                consumers.callerCount(QUEUE) == open,
                "%d callers are counted, not %d",
                consumers.callerCount(QUEUE),
                open);
    }

    private static void checkOrder(Call call) {
        for (Call other : call.earlier) {
            if (call.isOrdered() && !call.kept.isEmpty() && !other.kept.isEmpty()) {
                check(other.kept.get(0) < call.kept.get(0), "%s got an older message than %s", call, other);
            }
        }
    }

    private void checkNothingIsHeld() {
        check(consumers.inFlight(QUEUE) == 0, "%d messages stay in flight", consumers.inFlight(QUEUE));
        check(consumers.memory.used() == 0, "%d bytes stay reserved", consumers.memory.used());
        check(openPutBacks == 0, "%d put-backs have not ended exactly once", openPutBacks);
    }

    /** Each message is in exactly one place, unless a fault explains its loss and a caller was told. */
    private void checkMessages() {
        List<Long> leased = replica.messages(StoredState.LEASED);
        List<Long> found = replica.messages(StoredState.READY);
        check(found.stream().allMatch(number -> number > purged), "%s are ready after a purge", found);
        found.addAll(replica.takenByOthers);
        List<Long> excused = new ArrayList<>(replica.lost);
        int inDoubt = 0;
        for (Call call : calls) {
            found.addAll(call.putBack ? List.of() : call.kept);
            for (long number : call.kept) {
                check(
                        !call.mode.leases() || number <= purged || leased.contains(number),
                        "%s has lost its lease",
                        call);
            }
            boolean unknown = call.failure instanceof OutcomeUnknownException;
            excused.addAll(restarted && unknown ? call.offered : List.of());
            inDoubt += !call.mode.leases() && (unknown || call.caller.isCancelled()) ? call.caller.max : 0;
        }
        for (long number : replica.stored) {
            int places = Collections.frequency(found, number);
            check(places <= 1, "message %d is in %d places", number, places);
            if (places == 0 && number > purged) {
                check(crashed || excused.contains(number), "message %d has reached nobody", number);
                check(
                        leased.contains(number) || inDoubt-- > 0,
                        "no caller was told that message %d may be lost",
                        number);
            }
        }
    }
}
