package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.WorkerOptions;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.ManualClock;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node's workers hold no more large messages than its limit allows, and nothing else waits for them. */
class UnsettledMessagesTest {
    private static final int LARGE = 100_000;
    private static final int QUEUES = 6;

    private final ManualClock clock = new ManualClock();
    private final SingleNodeFixture fixture =
            new SingleNodeFixture(SingleNodeFixture.AccessMode.MEMBER, clock, 5 * LARGE / 2, LARGE);
    private final AtomicInteger started = new AtomicInteger();
    private final CountDownLatch mayReturn = new CountDownLatch(1);

    @AfterEach
    void close() {
        mayReturn.countDown();
        await().until(() -> {
            clock.advance(Duration.ofMillis(20));
            return fixture.node.queues().stream().allMatch(queue -> queue.depth() + queue.leased() == 0);
        });
        fixture.close();
    }

    private RaftQueue<byte[]> queue(String name) {
        return fixture.queue(name, PayloadCodec.bytes());
    }

    private void occupyTheMemory(WorkerOptions options) {
        for (int i = 0; i < QUEUES; i++) {
            queue("q" + i).send(new byte[LARGE]);
            queue("q" + i).subscribe(options, delivery -> {
                started.incrementAndGet();
                mayReturn.await();
            });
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
        occupyTheMemory(WorkerOptions.of(1));
        advanceInSteps(Duration.ofSeconds(70));
        assertThat(leased()).as("after two leases, which were extended").isEqualTo(2);

        mayReturn.countDown();
        await().until(() -> started.get() == QUEUES);
    }

    @Test
    void smallMessagesAndCallersDoNotWait() {
        occupyTheMemory(WorkerOptions.of(1));

        var handled = new AtomicInteger();
        for (int i = 0; i < 20; i++) {
            queue("small").send(new byte[LARGE / 10]);
        }
        queue("small").subscribe(1, delivery -> handled.incrementAndGet());
        await().until(() -> handled.get() == 20);
        queue("replies").send(new byte[LARGE]);
        assertThat(queue("replies").poll()).hasSize(LARGE);
    }

    @Test
    void smallMessageDoesNotWaitBecauseItsPredecessorWasLarge() {
        var handled = new AtomicInteger();
        queue("mixed").send(new byte[LARGE]);
        queue("mixed").subscribe(1, delivery -> handled.incrementAndGet());
        await().until(() -> handled.get() == 1 && leased() == 0);
        occupyTheMemory(WorkerOptions.of(1));

        queue("mixed").send(new byte[LARGE * 6 / 10]);

        await().until(() -> handled.get() == 2);
    }

    @Test
    void hungHandlersStopCountingWithTheirLeases() {
        occupyTheMemory(WorkerOptions.of(1).maxRun(Duration.ofSeconds(5)));

        advanceInSteps(Duration.ofSeconds(70));
        await().until(() -> started.get() > 2);
    }
}
