package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.QueueStats;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.WorkerOptions;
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

/** Tests workers on a real cluster: a lease is valid, and expires, on all nodes. */
class ClusterLeasesTest extends ClusterTestBase<ClusterFixture> {
    private static final Duration SHORT = Duration.ofSeconds(1);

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
