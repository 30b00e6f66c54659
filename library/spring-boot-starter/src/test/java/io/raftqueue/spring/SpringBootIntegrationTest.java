package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.raftqueue.SendOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Proxies;
import io.raftqueue.spring.Applications.StarterOnly;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootVersion;
import org.springframework.transaction.support.TransactionTemplate;

/** The starter among all of Spring Boot's auto-configuration: its mapper, DataSource, health, metrics and tracing. */
class SpringBootIntegrationTest extends StarterFixture {
    record Payment(String orderId, Instant paidAt) {}

    record Received(Payment payment, String traceId) {}

    static class Payments {
        final BlockingQueue<Received> received = new LinkedBlockingQueue<>();

        @Autowired
        Tracer tracer;

        @QueueListener("payments")
        void book(Payment payment) {
            received.add(new Received(payment, tracer.currentSpan().context().traceId()));
        }
    }

    @Test
    void runsOnTheVersionThatTheBuildAsksFor() {
        String running = SpringBootVersion.getVersion();
        assertThat(running).isEqualTo(System.getProperty("spring-boot.version", running));
    }

    @Test
    void needsNoGlue() throws Exception {
        var application = applications.startEverything(
                Payments.class, TEMPORARY, "spring.jackson.property-naming-strategy=SNAKE_CASE");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        var payment = new Payment("A-1", Instant.parse("2026-01-02T03:04:05Z"));

        queues.send("archive", payment);
        assertThat(queueOf(application, "archive").poll())
                .contains("\"order_id\":\"A-1\"", "\"paid_at\":\"2026-01-02T03:04:05Z\"");

        Tracer tracer = application.getBean(Tracer.class);
        Span request = tracer.nextSpan().start();
        try (var scope = tracer.withSpan(request)) {
            queues.send("payments", payment, SendOptions.none().key("A-1"));
            queues.send("payments", payment, SendOptions.none().key("A-1")); // a retry, in another span
            queues.sendAsync("payments", payment).get();
            application
                    .getBean(TransactionTemplate.class)
                    .executeWithoutResult(status -> queues.sendOnCommit("payments", payment));
        }
        for (int i = 0; i < 3; i++) {
            assertThat(application.getBean(Payments.class).received.take())
                    .isEqualTo(new Received(payment, request.context().traceId()));
        }

        MeterRegistry meters = application.getBean(MeterRegistry.class);
        await().ignoreExceptions().untilAsserted(() -> {
            assertThat(meters.get("raftqueue.listener")
                            .tags("queue", "payments", "listener", "Payments.book", "error", "none")
                            .timer()
                            .count())
                    .isEqualTo(3);
            assertThat(meters.get("raftqueue_queue_depth")
                            .tag("queue", "payments")
                            .gauge()
                            .value())
                    .isZero();
            assertThat(meters.get("raftqueue.outbox.pending").gauge().value()).isZero();
            assertThat(meters.get("raftqueue.outbox.parked").gauge().value()).isZero();
        });
        assertThat(meters.get("raftqueue.send").tag("outbox", "true").timer().count())
                .isEqualTo(1);
        assertThat(meters.get("raftqueue_ready").gauge().value()).isEqualTo(1);

        assertThat(health(application)).startsWith("UP").contains("node01 Leader");
    }

    @Test
    void beansBackOff() {
        PayloadCodecFactory codecs =
                type -> PayloadCodec.<Object>of("text/csv", value -> new byte[] {'x'}, bytes -> "");
        BlockingQueue<String> stored = new LinkedBlockingQueue<>();
        Outbox outbox = (queue, payload, options) -> stored.add(queue + " " + payload.contentType());
        QueueListeners listeners = queue -> List.of();
        var application = applications.start(
                List.of(StarterOnly.class),
                beans -> {
                    beans.registerBean(PayloadCodecFactory.class, () -> codecs);
                    beans.registerBean(Outbox.class, () -> outbox);
                    beans.registerBean(QueueListeners.class, () -> listeners);
                    List.of("raftQueueHealthIndicator", "raftQueueMetrics", "raftQueueAvailability")
                            .forEach(name -> beans.registerBean(name, String.class, () -> "own"));
                },
                TEMPORARY);
        application.getBean(QueueTemplate.class).sendOnCommit("orders", "order");
        assertThat(stored).containsExactly("orders text/csv");
        assertThat(application.getBean(QueueListeners.class)).isSameAs(listeners);
        assertThat(application.getBeansOfType(String.class)).hasSize(3);

        var template = Proxies.of(QueueTemplate.class, (proxy, method, arguments) -> null);
        var other =
                applications.startWith(Map.of("own", template), TEMPORARY, "management.health.raftqueue.enabled=false");
        assertThat(other.getBeanNamesForType(QueueTemplate.class)).containsExactly("own");
        assertThat(other.containsBean("raftQueueHealthIndicator")).isFalse();
    }
}
