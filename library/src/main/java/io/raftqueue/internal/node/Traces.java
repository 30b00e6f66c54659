package io.raftqueue.internal.node;

import io.raftqueue.Tracing;
import io.raftqueue.internal.base.text.Causes;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.model.backend.LimitedWarnings;
import io.raftqueue.internal.model.command.MessageBody;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Propagates trace context from senders to handlers. Tracing failures never fail a send or a handler. */
final class Traces {
    private static final Logger LOG = LoggerFactory.getLogger(Traces.class);

    private final BooleanSupplier keysIgnoreTraces;
    private final Clock clock;
    private final LimitedWarnings warnings = new LimitedWarnings(1, LOG::warn);
    private volatile @Nullable Tracing tracing;
    private volatile @Nullable Tracing byDefault;

    /**
     * @param keysIgnoreTraces false while a retry with an idempotency key must have identical headers, as in earlier
     *     releases
     */
    Traces(BooleanSupplier keysIgnoreTraces, Clock clock) {
        this.clock = clock;
        this.keysIgnoreTraces = keysIgnoreTraces;
    }

    void enable(Tracing hooks) {
        tracing = hooks;
    }

    void enableByDefault(Tracing hooks) {
        byDefault = hooks;
    }

    private @Nullable Tracing hooks() {
        Tracing own = tracing;
        return own != null ? own : byDefault;
    }

    /** Adds the headers of the current trace, unless the sender has set any. Returns false if it has added none. */
    boolean addTo(Map<String, String> headers, boolean keyed) {
        Tracing hooks = hooks();
        if (hooks == null
                || headers.keySet().stream().anyMatch(MessageBody::isTraceHeader)
                || (keyed && !keysIgnoreTraces.getAsBoolean())) {
            return false;
        }
        Map<String, String> current = new LinkedHashMap<>();
        try {
            hooks.current().accept(current);
        } catch (Throwable e) {
            logFailure("a message is sent without its trace", e);
            return false;
        }
        current.forEach((name, value) -> {
            if (value != null && MessageBody.isTraceHeader(name)) {
                headers.put(name, value);
            }
        });
        return !current.isEmpty();
    }

    /** Makes the trace in these headers current. Returns null if they have none, or if traces are not propagated. */
    @Nullable
    AutoCloseable open(Map<String, String> headers) {
        Tracing hooks = hooks();
        return hooks != null && headers.keySet().stream().anyMatch(MessageBody::isTraceHeader)
                ? hooks.open().apply(headers)
                : null;
    }

    /** Runs work in a scope, or without it if it cannot be opened. */
    <R> R within(Supplier<@Nullable AutoCloseable> opener, Supplier<R> work) {
        AutoCloseable scope = null;
        try {
            scope = opener.get();
        } catch (Throwable e) {
            logFailure("a handler runs outside the trace of its message", e);
        }
        try {
            return work.get();
        } finally {
            close(scope);
        }
    }

    private void close(@Nullable AutoCloseable scope) {
        try {
            if (scope != null) {
                scope.close();
            }
        } catch (Throwable e) {
            logFailure("the trace of a message was not closed after its handler", e);
        }
    }

    private void logFailure(String message, Throwable cause) {
        warnings.add(message + ": " + Causes.textOf(cause, cause::toString), clock.nanoTime());
    }
}
