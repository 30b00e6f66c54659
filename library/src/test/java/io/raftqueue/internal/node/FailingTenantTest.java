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
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All messages of one tenant fail, on a real node. It has the first turn, and five times the messages of the other. */
class FailingTenantTest {
    @AutoClose
    private static final RaftNode NODE = RaftNode.temporary();

    private static final int GOOD = 10;

    private final RaftQueue<String> queue = NODE.queue(UUID.randomUUID().toString(), PayloadCodec.string());
    private final List<Long> handled = new CopyOnWriteArrayList<>();

    @BeforeEach
    void send() {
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
}
