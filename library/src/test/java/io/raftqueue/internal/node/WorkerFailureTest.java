package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.awaitExtendedBeyond;
import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.HandlerFailure;
import io.raftqueue.MessageState;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.node.worker.Workers;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Despite failures around a handler, its message is settled as it decided and its slot is freed. */
@Timeout(30)
class WorkerFailureTest extends SingleNodeTestBase {
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @Test
    void nackIsCountedOnAFullDisk() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("a", "b", "c"));
        replica.full(true);
        try (Worker worker = queue.subscribe(1, FAILING)) {
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> queue.deadLetters().size() == 3);
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        }
    }

    @Test
    void handlerExceptionIsLoggedAndReported() {
        queue.configure(settings -> settings.maxDeliveries(3).retryDelay(Duration.ofMillis(4)));
        List<HandlerFailure> failures = new CopyOnWriteArrayList<>();
        var broken = new IllegalStateException("no such customer");
        try (LoggedLines lines = new LoggedLines(Workers.class.getPackageName() + ".HandlerFailures");
                Worker worker = queue.subscribe(WorkerOptions.of(1).onFailure(failures::add), delivery -> {
                    throw broken;
                })) {
            queue.send("poison");
            await().until(() -> {
                replica.advanceTime(Duration.ofMillis(10));
                return queue.deadLetters().size() == 1 && worker.running() == 0;
            });
            assertThat(lines.causes()).containsExactly(broken, broken, broken);
            assertThat(lines.drain())
                    .containsExactly(
                            "WARN delivery 1 of message 1 of queue orders failed: the message is delivered again after"
                                    + " 4ms",
                            "WARN delivery 2 of message 1 of queue orders failed: the message is delivered again after"
                                    + " 8ms",
                            "WARN delivery 3 of message 1 of queue orders failed: it reached the delivery"
                                    + " limit of 3, and the message was dead-lettered");
        }
        assertThat(failures).extracting(HandlerFailure::cause).containsOnly(broken);
        assertThat(failures).extracting(HandlerFailure::deadLetter).containsExactly(false, false, true);
    }

    @Test
    void manyFailuresDoNotFillTheLogButEachDeadLetterIsNamed() {
        queue.configure(settings -> settings.maxDeliveries(2).retryDelay(Duration.ZERO));
        queue.sendAll(Collections.nCopies(50, "poison"));
        try (LoggedLines lines = new LoggedLines(Workers.class.getPackageName() + ".HandlerFailures");
                Worker worker = queue.subscribe(1, FAILING)) {
            await().until(() -> queue.deadLetters().size() == 50 && worker.running() == 0);
            assertThat(lines.causes()).hasSize(10);
            assertThat(lines.drain())
                    .hasSizeLessThanOrEqualTo(60)
                    .filteredOn(line -> line.contains("was dead-lettered"))
                    .hasSize(50);
        }
    }

    @Test
    void aListenerOfFailuresMayFailItself() {
        queue.configure(settings -> settings.maxDeliveries(1));
        queue.sendAll(List.of("a", "b"));
        WorkerOptions options = WorkerOptions.of(1).onFailure(failure -> {
            throw new StackOverflowError();
        });
        try (Worker worker = queue.subscribe(options, FAILING)) {
            await().until(() -> queue.deadLetters().size() == 2 && worker.running() == 0);
        }
    }

    @Test
    void deadLetterIsLoggedWithItsReason() throws Exception {
        queue.sendAll(List.of("a", "b"));
        queue.configure(settings -> settings.maxDeliveries(1));
        try (LoggedLines lines = new LoggedLines(Leases.class)) {
            queue.lease().reject("no such customer");
            queue.lease().nack();
            assertThat(lines.drain())
                    .containsExactly(
                            "WARN message 1 of queue orders was dead-lettered: it was rejected: no such customer",
                            "WARN message 2 of queue orders was dead-lettered: it reached the delivery limit of 1");
        }
    }

    /** Simulates a thread pool with a discard policy. */
    @Test
    void messageOfDiscardedTaskIsReleased() {
        queue.send("patience");
        AtomicInteger submissions = new AtomicInteger();
        WorkerOptions options = WorkerOptions.of(1)
                .maxRun(Duration.ofMillis(500))
                .executor(task -> {
                    if (submissions.incrementAndGet() > 1) {
                        new Thread(task).start();
                    }
                });
        try (Worker worker = queue.subscribe(options, delivery -> {
            assertThat(delivery.deliveryCount()).isEqualTo(1);
            handled.add(delivery.payload());
        })) {
            awaitAcked(1);
            await().until(() -> worker.running() == 0);
        }
        assertThat(handled).containsExactly("patience");
    }

    /** Simulates a thread pool with a caller-runs policy. */
    @Test
    void callerRunsHandlerDoesNotBlockOthers() throws Exception {
        queue.sendAll(List.of("a", "b"));
        AtomicInteger submissions = new AtomicInteger();
        CountDownLatch together = new CountDownLatch(3);
        WorkerOptions options = WorkerOptions.of(3).drain(Duration.ofSeconds(1)).executor(task -> {
            if (submissions.incrementAndGet() == 1) {
                task.run();
            } else {
                new Thread(task).start();
            }
        });
        try (Worker worker = queue.subscribe(options, delivery -> {
            together.countDown();
            together.await();
        })) {
            await().until(() -> worker.running() > 0);
            queue.send("c");
            assertThat(together.await(10, TimeUnit.SECONDS)).isTrue();
            awaitAcked(3);
        }
    }

    @Test
    void aHandlerIsInterruptedOnce() throws Exception {
        queue.send("slow");
        CountDownLatch running = new CountDownLatch(1);
        CountDownLatch interrupted = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        CompletableFuture<Boolean> cleanedUp = new CompletableFuture<>();
        Worker worker = queue.subscribe(WorkerOptions.of(1).drain(Duration.ofMillis(50)), delivery -> {
            running.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                interrupted.countDown();
                try {
                    cleanedUp.complete(proceed.await(20, TimeUnit.SECONDS));
                } catch (InterruptedException again) {
                    cleanedUp.complete(false);
                }
            }
        });
        running.await();
        worker.close();
        interrupted.await();
        worker.close();
        queue.close(); // as when a try-with-resources closes both
        proceed.countDown();
        assertThat(cleanedUp.get(20, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void interruptedHandlerMayAckExplicitly() throws Exception {
        queue.send("finished");
        CountDownLatch running = new CountDownLatch(1);
        Worker worker = queue.subscribe(WorkerOptions.of(1).drain(Duration.ZERO), delivery -> {
            running.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                delivery.ack();
            }
        });
        running.await();
        worker.close();
        awaitAcked(1);
        await().until(() -> worker.running() == 0);
    }

    /** Simulates {@code shutdownNow()} on the application's executor. */
    @Test
    void returnWithInterruptFlagIsAFailure() throws Exception {
        queue.configure(settings -> settings.retryDelay(Duration.ZERO));
        queue.send("cut off");
        CompletableFuture<Thread> running = new CompletableFuture<>();
        try (Worker worker = queue.subscribe(1, delivery -> {
            if (running.complete(Thread.currentThread())) {
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            } else {
                handled.add(delivery.payload() + delivery.deliveryCount());
            }
        })) {
            running.get(20, TimeUnit.SECONDS).interrupt();
            awaitAcked(1);
            assertThat(worker.running()).isLessThanOrEqualTo(1);
        }
        assertThat(handled).containsExactly("cut off2");
    }

    @Test
    void closingHandlerKeepsItsLeaseWhenAnotherIsAbandoned() throws Exception {
        queue.configure(settings -> settings.lease(Duration.ofSeconds(1)).retryDelay(Duration.ZERO));
        CountDownLatch both = new CountDownLatch(2);
        CompletableFuture<Worker> worker = new CompletableFuture<>();
        CompletableFuture<Boolean> lasted = new CompletableFuture<>();
        worker.complete(queue.subscribe(WorkerOptions.of(2).drain(Duration.ofMillis(50)), delivery -> {
            both.countDown();
            if (delivery.payload().equals("hangs")) {
                new CountDownLatch(1).await();
            }
            both.await();
            worker.join().close();
            awaitExtendedBeyond(Duration.ofSeconds(2), delivery);
            lasted.complete(true);
            throw new IllegalStateException("no such customer");
        }));
        queue.sendAll(List.of("hangs", "closes"));
        assertThat(lasted.get(20, TimeUnit.SECONDS)).isTrue();
        await().until(() -> queue.inspect(Set.of(MessageState.READY), 0, 10).stream()
                .anyMatch(status -> String.valueOf(status.error()).contains("no such customer")));
    }

    @Test
    void earlyAckCausesNoLeaseWarning() {
        queue.configure(settings -> settings.lease(Duration.ofSeconds(1)));
        RaftQueue<String> mails = fixture.node.queue("mails", PayloadCodec.string());
        queue.sendAll(List.of("a", "b"));
        try (LoggedLines lines = new LoggedLines(Leases.class);
                Worker worker = queue.subscribe(2, delivery -> {
                    if (delivery.payload().equals("a")) {
                        delivery.ack();
                    } else {
                        delivery.ack(sends -> sends.send(mails, "b"));
                    }
                    long since = System.nanoTime();
                    await().until(() -> System.nanoTime() - since > TimeUnit.SECONDS.toNanos(1));
                    handled.add(delivery.payload());
                })) {
            await().until(() -> handled.size() == 2 && worker.running() == 0);
            assertThat(lines.drain()).isEmpty();
        }
    }

    @Test
    void aWorkerRepeatsTheAckThatItsHandlerBegan() {
        queue.send("a");
        try (Worker worker = queue.subscribe(1, delivery -> {
            handled.add(delivery.payload());
            replica.leaderless(true);
            var unused = delivery.ackAsync();
        })) {
            await().until(() -> worker.running() == 0 && !handled.isEmpty());
            replica.leaderless(false);
            awaitAcked(1);
        }
        assertThat(handled).containsExactly("a");
    }

    @Test
    void aWorkerClosesAfterTheAckThatItsHandlerBegan() throws Exception {
        queue.send("a");
        CountDownLatch ended = new CountDownLatch(1);
        Worker worker = queue.subscribe(1, delivery -> {
            replica.hold();
            var unused = delivery.ackAsync();
            ended.countDown();
        });
        ended.await();
        await().until(() -> worker.running() == 0);
        FutureTask<Void> closing = closeOnNewThread(worker);
        await().during(Duration.ofMillis(200)).until(() -> !closing.isDone());
        replica.release();
        closing.get(20, TimeUnit.SECONDS);
        assertThat(replica.queueStats("orders").deliveries().acked()).isEqualTo(1);
    }
}
