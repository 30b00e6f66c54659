package io.raftqueue.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.QueueProvider;
import io.raftqueue.RaftNode;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.simulation.Threads;
import io.raftqueue.spring.Applications.StarterOnly;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;

/** When listeners start and stop. The node outlives the application, with messages waiting before it starts. */
class LifecycleTest extends StarterFixture {
    private final RaftNode node = temporaryNode();

    private void send(String queue, int count) {
        node.queue(queue, PayloadCodec.string()).sendAll(Collections.nCopies(count, "order"));
    }

    record Shipped(String order) {}

    static class Publishing {
        final AtomicInteger heard = new AtomicInteger();
        volatile int workersWhenReady = -1;

        @Autowired
        ApplicationEventPublisher events;

        @QueueListener(value = "orders", concurrency = 4)
        void ship(String order) {
            events.publishEvent(new Shipped(order));
        }

        @EventListener
        void hear(Shipped shipped) {
            heard.incrementAndGet();
        }

        @EventListener
        void ready(ApplicationReadyEvent event) {
            workersWhenReady = workers(event.getApplicationContext(), "orders").size();
        }
    }

    @Test
    void aBacklogIsHandledOnlyOnceTheApplicationIsReady() {
        send("orders", 20);
        var application = applications.startOn(node, Publishing.class);
        Publishing bean = application.getBean(Publishing.class);
        await().until(() -> node.queueStats("orders").acked() == 20);
        assertThat(bean.heard).hasValue(20);
        assertThat(bean.workersWhenReady).isZero();
        assertThat(application.getBean(QueueProvider.class)).isSameAs(node);
    }

    @Test
    void aPlainContextStartsListenersAndCanRestartThem() {
        var context = applications.closeLater(new AnnotationConfigApplicationContext());
        context.getBeanFactory().registerSingleton("node", node);
        context.register(Publishing.class, StarterOnly.class);
        context.refresh();
        send("orders", 1);
        await().until(() -> node.queueStats("orders").acked() == 1);

        context.stop();
        assertThat(workers(context, "orders")).isEmpty();
        send("orders", 1);
        context.start();
        await().until(() -> node.queueStats("orders").acked() == 2);
    }

    static class Blocking {
        final List<String> started = new CopyOnWriteArrayList<>();
        final CountDownLatch mayFinish = new CountDownLatch(1);
        final CountDownLatch shutdownBegun = new CountDownLatch(1);
        final CountDownLatch interrupted = new CountDownLatch(2);

        @QueueListener("a")
        void a(String order) throws InterruptedException {
            block("a");
        }

        @QueueListener("b")
        void b(String order) throws InterruptedException {
            block("b");
        }

        private void block(String queue) throws InterruptedException {
            started.add(queue);
            try {
                mayFinish.await();
            } catch (InterruptedException e) {
                interrupted.countDown();
                throw e;
            }
        }

        @EventListener(ContextClosedEvent.class)
        void closing() {
            shutdownBegun.countDown();
        }
    }

    private static List<String> threads(String prefix) {
        return Threads.named(prefix).stream()
                .filter(thread -> !thread.isDaemon())
                .map(Thread::getName)
                .toList();
    }

    @Test
    void atShutdownNoHandlerStartsAndAllDrainTogether() throws Exception {
        send("a", 10);
        send("b", 10);
        var application = applications.startOn(node, Blocking.class, "raftqueue.drain=5m");
        Blocking bean = application.getBean(Blocking.class);
        await().until(() -> bean.started.size() == 2);
        assertThat(threads("raftqueue-keep-alive")).hasSize(1);

        var closed = CompletableFuture.runAsync(application::close, task -> new Thread(task).start());
        bean.shutdownBegun.await();
        assertThat(threads("raftqueue-drain-")).containsExactlyInAnyOrder("raftqueue-drain-a", "raftqueue-drain-b");
        assertThat(closed).isNotDone();
        bean.mayFinish.countDown();
        closed.get(1, TimeUnit.MINUTES);

        assertThat(bean.started).containsExactlyInAnyOrder("a", "b");
        for (String queue : List.of("a", "b")) {
            assertThat(node.queue(queue, PayloadCodec.string()).size()).isEqualTo(9);
            assertThat(node.queueStats(queue).acked()).isEqualTo(1);
        }
        await().until(() -> threads("raftqueue-").isEmpty());
    }

    @Test
    void handlersThatOutlastTheDrainAreInterruptedAndNotAcknowledged() throws Exception {
        send("a", 1);
        send("b", 1);
        var application = applications.startOn(node, Blocking.class, "raftqueue.drain=100ms");
        Blocking bean = application.getBean(Blocking.class);
        await().until(() -> bean.started.size() == 2);
        application.close();
        bean.interrupted.await();
        assertThat(node.queueStats("a").acked() + node.queueStats("b").acked()).isZero();
    }
}
