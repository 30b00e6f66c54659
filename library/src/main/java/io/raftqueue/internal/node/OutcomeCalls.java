package io.raftqueue.internal.node;

import io.raftqueue.MessageOutcome;
import io.raftqueue.NoLeaderException;
import io.raftqueue.OverloadedException;
import io.raftqueue.internal.base.lifecycle.ByOwner;
import io.raftqueue.internal.base.lifecycle.Lifecycle;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.model.backend.OutcomeSource.Report;
import io.raftqueue.internal.model.command.Feature;
import io.raftqueue.internal.model.command.OutcomeKind;
import io.raftqueue.internal.model.command.OutcomeLookup;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one node or client that look up an outcome, or wait for it. A call reads linearizably, waits while the message
 * is pending, and at its deadline reads once more. Thread-safe.
 */
final class OutcomeCalls {
    /** How long the read at the deadline may take. After that the call ends with its first answer. */
    private static final Duration LAST_READ_TIMEOUT = Duration.ofSeconds(1);

    private static final long RETRY_DELAY_MILLIS = 200;

    private final ReplicatedNode node;

    /** The calls that have not ended, by the lifecycle of their queue handle. */
    private final ByOwner<CompletableFuture<Report>> open = new ByOwner<>();

    OutcomeCalls(ReplicatedNode node) {
        this.node = node;
    }

    MessageOutcome find(ReplicatedQueue<?> queue, Lifecycle handle, OutcomeLookup lookup) {
        return describe(queue, Calls.await(start(queue, handle, lookup, Duration.ZERO)));
    }

    <R> @Nullable R progress(ReplicatedQueue<?> queue, Lifecycle handle, OutcomeLookup lookup, Class<R> type) {
        Report report = Calls.await(start(queue, handle, lookup, Duration.ZERO));
        return report.outcome().kind() == OutcomeKind.NOT_KEPT && report.progress() == null
                ? null
                : describe(queue, report).progress(type);
    }

    CompletableFuture<MessageOutcome> await(
            ReplicatedQueue<?> queue, Lifecycle handle, OutcomeLookup lookup, Duration wait) {
        CompletableFuture<Report> call = start(queue, handle, lookup, wait);
        CompletableFuture<MessageOutcome> outcome =
                Calls.completeOn(call, report -> describe(queue, report), node.threads);
        Calls.whenDone(outcome, (done, failure) -> call.cancel(false));
        return outcome;
    }

    private MessageOutcome describe(ReplicatedQueue<?> queue, Report report) {
        return ReportedOutcome.of(
                queue.name(), report, node.backend.supports(Feature.OUTCOMES), queue.payloads.resultCodecs());
    }

    private CompletableFuture<Report> start(
            ReplicatedQueue<?> queue, Lifecycle handle, OutcomeLookup lookup, Duration wait) {
        long end = node.deadline(wait);
        long firstDeadline = wait.compareTo(queue.timeout()) > 0 ? end : queue.deadline();
        var call = new CompletableFuture<Report>();
        open.add(handle, call);
        Calls.whenDone(call, (report, failure) -> open.remove(handle, call));
        CompletableFuture<Report> first = Calls.start(() -> {
            queue.checkOpen(); // only now, because closing sets its flag first and then looks for calls
            return node.outcomeSource().findOutcome(lookup, firstDeadline);
        });
        Calls.whenDone(first, (report, failure) -> {
            long remaining = end - node.clock.nanoTime();
            if (failure != null) {
                call.completeExceptionally(Causes.unwrap(failure));
            } else if (report.outcome().kind() == OutcomeKind.NOT_KEPT && wait.compareTo(Duration.ZERO) > 0) {
                call.complete(new Report(report.outcome().withoutAttempts(), null)); // nothing would end the wait
            } else if (!report.outcome().kind().isPending() || remaining <= 0) {
                call.complete(report);
            } else {
                var byId = new OutcomeLookup(lookup.queue(), report.outcome().id());
                schedule(call, () -> timeOut(call, byId, report), remaining);
                watch(call, byId, report.epoch());
            }
        });
        return call;
    }

    private void watch(CompletableFuture<Report> call, OutcomeLookup lookup, int epoch) {
        CompletableFuture<Report> ended = Calls.start(() -> node.outcomeSource().awaitOutcome(lookup, epoch));
        Calls.whenDone(call, (report, failure) -> ended.cancel(false));
        Calls.whenDone(ended, (report, failure) -> {
            Throwable cause = failure == null ? null : Causes.unwrap(failure);
            if (cause == null && !report.outcome().kind().isPending()) {
                call.complete(report);
            } else if (cause == null || cause instanceof NoLeaderException || cause instanceof OverloadedException) {
                schedule(call, () -> watch(call, lookup, epoch), TimeUnit.MILLISECONDS.toNanos(RETRY_DELAY_MILLIS));
            } else {
                call.completeExceptionally(cause);
            }
        });
    }

    /** @param first was true during the call, so it is still a linearizable answer */
    private void timeOut(CompletableFuture<Report> call, OutcomeLookup lookup, Report first) {
        Calls.whenDone(
                Calls.start(() -> node.outcomeSource().findOutcome(lookup, node.deadline(LAST_READ_TIMEOUT))),
                (last, failure) -> {
                    if (failure != null) {
                        call.complete(first);
                    } else {
                        call.complete(last.epoch() == first.epoch() ? last : Report.unknown(lookup.id()));
                    }
                });
    }

    private void schedule(CompletableFuture<Report> call, Runnable step, long nanos) {
        if (!call.isDone()) {
            Future<?> scheduled = node.threads.timer.schedule(step, nanos, TimeUnit.NANOSECONDS);
            Calls.whenDone(call, (report, failure) -> scheduled.cancel(false));
        }
    }

    /** Fails the calls of a handle, which must already refuse new ones. */
    void stop(Lifecycle handle, Supplier<RuntimeException> exception) {
        open.of(handle).forEach(call -> call.completeExceptionally(exception.get()));
    }

    /** Fails the calls of all handles. */
    void stopAll(Supplier<RuntimeException> exception) {
        open.all().forEach(call -> call.completeExceptionally(exception.get()));
    }
}
