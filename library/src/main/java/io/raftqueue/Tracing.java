package io.raftqueue;

import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Propagates distributed tracing context from the sender of a message to its handler, in the W3C headers
 * {@code traceparent}, {@code tracestate} and {@code baggage}. Both functions must be thread-safe. Their exceptions are
 * logged, and the send or handler proceeds without a trace.
 *
 * @param current injects the current trace context, if any, into the map. Called on the sender's thread for each send,
 *     unless the sender sets one of these headers itself. Headers with other names are ignored
 * @param open makes the trace in the given headers current on this thread until the returned scope is closed. Called
 *     before a {@link Handler} receives a message that has a trace; the scope also covers the log entry and the callback
 *     for its failure. The messages of a {@link BatchHandler} have different traces, so it must read them from
 *     {@link Message#headers()}, and only their failures are reported in them
 */
public record Tracing(Consumer<Map<String, String>> current, Function<Map<String, String>, AutoCloseable> open) {}
