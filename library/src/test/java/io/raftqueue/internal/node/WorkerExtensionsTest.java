package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * The worker of a member or a client keeps its leases for as long as it needs them, on a clock that the test advances.
 * {@link WorkerTimingTest} checks the exact times.
 */
@Timeout(180)
@ParameterizedClass
@ArgumentsSource(AccessModes.class)
class WorkerExtensionsTest {
    /** The minimum lease. */
    private static final Duration LEASE = Duration.ofSeconds(1);

    private static final Duration CHECK_INTERVAL = LEASE.dividedBy(4);

    private final ManualClock clock = new ManualClock();
    private final SingleNodeFixture fixture;
    private final RaftQueue<String> queue;
    private final BlockingQueue<Delivery<String>> started = new LinkedBlockingQueue<>();
    private final CountDownLatch finish = new CountDownLatch(1);

    WorkerExtensionsTest(AccessMode mode) {
        fixture = new SingleNodeFixture(mode, clock, 1 << 20, 1_000);
        queue = fixture.queue();
        queue.configure(settings -> settings.lease(LEASE));
    }

    @AfterEach
    void close() throws Exception {
        finish.countDown();
        whileAdvancing(fixture::close);
    }

    private void handleUntilFinish(Delivery<String> delivery) throws InterruptedException {
        started.add(delivery);
        finish.await();
    }

    private void advanceUntil(Callable<Boolean> condition) {
        await().until(() -> {
            boolean holds = condition.call();
            if (!holds) {
                clock.advance(CHECK_INTERVAL);
            }
            return holds;
        });
    }

    /** Runs a call that may wait for the clock, for example before a retry. */
    private void whileAdvancing(Runnable call) throws Exception {
        FutureTask<Object> running = Threads.runOnNewThread(Executors.callable(call));
        advanceUntil(running::isDone);
        running.get();
    }

    private Delivery<String> nextStarted() {
        advanceUntil(() -> !started.isEmpty());
        return started.remove();
    }

    private void assertExtendedBeyond(Duration time, List<Delivery<String>> deliveries) {
        long target = clock.nanoTime() + time.toNanos();
        advanceUntil(() -> deliveries.stream().allMatch(delivery -> leaseDeadline(delivery) - target > 0));
    }

    private static long leaseDeadline(Delivery<String> delivery) {
        return ((LeasedMessage<?>) delivery).leaseDeadline();
    }

    private long acked() {
        return fixture.replica.queueStats("orders").deliveries().acked();
    }

    private void finishAndAwaitAcks(int count) {
        finish.countDown();
        advanceUntil(() -> acked() == count);
    }

    @Test
    void aHandlerMayTakeForever() throws Exception {
        queue.send("slow");
        Duration forever = ChronoUnit.FOREVER.getDuration();
        Worker worker = queue.subscribe(WorkerOptions.of(1).maxRun(forever).drain(forever), this::handleUntilFinish);

        assertExtendedBeyond(LEASE.multipliedBy(2), List.of(nextStarted()));

        finish.countDown();
        whileAdvancing(worker::close);
        assertThat(acked()).isEqualTo(1);
    }

    @Test
    void ackIsRetriedUntilThereIsALeader() {
        queue.send("done");
        Worker worker = queue.subscribe(1, this::handleUntilFinish);
        Delivery<String> delivery = nextStarted();
        fixture.replica.leaderless(true);
        advanceUntil(() -> delivery.leaseRemaining().isZero());
        finish.countDown();
        await("the settlement is being retried").until(() -> worker.running() == 0);

        fixture.replica.leaderless(false);

        advanceUntil(() -> acked() == 1);
    }

    @Test
    void theShortestLeaseLastsAsLongAsItsHandler() {
        queue.subscribe(10, this::handleUntilFinish);
        List<Delivery<String>> running = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            queue.sendAsync("m" + i);
            running.add(nextStarted());
            clock.advance(Duration.ofMillis(110)); // the leases begin at varying times between two checks
        }

        assertExtendedBeyond(LEASE.multipliedBy(2), running);

        finishAndAwaitAcks(10);
    }

    @Test
    void lateLeaseIsExtended() {
        queue.send("late");
        fixture.replica.hold();
        queue.subscribe(1, this::handleUntilFinish);
        await().until(() -> fixture.replica.heldCommands() == 1);
        clock.advance(LEASE.plusMillis(1));

        fixture.replica.release();

        assertExtendedBeyond(Duration.ZERO, List.of(nextStarted()));
        finishAndAwaitAcks(1);
    }

    /** A failure says nothing about the lease. If the worker gave it up, it would expire while its handler runs. */
    @Test
    void leaseIsExtendedAgainAfterAFailedExtension() {
        queue.send("slow");
        queue.subscribe(1, this::handleUntilFinish);
        Delivery<String> delivery = nextStarted();
        fixture.replica.holdOnly(DeliveryCommand.Extend.class);
        advanceUntil(() -> fixture.replica.heldCommands() > 0);

        fixture.replica.loseHeld();
        fixture.replica.release();

        assertExtendedBeyond(LEASE.multipliedBy(2), List.of(delivery));
    }

    @Test
    void leasesAreExtendedAfterTheQueueIsRecreated() throws Exception {
        queue.send("before");
        queue.subscribe(2, this::handleUntilFinish);
        nextStarted();

        fixture.node.deleteQueue("orders").join();
        whileAdvancing(() -> {
            queue.configure(settings -> settings.lease(LEASE));
            queue.send("after");
        });

        Delivery<String> after = nextStarted();
        assertThat(after.payload()).isEqualTo("after");
        assertExtendedBeyond(LEASE, List.of(after));
    }

    @Test
    void aLeaseThatIsLostIsNotExtendedAgainAndAgain() {
        queue.send("a");
        queue.subscribe(1, this::handleUntilFinish);
        nextStarted();

        fixture.node.deleteQueue("orders").join();

        AtomicLong lastEntry = new AtomicLong();
        AtomicLong lastEntryAt = new AtomicLong();
        advanceUntil(() -> {
            long entry = fixture.node.status().appliedIndex();
            if (lastEntry.getAndSet(entry) != entry) {
                lastEntryAt.set(clock.nanoTime());
            }
            return clock.nanoTime() - lastEntryAt.get() > 2 * LEASE.toNanos();
        });
    }
}
