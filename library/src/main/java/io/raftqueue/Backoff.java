package io.raftqueue;

import io.raftqueue.internal.base.text.TimeLimits;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.List;

/**
 * Decides how long a message waits after its handler has thrown, in place of the queue's exponential backoff; see
 * {@link WorkerOptions#backoff(Backoff)}. It is called concurrently, on the handlers' threads.
 *
 * <pre>{@code
 * Backoff backoff = (count, failure) -> Duration.ofSeconds(failure instanceof TimeoutException ? 60 : count);
 * }</pre>
 *
 * @since 0.3.0
 */
@FunctionalInterface
public interface Backoff {
    /**
     * Returns the delay before the next delivery, from 0 to 366 days. If it returns anything else or throws, a warning
     * is logged and the queue's backoff applies.
     *
     * @param deliveryCount see {@link Delivery#deliveryCount()}; 1 after the first failure
     * @param failure what the handler threw
     */
    Duration delay(int deliveryCount, Throwable failure);

    /** Returns a backoff that always waits this long. */
    static Backoff fixed(Duration delay) {
        return steps(delay);
    }

    /** Returns a backoff that starts at {@code initial} and doubles with each failure up to {@code max}, without jitter. */
    static Backoff exponential(Duration initial, Duration max) {
        TimeText.checked("the longest backoff", max, Duration.ZERO, TimeLimits.MAX_DELAY);
        TimeText.checked("the first backoff", initial, Duration.ZERO, max);
        return (deliveryCount, failure) -> {
            double millis = Math.scalb((double) initial.toMillis(), deliveryCount - 1);
            return millis < max.toMillis() ? Duration.ofMillis((long) millis) : max;
        };
    }

    /** Returns a backoff that waits these times after the first, second and later failures, and repeats the last. */
    static Backoff steps(Duration... delays) {
        List<Duration> steps = List.of(delays);
        if (steps.isEmpty()) {
            throw new IllegalArgumentException("a backoff needs at least one delay");
        }
        steps.forEach(delay -> TimeText.checked("backoff", delay, Duration.ZERO, TimeLimits.MAX_DELAY));
        return (deliveryCount, failure) -> steps.get(Math.max(1, Math.min(deliveryCount, steps.size())) - 1);
    }
}
