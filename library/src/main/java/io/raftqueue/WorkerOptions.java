package io.raftqueue;

import io.raftqueue.internal.text.TimeText;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Immutable options for a {@link Worker}.
 *
 * @param concurrency the maximum number of messages, or batches, that are processed concurrently; 1 to 1,000
 * @param maxRun how long the worker keeps extending a message's lease while its handler runs and, before that, while it
 *     waits for a thread. After this time the message may be redelivered even though its handler is still running, and
 *     a message that got no thread is released
 * @param drain the graceful shutdown timeout: how long {@link Worker#close()} waits for running handlers
 * @param executor runs the handlers, or null for the worker's own threads, which are virtual on Java 21 and later
 * @param onFailure called when a handler throws, on the handler's thread and before the message is nacked, or null. For
 *     a {@link BatchHandler} it is called for each failed message. Failures are also logged, with up to ten stack
 *     traces per minute. Exceptions from this callback are logged
 */
public record WorkerOptions(
        int concurrency,
        Duration maxRun,
        Duration drain,
        @Nullable Executor executor,
        @Nullable Consumer<HandlerFailure> onFailure) {
    private static final int MAX_CONCURRENCY = 1_000;

    /**
     * @throws IllegalArgumentException if a value is out of range
     */
    public WorkerOptions {
        if (concurrency < 1 || concurrency > MAX_CONCURRENCY) {
            throw new IllegalArgumentException(
                    "concurrency is " + concurrency + ": it must be 1 to " + MAX_CONCURRENCY);
        }
        if (maxRun.isNegative() || maxRun.isZero() || drain.isNegative()) {
            throw new IllegalArgumentException("maxRun is " + TimeText.of(maxRun) + " and drain is "
                    + TimeText.of(drain) + ": maxRun must be positive, and drain must not be negative");
        }
    }

    /** Creates options without a failure callback. */
    public WorkerOptions(int concurrency, Duration maxRun, Duration drain, @Nullable Executor executor) {
        this(concurrency, maxRun, drain, executor, null);
    }

    /**
     * Returns options with the defaults: a {@code maxRun} of 1 h, a {@code drain} of 20 s, and the worker's own
     * threads.
     */
    public static WorkerOptions of(int concurrency) {
        return new WorkerOptions(concurrency, Duration.ofHours(1), Duration.ofSeconds(20), null, null);
    }

    /** Returns a copy with the given {@code maxRun}. */
    public WorkerOptions maxRun(Duration time) {
        return new WorkerOptions(concurrency, time, drain, executor, onFailure);
    }

    /** Returns a copy with the given {@code drain} timeout. */
    public WorkerOptions drain(Duration time) {
        return new WorkerOptions(concurrency, maxRun, time, executor, onFailure);
    }

    /** Returns a copy with the given executor. */
    public WorkerOptions executor(Executor other) {
        return new WorkerOptions(concurrency, maxRun, drain, other, onFailure);
    }

    /** Returns a copy with a callback for handler exceptions, for example to count or report them. */
    public WorkerOptions onFailure(Consumer<HandlerFailure> listener) {
        return new WorkerOptions(concurrency, maxRun, drain, executor, listener);
    }
}
