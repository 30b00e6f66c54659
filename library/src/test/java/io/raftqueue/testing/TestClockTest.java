package io.raftqueue.testing;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An application's tests skip hours and days on real nodes. */
@Timeout(120)
class TestClockTest {
    @AutoClose
    private static final RaftNode NODE = RaftNode.temporary();

    private final TestClock clock = TestClock.of(NODE);
    private final RaftQueue<String> queue = NODE.queue(UUID.randomUUID().toString(), PayloadCodec.string());

    @Test
    void delaysEndWhenTheirTimeHasBeenSkipped() {
        queue.send("delay", SendOptions.none().delay(ofDays(1)));
        queue.send("at", SendOptions.none().at(clock.instant().plus(ofDays(2))));

        clock.advance(ofHours(23));
        assertThat(queue.poll()).isNull();
        clock.advance(ofHours(1));
        assertThat(queue.size()).isEqualTo(1);
        assertThat(queue.poll()).isEqualTo("delay");
        clock.advance(ofHours(25));
        assertThat(queue.poll()).isEqualTo("at");
    }

    @Test
    void moreDelaysEndThanOneEntryProcesses() {
        queue.sendAll(
                Collections.nCopies(5_000, "x"), each -> SendOptions.none().delay(ofDays(1)));

        clock.advance(ofDays(1));

        assertThat(queue.size()).isEqualTo(5_000);
    }

    @Test
    void aLeaseExpires() throws Exception {
        queue.configure(settings -> settings.lease(ofHours(2)));
        queue.send("order");
        Delivery<String> first = queue.lease();

        clock.advance(ofHours(1));
        assertThat(first.leaseRemaining()).isBetween(ofMinutes(55), ofHours(1));
        assertThat(queue.lease(Duration.ZERO)).isNull();
        clock.advance(ofHours(1));

        Delivery<String> second = queue.lease(Duration.ZERO);
        assertThat(second.deliveryCount()).isEqualTo(2);
        assertThat(second.leaseRemaining()).isBetween(ofMinutes(115), ofHours(2));
        assertThatThrownBy(first::ack).isInstanceOf(StaleDeliveryException.class);
        second.ack();
    }

    @Test
    void timesToLiveKeysAndTimestampsFollow() {
        SendOptions options = SendOptions.none().key("order-17").timeToLive(ofHours(1));
        long first = queue.send("order", options);
        Instant before = clock.instant();

        clock.advance(ofDays(400));

        assertThat(NODE.queueStats(queue.name()).expired()).isEqualTo(1);
        assertThat(queue.send("order", options)).isNotEqualTo(first);
        assertThat(queue.browse(1).get(0).sentAt())
                .isBetween(before.plus(ofDays(400)).minusMillis(1), clock.instant());
    }

    @Test
    void eachAdvanceCausesOneRetryAndRepeatsNoSuccess() {
        queue.configure(settings ->
                settings.retryDelay(ofMinutes(10)).maxRetryDelay(ofHours(1)).maxDeliveries(5));
        List<String> attempts = new CopyOnWriteArrayList<>();
        try (Worker worker = queue.subscribe(2, delivery -> {
            attempts.add(delivery.payload());
            if (delivery.payload().equals("bad")) {
                throw new IllegalStateException("the partner is down");
            }
        })) {
            queue.send("bad");
            for (int i = 0; i < 5; i++) {
                queue.send("good");
                clock.advance(ofHours(1));
            }

            assertThat(attempts).filteredOn("bad"::equals).hasSize(5);
            assertThat(attempts).filteredOn("good"::equals).hasSize(5);
            assertThat(queue.deadLetters().browse(9))
                    .singleElement()
                    .satisfies(dead -> assertThat(dead.error()).contains("the partner is down"));
        }
    }

    /** The backlog that a limit holds back must not make an advance wait for the worker. */
    @ParameterizedTest
    @CsvSource({"rateLimit, ", "tenantRateLimit, ", "tenantRateLimit, acme"})
    void eachAdvanceAdmitsWhatARateLimitAllows(String setting, String tenant) {
        queue.changeSettings(Map.of(setting, "1/m"));
        queue.sendAll(
                Collections.nCopies(100, "x"),
                each -> tenant == null ? SendOptions.none() : SendOptions.none().tenant(tenant));
        var handled = new AtomicInteger();
        try (Worker worker = queue.subscribe(2, delivery -> handled.incrementAndGet())) {
            long start = System.nanoTime();
            for (int i = 0; i < 5; i++) {
                clock.advance(ofMinutes(1));
            }
            clock.advance(Duration.ZERO);

            assertThat(handled).hasValue(6);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(10));
        }
    }

    @Test
    @Tag("slow")
    void aWorkerOnAFollowerIsRetriedOnceForEachAdvance() throws Exception {
        try (TestCluster cluster = TestClusters.start(3)) {
            RaftQueue<String> orders = cluster.node(cluster.leader() % 3 + 1).queue("orders", PayloadCodec.string());
            orders.send("bad");
            orders.send("stale", SendOptions.none().delay(ofHours(2)).timeToLive(ofHours(3)));
            orders.send("behind", SendOptions.none().delay(ofDays(30)));
            List<String> attempts = new CopyOnWriteArrayList<>();
            orders.subscribe(1, delivery -> {
                attempts.add(delivery.payload());
                throw new IllegalStateException("the partner is down");
            });

            for (int i = 1; i <= 20; i++) {
                cluster.clock().advance(ofDays(1));
                assertThat(attempts).hasSizeBetween(i, i + 1).containsOnly("bad");
            }
            assertThat(orders.deadLetters().browse(9))
                    .map(dead -> dead.message().payload())
                    .contains("bad");
        }
    }

    @Test
    @Tag("slow")
    void aHandlerThatHangsReachesMaxRun() throws Exception {
        var started = new CountDownLatch(1);
        var ended = new CountDownLatch(1);
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.send("hangs");
        try (Worker worker = queue.subscribe(WorkerOptions.of(1).interruptAtMaxRun(true), delivery -> {
            try {
                started.countDown();
                new CountDownLatch(1).await();
            } finally {
                ended.countDown();
            }
        })) {
            started.await();
            clock.advance(ofHours(1));
            ended.await();
        }
    }

    @Test
    @Tag("slow")
    void aClusterKeepsTheSkippedTimeThroughFailoversAndRestarts() throws Exception {
        try (TestCluster cluster = TestClusters.start(3)) {
            int leader = cluster.leader();
            RaftQueue<String> survivor = cluster.node(leader % 3 + 1).queue("orders", PayloadCodec.string());
            survivor.configure(settings -> settings.lease(ofHours(12)));
            survivor.send("crashed");
            survivor.send("later", SendOptions.none().delay(ofDays(3)));
            cluster.node(leader).queue("orders", PayloadCodec.string()).lease();
            assertThatThrownBy(() -> TestClock.of(cluster.node(leader))).hasMessageContaining("TestCluster.clock()");

            cluster.clock().advance(ofHours(11));
            cluster.kill(leader);
            cluster.clock().advance(ofMinutes(30));
            assertThat(survivor.poll()).isNull();
            cluster.clock().advance(ofDays(2));
            assertThat(survivor.poll()).isEqualTo("crashed");

            cluster.restart(leader).awaitReady(ofMinutes(1));
            cluster.kill((leader + 1) % 3 + 1);
            cluster.clock().advance(ofHours(12));
            assertThat(survivor.poll()).isNull();
            cluster.clock().advance(ofMinutes(30));
            assertThat(survivor.poll()).isEqualTo("later");
        }
    }

    @Test
    void timeDoesNotGoBackAndOtherNodesKeepTheirs(@TempDir Path directory) {
        assertThatThrownBy(() -> clock.advance(ofHours(-1))).isInstanceOf(IllegalArgumentException.class);
        try (RaftNode real =
                RaftNode.builder().directory(directory).standalone().jmx(false).start()) {
            assertThatThrownBy(() -> TestClock.of(real))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("is not a temporary node");
        }
    }
}
