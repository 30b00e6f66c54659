package io.raftqueue.spring;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftqueue.Metric;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.spring.internal.outbox.JdbcOutbox;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.ObjectProvider;

/** Registers the metrics of an embedded node, under the names of the server's, and those of the outbox. */
final class QueueMetrics implements MeterBinder, DisposableBean {
    // Resolved late, because the DataSource may itself depend on the registry.
    private final ObjectProvider<QueueProvider> provider;
    private final ObjectProvider<Outbox> outbox;
    private final List<Runnable> bindings = new CopyOnWriteArrayList<>();

    QueueMetrics(ObjectProvider<QueueProvider> provider, ObjectProvider<Outbox> outbox) {
        this.provider = provider;
        this.outbox = outbox;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        if (provider.getIfUnique() instanceof RaftNode node) {
            Runnable binding = Metric.follow(
                    node,
                    metric -> metric.counter()
                            ? FunctionCounter.builder(metric.name(), metric, Metric::value)
                                    .tags(metric.labels())
                                    .description(metric.description())
                                    .register(registry)
                            : Gauge.builder(metric.name(), metric, Metric::value)
                                    .tags(metric.labels())
                                    .description(metric.description())
                                    .register(registry),
                    registry::remove);
            bindings.add(binding);
        }
        if (outbox.getIfUnique() instanceof JdbcOutbox jdbc) {
            Gauge.builder("raftqueue.outbox.pending", new BoundedGauge(jdbc::pending))
                    .description("Outbox rows that wait to be sent: if it grows, the cluster is unreachable or full")
                    .register(registry);
            Gauge.builder("raftqueue.outbox.parked", new BoundedGauge(jdbc::parked))
                    .description("Outbox rows that the cluster refused: their column error gives the reason")
                    .register(registry);
        }
    }

    @Override
    public void destroy() {
        bindings.forEach(Runnable::run);
    }
}
