package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Handler;
import io.raftqueue.RaftQueue;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import io.raftqueue.simulation.Threads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A worker whose handlers are in long jobs keeps neither messages nor memory from the free handlers of other workers. */
class BusyWorkerTest {
    private static final int LARGE = 100_000;
    private static final int QUEUES = 6;

    private final ManualClock clock = new ManualClock();
    private final CountDownLatch mayReturn = new CountDownLatch(1);
    private final AtomicInteger started = new AtomicInteger();
    private SingleNodeFixture fixture;

    @AfterEach
    void close() {
        mayReturn.countDown();
        var closed = CompletableFuture.runAsync(fixture::close, Threads::startDaemon);
        advanceUntil(closed::isDone);
        closed.join();
    }

    @ParameterizedTest
    @CsvSource({"MEMBER", "CLIENT"})
    void newMessagesGoToAFreeHandler(AccessMode mode) {
        RaftQueue<byte[]> jobs = queueWithBusyWorker(mode);
        var handled = new AtomicInteger();
        jobs.subscribe(WorkerOptions.of(1).prefetch(50), job -> handled.incrementAndGet());

        for (int i = 0; i < 10; i++) {
            jobs.send(new byte[1]);
        }

        await().untilAsserted(() -> assertThat(handled).hasValue(10));
    }

    @ParameterizedTest
    @CsvSource({"MEMBER", "CLIENT"})
    void newMessagesGoToAFreeHandlerAfterABacklog(AccessMode mode) {
        fixture = new SingleNodeFixture(mode, clock, 1 << 20, LARGE);
        RaftQueue<byte[]> jobs = queue("jobs");
        jobs.sendAll(Collections.nCopies(200, new byte[0]));
        Handler<byte[]> handler = job -> {
            if (job.payload().length > 0) {
                started.incrementAndGet();
                mayReturn.await();
            }
        };
        jobs.subscribe(WorkerOptions.of(2).prefetch(20), handler);
        advanceUntil(() -> fixture.replica.queueStats("jobs").deliveries().acked() == 200);
        for (int running : new int[] {1, 2}) {
            jobs.send(new byte[1]);
            await().until(() -> started.get() == running);
        }
        jobs.subscribe(1, handler);

        jobs.send(new byte[1]);

        await().untilAsserted(() -> assertThat(started).hasValue(3));
    }

    @ParameterizedTest
    @CsvSource({"MEMBER", "CLIENT"})
    void messagesThatNobodyTakesAreStillPrefetched(AccessMode mode) {
        queueWithBusyWorker(mode);

        fixture.node.queue("jobs", PayloadCodec.bytes()).sendAll(List.of(new byte[1], new byte[1]));

        advanceUntil(() -> fixture.replica.queueStats("jobs").deliveries().leased() == 3);
    }

    /** Each queue has enough messages and handlers to fill the memory, as with jobs that await their subjobs. */
    @ParameterizedTest
    @CsvSource({"1", "20"})
    void largeJobsLeaveMemoryToOtherQueues(int workers) {
        fixture = new SingleNodeFixture(AccessMode.MEMBER, clock, 16 << 20, 10 * LARGE);
        for (String name : List.of("jobs", "subjobs")) {
            for (int i = 0; i < 20; i++) {
                queue(name).send(new byte[9 * LARGE]);
            }
            for (int i = 0; i < workers; i++) {
                startLongJobs(queue(name), WorkerOptions.of(20 / workers));
            }
            await().until(() -> started.get() >= 12);
        }
        await().until(() -> fixture.replica.queueStats("subjobs").deliveries().leased() > 0);

        var handled = new AtomicInteger();
        for (int i = 0; i < 3; i++) {
            queue("steps").send(new byte[9 * LARGE]);
        }
        queue("steps").subscribe(1, step -> {
            step.ack();
            handled.incrementAndGet();
        });

        await().untilAsserted(() -> assertThat(handled).hasValue(3));
        assertThat(started.get() * 9 * LARGE).isLessThan(16 << 20);
    }

    private RaftQueue<byte[]> queueWithBusyWorker(AccessMode mode) {
        fixture = new SingleNodeFixture(mode, clock, 1 << 20, LARGE);
        RaftQueue<byte[]> jobs = queue("jobs");
        jobs.send(new byte[1]);
        startLongJobs(jobs, WorkerOptions.of(1).prefetch(50));
        await().until(() -> started.get() == 1);
        return jobs;
    }

    private void startLongJobs(RaftQueue<byte[]> queue, WorkerOptions options) {
        queue.subscribe(options, job -> {
            started.incrementAndGet();
            mayReturn.await();
        });
    }

    private RaftQueue<byte[]> queue(String name) {
        return fixture.queue(name, PayloadCodec.bytes());
    }

    private void advanceUntil(Callable<Boolean> condition) {
        await().until(() -> {
            clock.advance(Duration.ofMillis(100));
            return condition.call();
        });
    }

    /** The node's workers hold no more large messages than its limit allows, and nothing else waits for them. */
    private void startWithLittleMemory() {
        fixture = new SingleNodeFixture(AccessMode.MEMBER, clock, 5 * LARGE / 2, LARGE);
    }

    private void finishAllJobs() {
        mayReturn.countDown();
        await().until(() -> {
            clock.advance(Duration.ofMillis(20));
            return fixture.node.queues().stream().allMatch(queue -> queue.depth() + queue.leased() == 0);
        });
    }

    private void occupyTheMemory(WorkerOptions options) {
        for (int i = 0; i < QUEUES; i++) {
            queue("q" + i).send(new byte[LARGE]);
            startLongJobs(queue("q" + i), options);
        }
        await().until(() -> started.get() >= 2);
    }

    /** The send follows the leases that were submitted before. */
    private long leased() {
        queue("barrier").send(new byte[0]);
        queue("barrier").purge();
        return fixture.node.queues().stream().mapToLong(queue -> queue.leased()).sum();
    }

    private void advanceInSteps(Duration time) {
        for (int second = 0; second < time.toSeconds(); second += 2) {
            clock.advance(Duration.ofSeconds(2));
            leased();
        }
    }

    @Test
    void largeMessagesWaitUntilOthersAreSettled() {
        startWithLittleMemory();
        occupyTheMemory(WorkerOptions.of(1));
        advanceInSteps(Duration.ofSeconds(70));
        assertThat(leased()).as("after two leases, which were extended").isEqualTo(2);

        mayReturn.countDown();
        await().until(() -> started.get() == QUEUES);
        finishAllJobs();
    }

    @Test
    void smallMessagesAndCallersDoNotWait() {
        startWithLittleMemory();
        occupyTheMemory(WorkerOptions.of(1));

        var handled = new AtomicInteger();
        for (int i = 0; i < 20; i++) {
            queue("small").send(new byte[LARGE / 10]);
        }
        queue("small").subscribe(1, delivery -> handled.incrementAndGet());
        await().until(() -> handled.get() == 20);
        queue("replies").send(new byte[LARGE]);
        assertThat(queue("replies").poll()).hasSize(LARGE);
        finishAllJobs();
    }

    @Test
    void smallMessageDoesNotWaitBecauseItsPredecessorWasLarge() {
        startWithLittleMemory();
        var handled = new AtomicInteger();
        queue("mixed").send(new byte[LARGE]);
        queue("mixed").subscribe(1, delivery -> handled.incrementAndGet());
        await().until(() -> handled.get() == 1 && leased() == 0);
        occupyTheMemory(WorkerOptions.of(1));

        queue("mixed").send(new byte[LARGE * 6 / 10]);

        await().until(() -> handled.get() == 2);
        finishAllJobs();
    }

    @Test
    void hungHandlersStopCountingWithTheirLeases() {
        startWithLittleMemory();
        occupyTheMemory(WorkerOptions.of(1).maxRun(Duration.ofSeconds(5)));

        advanceInSteps(Duration.ofSeconds(70));
        await().until(() -> started.get() > 2);
        finishAllJobs();
    }
}
