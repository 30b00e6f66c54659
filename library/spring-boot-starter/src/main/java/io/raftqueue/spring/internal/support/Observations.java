package io.raftqueue.spring.internal.support;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.raftqueue.SendOptions;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/** Micrometer observations of sends and listeners, from which Spring Boot derives timers and spans. */
public final class Observations {
    /** Only these may differ when a send with an idempotency key is retried, so no other format is propagated. */
    private static final Set<String> TRACE_HEADERS = Set.of("traceparent", "tracestate", "baggage");

    private static final String SYSTEM = "raftqueue";

    private final ObservationRegistry registry;

    /** A started observation, and the options of the send with its trace added. */
    public record Send(Observation observation, SendOptions options) {}

    public Observations(ObservationRegistry registry) {
        this.registry = registry;
    }

    public Send startSend(String queue, SendOptions options, boolean onCommit) {
        Map<String, String> trace = new HashMap<>();
        Supplier<SenderContext<Map<String, String>>> context = () -> {
            var sender = new SenderContext<Map<String, String>>(
                    (carrier, name, value) -> trace.put(name, value), Kind.PRODUCER);
            sender.setCarrier(trace);
            sender.setRemoteServiceName(SYSTEM);
            return sender;
        };
        Observation observation = Observation.createNotStarted("raftqueue.send", context, registry)
                .contextualName(queue + " send")
                .lowCardinalityKeyValue("queue", queue)
                .lowCardinalityKeyValue("outbox", Boolean.toString(onCommit))
                .start();
        SendOptions traced = options;
        if (options.headers().keySet().stream().noneMatch(TRACE_HEADERS::contains)) {
            for (String name : TRACE_HEADERS) {
                String value = trace.get(name);
                traced = value == null ? traced : traced.header(name, value);
            }
        }
        return new Send(observation, traced);
    }

    /**
     * Returns the observation of a listener call, not yet started.
     *
     * @param headers of the message whose trace is continued; called only if observations are enabled
     */
    public Observation listener(String queue, String listener, Supplier<Map<String, String>> headers) {
        Supplier<ReceiverContext<Map<String, String>>> context = () -> {
            var receiver = new ReceiverContext<Map<String, String>>(
                    (carrier, name) -> Objects.requireNonNull(carrier).get(name), Kind.CONSUMER);
            receiver.setCarrier(headers.get());
            receiver.setRemoteServiceName(SYSTEM);
            return receiver;
        };
        return Observation.createNotStarted("raftqueue.listener", context, registry)
                .contextualName(queue + " process")
                .lowCardinalityKeyValue("queue", queue)
                .lowCardinalityKeyValue("listener", listener);
    }
}
