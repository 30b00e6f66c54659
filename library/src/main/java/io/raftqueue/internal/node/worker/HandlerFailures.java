package io.raftqueue.internal.node.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.Backoff;
import io.raftqueue.HandlerFailure;
import io.raftqueue.QueueSettings;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the failures of a worker's handlers to the log, with rate-limited stack traces, and to the application's
 * callback, and applies the worker's own backoff.
 */
final class HandlerFailures {
    private static final Logger LOG = LoggerFactory.getLogger(HandlerFailures.class);
    private static final int MAX_TRACES_PER_MINUTE = 10;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final WorkSource<?> queue;
    private final Clock clock;
    private final @Nullable Consumer<HandlerFailure> listener;
    private final @Nullable Backoff backoff;
    private final LimitedWarnings brokenBackoffs = new LimitedWarnings(1, LOG::warn);

    @GuardedBy("this")
    private int traces;

    @GuardedBy("this")
    private long windowStart;

    @GuardedBy("this")
    private long suppressed;

    HandlerFailures(WorkSource<?> queue, WorkerOptions options, Clock clock) {
        this.queue = queue;
        this.clock = clock;
        this.listener = options.onFailure();
        this.backoff = options.backoff();
    }

    /** Returns the delay that the worker's own backoff chooses, or null for the queue's. Never throws. */
    @Nullable
    Duration backoff(List<? extends LeasedDelivery<?>> handled, Throwable cause) {
        LeasedDelivery<?> first =
                handled.stream().filter(each -> !each.isSettled()).findFirst().orElse(null);
        if (backoff == null || first == null) {
            return null;
        }
        try {
            Duration delay = Objects.requireNonNull(backoff.delay(first.deliveryCount(), cause), "it returned null");
            return TimeText.checked("its delay", delay, Duration.ZERO, TimeLimits.MAX_DELAY);
        } catch (Throwable e) {
            brokenBackoffs.add(
                    "the backoff for " + first + " failed, so that of the queue applies: "
                            + Causes.textOf(e, e::toString),
                    clock.nanoTime());
            return null;
        }
    }

    /**
     * @param handled the handler's messages; those that it settled are not reported, unless it settled all of them
     * @param delay see {@link #backoff}
     */
    @SuppressWarnings("ReferenceEquality")
    void report(List<? extends LeasedDelivery<?>> handled, Throwable cause, @Nullable Duration delay) {
        QueueSettings settings = queue.settings();
        List<? extends LeasedDelivery<?>> unsettled =
                handled.stream().filter(each -> !each.isSettled()).toList();
        List<? extends LeasedDelivery<?>> failed = unsettled.isEmpty() ? handled.subList(0, 1) : unsettled;
        String others = failed.size() == 1 ? "" : " (and " + (failed.size() - 1) + " more of its batch)";
        for (LeasedDelivery<?> delivery : failed) {
            boolean dead = !delivery.isSettled() && delivery.isLastAttempt(settings.maxDeliveries());
            if (delivery == failed.get(0)) {
                guarded(
                        delivery,
                        () -> log(
                                delivery + others + " failed: " + describeOutcome(delivery, settings, dead, delay),
                                dead,
                                cause));
            }
            if (listener != null) {
                guarded(delivery, () -> listener.accept(new HandlerFailure(queue.name(), delivery, cause, dead)));
            }
        }
    }

    /** Listeners and the methods of users' exceptions may throw anything, including checked exceptions. */
    private static void guarded(LeasedDelivery<?> delivery, Runnable report) {
        try {
            delivery.reportInTrace(report);
        } catch (Throwable e) {
            LOG.warn("a failure of {} could not be reported: {}", delivery, Causes.textOf(e, e::toString));
        }
    }

    /** Always logs a dead letter. Other failures are logged only within the stack trace rate limit. */
    private void log(String line, boolean dead, Throwable cause) {
        long others = 0;
        boolean traced;
        synchronized (this) {
            long now = clock.nanoTime();
            if (traces == 0 || now - windowStart >= MINUTE_NANOS) {
                windowStart = now;
                traces = 0;
            }
            traced = traces < MAX_TRACES_PER_MINUTE;
            if (traced) {
                traces++;
                others = suppressed;
                suppressed = 0;
            } else if (!dead) {
                suppressed++;
            }
        }
        if (traced) {
            LOG.warn(others == 0 ? line : line + " (" + others + " failures were suppressed before this one)", cause);
        } else if (dead) {
            LOG.warn("{}: {}", line, cause.toString());
        }
    }

    private static String describeOutcome(
            LeasedDelivery<?> delivery, QueueSettings settings, boolean dead, @Nullable Duration ownDelay) {
        if (delivery.isSettled()) {
            return "its handler had settled it";
        } else if (delivery.isCancelled()) {
            return "the message was cancelled, and is not delivered again";
        }
        Duration delay = ownDelay != null ? ownDelay : delay(settings, delivery.deliveryCount());
        return dead
                ? "it reached the delivery limit of " + settings.maxDeliveries() + ", and the message was dead-lettered"
                : "the message is delivered again " + (delay.isZero() ? "at once" : "after " + TimeText.of(delay));
    }

    /** Returns the backoff before jitter, which may shorten it by up to 25%. */
    private static Duration delay(QueueSettings settings, int deliveryCount) {
        long maxDelay = settings.maxRetryDelay().toMillis();
        long delay = settings.retryDelay().toMillis();
        for (int i = 1; i < deliveryCount && delay < maxDelay; i++) {
            delay *= 2;
        }
        return Duration.ofMillis(Math.min(maxDelay, delay));
    }
}
