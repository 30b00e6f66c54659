package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.SendOptions;
import io.raftqueue.WorkerOptions;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.model.command.DeliveryCommand;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** A worker with {@code prefetch(0)} requests messages only for free handlers. */
class ZeroPrefetchTest {
    /** After a slow batch, the rest of its run waits for the ack. Its handler only looks free meanwhile. */
    @Test
    void theQueueIsNotPolledWhileARunAwaitsItsAck() {
        var clock = new ManualClock();
        var mayReturn = new CountDownLatch(1);
        List<String> started = new CopyOnWriteArrayList<>();
        try (var fixture = new SingleNodeFixture(AccessMode.MEMBER, clock, 1 << 20, 1_000)) {
            RaftQueue<String> jobs = fixture.queue().pipelined();
            // The first batch ends within the run of group b, and c occupies the other handler.
            jobs.sendAll(
                    List.of("a1", "b1", "b2", "c1"), job -> SendOptions.none().group(job.substring(0, 1)));
            fixture.replica.holdOnly(DeliveryCommand.Ack.class);
            jobs.subscribe(WorkerOptions.of(2).prefetch(0), 2, Duration.ZERO, batch -> {
                batch.forEach(job -> started.add(job.payload()));
                if (batch.all().get(0).payload().equals("c1")) {
                    mayReturn.await();
                } else {
                    clock.advance(Duration.ofSeconds(1));
                }
            });
            try {
                await().until(() -> fixture.replica.heldCommands() == 1 && started.size() == 3);
                int barriers = fixture.replica.barriers.get();

                for (int i = 0; i < 100; i++) { // a poll would get its turn between them
                    fixture.queue("other", String.class).send("m");
                }

                assertThat(started).containsExactlyInAnyOrder("a1", "b1", "c1");
                assertThat(fixture.replica.barriers.get() - barriers)
                        .as("polls")
                        .isZero();
            } finally {
                fixture.replica.release();
                mayReturn.countDown();
            }
            await().until(() -> started.contains("b2"));
        }
    }
}
