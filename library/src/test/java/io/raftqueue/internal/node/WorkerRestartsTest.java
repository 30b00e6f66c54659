package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Delivery;
import io.raftqueue.Handler;
import io.raftqueue.HandlerFailure;
import io.raftqueue.SendOptions;
import io.raftqueue.SettingKey;
import io.raftqueue.StaleDeliveryException;
import io.raftqueue.Worker;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What a graceful shutdown does to a job that outlasts the drain. The worker's clock stands still, so no lease expires, and a
 * handler may take any time to react to its interrupt.
 */
@Timeout(60)
@ParameterizedClass
@EnumSource(
        value = AccessMode.class,
        names = {"MEMBER", "CLIENT"})
class WorkerRestartsTest extends SingleNodeTestBase {
    private final ManualClock clock = (ManualClock) fixture.owner().backend.clock();
    private final List<HandlerFailure> failures = new CopyOnWriteArrayList<>();
    private final WorkerOptions options =
            WorkerOptions.of(1).drain(Duration.ZERO).onFailure(failures::add);
    private final Semaphore started = new Semaphore(0);

    WorkerRestartsTest(AccessMode mode) {
        super(new SingleNodeFixture(mode, new ManualClock(), 1 << 20, 1_000));
        queue.set(SettingKey.MAX_DELIVERIES.to(2), SettingKey.LEASE.to(Duration.ofMinutes(5)));
    }

    private void runUntilInterrupted() throws InterruptedException {
        started.release();
        new CountDownLatch(1).await();
    }

    private void closeOnceStarted(Worker worker) throws InterruptedException {
        started.acquire();
        worker.close();
    }

    private void assertReadyAndUncounted(int messages) throws InterruptedException {
        assertThat(queue.lease(10, Duration.ZERO).all())
                .hasSize(messages)
                .allMatch(delivery -> delivery.deliveryCount() == 1);
        assertThat(failures).isEmpty();
    }

    @Test
    void jobWithTwoDeliveriesLivesThroughTenRestartsAndNeverRunsTwiceAtOnce() throws Exception {
        queue.send("export");
        var running = new AtomicInteger();
        List<String> starts = new CopyOnWriteArrayList<>();
        Handler<String> export = job -> {
            Integer checkpoint = job.checkpoint(Integer.class);
            int page = checkpoint == null ? 0 : checkpoint;
            starts.add("page " + page + ", delivery " + job.deliveryCount() + ", running " + running.incrementAndGet());
            try {
                if (page < 10) {
                    job.progress(page + 1);
                    runUntilInterrupted();
                }
            } finally {
                running.decrementAndGet();
            }
        };

        Worker worker = queue.subscribe(options, export);
        for (int page = 0; page < 10; page++) {
            await("the start at page " + page).until(started::tryAcquire);
            Worker successor = queue.subscribe(options, export);
            worker.close();
            worker = successor;
        }

        await().until(() -> queue.node().queueStats("orders").acked() == 1);
        assertThat(starts).hasSize(11);
        for (int page = 0; page <= 10; page++) {
            assertThat(starts.get(page)).isEqualTo("page " + page + ", delivery 1, running 1");
        }
        assertThat(failures).isEmpty();
    }

    @Test
    void progressAfterTheDrainThrowsAndStoresNothing() throws Exception {
        queue.send("export");
        var thrown = new CompletableFuture<Throwable>();

        closeOnceStarted(queue.subscribe(options, job -> {
            job.progress(1);
            job.progress(2);
            try {
                runUntilInterrupted();
            } catch (InterruptedException swallowed) {
                try {
                    job.progress(3);
                    thrown.complete(null);
                } catch (RuntimeException e) {
                    thrown.complete(e);
                    throw e;
                }
            }
        }));

        assertThat(thrown.get()).isInstanceOf(StaleDeliveryException.class).hasMessageContaining("shutting down");
        Delivery<String> next = queue.lease(Duration.ZERO);
        assertThat(next.checkpoint(Integer.class)).isEqualTo(2);
        assertThat(next.deliveryCount()).isEqualTo(1);
    }

    enum Reaction {
        WRAPS_THE_EXCEPTION,
        RESTORES_THE_FLAG,
        RETURNS,
        NACKS,
        CLOSES_THE_DELIVERY
    }

    @ParameterizedTest
    @EnumSource
    void interruptedHandlerCostsNoDelivery(Reaction reaction) throws Exception {
        queue.send("export");

        closeOnceStarted(queue.subscribe(options, job -> {
            try {
                runUntilInterrupted();
            } catch (InterruptedException e) {
                switch (reaction) {
                    case WRAPS_THE_EXCEPTION -> throw new IllegalStateException(e);
                    case RESTORES_THE_FLAG -> Thread.currentThread().interrupt();
                    case RETURNS -> {}
                    case NACKS -> job.nack(e.toString());
                    case CLOSES_THE_DELIVERY -> job.close();
                }
            }
        }));

        assertReadyAndUncounted(1);
    }

    /** Such a handler would wait for its own end, and so lose its lease. */
    @Test
    void interruptedHandlerMayCloseItsOwnWorker() throws Exception {
        queue.send("export");
        var own = new CompletableFuture<Worker>();
        own.complete(queue.subscribe(options, job -> {
            try {
                runUntilInterrupted();
            } finally {
                own.join().close();
            }
        }));
        started.acquire();

        try {
            assertThat(CompletableFuture.runAsync(own.join()::close, Threads::startDaemon))
                    .succeedsWithin(Duration.ofSeconds(20));
        } finally {
            clock.advance(Duration.ofSeconds(2)); // otherwise a failure would leave the fixture unable to close
        }

        assertReadyAndUncounted(1);
    }

    @Test
    void interruptedBatchReturnsWhatItHasNotSettled() throws Exception {
        queue.sendAll(List.of("a", "b", "c"));

        closeOnceStarted(queue.subscribe(options, 3, Duration.ofSeconds(1), batch -> {
            try (batch) {
                batch.all().get(0).ack();
                runUntilInterrupted();
            }
        }));

        assertReadyAndUncounted(2);
    }

    @Test
    void interruptedPipelineKeepsTheOrderOfItsGroup() throws Exception {
        queue.sendAll(List.of("a", "b", "c"), payload -> SendOptions.none().group("acme"));
        closeOnceStarted(queue.pipelined().subscribe(options.prefetch(5), job -> runUntilInterrupted()));

        List<String> handled = new CopyOnWriteArrayList<>();
        queue.pipelined().subscribe(options, job -> handled.add(job.payload() + job.deliveryCount()));

        await().untilAsserted(() -> assertThat(handled).containsExactly("a1", "b1", "c1"));
    }

    @Test
    void jobThatMayRunOnlyOnceIsNotReleased() throws Exception {
        queue.set(SettingKey.MAX_DELIVERIES.to(1));
        queue.send("payment");
        Worker worker = queue.subscribe(options, job -> {
            try (job) {
                runUntilInterrupted();
            }
        });

        closeOnceStarted(worker);

        await().until(() -> queue.deadLetters().size() == 1);
    }

    @Test
    void handlersThatRunOnShareTwoSecondsAndKeepTheirLeases() throws Exception {
        queue.sendAll(List.of("a", "b"));
        var interrupted = new CountDownLatch(2);
        var mayEnd = new Semaphore(0);
        for (int i = 0; i < 2; i++) {
            queue.subscribe(options.prefetch(0), job -> {
                try {
                    runUntilInterrupted();
                } finally {
                    interrupted.countDown();
                    mayEnd.acquireUninterruptibly();
                }
            });
        }
        started.acquire(2);

        var closed = CompletableFuture.runAsync(queue::close, Threads::startDaemon);
        interrupted.await();
        assertThat(closed).isNotDone();
        clock.advance(Duration.ofSeconds(2));
        closed.get();

        assertThat(fixture.queue().lease(Duration.ZERO)).isNull();
        mayEnd.release(2);
    }
}
