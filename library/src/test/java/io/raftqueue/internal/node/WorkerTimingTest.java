package io.raftqueue.internal.node;

import static io.raftqueue.internal.node.SingleNodeFixture.closeOnNewThread;
import static io.raftqueue.simulation.Threads.runOnNewThread;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.MessageState;
import io.raftqueue.NotAllowedException;
import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.engine.replica.LoggedLines;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.DeliveryCommand;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a worker extends, retries, interrupts and gives up: the real worker and node, on a clock that the test advances. */
@Timeout(180)
class WorkerTimingTest {
    /** Lease checks are aligned to multiples of their interval, so the clock starts at one. */
    private final ManualClock clock = new ManualClock(0);

    private final InMemoryReplica replica = new InMemoryReplica(SingleNodeFixture.options(1_000), clock);
    private final ReplicatedNode node = MemberNode.withBackend(replica.options(), clock, options -> replica);
    private final RaftQueue<String> queue = node.queue("orders", PayloadCodec.string());

    private final CompletableFuture<Delivery<String>> started = new CompletableFuture<>();
    private final CountDownLatch finish = new CountDownLatch(1);
    private final CompletableFuture<Boolean> interrupted = new CompletableFuture<>();

    @AutoClose
    private final LoggedLines log = new LoggedLines("io.raftqueue.internal.node.worker.HandlingWorker");

    @AfterEach
    void close() {
        finish.countDown();
        node.crash();
    }

    /** Starts a worker, and returns when its handler runs. The handler ends on {@link #finish} or an interrupt. */
    private Worker startHandler(WorkerOptions options) {
        queue.send("slow");
        Worker worker = queue.subscribe(options.prefetch(0), delivery -> {
            started.complete(delivery);
            try {
                finish.await();
            } catch (InterruptedException e) {
                interrupted.complete(true);
                throw e;
            }
        });
        await().until(started::isDone);
        return worker;
    }

    private void awaitWarning(String text) {
        await().untilAsserted(() -> assertThat(log.messages()).anyMatch(line -> line.contains(text)));
    }

    private long acked() {
        return node.queueStats("orders").acked();
    }

    @Test
    void shortestLeaseIsExtendedWhileMostOfItRemains() {
        queue.configure(settings -> settings.lease(ofSeconds(1)));
        startHandler(WorkerOptions.of(1));

        for (int check = 1; check <= 12; check++) {
            clock.advanceToDeadlineIn(ofMillis(250));
            await("the lease after " + clock.elapsed())
                    .untilAsserted(
                            () -> assertThat(started.join().leaseRemaining()).isGreaterThan(ofMillis(600)));
        }
    }

    /** Sends a message, and lets its lease expire twice. */
    private void sendSuspect(RaftQueue<String> to) throws InterruptedException {
        to.send("suspect");
        for (int crash = 0; crash < 2; crash++) {
            assertThat(to.lease(Duration.ZERO)).isNotNull();
            replica.advanceTime(ofSeconds(31));
        }
    }

    @Test
    void aSuspectIsDeferredWhileThatOfAnotherQueueRuns() throws Exception {
        RaftQueue<String> videos = node.queue("videos", PayloadCodec.string());
        sendSuspect(videos);
        sendSuspect(queue);
        videos.subscribe(1, delivery -> finish.await());
        clock.advanceToDeadlineIn(ofMillis(250));
        queue.send("new");

        queue.subscribe(1, started::complete);

        await().until(started::isDone);
        assertThat(started.join().payload()).isEqualTo("new");
        assertThat(queue.find(1).state()).isEqualTo(MessageState.DELAYED);
        assertThat(queue.find(1).deliveryCount()).isEqualTo(2);
        awaitWarning("queue orders may leave handlers idle: message 1 has to wait");
    }

    /** Lets a handler outlast {@code maxRun} and its lease, and go on when another consumer has its message. */
    private Delivery<String> outlastLease(SendOptions options, Handler<String> rest) throws Exception {
        queue.configure(settings -> settings.lease(ofSeconds(1)));
        queue.send("slow", options);
        try (Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(0).maxRun(ofMillis(250)), delivery -> {
            started.complete(delivery);
            finish.await();
            rest.handle(delivery);
        })) {
            await().until(started::isDone);
            clock.advanceToDeadlineIn(ofMillis(250));
            worker.pause();
            clock.advance(ofSeconds(2));
            replica.advanceTime(ofSeconds(2));
            Delivery<String> redelivery = queue.lease(Duration.ZERO);
            assertThat(redelivery.deliveryCount()).isEqualTo(2);
            finish.countDown();
            return redelivery;
        }
    }

    @Test
    void aSuccessAfterMaxRunEndsAMessageThatWasRedelivered() throws Exception {
        outlastLease(SendOptions.none(), delivery -> {});

        assertThat(acked()).isEqualTo(1);
    }

    @Test
    void aSuccessAfterMaxRunKeepsItsResult() throws Exception {
        queue.changeSettings(Map.of("keepOutcomes", "1d"));
        long id = outlastLease(SendOptions.none(), delivery -> delivery.setResult("late"))
                .id();

        assertThat(queue.outcome(id).result(String.class)).isEqualTo("late");
    }

    @Test
    void aRedeliveryThatWasHeldBackIsAckedWithTheResultOfTheOverdueHandler() {
        queue.changeSettings(Map.of("keepOutcomes", "1d", "lease", "1s"));
        long id = queue.send("slow");
        queue.subscribe(WorkerOptions.of(2).prefetch(0).maxRun(ofMillis(250)), delivery -> {
            if (started.complete(delivery)) {
                finish.await();
                delivery.setResult("late");
            }
        });
        await().until(started::isDone);
        clock.advanceToDeadlineIn(ofMillis(250));
        clock.advance(ofSeconds(2));
        replica.advanceTime(ofSeconds(2));
        queue.send("behind the redelivery");
        await().until(() -> {
            clock.advance(ofMillis(10));
            return acked() == 1;
        });
        finish.countDown();

        await().until(() -> {
            clock.advance(ofMillis(10));
            return acked() == 2;
        });
        assertThat(queue.outcome(id).result(String.class)).isEqualTo("late");
    }

    @Test
    void aSuccessAfterMaxRunDoesNotUnblockAGroupBesideItsRedelivery() throws Exception {
        Delivery<String> redelivery = outlastLease(SendOptions.none().group("g"), delivery -> {});

        assertThat(acked()).isZero();
        redelivery.ack();
        awaitWarning("message 1 of queue orders was handled, and may be handled again");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ack", "sends", "extend", "receipt", "remaining"})
    void aHandlerThatMayHaveGivenUpItsLostLeaseAcksNothing(String call) throws Exception {
        Delivery<String> redelivery = outlastLease(SendOptions.none(), delivery -> {
            try {
                switch (call) {
                    case "ack" -> delivery.ack();
                    case "sends" -> delivery.ack(sends -> sends.send(queue, "next"));
                    case "extend" -> delivery.extend(ofSeconds(5));
                    case "receipt" -> assertThat(delivery.receipt()).isNotEmpty();
                    default -> assertThat(delivery.leaseRemaining()).isZero();
                }
            } catch (StaleDeliveryException e) {
                // The other consumer has it.
            }
        });

        assertThat(acked()).isZero();
        redelivery.ack();
    }

    @Test
    void moreLeasesAreExtendedThanOneCommandHolds() {
        int count = 2 * DeliveryCommand.MAX_DELIVERIES + 1;
        queue.configure(settings -> settings.lease(ofSeconds(2)));
        queue.sendAll(Collections.nCopies(count, "x"));
        Queue<Delivery<String>> held = new ConcurrentLinkedQueue<>();
        queue.subscribe(WorkerOptions.of(3).prefetch(0), DeliveryCommand.MAX_DELIVERIES, Duration.ZERO, batch -> {
            batch.forEach(held::add);
            finish.await();
        });
        await().until(() -> held.size() == count);

        clock.advanceToDeadlineIn(ofMillis(500));
        clock.advanceToDeadlineIn(ofMillis(500));

        await().untilAsserted(() -> assertThat(held)
                .filteredOn(delivery -> !delivery.leaseRemaining().equals(ofSeconds(2)))
                .isEmpty());
    }

    /** The cluster may have applied the command at once, so a late response must not make the lease seem longer. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anExtendedLeaseCountsFromTheRequest(boolean byHandler) {
        clock.skip(Duration.ofHours(1)); // separates the time of leases from that of timeouts
        queue.configure(settings -> settings.lease(ofSeconds(2)));
        startHandler(WorkerOptions.of(1));
        Delivery<String> delivery = started.join();
        clock.advanceToDeadlineIn(ofMillis(500));
        clock.awaitDeadlineIn(ofMillis(500));
        replica.holdResponses();
        if (byHandler) {
            Future<?> unused = runOnNewThread(() -> {
                delivery.extend(ofSeconds(2));
                return true;
            });
        } else {
            clock.advance(ofMillis(500));
        }
        await().until(() -> replica.heldResponses() == 1);

        clock.advance(ofMillis(200));
        Duration before = delivery.leaseRemaining();
        replica.releaseResponses();

        await().until(() -> !delivery.leaseRemaining().equals(before));
        assertThat(delivery.leaseRemaining()).isEqualTo(ofMillis(1_800));
    }

    /** Commands that are submitted together share log entries, which {@code ClientSessionTest} shows. */
    @ParameterizedTest
    @ValueSource(ints = {0, 70, 290})
    void workersExtendAtTheSameTimeWheneverTheyStarted(int startMillis) {
        queue.configure(settings -> settings.lease(ofSeconds(2)));
        clock.advance(ofMillis(startMillis));
        startHandler(WorkerOptions.of(1));

        clock.advanceToDeadlineIn(ofMillis(500 - startMillis));
        clock.advanceToDeadlineIn(ofMillis(500));

        await().untilAsserted(() -> assertThat(started.join().leaseRemaining()).isGreaterThan(ofMillis(1_750)));
    }

    @Test
    void handlerIsInterruptedAtMaxRun() {
        startHandler(WorkerOptions.of(1).maxRun(ofSeconds(3)).interruptAtMaxRun(true));

        clock.advanceToDeadlineIn(ofSeconds(1));
        clock.advanceToDeadlineIn(ofSeconds(1));
        assertThat(interrupted).isNotDone();
        clock.advanceToDeadlineIn(ofSeconds(1));

        await().until(interrupted::isDone);
    }

    @Test
    void failedAckIsRetriedAfter200Milliseconds() {
        startHandler(WorkerOptions.of(1)).pause();
        replica.failingSettlements.set(1);
        finish.countDown();

        clock.awaitDeadlineIn(ofMillis(200));
        assertThat(acked()).isZero();
        clock.advance(ofMillis(200));

        await().until(() -> acked() == 1);
    }

    @Test
    void forbiddenLeaseIsLoggedAndRetriedAfterTwoSeconds() {
        queue.send("secret");
        replica.rejection = new NotAllowedException("unknown token");
        queue.subscribe(1, started::complete);

        clock.awaitDeadlineIn(ofSeconds(2));
        awaitWarning("cannot receive messages, and will retry: unknown token");
    }

    @Test
    void handlerLearnsOfItsCancellationFromTheNextExtension() {
        startHandler(WorkerOptions.of(1));
        queue.cancel(1);

        await().until(() -> {
            clock.advance(ofSeconds(11));
            return started.join().isCancelled();
        });
    }

    @Test
    void closingInterruptsAHandlerAtTheDrainTimeout() {
        startHandler(WorkerOptions.of(1).drain(ofSeconds(7)));
        Future<Void> closed = closeOnNewThread(node);

        clock.awaitDeadlineIn(ofSeconds(7));
        assertThat(interrupted).isNotDone();
        clock.advance(ofSeconds(7));

        await().until(() -> interrupted.isDone() && closed.isDone());
        awaitWarning("is still being handled after 7s: its handler is interrupted");
    }

    @Test
    void closingEndsAsSoonAsTheLastHandlerIsAcknowledged() {
        Future<Void> closed = closeOnNewThread(startHandler(WorkerOptions.of(1).drain(ofSeconds(7))));

        clock.awaitDeadlineIn(ofSeconds(7));
        finish.countDown();

        await().until(closed::isDone);
        assertThat(acked()).isEqualTo(1);
        assertThat(interrupted).isNotDone();
    }

    @Test
    void workersDrainConcurrently() throws InterruptedException {
        queue.sendAll(List.of("a", "b", "c"));
        var running = new CountDownLatch(3);
        for (int i = 0; i < 3; i++) {
            queue.subscribe(WorkerOptions.of(1).prefetch(0).drain(ofSeconds(7)), delivery -> {
                running.countDown();
                finish.await();
            });
        }
        running.await();
        Future<Void> closed = closeOnNewThread(queue);

        clock.advanceToDeadlineIn(ofSeconds(7));

        await().until(closed::isDone);
    }

    @Test
    void closingAWorkerWaitsThreeSecondsForItsCancelledLease() {
        Worker worker = queue.subscribe(WorkerOptions.of(1).prefetch(0), started::complete);
        worker.pause();
        queue.send("leased");
        replica.hold();
        worker.resume();
        await().until(() -> replica.heldCommands() == 1);
        worker.pause(); // cancels the lease, which may still return the message
        Future<Void> closed = closeOnNewThread(worker);

        clock.awaitDeadlineIn(ofMillis(1));
        clock.advance(ofMillis(2_990));
        clock.awaitDeadlineIn(ofMillis(1));
        clock.advance(ofMillis(10));

        await().until(closed::isDone);
    }

    @Test
    void batchStartsWhenItsFillTimeExpires() {
        queue.send("alone");
        queue.subscribe(
                WorkerOptions.of(1).prefetch(0),
                10,
                ofMillis(400),
                batch -> started.complete(batch.all().get(0)));

        clock.awaitDeadlineIn(ofMillis(400));
        assertThat(started).isNotDone();
        clock.advance(ofMillis(400));

        await().until(started::isDone);
    }

    @Test
    void closingANodeWaitsThreeSecondsForATakeInFlight() {
        queue.send("taken");
        replica.hold();
        CompletableFuture<String> taken = queue.pollAsync(Duration.ofMinutes(10));
        await().until(() -> replica.heldCommands() == 1);
        Future<Void> closed = closeOnNewThread(node);

        // Closing polls every millisecond, so each such deadline shows that it is still waiting.
        for (long millis : new long[] {1_000, 1_990}) {
            clock.awaitDeadlineIn(ofMillis(1));
            clock.advance(ofMillis(millis));
        }
        clock.awaitDeadlineIn(ofMillis(1));
        clock.advance(ofMillis(10));

        await().until(() -> closed.isDone() && taken.isDone());
    }

    @Test
    void failedPutBackIsRetriedAfter100Milliseconds() {
        queue.send("returned");
        var taken = queue.pollAsync(1, Duration.ofMinutes(10)).join();
        replica.leaderless(true);
        CompletableFuture<Void> returned = taken.putBack();

        clock.awaitDeadlineIn(ofMillis(100));
        replica.leaderless(false);
        clock.advance(ofMillis(100));

        await().until(returned::isDone);
        assertThat(replica.putBacks).hasValue(1);
    }

    @Test
    void leaseThatIsLostWhileItsHandlerRunsIsLogged() {
        queue.configure(settings -> settings.lease(ofSeconds(2)));
        startHandler(WorkerOptions.of(1));
        node.deleteQueue("orders").join();

        try (var lines = new LoggedLines(Leases.class)) {
            await().until(() -> {
                clock.advance(ofMillis(500));
                return lines.messages().stream().anyMatch(line -> line.contains("expired while it was being handled"));
            });
        }
    }
}
