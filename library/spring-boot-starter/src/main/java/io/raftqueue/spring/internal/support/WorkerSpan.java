package io.raftqueue.spring.internal.support;

import java.util.function.Consumer;

/**
 * The span that {@code MicrometerTracing} opens around a handler. A listener replaces it with that of its observation, so that a
 * delivery is reported once. This class names no tracing types, because they are optional.
 */
public final class WorkerSpan implements AutoCloseable {
    private static final ThreadLocal<WorkerSpan> CURRENT = new ThreadLocal<>();

    private final Consumer<Boolean> end;
    private boolean ended;

    private WorkerSpan(Consumer<Boolean> end) {
        this.end = end;
    }

    /**
     * Registers the span of this thread.
     *
     * @param end closes the span's scope, and is told whether to report the span
     */
    public static WorkerSpan open(Consumer<Boolean> end) {
        var span = new WorkerSpan(end);
        CURRENT.set(span);
        return span;
    }

    /** Ends this thread's span, if it has one, without reporting it. */
    public static void replace() {
        WorkerSpan span = CURRENT.get();
        if (span != null) {
            span.finish(false);
        }
    }

    @Override
    public void close() {
        finish(true);
    }

    private void finish(boolean report) {
        if (!ended) {
            ended = true;
            CURRENT.remove();
            end.accept(report);
        }
    }
}
