package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Message;
import io.raftqueue.NodeDirectory;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.RateLimit;
import io.raftqueue.SendOptions;
import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Priorities, names, delivery limits and dead-letter queues on real nodes that fail, restart and are restored. A lease
 * is valid, and expires, on all nodes.
 */
class ClusterJobsTest extends ClusterTestBase<ClusterFixture> {
    private static final Duration SHORT = Duration.ofSeconds(1);

    @Test
    @Tag("slow")
    void prioritiesNamesAndSettingsSurviveFailoverRestartAndRestore() throws Exception {
        var backup = new ByteArrayOutputStream();
        cluster = ClusterFixture.started(directory.resolve("live"), 3);
        RaftQueue<String> queue = cluster.queue(cluster.follower());
        queue.configure(settings -> settings.maxLeased(7).rateLimit(RateLimit.perSecond(100_000)));
        queue.sendAll(List.of("bulk 1", "bulk 2"));
        queue.send("done", SendOptions.none().priority(9));
        queue.send("draft", SendOptions.none().name("report").priority(3));
        queue.lease().ack();
        int leader = cluster.awaitLeader();
        cluster.kill(leader);
        queue.withTimeout(TIMEOUT)
                .send("report", SendOptions.none().name("report").priority(3));
        queue.send("urgent", SendOptions.none().priority(5));
        cluster.start(leader).awaitReady(TIMEOUT);
        cluster.node(leader).snapshot().get();

        cluster.killAll();
        IntStream.rangeClosed(1, 3).forEach(cluster::start);
        cluster.node(leader).awaitReady(TIMEOUT);
        assertIntact(cluster.node(leader));
        cluster.node(leader).backup(backup);
        cluster.close();
        cluster = new ClusterFixture(directory.resolve("restored"), 1);
        NodeDirectory.at(cluster.directory(1)).restore(new ByteArrayInputStream(backup.toByteArray()));
        RaftNode node = cluster.start(1);
        node.awaitReady(TIMEOUT);
        assertIntact(node);
        RaftQueue<String> restored = node.queue("orders", PayloadCodec.string());
        restored.send("final", SendOptions.none().name("report"));
        assertThat(restored.poll(10, TIMEOUT))
                .extracting(Message::payload)
                .containsExactly("urgent", "bulk 1", "bulk 2", "final");
    }

    private static void assertIntact(RaftNode node) {
        RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());
        assertThat(queue.browse(10))
                .extracting(Message::payload)
                .containsExactly("urgent", "report", "bulk 1", "bulk 2");
        assertThat(queue.find("report").message().payload()).isEqualTo("report");
        assertThat(node.queueStats("orders").settings().maxLeased()).isEqualTo(7);
    }

    /** The upper bounds hold on any machine. The simulation checks that the rate is also reached. */
    @Test
    @Tag("slow")
    void thirtyWorkersStayWithinTheLimitsDuringAFailover() throws Exception {
        int messages = 150;
        int perSecond = 50;
        var running = new AtomicInteger();
        var mostRunning = new AtomicInteger();
        var started = new AtomicInteger();
        var ahead = new AtomicInteger();
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftQueue<String> queue = cluster.queue(cluster.follower());
        queue.sendAll(IntStream.range(0, messages).mapToObj(Integer::toString).toList());
        long start = System.nanoTime();
        queue.configure(settings -> settings.maxLeased(3).rateLimit(RateLimit.perSecond(perSecond)));
        for (int worker = 0; worker < 30; worker++) {
            cluster.queue(worker % 3 + 1).subscribe(2, delivery -> {
                mostRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
                int count = started.incrementAndGet();
                double allowed = 1 + perSecond * ((System.nanoTime() - start) / 1e9 + 0.2);
                ahead.accumulateAndGet((int) Math.ceil(count - allowed), Math::max);
                queue.withTimeout(TIMEOUT).size(); // takes a round trip, so that handlers overlap
                running.decrementAndGet();
            });
        }
        await().until(() -> started.get() > messages / 3);
        cluster.stop(leader);
        await().until(() -> queue.node().queueStats("orders").acked() == messages);
        cluster.close();
        assertThat(mostRunning).hasValueBetween(1, 3);
        assertThat(ahead).hasValue(0);
    }

    @Test
    @Tag("slow")
    void deadLettersAreMovedOnceWhenTheTargetHasRoom() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        int leader = cluster.awaitLeader();
        RaftNode node = cluster.node(cluster.follower());
        RaftQueue<String> queue = node.queue("orders", PayloadCodec.string()).withTimeout(TIMEOUT);
        RaftQueue<String> dead = node.queue("dead", PayloadCodec.string()).withTimeout(TIMEOUT);
        dead.configure(settings -> settings.maxMessages(1));
        queue.configure(settings -> settings.maxDeliveries(1).deadLetterQueue("dead"));
        queue.send("a", SendOptions.none().header("source", "shop").name("n"));
        queue.send("b");
        queue.lease().nack("no stock");
        queue.lease().reject("no address");
        await().until(() -> dead.size() == 1);
        assertThat(queue.deadLetters().size()).isEqualTo(1);

        cluster.kill(leader);
        Delivery<String> first = dead.lease();
        first.ack();

        assertThat(first.deliveryCount()).isEqualTo(1);
        assertThat(first.message().headers())
                .containsOnlyKeys("source", ":origin", ":error")
                .containsEntry(":origin", "orders 1 1 orders")
                .containsEntry(":error", "no stock");
        assertThat(dead.poll(TIMEOUT)).isEqualTo("b");
        assertThat(queue.deadLetters().size()).isZero();
        assertThat(node.queueStats("dead").sent()).isEqualTo(2);
    }

    @Test
    @Tag("gate")
    void expiredLeaseWakesWorkerOnAnotherNode() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).configure(settings -> settings.lease(SHORT));
        cluster.queue(1).send("m");
        long startNanos = System.nanoTime();
        Delivery<String> first = cluster.queue(1).lease();
        Delivery<String> second = cluster.queue(2).lease(Duration.ofSeconds(30));
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        assertThat(second.deliveryCount()).isEqualTo(2);
        assertThat(first.leaseRemaining()).isZero();
        assertThat(millis).isBetween(SHORT.toMillis() * 9 / 10, SHORT.toMillis() + 10_000);
        second.ack();
    }

    @Test
    @Tag("gate")
    void workersThatWaitWriteNothing() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).send("first");
        cluster.queue(1).lease().ack();
        for (int i = 0; i < 100; i++) {
            var unused = cluster.queue(1 + i % 3).leaseAsync(1, Duration.ofMinutes(5));
        }
        cluster.queue(2).subscribe(4, delivery -> {});
        AtomicLong before = new AtomicLong();
        await().during(Duration.ofSeconds(3)).atMost(Duration.ofSeconds(20)).until(() -> {
            long now = cluster.node(1).status().commitIndex();
            return before.getAndSet(now) == now;
        });
    }

    @Test
    @Tag("gate")
    void restartedNodeLeasesAndAcksWhileAPeerIsDown() throws Exception {
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).sendAll(List.of("a", "b"));
        String receipt = cluster.queue(1).lease().receipt();
        cluster.stop(3);
        cluster.stop(2);
        cluster.start(2);
        cluster.node(2).awaitReady(TIMEOUT);
        assertThat(cluster.queue(2)
                        .settleAsync(List.of(receipt), Settlement.ack())
                        .join())
                .isEmpty();
        assertThat(cluster.queue(2).lease(Duration.ofSeconds(5)).payload()).isEqualTo("b");
    }

    /** One start of a handler. */
    private record Handling(int node, int deliveryCount) {}

    @ParameterizedTest
    @ValueSource(ints = {0, WorkerOptions.AUTO_PREFETCH})
    @Tag("gate")
    void eachMessageIsAckedOnceDespiteANodeCrash(int prefetch) throws Exception {
        WorkerOptions options = WorkerOptions.of(8).prefetch(prefetch);
        Map<String, Set<Handling>> handled = new ConcurrentHashMap<>();
        var hanging = new AtomicInteger();
        var crashed = new CountDownLatch(1);
        cluster = ClusterFixture.started(directory, 3);
        cluster.queue(1).configure(settings -> settings.lease(Duration.ofSeconds(8)));
        int leader = cluster.awaitLeader();
        int survivor = leader % 3 + 1;
        for (int node : List.of(1, 2, 3)) {
            cluster.queue(node).subscribe(options, delivery -> {
                handled.computeIfAbsent(delivery.payload(), payload -> ConcurrentHashMap.newKeySet())
                        .add(new Handling(node, delivery.deliveryCount()));
                if (node == leader && delivery.id() > 1_000) { // so that the crash always interrupts a handler
                    hanging.incrementAndGet();
                    crashed.await();
                }
            });
        }
        int sent = 0;
        try {
            while (hanging.get() == 0) {
                sent = send(cluster.queue(survivor), sent, 100);
            }
            cluster.kill(leader);
        } finally {
            crashed.countDown();
        }
        int messages = send(cluster.queue(survivor), sent, 1_000);

        await().until(() -> cluster.node(survivor).queueStats("orders").acked() == messages);
        QueueStats stats = cluster.node(survivor).queueStats("orders");
        assertThat(stats.sent()).isEqualTo(messages);
        assertThat(stats.depth() + stats.leased() + stats.delayed() + stats.dead())
                .isZero();
        assertThat(handled).hasSize(messages);
        List<Set<Handling>> duplicates =
                handled.values().stream().filter(all -> all.size() > 1).toList();
        assertThat(duplicates)
                .as("only what the crashed node had started is handled again, and only once")
                .isNotEmpty()
                .allSatisfy(all -> {
                    assertThat(all).contains(new Handling(leader, 1));
                    assertThat(all).extracting(Handling::deliveryCount).containsExactlyInAnyOrder(1, 2);
                });
        if (prefetch == 0) {
            assertThat(duplicates)
                    .as("one message and one pending ack for each handler of the crashed node")
                    .hasSizeLessThanOrEqualTo(2 * options.concurrency());
        }
    }

    /** Sends numbered messages, and returns the next number. */
    private static int send(RaftQueue<String> queue, int from, int count) {
        queue.sendAll(IntStream.range(from, from + count).mapToObj(i -> "m" + i).toList());
        return from + count;
    }
}
