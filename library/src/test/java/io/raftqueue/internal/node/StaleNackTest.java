package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A handler's nack ends its run, whether or not an extension has found the delivery stale before. */
class StaleNackTest {
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final AtomicInteger firstBatchSize = new AtomicInteger();

    /** Each message arrives in its own response, so only the worker knows that they are one run. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void skippedRestOfABatchIsNotAcknowledged(boolean extended) {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            queue.configure(settings -> settings.lease(Duration.ofMinutes(10)).retryDelay(Duration.ZERO));
            Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(0), 3, Duration.ofMinutes(1), batch -> {
                if (firstBatchSize.compareAndSet(0, batch.all().size())) {
                    nackAfterAnOperatorsRelease(queue, batch.all().get(0), extended);
                } else {
                    batch.forEach(each -> handled.add(each.payload()));
                }
            });
            try (worker) {
                for (int i = 0; i < 3; i++) {
                    int sent = i;
                    await().until(() -> fixture.node.queueStats("orders").leased() == sent);
                    queue.send(Integer.toString(i));
                }
                await().untilAsserted(() -> assertThat(handled).containsExactly("0", "1", "2"));
            }
        }
        assertThat(firstBatchSize).hasValue(3);
    }

    private static void nackAfterAnOperatorsRelease(
            RaftQueue<String> queue, Delivery<String> delivery, boolean extended) {
        assertThat(queue.release(delivery.id())).isTrue();
        if (extended) {
            var message = (LeasedMessage<String>) delivery;
            var unused = message.settleAsync(Settlement.extend(Duration.ofMinutes(1)));
            await().until(message::hasEnded);
        }
        delivery.close(); // a nack that does not throw
    }
}
