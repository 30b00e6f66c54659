package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.tracing.Span;
import io.micrometer.tracing.Tracer;
import io.raftqueue.Message;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.testing.TestCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.annotation.Transactional;

/** Three services subscribe with one annotation each, and a fourth publishes through its outbox, as clients of a cluster. */
@Tag("slow")
class TopicServicesTest extends StarterFixture {
    private final List<String> servers = new ArrayList<>();

    record Order(String id) {}

    record Traced(Order order, String trace) {}

    abstract static class Service {
        final BlockingQueue<Traced> received = new LinkedBlockingQueue<>();

        @Autowired
        Tracer tracer;

        void handle(Order order) {
            received.add(new Traced(order, tracer.currentSpan().context().traceId()));
        }
    }

    static class Email extends Service {
        @QueueListener(value = "email", topic = "orders")
        void confirm(Order order) {
            handle(order);
        }
    }

    static class Billing extends Service {
        @QueueListener(value = "billing", topic = "orders", filter = "type=paid,refunded")
        void bill(Order order) {
            handle(order);
        }
    }

    static class Analytics extends Service {
        @QueueListener(value = "analytics", topic = "orders", dropWhenFull = true)
        void count(Order order) {
            handle(order);
        }
    }

    static class Shop {
        @Autowired
        QueueTemplate queues;

        @Autowired
        Tracer tracer;

        @Transactional
        Traced publish(String id, String type) {
            Span request = tracer.nextSpan().start();
            try (Tracer.SpanInScope scope = tracer.withSpan(request)) {
                queues.sendOnCommit("orders", new Order(id), SendOptions.none().header("type", type));
                return new Traced(new Order(id), request.context().traceId());
            } finally {
                request.end();
            }
        }
    }

    private ConfigurableApplicationContext start(Class<?> service, String... settings) {
        List<String> properties = new ArrayList<>(List.of(settings));
        properties.add("raftqueue.servers=" + String.join(",", servers));
        properties.add("raftqueue.timeout=1m");
        properties.add("spring.datasource.url=jdbc:h2:mem:" + UUID.randomUUID());
        return applications.startEverything(service, properties.toArray(String[]::new));
    }

    private Shop startShop() {
        return start(
                        Shop.class,
                        "raftqueue.queues.orders.deduplication-window=1h",
                        "raftqueue.queues.orders.dead-letter-queue=failed")
                .getBean(Shop.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void everyServiceGetsItsEventsInThePublishersTrace(boolean publisherFirst) throws Exception {
        TestCluster cluster = applications.closeLater(TestCluster.start(3));
        for (int node = 1; node <= 3; node++) {
            servers.add(serve(cluster.node(node)).address());
        }
        RaftQueue<String> orders = cluster.node(1).queue("orders", PayloadCodec.string());
        Shop shop = publisherFirst ? startShop() : null;
        if (publisherFirst) {
            shop.publish("early", "paid");
            await().until(() -> orders.size() == 1);
        }
        Service email = start(Email.class).getBean(Service.class);
        Service billing = start(Billing.class).getBean(Service.class);
        Service analytics = start(Analytics.class).getBean(Service.class);
        shop = publisherFirst ? shop : startShop();

        Traced placed = shop.publish("A-1", "placed");
        Traced paid = shop.publish("A-2", "paid");

        assertThat(billing.received.take()).isEqualTo(paid);
        for (Service service : List.of(email, analytics)) {
            assertThat(List.of(service.received.take(), service.received.take()))
                    .containsExactlyInAnyOrder(placed, paid);
        }
        assertThat(orders.subscriptions())
                .extracting(SubscriptionStatus::forwarded)
                .containsExactly(2L, 1L, 2L);
        assertThat(orders.browse(9))
                .extracting(Message::payload)
                .isEqualTo(publisherFirst ? List.of("{\"id\":\"early\"}") : List.of());
        assertThat(orders.settings()).containsEntry("deduplicationWindow", "1h");
        assertThat(warnings.lines).isEmpty();
    }
}
