package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.Settlement;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A handler's nack ends its run, also if the delivery is already known to be stale, or if another thread submits the nack. */
class NackEndsRunTest {
    enum FoundStaleBy {
        NACK,
        EXTENSION,
        PROGRESS
    }

    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final AtomicInteger firstBatchSize = new AtomicInteger();

    @ParameterizedTest
    @EnumSource
    void staleNackEndsTheRun(FoundStaleBy finder) {
        assertSkippedRestIsRedelivered((queue, first) -> nackAfterAnOperatorsRelease(queue, first, finder));
    }

    @Test
    void nackByReceiptOnAnotherThreadEndsTheRun() {
        assertSkippedRestIsRedelivered((queue, first) -> CompletableFuture.completedFuture(first.receipt())
                .thenComposeAsync(receipt -> queue.settleAsync(List.of(receipt), Settlement.nack(null)))
                .join());
    }

    /** Each message arrives in its own response, so only the worker knows that they are one run. */
    private void assertSkippedRestIsRedelivered(BiConsumer<RaftQueue<String>, Delivery<String>> nack) {
        try (var fixture = new SingleNodeFixture()) {
            RaftQueue<String> queue = fixture.queue().pipelined();
            queue.configure(settings -> settings.lease(Duration.ofMinutes(10)).retryDelay(Duration.ZERO));
            Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(0), 3, Duration.ofMinutes(1), batch -> {
                if (firstBatchSize.compareAndSet(0, batch.all().size())) {
                    nack.accept(queue, batch.all().get(0));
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
            RaftQueue<String> queue, Delivery<String> delivery, FoundStaleBy finder) {
        assertThat(queue.release(delivery.id())).isTrue();
        var message = (LeasedMessage<String>) delivery;
        if (finder == FoundStaleBy.EXTENSION) {
            var unused = message.settleAsync(Settlement.extend(Duration.ofMinutes(1)));
            await().until(message::hasEnded);
        } else if (finder == FoundStaleBy.PROGRESS) {
            delivery.progress("one");
            await().until(message::hasEnded);
            assertThatThrownBy(() -> delivery.progress("two")).isInstanceOf(StaleDeliveryException.class);
        }
        delivery.close(); // a nack that does not throw
    }
}
