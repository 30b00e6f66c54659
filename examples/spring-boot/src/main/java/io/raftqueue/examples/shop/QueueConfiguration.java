package io.raftqueue.examples.shop;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.raftqueue.Handler;
import io.raftqueue.Metric;
import io.raftqueue.NodeListener;
import io.raftqueue.NodeStatus;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftNodeBuilder;
import io.raftqueue.RaftQueue;
import io.raftqueue.Tls;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Configures this instance's node, health indicator and metrics. Spring closes each bean before its dependencies: after the
 * last request it closes the worker, which lets running handlers finish, and then the queue and the node.
 */
@Configuration(proxyBeanMethods = false)
class QueueConfiguration {
    @Bean
    RaftNode node(QueueProperties queue, SslBundles bundles, NodeListener listener) {
        RaftNodeBuilder node = RaftNode.builder()
                .id(queue.id())
                .members(queue.members())
                .directory(queue.directory())
                .listener(listener);
        if (queue.sslBundle() != null) {
            node.tls(Tls.of(() -> bundles.getBundle(queue.sslBundle()).createSslContext()));
        }
        return node.start();
    }

    @Bean
    RaftQueue<Order> orders(RaftNode node) {
        return node.queue("orders", Order.class);
    }

    @Bean
    Worker worker(RaftQueue<Order> orders, Handler<Order> handler) {
        return orders.subscribe(WorkerOptions.of(8).drain(Duration.ofSeconds(10)), handler);
    }

    /** A disk failure stops the node permanently. Kubernetes then restarts this instance. */
    @Bean
    NodeListener failures(ApplicationEventPublisher events) {
        return new NodeListener() {
            @Override
            public void failed(Throwable cause) {
                AvailabilityChangeEvent.publish(events, this, LivenessState.BROKEN);
            }
        };
    }

    /** The {@code queue} component of {@code /actuator/health}. */
    @Bean
    HealthIndicator queueHealthIndicator(RaftNode node) {
        return () -> {
            NodeStatus status = node.status();
            return (status.ready() ? Health.up() : Health.outOfService())
                    .withDetail("members", status.summary())
                    .withDetail("notReady", status.notReady())
                    .build();
        };
    }

    /** Registers metrics under the same names as the server's {@code GET /metrics}. */
    @Bean
    MeterBinder queueMetrics(RaftNode node) {
        return registry -> Metric.follow(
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
    }
}
