package io.raftqueue.internal.node;

import io.raftqueue.Handler;
import io.raftqueue.Tracing;
import io.raftqueue.internal.backend.LimitedWarnings;
import io.raftqueue.internal.command.MessageBody;
import io.raftqueue.internal.text.Causes;
import io.raftqueue.internal.time.Clock;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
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

    /** Adds the headers of the current trace, unless the sender has set any. */
    void addTo(Map<String, String> headers, boolean keyed) {
        Tracing hooks = tracing;
        if (hooks == null
                || headers.keySet().stream().anyMatch(MessageBody::isTraceHeader)
                || (keyed && !keysIgnoreTraces.getAsBoolean())) {
            return;
        }
        Map<String, String> current = new LinkedHashMap<>();
        try {
            hooks.current().accept(current);
        } catch (Throwable e) {
            logFailure("a message is sent without its trace", e);
            return;
        }
        current.forEach((name, value) -> {
            if (value != null && MessageBody.isTraceHeader(name)) {
                headers.put(name, value);
            }
        });
    }

    /** Wraps a handler so that it runs in the trace context of its message. */
    <T> Handler<T> around(Handler<T> handler) {
        Objects.requireNonNull(handler, "handler");
        Tracing hooks = tracing;
        if (hooks == null) {
            return handler;
        }
        return delivery -> {
            MessageBody body =
                    ((LeasedMessage<T>) delivery).fetched.body(); // avoids decoding, which the handler may not want
            AutoCloseable scope = body == null ? null : open(hooks, body.headers());
            try {
                handler.handle(delivery);
            } finally {
                close(scope);
            }
        };
    }

    private @Nullable AutoCloseable open(Tracing hooks, Map<String, String> headers) {
        try {
            return headers.keySet().stream().anyMatch(MessageBody::isTraceHeader)
                    ? hooks.open().apply(headers)
                    : null;
        } catch (Throwable e) {
            logFailure("a handler runs outside the trace of its message", e);
            return null;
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
