package io.raftqueue.spring;

import io.micrometer.tracing.CurrentTraceContext;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.raftqueue.QueueProvider;
import io.raftqueue.Tracing;
import io.raftqueue.internal.model.spi.InternalNode;
import io.raftqueue.spring.internal.support.Observations;
import io.raftqueue.spring.internal.support.WorkerSpan;
import java.util.Map;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Gives the application's tracer to the node or client, so that the whole API propagates traces. The spans
 * of the template and the listeners come from {@link Observations}.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "io.micrometer.tracing.Tracer")
class MicrometerTracing {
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
                node.defaultTracing(new Tracing(
                        headers -> inject(tracer, propagator, headers), headers -> open(tracer, propagator, headers)));
            }
        };
    }

    private static void inject(Tracer tracer, Propagator propagator, Map<String, String> headers) {
        TraceContext current = tracer.currentTraceContext().context();
        if (current != null) {
            propagator.inject(current, headers, (carrier, name, value) -> headers.put(name, value));
        }
    }

    /** A propagator yields the trace state and the baggage only with a new span. */
    private static AutoCloseable open(Tracer tracer, Propagator propagator, Map<String, String> headers) {
        Span span = propagator
                .extract(headers, (carrier, name) -> headers.get(name))
                .name("process")
                .kind(Span.Kind.CONSUMER)
                .remoteServiceName("raftqueue")
                .start();
        CurrentTraceContext.Scope scope = tracer.currentTraceContext().newScope(span.context());
        return WorkerSpan.open(report -> {
            scope.close();
            if (report) {
                span.end();
            } else {
                span.abandon();
            }
        });
    }
}
