package io.raftqueue.internal.model.backend;

import static io.raftqueue.simulation.Racing.check;
import static io.raftqueue.simulation.Racing.together;

import io.raftqueue.OutcomeUnknownException;
import io.raftqueue.internal.base.heap.HeapBudget;
import io.raftqueue.internal.base.heap.HeapShare;
import io.raftqueue.simulation.Race;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Races the thread that has a call in its queue against the call's deadline, its cancellation and a shutdown. */
class OpenCallRaces {
    private static final long DEADLINE = TimeUnit.SECONDS.toNanos(1);
    private static final String RESULT = "result";

    private final HeapShare heap = new HeapBudget(1L << 40).share();
    private final OpenCalls calls = new OpenCalls("node01", heap, () -> {});

    /** A call, and what really happened to it. */
    private static final class Tracked {
        final List<String> late = new ArrayList<>();
        final OpenCall<String> call;
        boolean applied;
        boolean cancelled;

        Tracked(SplittableRandom random) {
            call = new OpenCall<>(
                    random.nextBoolean() ? new CallFuture<>() : new CompletableFuture<>(),
                    late::add,
                    10,
                    random.nextBoolean() ? 1000 : 0,
                    random.nextInt(8) > 0,
                    DEADLINE,
                    0);
        }

        /** What a node does: it may queue the call first, and may reject it. */
        void runOnNode(SplittableRandom random) {
            if (random.nextBoolean() && (!call.enqueue() || random.nextBoolean()) && call.discardIfDone()) {
                return;
            }
            if (random.nextInt(4) == 0) {
                call.reject(new IllegalStateException("not applied: rejected"));
            } else if (call.begin()) {
                apply();
            }
        }

        /** What a client does: a server may refuse the call, which then waits again. */
        void runOnClient(SplittableRandom random) {
            call.enqueue();
            for (int refusals = random.nextInt(3); call.tryBegin(); refusals--) {
                if (refusals == 0) {
                    apply();
                    return;
                }
                checkNotReportedAsNotApplied();
                check(call.requeue(), "a call in flight could not be queued again");
            }
            check(call.discardIfDone(), "a call that is not done could not begin");
        }

        /** Queues the call, and then sends it and takes it back in turns. */
        void advance(int steps) {
            for (int i = 0; i < steps; i++) {
                if (!call.enqueue()) {
                    applied = applied ? !call.requeue() : call.tryBegin();
                }
            }
        }

        private void apply() {
            applied = true;
            if (!call.caller.complete(RESULT)) {
                call.completeLate(RESULT);
            }
        }

        private Throwable failure() {
            return call.caller.isDone()
                    ? call.caller.handle((result, failure) -> failure).join()
                    : null;
        }

        private boolean isReportedAsNotApplied() {
            Throwable failure = failure();
            return call.mutates
                    && failure != null
                    && !call.caller.isCancelled()
                    && !(failure instanceof OutcomeUnknownException);
        }

        private void checkNotReportedAsNotApplied() {
            check(!isReportedAsNotApplied(), "a call began, but failed with %s", failure());
        }

        void checkEnd() {
            check(call.caller.isDone(), "a call never ended, in stage %s", call.get());
            check(cancelled == call.caller.isCancelled(), "cancel returned %s", cancelled);
            Throwable failure = failure();
            if (applied) {
                checkNotReportedAsNotApplied();
                check(late.equals(failure == null ? List.of() : List.of(RESULT)), "%s, then %s", failure, late);
            } else if (cancelled || failure instanceof OutcomeUnknownException) {
                check(late.equals(Arrays.asList((String) null)), "%s and not applied, but then %s", failure, late);
            } else {
                check(failure != null && late.size() <= 1, "%s, then %s", failure, late);
            }
        }
    }

    @Race(schedules = 200)
    void onNode(SplittableRandom random) throws InterruptedException {
        var tracked = admitted(random);
        race(tracked, random.split(), () -> tracked.runOnNode(random));
    }

    @Race(schedules = 250)
    void onClient(SplittableRandom random) throws InterruptedException {
        var tracked = admitted(random);
        race(tracked, random.split(), () -> tracked.runOnClient(random));
    }

    /** The thread of the queue is stalled, so only the deadline or the shutdown can end the call. */
    @Race(schedules = 300)
    void deadlineAndShutdownEndEveryCall(SplittableRandom random) throws InterruptedException {
        var tracked = admitted(random);
        OpenCall<String> call = tracked.call;
        boolean closes = random.nextBoolean();
        int before = random.nextInt(3);
        int during = 1 + random.nextInt(3);
        tracked.advance(before);
        together(() -> tracked.advance(during), () -> {
            if (closes) {
                close();
            } else {
                tick(DEADLINE);
            }
            check(call.caller.isDone(), "the call is still open, in stage %s", call.get());
        });
        if (tracked.applied) {
            tracked.checkNotReportedAsNotApplied();
        }
        // Only this stage stops a thread that has just seen the call as not done.
        check(
                !tracked.isReportedAsNotApplied() || call.get() == OpenCall.Stage.ABORTED,
                "a call failed as not applied in stage %s",
                call.get());
    }

    @Race(schedules = 100)
    void callsFromManyThreadsAreCountedAndListed(SplittableRandom random) throws InterruptedException {
        var first = new Tracked(random);
        var second = new Tracked(random);
        var stalled = new Tracked(random);
        together(
                () -> {
                    check(calls.admit(first.call), "refused");
                    first.runOnNode(random);
                },
                () -> {
                    check(calls.admit(second.call), "refused");
                    second.runOnClient(random);
                },
                () -> check(calls.admit(stalled.call), "refused"),
                () -> tick(DEADLINE));
        tick(DEADLINE);
        check(stalled.call.discardIfDone(), "a call outlived its deadline");
        List.of(first, second, stalled).forEach(Tracked::checkEnd);
        checkNothingIsHeld();
    }

    @Race(schedules = 30)
    void onlyOneOfTwoLargeCallsIsAdmitted() throws InterruptedException {
        var first = large(OpenCalls.MAX_WAITING_BYTES);
        var second = large(OpenCalls.MAX_WAITING_BYTES);
        together(() -> calls.admit(first), () -> calls.admit(second));
        check(first.caller.isDone() != second.caller.isDone(), "refused: both or none");
        (first.caller.isDone() ? second : first).reject(new IllegalStateException());
        checkNothingIsHeld();
    }

    /** The derived futures stand for those whose completion ran out of memory. */
    @Race(schedules = 100)
    void derivedFuturesStayReachable() throws InterruptedException {
        var caller = new CallFuture<String>();
        var call = OpenCall.read(caller, DEADLINE, 0);
        var first = new CompletableFuture<String>();
        var second = new CompletableFuture<String>();
        check(calls.admit(call) && call.begin(), "refused");
        together(
                () -> {
                    caller.complete(RESULT);
                    tick(0);
                },
                () -> caller.addDerived(first, Runnable::run),
                () -> ((CallFuture<String>) caller.thenApply(result -> result)).addDerived(second, Runnable::run));
        calls.failLostCompletions("ran out of memory");
        check(first.isDone() && second.isDone(), "the caller of a derived future waits forever");
        checkNothingIsHeld();
    }

    private Tracked admitted(SplittableRandom random) {
        var tracked = new Tracked(random);
        check(calls.admit(tracked.call), "refused");
        return tracked;
    }

    private void race(Tracked tracked, SplittableRandom random, Runnable queue) throws InterruptedException {
        together(queue::run, () -> interfere(tracked, random), () -> interfere(tracked, random));
        tracked.checkEnd();
        checkNothingIsHeld();
    }

    private void interfere(Tracked tracked, SplittableRandom random) {
        switch (random.nextInt(6)) {
            case 0 -> tick(DEADLINE);
            case 1 -> tick(3 * DEADLINE);
            case 2 -> close();
            case 3 -> {
                if (tracked.call.caller.cancel(false)) {
                    tracked.cancelled = true;
                }
            }
            default -> {}
        }
    }

    private void tick(long now) {
        calls.tick(now, () -> "the state");
    }

    private void close() {
        calls.close(() -> new IllegalStateException("not applied: closed"));
    }

    private void checkNothingIsHeld() {
        tick(0);
        check(calls.isEmpty(), "a call that is done is still listed");
        check(heap.used() == 0, "%d bytes of heap are still counted", heap.used());
        check(!calls.admit(large(OpenCalls.MAX_WAITING_BYTES + 1)), "a share was released twice");
        check(calls.admit(large(OpenCalls.MAX_WAITING_BYTES)), "a share was never released");
    }

    private static OpenCall<String> large(long bytes) {
        return new OpenCall<>(new CompletableFuture<>(), late -> {}, Math.toIntExact(bytes), 1, true, DEADLINE, 0);
    }
}
