package io.raftqueue.spring;

import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.raftqueue.QueueProvider;
import io.raftqueue.Tracing;
import io.raftqueue.internal.spi.InternalNode;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Gives the application's tracer to the node or client, so that the whole API propagates traces. It starts no spans:
 * those of the template and the listeners come from {@link Observations}.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "io.micrometer.tracing.Tracer")
class MicrometerTracing {
    private static final Pattern PARENT = Pattern.compile("[0-9a-f]{2}-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})");

    /** Runs late, because the tracer may itself depend on the provider, through the meter registry. */
    @Bean
    SmartInitializingSingleton raftQueueTracing(
            ObjectProvider<QueueProvider> provider,
            ObjectProvider<Tracer> tracers,
            ObjectProvider<Propagator> propagators) {
        return () -> {
            Tracer tracer = tracers.getIfUnique();
            Propagator propagator = propagators.getIfUnique();
            QueueProvider unique = tracer == null ? null : provider.getIfUnique();
            InternalNode node = unique == null ? null : InternalNode.behind(unique);
            if (tracer != null && propagator != null && node != null) {
                node.defaultTracing(
                        new Tracing(headers -> inject(tracer, propagator, headers), headers -> open(tracer, headers)));
            }
        };
    }

    private static void inject(Tracer tracer, Propagator propagator, Map<String, String> headers) {
        TraceContext current = tracer.currentTraceContext().context();
        if (current != null) {
            propagator.inject(current, headers, (carrier, name, value) -> headers.put(name, value));
        }
    }

    /** Makes the sender's span current. A propagator could only start a child of it, beside that of the listener. */
    private static AutoCloseable open(Tracer tracer, Map<String, String> headers) {
        Matcher parent = PARENT.matcher(headers.getOrDefault("traceparent", ""));
        if (!parent.lookingAt()) {
            return () -> {};
        }
        return tracer.currentTraceContext()
                .newScope(tracer.traceContextBuilder()
                        .traceId(parent.group(1))
                        .spanId(parent.group(2))
                        .sampled((HexFormat.fromHexDigits(parent.group(3)) & 1) == 1)
                        .build());
    }
}
