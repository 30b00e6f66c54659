package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftNode;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.http.HttpAdapter;
import io.raftqueue.http.Loopback;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The handlers of one tenant fail or hang, on a real node. */
class FailingTenantTest {
    @AutoClose
    private static final RaftNode NODE = RaftNode.temporary();

    private static final int GOOD = 10;

    private final RaftQueue<String> queue = NODE.queue(UUID.randomUUID().toString(), PayloadCodec.string());
    private final List<Long> handled = new CopyOnWriteArrayList<>();

    /** All messages of one tenant fail. It has the first turn, and five times the messages of the other. */
    private void sendBadAndGood() {
        queue.configure(settings -> settings.retryDelay(Duration.ofHours(1)).maxRetryDelay(Duration.ofHours(1)));
        queue.sendAll(Collections.nCopies(5 * GOOD, "bad"), SendOptions.none()::tenant);
        queue.sendAll(Collections.nCopies(GOOD, "good"), SendOptions.none()::tenant);
    }

    private static boolean isBad(Delivery<String> delivery) {
        return delivery.payload().equals("bad");
    }

    private void awaitGoodTenant(Worker worker) {
        try (worker) {
            await().until(() -> NODE.queueStats(queue.name()).acked() == GOOD);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {WorkerOptions.AUTO_PREFETCH, 9, 10})
    void aPipelinedHandlerServesTheOtherTenantInTurn(int prefetch) {
        sendBadAndGood();
        var failuresBefore = new AtomicInteger();

        awaitGoodTenant(queue.pipelined().subscribe(WorkerOptions.of(1).prefetch(prefetch), delivery -> {
            if (isBad(delivery)) {
                failuresBefore.addAndGet(handled.size() < GOOD ? 1 : 0);
                throw new IllegalStateException("always fails");
            }
            handled.add(delivery.id());
        }));

        assertThat(handled).hasSize(GOOD).isSorted();
        assertThat(failuresBefore).hasValueLessThanOrEqualTo(2 * GOOD);
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "false, 3", "true, 1"})
    void aBatchThatThrowsFailsTheOtherTenantOnlyOnce(boolean pipelined, int concurrency) {
        sendBadAndGood();
        queue.configure(settings -> settings.retryDelay(Duration.ZERO).maxDeliveries(4));
        List<Integer> deliveryCounts = new CopyOnWriteArrayList<>();
        RaftQueue<String> view = pipelined ? queue.pipelined() : queue;

        awaitGoodTenant(view.subscribe(WorkerOptions.of(concurrency), 10, Duration.ZERO, batch -> {
            if (batch.all().stream().anyMatch(FailingTenantTest::isBad)) {
                throw new IllegalStateException("always fails");
            }
            batch.forEach(delivery -> deliveryCounts.add(delivery.deliveryCount()));
        }));

        assertThat(deliveryCounts).hasSize(GOOD).isSubsetOf(1, 2);
    }

    /** The handler returns at its first nack, because that returns the rest of the batch. */
    @Test
    void aPipelinedBatchThatIsNackedNeitherLosesNorStarvesTheOtherTenant() {
        sendBadAndGood();
        var failuresBefore = new AtomicInteger();

        awaitGoodTenant(queue.pipelined().subscribe(WorkerOptions.of(1), 10, Duration.ZERO, batch -> {
            for (Delivery<String> delivery : batch) {
                if (isBad(delivery)) {
                    failuresBefore.addAndGet(handled.size() < GOOD ? 1 : 0);
                    delivery.nack("always fails");
                    return;
                }
                handled.add(delivery.id());
            }
        }));

        assertThat(handled).hasSize(GOOD).isSorted();
        assertThat(failuresBefore).hasValueLessThanOrEqualTo(GOOD);
    }

    /** The handlers of a tenant that was quick begin to hang. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "2, 0, false, 1",
        "2, 0, false, 5",
        "2, 10, true, 5",
        "3, 0, true, 5",
        "3, 100, false, 1",
        "8, 100, false, 1",
        "2, 0, true, 1",
        "2, 100, true, 1",
        "4, 0, true, 1",
        "8, 100, true, 1"
    })
    void theOtherTenantKeepsAHandler(int concurrency, int quickBefore, boolean remote, int goodTenants)
            throws Exception {
        int goodMessages = 400;
        try (RaftNode node = RaftNode.temporary();
                HttpAdapter http = Loopback.serve(node);
                var client = Loopback.connect(http.address())) {
            RaftQueue<String> jobs = (remote ? client : node).queue("jobs", PayloadCodec.string());
            SendOptions bad = SendOptions.none().tenant("bad");
            jobs.sendAll(Collections.nCopies(quickBefore + 1, "quick"), each -> bad);
            jobs.sendAll(Collections.nCopies(100, "hangs"), each -> bad);
            var sent = new AtomicInteger();
            jobs.sendAll(
                    Collections.nCopies(goodMessages, "good"),
                    each -> SendOptions.none().tenant(each + sent.getAndIncrement() % goodTenants));
            var good = new CountDownLatch(goodMessages - concurrency);
            var end = new CountDownLatch(1);
            var hanging = new AtomicInteger();

            try (Worker worker = jobs.subscribe(concurrency, delivery -> {
                if (delivery.payload().equals("hangs")) {
                    hanging.incrementAndGet();
                    end.await();
                } else if (delivery.payload().equals("good")) {
                    good.countDown();
                }
            })) {
                boolean served = good.await(60, TimeUnit.SECONDS);
                String state = good.getCount() + " left, " + hanging + " hanging";
                end.countDown();
                assertThat(served).as(state).isTrue();
            }
        }
    }

    /** The queue sees the other leases of a batch or of a crashed worker, although they stand for no further handler. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"40, 10, 0, 0", "5, 1, 0, 1", "40, 1, 10, 0"})
    void manyTenantsKeepOneOfTwoHandlers(int tenants, int batch, int prefetch, int abandoned) throws Exception {
        try (RaftNode node = RaftNode.temporary()) {
            RaftQueue<String> jobs = node.queue("jobs", PayloadCodec.string());
            for (int i = 0; i < abandoned; i++) {
                jobs.send("abandoned", SendOptions.none().tenant("other"));
                assertThat(jobs.lease(Duration.ZERO)).isNotNull();
            }
            jobs.sendAll(
                    Collections.nCopies(100, "hangs"),
                    each -> SendOptions.none().tenant("bad"));
            var sent = new AtomicInteger();
            for (int i = 0; i < 3; i++) {
                jobs.sendAll(
                        Collections.nCopies(20 * tenants, "good"),
                        each -> SendOptions.none().tenant(each + sent.getAndIncrement() % tenants));
            }
            var good = new AtomicInteger();
            var hanging = new AtomicInteger();
            var served = new CompletableFuture<Boolean>().completeOnTimeout(false, 60, TimeUnit.SECONDS);
            try (Worker worker =
                    jobs.subscribe(WorkerOptions.of(2).prefetch(prefetch), batch, Duration.ZERO, deliveries -> {
                        if (deliveries.all().stream()
                                .anyMatch(each -> each.payload().equals("hangs"))) {
                            if (hanging.incrementAndGet() == 2) {
                                served.complete(false);
                            }
                            served.get();
                        } else if (good.addAndGet(deliveries.all().size()) > 30 * tenants) {
                            served.complete(true);
                        }
                    })) {
                assertThat(served.get())
                        .as("%s served, %s hanging", good, hanging)
                        .isTrue();
            }
        }
    }
}
