package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Message;
import io.raftqueue.NoLeaderException;
import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Subscription;
import io.raftqueue.SubscriptionStatus;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import io.raftqueue.internal.base.access.Token;
import io.raftqueue.simulation.FreePorts;
import io.raftqueue.spring.Applications.StarterOnly;
import io.raftqueue.spring.internal.support.SetupException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/** When a listener's queue subscribes to its topic, and what happens if it cannot. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the starter finds listeners by reflection
class TopicListenerTest extends StarterFixture {
    private final RaftNode node = temporaryNode();
    private final RaftQueue<String> orders = node.queue("orders", PayloadCodec.string());

    static class Billing {
        final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        @QueueListener(
                value = "billing",
                topic = "${topic:orders}",
                filter = {"${types:}", "!test"})
        void bill(String order) {
            received.add(order);
        }
    }

    private ConfigurableApplicationContext start(Class<?> bean, String... properties) {
        return applications.startOn(node, bean, properties);
    }

    private List<Subscription> subscriptions() {
        return orders.subscriptions().stream()
                .map(SubscriptionStatus::subscription)
                .toList();
    }

    private void useOrdersAsAQueue() {
        orders.send("old");
        assertThat(orders.poll()).isEqualTo("old");
    }

    @Test
    void aStartedServiceIsSubscribedWithItsFilterAndSettings() throws Exception {
        var application =
                start(Billing.class, "types=type = paid, refunded", "raftqueue.queues.billing.max-messages=7");

        assertThat(node.queue("billing", PayloadCodec.string()).settings()).containsEntry("maxMessages", "7");
        SendOptions paid = SendOptions.none().header("type", "paid");
        orders.send("no type");
        orders.send("a test", paid.header("test", "yes"));
        orders.send("paid", paid);

        assertThat(application.getBean(Billing.class).received.take()).isEqualTo("paid");
        assertThat(report(application).details()).doesNotContainKeys("pendingSubscriptions", "refusedSubscriptions");
    }

    @Test
    void theLastStartDecidesTheFilterAndNothingUnsubscribes() throws Exception {
        start(Billing.class, "types=type=paid").close();
        start(Billing.class).close();
        start(Billing.class, "types=type=other", "raftqueue.listener.enabled=false");
        orders.send("while it was down");

        var withoutTopic = start(Billing.class, "topic=");

        assertThat(withoutTopic.getBean(Billing.class).received.take()).isEqualTo("while it was down");
        assertThat(subscriptions()).containsExactly(Subscription.of("billing").whereAbsent("test"));
    }

    static class Importing extends Billing implements ApplicationRunner {
        private final QueueTemplate queues;

        Importing(QueueTemplate queues) {
            this.queues = queues;
        }

        @Override
        public void run(ApplicationArguments arguments) {
            SendOptions european = SendOptions.none().header("region", "eu");
            queues.send("orders", "for neither", european.header("test", "yes"));
            queues.send("orders", "for the new version", european);
            queues.send("orders", "for the old version", SendOptions.none().header("type", "paid"));
        }
    }

    @Test
    void aRunnersEventsArriveAlthoughTheFilterMovesToAnotherHeader() throws Exception {
        orders.addSubscription(Subscription.of("billing").where("type", "paid").whereAbsent("test"));

        var application = start(Importing.class, "types=region=eu", "spring.main.lazy-initialization=true");

        BlockingQueue<String> received = application.getBean(Billing.class).received;
        assertThat(received.take()).isEqualTo("for the new version");
        assertThat(received.take()).isEqualTo("for the old version");
        assertThat(subscriptions())
                .containsExactly(
                        Subscription.of("billing").where("region", "eu").whereAbsent("test"));
    }

    @Test
    void aContextWithoutSpringApplicationNarrowsItsFilter() {
        orders.addSubscription(Subscription.of("billing"));
        try (var context = new AnnotationConfigApplicationContext()) {
            context.getBeanFactory().registerSingleton("node", node);
            context.register(Billing.class, StarterOnly.class);
            context.refresh();
        }

        assertThat(subscriptions()).containsExactly(Subscription.of("billing").whereAbsent("test"));
    }

    static class Sharing {
        @QueueListener(value = "analytics", topic = "orders", filter = "type=a,b", dropWhenFull = true)
        void first(String order) {}

        @QueueListener(value = "analytics", topic = "${topic}", filter = "type=${types}", dropWhenFull = true)
        void second(String order) {}
    }

    @Test
    void listenersOfOneQueueMustAgreeAboutEachTopic() {
        assertThatThrownBy(() -> start(Sharing.class, "topic=orders", "types=a"))
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll("Sharing.first", "Sharing.second", "a queue of its own");
        assertThat(subscriptions()).isEmpty();

        start(Sharing.class, "topic=orders", "types=b,a");
        start(Sharing.class, "topic=returns", "types=c");

        assertThat(subscriptions())
                .containsExactly(
                        Subscription.of("analytics").where("type", "a", "b").dropWhenFull(true));
        assertThat(node.queue("returns", PayloadCodec.string()).subscriptions()).hasSize(1);
    }

    @Test
    void aQueueInUseFailsTheStartupUntilItIsConverted() {
        useOrdersAsAQueue();
        assertThatThrownBy(() -> start(Billing.class))
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll("Billing.bill", "queue orders is in use", "convertToTopic");

        orders.convertToTopic(List.of(Subscription.of("shipping")));
        start(Billing.class);
        assertThat(subscriptions()).extracting(Subscription::queue).containsExactly("billing", "shipping");
    }

    @Test
    void aTokenNeedsTheRolesToSubscribeAndNoOthers(@TempDir Path directory) throws Exception {
        String reader = "rq_" + "a".repeat(43);
        String subscriber = "rq_" + "b".repeat(43);
        Path access = Files.writeString(
                directory.resolve("access"),
                "reader sha256:" + Token.hash(reader) + " receive\nsubscriber sha256:" + Token.hash(subscriber)
                        + " send,receive orders,billing\n");
        HttpAdapter http = applications.closeLater(Loopback.serve(node, access));
        String servers = "raftqueue.servers=" + http.address();

        assertThatThrownBy(() -> applications.start(Billing.class, servers, "raftqueue.token=" + reader))
                .isInstanceOf(SetupException.class)
                .hasMessageContainingAll("Billing.bill", "send and receive for the queue");

        applications.start(Billing.class, servers, "raftqueue.token=" + subscriber);
        assertThat(subscriptions()).hasSize(1);

        warnings.lines.clear();
        applications
                .start(Billing.class, servers, "raftqueue.token=" + subscriber, "types=type=paid")
                .close();
        assertThat(subscriptions().get(0).filter()).contains("type=paid");
        assertThat(warnings.lines)
                .filteredOn(line -> line.contains("billing.handover"))
                .hasSize(1);
    }

    @Test
    @Tag("slow")
    void aRefusalAfterTheStartupIsReportedAndRetried() throws Exception {
        useOrdersAsAQueue();
        String address = "localhost:" + FreePorts.one();
        var application = applications.start(Billing.class, "raftqueue.servers=" + address, "raftqueue.timeout=1s");
        assertThat(report(application).details())
                .containsEntry("pendingSubscriptions", List.of("queue billing to topic orders"));

        try (var http = HttpAdapter.builder(node).address(address).start()) {
            await().untilAsserted(() -> assertThat(report(application).details().get("refusedSubscriptions"))
                    .asString()
                    .contains("queue orders is in use"));
            assertThat(report(application).status()).isEqualTo(QueueHealth.Status.DOWN);
            assertThat(warnings.lines).anyMatch(line -> line.contains("Billing.bill was refused"));

            orders.convertToTopic(List.of(Subscription.of("shipping")));
            await().until(() -> report(application).status() == QueueHealth.Status.UP);
            orders.send("A-1");
            assertThat(application.getBean(Billing.class).received.take()).isEqualTo("A-1");
            application.close();
        }
    }

    static class BillingAndLeftovers extends Billing {
        @QueueListener("orders")
        void leftover(Message<String> order) {}
    }

    @Test
    void theHealthDetailsNameATopicThatHasAListener() {
        HttpAdapter http = serve(node);
        for (var application : List.of(
                start(BillingAndLeftovers.class),
                applications.start(BillingAndLeftovers.class, "raftqueue.servers=" + http.address()))) {
            await().untilAsserted(() -> assertThat(report(application).details().get("listenersOnTopics"))
                    .asString()
                    .contains("[orders]", "a queue of its own"));
            assertThat(report(application).status()).isEqualTo(QueueHealth.Status.UP);
        }
    }

    /** A rollout goes on once an instance is ready, and from then on its version must miss no event. */
    @Test
    void readinessWaitsForTheSubscription() {
        var answer = new CompletableFuture<Void>();
        var application = applications.startOn(
                nodeWith(QueueProvider.class, "addSubscription", answer::join),
                Billing.class,
                "raftqueue.readiness=true",
                "raftqueue.timeout=50ms");
        try {
            await().until(() -> readiness(application) == ReadinessState.REFUSING_TRAFFIC);
        } finally {
            answer.complete(null);
        }
        await().until(() -> readiness(application) == ReadinessState.ACCEPTING_TRAFFIC);
        assertThat(subscriptions()).hasSize(1);
    }

    /** Returns the node as this type. Its queues run the action before each call of the method. */
    private QueueProvider nodeWith(Class<? extends QueueProvider> type, String method, Runnable action) {
        MethodInterceptor ofQueue = call -> {
            if (call.getMethod().getName().equals(method)) {
                action.run();
            }
            return call.proceed();
        };
        MethodInterceptor ofNode = call -> call.getMethod().getName().equals("queue")
                ? intercepted(RaftQueue.class, call.proceed(), ofQueue)
                : call.proceed();
        return type.cast(intercepted(type, node, ofNode));
    }

    @Test
    void aNodeIsNotReadyEvenForAMomentBeforeItHasSubscribed() throws InterruptedException {
        node.awaitReady(Duration.ofSeconds(60));
        var answer = new CompletableFuture<Void>();
        try {
            var application = applications.startOn(
                    nodeWith(RaftNode.class, "addSubscription", answer::join), Billing.class, "raftqueue.timeout=50ms");
            var availability = application.getBean(ApplicationAvailabilityBean.class);
            await().until(() -> availability.getReadinessState() == ReadinessState.REFUSING_TRAFFIC);

            // Only this listener gets the event, as if the monitor's turn had not come yet.
            availability.onApplicationEvent(
                    new AvailabilityChangeEvent<>(application, ReadinessState.ACCEPTING_TRAFFIC));
            assertThat(availability.getReadinessState()).isEqualTo(ReadinessState.REFUSING_TRAFFIC);

            answer.complete(null);
            await().until(() -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
        } finally {
            answer.complete(null);
        }
    }

    /** The node stands for a cluster in a rolling upgrade, which serves everything but subscriptions. */
    @Test
    void untilTheUpgradeOnlyTheTopicWaits() throws Exception {
        var upgraded = new AtomicBoolean();
        QueueProvider upgrading = nodeWith(QueueProvider.class, "addSubscription", () -> {
            if (!upgraded.get()) {
                throw new NoLeaderException("not every member has topics");
            }
        });
        var application = applications.startOn(upgrading, BillingAndLeftovers.class, "raftqueue.timeout=5m");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        BlockingQueue<String> received = application.getBean(Billing.class).received;

        queues.send("billing", "direct");
        assertThat(received.take()).isEqualTo("direct");
        assertThatThrownBy(() -> queues.send("orders", "early")).isInstanceOf(NoLeaderException.class);
        assertThat(workers(application, "orders"))
                .as("a lease would put the topic in use")
                .isEmpty();
        assertThat(application.getBean(QueueHealth.class).isSubscribing())
                .as("the rollout must go on")
                .isFalse();
        assertThat(report(application))
                .isEqualTo(new QueueHealth.Report(
                        QueueHealth.Status.UP,
                        Map.of("pendingSubscriptions", List.of("queue billing to topic orders"))));

        upgraded.set(true);
        queues.send("orders", "A-1");
        assertThat(received.take()).isEqualTo("A-1");
        await().until(() -> workers(application, "orders").size() == 1);
    }

    @Test
    @Tag("slow")
    void manyDeclarationsAreComparedAtTenReadsASecond() {
        BlockingQueue<Long> reads = new LinkedBlockingQueue<>();
        applications.startOn(
                nodeWith(QueueProvider.class, "settings", () -> reads.add(System.nanoTime())),
                StarterOnly.class,
                IntStream.range(0, 100)
                        .mapToObj(queue -> "raftqueue.queues.q" + queue + ".lease=5m")
                        .toArray(String[]::new));

        await().until(() -> reads.size() > 200); // applying them takes the first 100

        List<Long> times = List.copyOf(reads);
        assertThat(Duration.ofNanos(times.get(200) - times.get(100))).isGreaterThanOrEqualTo(Duration.ofSeconds(10));
    }

    private static Object intercepted(Class<?> type, Object target, MethodInterceptor interceptor) {
        var factory = new ProxyFactory(type, interceptor);
        factory.setTarget(target);
        return factory.getProxy();
    }
}
