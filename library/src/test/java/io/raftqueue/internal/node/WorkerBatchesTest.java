package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.HandlerFailure;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.worker.Workers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests batch handlers: each message is settled as the handler decided. */
@Timeout(60)
class WorkerBatchesTest extends SingleNodeTestBase {
    private static final WorkerOptions ONE = WorkerOptions.of(1);
    private static final Duration LONG = Duration.ofMinutes(10);

    private final List<List<String>> handled = new CopyOnWriteArrayList<>();

    private static List<String> payloads(Deliveries<String> messages) {
        return StreamSupport.stream(messages.spliterator(), false)
                .map(Delivery::payload)
                .toList();
    }

    @Test
    void aBatchIsAcknowledgedInOneStep() {
        List<String> all = messages(25);
        queue.sendAll(all);
        Worker worker = queue.subscribe(ONE, 10, Duration.ZERO, messages -> {
            if (handled.isEmpty()) {
                replica.hold();
            }
            handled.add(payloads(messages));
        });
        try (worker) {
            await("an ack and a lease").until(() -> replica.heldCommands() == 2);
            replica.release();
            awaitAcked(25);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly(all.subList(0, 10), all.subList(10, 20), all.subList(20, 25));
    }

    @Test
    void settlementsBeforeAnExceptionAreKept() {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO));
        queue.sendAll(List.of("a", "b", "c", "d"));
        List<HandlerFailure> failures = new CopyOnWriteArrayList<>();
        try (LoggedLines lines = new LoggedLines(Workers.class.getPackageName() + ".HandlerFailures");
                Worker worker = queue.subscribe(ONE.onFailure(failures::add), 10, Duration.ZERO, messages -> {
                    handled.add(payloads(messages));
                    if (handled.size() == 1) {
                        messages.all().get(0).ack();
                        messages.all().get(1).reject("no such customer");
                        throw new IllegalStateException("database");
                    }
                    messages.forEach(item -> assertThat(item.deliveryCount()).isEqualTo(2));
                })) {
            awaitAcked(3);
            await().until(() -> worker.running() == 0);
            assertThat(lines.drain())
                    .containsExactly(
                            "WARN delivery 1 of message 3 of queue orders (and 1 more of its batch) failed: the"
                                    + " message is delivered again at once");
        }
        assertThat(handled).containsExactly(List.of("a", "b", "c", "d"), List.of("c", "d"));
        assertThat(failures).extracting(item -> item.delivery().id()).containsExactly(3L, 4L);
        assertThat(queue.deadLetters().browse(9)).hasSize(1);
    }

    @Test
    void aBadMessageMakesNoDeadLettersOfItsNeighbours() {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO).maxDeliveries(3));
        queue.sendAll(Collections.nCopies(10, "good"));
        queue.send("bad");
        queue.sendAll(Collections.nCopies(10, "good"));
        AtomicInteger running = new AtomicInteger();
        AtomicInteger maxRunning = new AtomicInteger();
        WorkerOptions options = WorkerOptions.of(2).executor(task -> new Thread(task).start());
        try (Worker worker = queue.subscribe(options, 100, Duration.ZERO, messages -> {
            maxRunning.accumulateAndGet(running.incrementAndGet(), Math::max);
            try {
                if (payloads(messages).contains("bad")) {
                    throw new IllegalStateException("no such customer");
                }
            } finally {
                running.decrementAndGet();
            }
        })) {
            awaitAcked(20);
            await().until(() -> queue.deadLetters().size() == 1 && worker.running() == 0);
        }
        assertThat(maxRunning).hasValueLessThanOrEqualTo(2);
    }

    @Test
    void batchWaitsUntilFullOrTimeout() {
        try (Worker worker = queue.subscribe(ONE, 3, LONG, messages -> handled.add(payloads(messages)))) {
            queue.send("a");
            await().until(() -> stats().leased() == 1);
            queue.send("b");
            await().until(() -> stats().leased() == 2);
            assertThat(handled).isEmpty();
            queue.sendAll(List.of("c", "d"));
            awaitAcked(3);
            await().until(() -> stats().leased() == 1);
            worker.pause();
            await().until(() -> worker.running() == 0 && stats().leased() == 0);
            assertThat(queue.poll()).isEqualTo("d");
        }
        try (Worker worker =
                queue.subscribe(ONE, 3, Duration.ofMillis(100), messages -> handled.add(payloads(messages)))) {
            queue.send("e");
            awaitAcked(4);
            assertThat(worker.concurrency()).isEqualTo(1);
        }
        assertThat(handled).containsExactly(List.of("a", "b", "c"), List.of("e"));
    }

    /** The fill time can expire at any moment, even between checking whether to start and requesting more messages. */
    @Test
    @Tag("gate")
    void batchStartsWheneverItsFillTimeExpires() {
        for (int i = 0; i < 600; i++) {
            var started = new CompletableFuture<Void>();
            queue.send("a");
            try (Worker worker = queue.subscribe(ONE, 3, Duration.ofNanos(50L * i), batch -> started.complete(null))) {
                assertThat(started).succeedsWithin(Duration.ofSeconds(20));
                assertThat(worker.isPaused()).isFalse();
            }
        }
    }

    @Test
    void failedAckIsRetried() {
        queue.sendAll(List.of("a", "b", "c"));
        CountDownLatch started = new CountDownLatch(1);
        try (Worker worker = queue.subscribe(ONE, 10, Duration.ZERO, messages -> {
            replica.leaderless(true);
            var unused = messages.all().get(1).ackAsync();
            started.countDown();
        })) {
            await().until(() -> started.getCount() == 0 && worker.running() == 0); // the settlement is being retried
            replica.leaderless(false);
            awaitAcked(3);
        }
    }

    /** Otherwise a thousand maximum-size messages could exhaust the heap. */
    @Test
    void batchIsLimitedToTheBytesOfOneLease() {
        try (SingleNodeFixture large = new SingleNodeFixture(64 << 20, 1 << 20)) {
            RaftQueue<String> files = large.queue();
            for (int i = 0; i < 6; i++) {
                files.send("f".repeat(1 << 20));
            }

            try (Worker unused = files.subscribe(ONE, 6, LONG, messages -> handled.add(payloads(messages)))) {
                await().until(() -> !handled.isEmpty());
            }
        }
        assertThat(handled.get(0).size()).isBetween(2, 4);
    }

    @Test
    void invalidSizesAreRejected() {
        assertThatThrownBy(() -> queue.subscribe(ONE, 1_001, Duration.ZERO, messages -> {}))
                .hasMessage("max is 1001: it must be 1 to 1000");
        assertThatThrownBy(() -> queue.subscribe(ONE, 10, Duration.ofHours(1), messages -> {}))
                .hasMessage("fill is 1h: it must not be negative, and must be shorter than maxRun, 1h");
    }
}
