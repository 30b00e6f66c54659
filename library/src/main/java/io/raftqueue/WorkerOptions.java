package io.raftqueue;

import io.raftqueue.internal.base.text.ConsumerName;
import io.raftqueue.internal.base.text.TimeText;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Immutable options for a {@link Worker}. Start with {@link #of(int)}.
 *
 * <p>Do not use this type in record patterns: releases add components, and such a pattern then no longer compiles. The
 * constructors and accessors of earlier releases remain.
 *
 * @param concurrency the maximum number of messages, or batches, that are processed concurrently; 1 to 1,000
 * @param maxRun how long the worker keeps extending a message's lease while its handler runs and, before that, while it
 *     waits for a thread. After this time the message may be redelivered even though its handler is still running, though
 *     not to another handler of this worker, and a warning shows the handler's stack. A message that got no thread is
 *     released
 * @param drain the graceful shutdown timeout: how long {@link Worker#close()} waits for running handlers before it
 *     interrupts them
 * @param executor runs the handlers, each as a separate task, or null for the library's threads
 * @param onFailure called when a handler throws, on the handler's thread and before the message is nacked, or null. For
 *     a {@link BatchHandler} it is called for each failed message. Failures are also logged, with up to ten stack
 *     traces per minute. Exceptions from this callback are logged
 * @param prefetch how many messages the worker leases beyond those that its handlers can start; see
 *     {@link #prefetch(int)}
 * @param virtualThreads whether handlers run on virtual threads; see {@link #virtualThreads(boolean)}
 * @param interruptAtMaxRun whether a handler is interrupted at {@code maxRun}; see {@link #interruptAtMaxRun(boolean)}
 * @param name the name that operators see, or null for the default; see {@link #name(String)}
 * @param backoff the delay after a handler has thrown, or null for the queue's; see {@link #backoff(Backoff)}
 */
public record WorkerOptions(
        int concurrency,
        Duration maxRun,
        Duration drain,
        @Nullable Executor executor,
        @Nullable Consumer<HandlerFailure> onFailure,
        int prefetch,
        boolean virtualThreads,
        boolean interruptAtMaxRun,
        @Nullable String name,
        @Nullable Backoff backoff) {

    /**
     * The default for {@link #prefetch(int)}: the worker chooses the number.
     *
     * @since 0.3.0
     */
    public static final int AUTO_PREFETCH = -1;

    private static final int MAX_CONCURRENCY = 1_000;
    private static final int MAX_PREFETCH = 10_000;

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
        if (prefetch < AUTO_PREFETCH || prefetch > MAX_PREFETCH) {
            throw new IllegalArgumentException(
                    "prefetch is " + prefetch + ": it must be 0 to " + MAX_PREFETCH + ", or AUTO_PREFETCH");
        }
        if (name != null) {
            ConsumerName.checked(name);
        }
    }

    /** Creates options with automatic prefetch and platform threads that are not interrupted at {@code maxRun}. */
    public WorkerOptions(
            int concurrency,
            Duration maxRun,
            Duration drain,
            @Nullable Executor executor,
            @Nullable Consumer<HandlerFailure> onFailure) {
        this(concurrency, maxRun, drain, executor, onFailure, AUTO_PREFETCH, false, false, null, null);
    }

    /** Creates options without a failure callback. */
    public WorkerOptions(int concurrency, Duration maxRun, Duration drain, @Nullable Executor executor) {
        this(concurrency, maxRun, drain, executor, null);
    }

    /**
     * Returns options with the defaults: a {@code maxRun} of 1 h, a {@code drain} of 20 s, automatic prefetch, and
     * the library's platform threads.
     */
    public static WorkerOptions of(int concurrency) {
        return new WorkerOptions(concurrency, Duration.ofHours(1), Duration.ofSeconds(20), null, null);
    }

    /** Returns a copy with the given {@code maxRun}. */
    public WorkerOptions maxRun(Duration time) {
        return with(copy -> copy.maxRun = time);
    }

    /** Returns a copy with the given {@code drain} timeout. */
    public WorkerOptions drain(Duration time) {
        return with(copy -> copy.drain = time);
    }

    /**
     * Returns a copy with the given executor.
     *
     * <p>If the executor rejects a task, the waiting messages are released. Without an executor, handlers run on
     * threads that the workers of a node or client share. Those inherit no {@link InheritableThreadLocal} values, and
     * have the context class loader of the thread that opened the node or client.
     */
    public WorkerOptions executor(Executor other) {
        return with(copy -> copy.executor = other);
    }

    /** Returns a copy with a callback for handler exceptions, for example to count or report them. */
    public WorkerOptions onFailure(Consumer<HandlerFailure> listener) {
        return with(copy -> copy.onFailure = listener);
    }

    /**
     * Returns a copy that leases a fixed number of messages beyond those that its handlers can start. With 0 it leases
     * only for free handlers.
     *
     * <p>By default the worker measures handling and round-trip times, and prefetches what its handlers will start
     * within about two round trips, up to 2,000 messages. It prefetches nothing for slow handlers, with a concurrency of
     * 1, with a {@link QueueSettings#maxDeliveries()} of 1 to 3, or while redeliveries arrive, and it releases messages
     * that are not started soon.
     *
     * <p>Nothing is prefetched from a queue with a {@link QueueSettings#rateLimit()} or {@link QueueSettings#maxLeased()}.
     * A fixed number has none of the other safeguards, apart from the limit on memory. While all handlers are busy, it
     * applies only to messages that wait in the queue, so that new ones go to free handlers first. A prefetched message is leased:
     * other workers cannot receive it, it overtakes a message that failed, and a crash counts as a failed delivery.
     *
     * @param messages 0 to 10,000, or {@link #AUTO_PREFETCH}
     * @since 0.3.0
     */
    public WorkerOptions prefetch(int messages) {
        return with(copy -> copy.prefetch = messages);
    }

    /**
     * Returns a copy that runs handlers on virtual threads, on Java 21 and later. They suit many handlers that mostly
     * wait. They are not time-sliced, so handlers that compute delay all other virtual threads of the JVM. By default,
     * virtual threads are used only while a node already runs 1,000 handlers. Has no effect with an {@link #executor()}.
     *
     * @since 0.3.0
     */
    public WorkerOptions virtualThreads(boolean enabled) {
        return with(copy -> copy.virtualThreads = enabled);
    }

    /**
     * Returns a copy that interrupts a handler that reaches {@link #maxRun()}. Its message then fails as if by
     * {@link Delivery#nack()}, unless the handler settles it. By default the handler continues.
     *
     * @since 0.3.0
     */
    public WorkerOptions interruptAtMaxRun(boolean enabled) {
        return with(copy -> copy.interruptAtMaxRun = enabled);
    }

    /**
     * Returns a copy with the name that operators see in {@link MessageStatus#holder()} and
     * {@link RaftQueue#consumers()}. The default is the process id and the host name, such as {@code 4711@web-1}. Names
     * need not be unique, and are recorded only once all members run 0.3.0 or later.
     *
     * @param consumer 1 to 128 printable ASCII characters
     * @since 0.3.0
     */
    public WorkerOptions name(String consumer) {
        return with(copy -> copy.name = consumer);
    }

    /**
     * Returns a copy that decides itself how long a message waits after its handler has thrown. The error is stored and
     * the delivery limit applies as usual. For a batch, the delay is decided once, by its first unsettled message.
     *
     * @since 0.3.0
     */
    public WorkerOptions backoff(Backoff policy) {
        return with(copy -> copy.backoff = policy);
    }

    private WorkerOptions with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return copy.options();
    }

    /** A mutable copy, used to change one option. */
    private final class Copy {
        private Duration maxRun = WorkerOptions.this.maxRun;
        private Duration drain = WorkerOptions.this.drain;
        private @Nullable Executor executor = WorkerOptions.this.executor;
        private @Nullable Consumer<HandlerFailure> onFailure = WorkerOptions.this.onFailure;
        private int prefetch = WorkerOptions.this.prefetch;
        private boolean virtualThreads = WorkerOptions.this.virtualThreads;
        private boolean interruptAtMaxRun = WorkerOptions.this.interruptAtMaxRun;
        private @Nullable String name = WorkerOptions.this.name;
        private @Nullable Backoff backoff = WorkerOptions.this.backoff;

        WorkerOptions options() {
            return new WorkerOptions(
                    concurrency,
                    maxRun,
                    drain,
                    executor,
                    onFailure,
                    prefetch,
                    virtualThreads,
                    interruptAtMaxRun,
                    name,
                    backoff);
        }
    }
}
