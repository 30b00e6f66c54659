package io.raftqueue.spring;

import static io.raftqueue.spring.Applications.TEMPORARY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.MessageState;
import io.raftqueue.RaftNode;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.spring.Applications.StarterOnly;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import kotlin.coroutines.Continuation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.scheduling.annotation.Async;

/** What a listener may look like, and what it receives. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable"}) // the starter finds listeners by reflection
class QueueListenerTest extends StarterFixture {
    record Order(String id, int cents) {}

    abstract static class Inherited<T> {
        final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

        @QueueListener("inherited")
        void inherited(Message<T> message) {
            received.add(message.payload());
        }
    }

    static class Listeners extends Inherited<Order> {
        @QueueListener(value = "${shop.queue}", concurrencyString = "${shop.threads:3}", maxRun = "${shop.max-run:5m}")
        private void payload(Order order) {
            received.add(order);
        }

        @QueueListener("deliveries")
        void delivery(Delivery<List<Order>> delivery) {
            received.add(delivery.payload());
            received.add(delivery.message().headers().get("tenant"));
            delivery.reject("not wanted");
        }

        @QueueListener(value = "batches", batchSize = "10", linger = "10ms")
        void batch(List<Order> orders) {
            received.add(orders);
        }

        @QueueListener("bytes")
        void bytes(byte[] bytes) {
            received.add(bytes);
        }

        @QueueListener(value = "failing", backoff = "0s, 10ms")
        void failing(String text) throws IOException {
            throw new IOException("the partner is down");
        }
    }

    @Test
    void eachFormOfParameterReceivesItsMessages() throws Exception {
        List<WorkerOptions> options = new CopyOnWriteArrayList<>();
        var application = applications.start(
                List.of(Listeners.class, StarterOnly.class),
                beans -> beans.registerBean(WorkerOptionsCustomizer.class, () -> (queue, given) -> {
                    options.add(given);
                    return queue.equals("bytes") ? given.name("customized") : given;
                }),
                TEMPORARY,
                "shop.queue=orders",
                "raftqueue.drain=7s",
                "raftqueue.queues.failing.max-deliveries=3",
                "raftqueue.queues.failing.retry-delay=5m",
                "raftqueue.queues.batches.max-deliveries=5",
                "raftqueue.queues.batches.retry-delay=5m");
        QueueTemplate queues = application.getBean(QueueTemplate.class);
        RaftNode node = application.getBean(RaftNode.class);
        BlockingQueue<Object> received = application.getBean(Listeners.class).received;
        var order = new Order("A-1", 990);

        queues.send("orders", order);
        assertThat(received.take()).isEqualTo(order);
        await().until(() -> node.queueStats("orders").acked() == 1);
        assertThat(workers(application, "orders"))
                .extracting(Worker::concurrency)
                .containsExactly(3);
        assertThat(options).hasSize(6).allMatch(each -> each.drain().equals(Duration.ofSeconds(7)));
        assertThat(options).anyMatch(each -> each.maxRun().equals(Duration.ofMinutes(5)));

        queues.sendAsync("inherited", order).get();
        assertThat(received.take()).isEqualTo(order);

        queues.send("deliveries", List.of(order), SendOptions.none().header("tenant", "eu"));
        assertThat(received.take()).isEqualTo(List.of(order));
        assertThat(received.take()).isEqualTo("eu");
        await().until(() -> node.queueStats("deliveries").dead() == 1);

        queues.send("bytes", new byte[] {1, 2});
        assertThat(received.take()).isEqualTo(new byte[] {1, 2});

        queues.send("failing", "text");
        await().untilAsserted(() -> assertThat(
                        queues.queue("failing", String.class).inspect(Set.of(MessageState.DEAD), 0, 10))
                .singleElement()
                .satisfies(dead -> assertThat(dead.error()).isEqualTo("java.io.IOException: the partner is down")));

        await().until(() -> !workers(application, "batches").isEmpty());
        node.queue("batches", PayloadCodec.string())
                .sendAll(List.of("{\"id\":\"A-1\",\"cents\":990}", "poison", "{\"id\":\"A-2\",\"cents\":5}"));
        assertThat(received.take()).isEqualTo(List.of(order, new Order("A-2", 5)));
        await().until(() -> node.queueStats("batches").acked() == 2);
        await().until(() -> node.queueStats("batches").delayed() == 1);
    }

    static class Scoped {
        static final BlockingQueue<String> RECEIVED = new LinkedBlockingQueue<>();

        @QueueListener("scoped")
        public void receive(String text) {
            RECEIVED.add(text);
        }
    }

    static class LazyBeans {
        @Bean
        Listeners listeners() {
            return new Listeners();
        }

        @Bean
        @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
        Scoped scoped() {
            return new Scoped();
        }
    }

    @Test
    void lazyAndScopedBeansListen() throws Exception {
        var application =
                applications.start(LazyBeans.class, TEMPORARY, "shop.queue=a", "spring.main.lazy-initialization=true");
        assertThat(workers(application, "a")).hasSize(1);
        assertThat(workers(application, "scoped")).hasSize(1);
        application.getBean(QueueTemplate.class).send("scoped", "hello");
        assertThat(Scoped.RECEIVED.take()).isEqualTo("hello");
    }

    static Stream<Arguments> mistakes() {
        return Stream.of(
                arguments("it has 2 parameters", new Object() {
                    @QueueListener("q")
                    void ship(Order order, int count) {}
                }),
                arguments("it returns CompletableFuture", new Object() {
                    @QueueListener("q")
                    CompletableFuture<Void> ship(Order order) {
                        return new CompletableFuture<>();
                    }
                }),
                arguments("it returns Callable", new Object() {
                    @QueueListener("q")
                    Callable<Order> ship(Order order) {
                        return () -> order;
                    }
                }),
                arguments("it is a suspend function: remove suspend, and wrap its body in runBlocking", new Object() {
                    // Kotlin compiles "suspend fun ship(order: Order)" to this signature.
                    @QueueListener("q")
                    Object ship(Order order, Continuation<Object> continuation) {
                        return order;
                    }
                }),
                arguments("take a List<Delivery<T>> and call setResult", new Object() {
                    @QueueListener("q")
                    List<Order> ship(List<Order> orders) {
                        return orders;
                    }
                }),
                arguments("it is @Async", new Object() {
                    @Async
                    @QueueListener("q")
                    void ship(Order order) {}
                }),
                arguments("it is static", new Object() {
                    @QueueListener("q")
                    static void ship(Order order) {}
                }),
                arguments("use List<T> for a batch", new Object() {
                    @QueueListener("q")
                    void ship(Set<Order> orders) {}
                }),
                arguments("is not concrete", new Object() {
                    @QueueListener("q")
                    void ship(Delivery<?> order) {}
                }),
                arguments("concurrency is 0", new Object() {
                    @QueueListener(value = "q", concurrency = 0)
                    void ship(Order order) {}
                }),
                arguments("batchSize and linger need a List", new Object() {
                    @QueueListener(value = "q", batchSize = "5")
                    void ship(Order order) {}
                }),
                arguments("batchSize is 1001", new Object() {
                    @QueueListener(value = "q", batchSize = "1001")
                    void ship(List<Order> orders) {}
                }),
                arguments("maxRun cannot be \"soon\"", new Object() {
                    @QueueListener(value = "q", maxRun = "soon")
                    void ship(Order order) {}
                }),
                arguments("queue name", new Object() {
                    @QueueListener("no spaces")
                    void ship(Order order) {}
                }),
                arguments("write one condition for each header", new Object() {
                    @QueueListener(value = "q", topic = "t", filter = "type=a,region=b")
                    void ship(Order order) {}
                }),
                arguments("filter and dropWhenFull need a topic", new Object() {
                    @QueueListener(value = "q", filter = "type=a")
                    void ship(Order order) {}
                }),
                arguments("its queue is its topic", new Object() {
                    @QueueListener(value = "q", topic = "q")
                    void ship(Order order) {}
                }),
                arguments("topic name", new Object() {
                    @QueueListener(value = "q", topic = "no spaces")
                    void ship(Order order) {}
                }),
                arguments("shop.absent", new Object() {
                    @QueueListener("${shop.absent}")
                    void ship(Order order) {}
                }));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("mistakes")
    void aMistakeIsRefusedAtStartupByName(String message, Object bean) {
        assertRefusedAtStartup("shipping", bean, ".ship of bean 'shipping'", message);
    }

    static class Pipelined {
        final BlockingQueue<List<String>> received = new LinkedBlockingQueue<>();

        @QueueListener(value = "orders", pipelined = true)
        void handle(List<String> batch) {
            received.add(batch);
        }
    }

    @Test
    void aPipelinedListenerGetsSeveralMessagesOfAGroup() throws Exception {
        var application = applications.start(Pipelined.class, TEMPORARY);

        queueOf(application, "orders")
                .sendAll(List.of("a", "b", "c"), payload -> SendOptions.none().group("g"));

        assertThat(application.getBean(Pipelined.class).received.take()).containsExactly("a", "b", "c");
    }

    @Retention(RetentionPolicy.RUNTIME)
    @QueueListener(value = "composed", pipelined = false)
    @interface OneAtATime {}

    static class PipelinedOrNot {
        final Map<String, Integer> firstBatches = new ConcurrentHashMap<>();

        @QueueListener("omitted")
        void omitted(List<String> batch) {
            firstBatches.putIfAbsent("omitted", batch.size());
        }

        @QueueListener(value = "written", pipelined = false)
        void written(List<String> batch) {
            firstBatches.putIfAbsent("written", batch.size());
        }

        @OneAtATime
        void composed(List<String> batch) {
            firstBatches.putIfAbsent("composed", batch.size());
        }
    }

    @ParameterizedTest
    @CsvSource({"raftqueue.listener.pipelined=true, 3", "raftqueue.listener.enabled=true, 1"})
    void aPropertySetsTheDefaultOfPipelined(String property, int batchSize) {
        var application = applications.start(PipelinedOrNot.class, TEMPORARY, property);
        Map<String, Integer> expected = Map.of("omitted", batchSize, "written", 1, "composed", 1);

        for (String queue : expected.keySet()) {
            queueOf(application, queue)
                    .sendAll(
                            List.of("a", "b", "c"),
                            payload -> SendOptions.none().group("g"));
        }

        await().untilAsserted(() -> assertThat(application.getBean(PipelinedOrNot.class).firstBatches)
                .isEqualTo(expected));
    }

    static class OrderedBatches {
        final List<Integer> received = new CopyOnWriteArrayList<>();

        @QueueListener(value = "events", pipelined = true, concurrencyString = "${threads}")
        void events(List<Order> orders) {
            orders.forEach(order -> received.add(order.cents()));
        }
    }

    /** The third message cannot be decoded. Without a group, only a single handler gets a run. */
    @ParameterizedTest
    @CsvSource({"account, 1", "account, 2", ", 1", ", 2"})
    void aBatchLeavesOutTheRunBehindAnUndecodableMessage(String group, int threads) {
        RaftNode node = temporaryNode();
        var queue = node.queue("events", PayloadCodec.string());
        queue.configure(settings -> settings.retryDelay(Duration.ZERO).maxDeliveries(4));
        queue.sendAll(
                List.of("{\"cents\":1}", "{\"cents\":2}", "?", "{\"cents\":4}", "{\"cents\":5}"),
                each -> group == null ? SendOptions.none() : SendOptions.none().group(group));
        queue.send("{\"cents\":6}", SendOptions.none().group("other"));

        var application = applications.startOn(node, OrderedBatches.class, "threads=" + threads);

        await().until(() -> node.queueStats("events").acked() == 5
                && node.queueStats("events").dead() == 1);
        assertThat(application.getBean(OrderedBatches.class).received)
                .containsExactlyInAnyOrder(1, 2, 4, 5, 6)
                .containsSubsequence(1, 2, 4, 5);
    }
}
