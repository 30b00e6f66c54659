package io.raftqueue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RedriveStatus.State;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.engine.replica.runtime.ReplicasFixture;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A redrive waits for disk space and heap when a send would be rejected, says so, and continues by itself. */
@Tag("slow")
class StalledRedriveTest {
    private static final Duration WAIT = Duration.ofSeconds(20);

    private final List<String> addresses = ReplicasFixture.freeAddresses(2);

    @TempDir
    Path directory;

    private RaftNodeBuilder node(int index) {
        return RaftNode.builder()
                .id("n" + index)
                .directory(directory.resolve("n" + index))
                .raftAddress(addresses.get(index))
                .timeout(WAIT)
                .jmx(false);
    }

    private RaftNodeBuilder nearlyFull(int index) {
        assumeThat(directory.toFile().getUsableSpace())
                .as("an empty disk is never nearly full")
                .isLessThan(directory.toFile().getTotalSpace() / 100 * 98);
        return node(index).diskWatermarkBytes(Long.MAX_VALUE);
    }

    private static RaftQueue<String> queue(RaftNode node, String name) throws InterruptedException {
        node.awaitReady(WAIT);
        return node.queue(name, PayloadCodec.string());
    }

    private static RaftQueue<String> withMovedDeadLetter(RaftNode node) throws InterruptedException {
        RaftQueue<String> orders = queue(node, "orders");
        RaftQueue<String> parked = queue(node, "parked");
        parked.configure(settings -> settings);
        orders.configure(settings -> settings.deadLetterQueue("parked"));
        orders.send("failed");
        orders.lease().reject("down");
        await().atMost(WAIT).until(() -> parked.size() == 1);
        return orders;
    }

    private static RedriveStatus awaitLatest(RaftQueue<?> queue, State state) {
        return await().atMost(WAIT)
                .until(() -> queue.deadLetters().redrives().get(0), status -> status.state() == state);
    }

    @Test
    void waitsForTheDiskOfTheLeaderWithoutWriting() throws InterruptedException {
        try (RaftNode node = node(0).bootstrap().start()) {
            withMovedDeadLetter(node);
        }
        try (RaftNode node = nearlyFull(0).bootstrap().start()) {
            RaftQueue<String> orders = queue(node, "orders");
            orders.deadLetters().redrive(RedriveOptions.all());

            assertThat(awaitLatest(orders, State.WAITING).reason()).contains("disk");
            long index = node.status().lastLogIndex();
            await().during(Duration.ofSeconds(1)).until(() -> node.status().lastLogIndex() < index + 5);
        }
        try (RaftNode node = node(0).bootstrap().start()) {
            assertThat(awaitLatest(queue(node, "orders"), State.COMPLETED).redriven())
                    .isEqualTo(1);
        }
    }

    @Test
    void waitsForTheDisksOfAMajorityUntilNothingIsLeft() throws InterruptedException {
        try (RaftNode leader = node(0).bootstrap().start()) {
            RaftQueue<String> orders = withMovedDeadLetter(leader);
            orders.send("fails later");
            try (RaftNode follower = nearlyFull(1).join(addresses.get(0)).start()) {
                await().atMost(WAIT).until(() -> !leader.status().sendsRefused().isEmpty());
                orders.deadLetters().redrive(RedriveOptions.all());

                assertThat(awaitLatest(queue(follower, "orders"), State.WAITING).reason())
                        .contains("disk");
                queue(leader, "parked").purge();
                assertThat(awaitLatest(orders, State.COMPLETED).redriven()).isZero();

                orders.lease().reject("down");
                await("a move to the dead-letter queue waits too")
                        .during(Duration.ofSeconds(1))
                        .until(() -> orders.deadLetters().size() == 1);
            }
        }
    }

    private static void fillHeap(RaftQueue<String> orders, int batchSize) {
        assertThatThrownBy(() -> {
                    while (true) {
                        orders.sendAll(
                                Collections.nCopies(batchSize, "x"),
                                payload -> SendOptions.none()
                                        .group(UUID.randomUUID().toString()));
                    }
                })
                .hasMessageContaining("used up its share");
    }

    @Test
    void waitsForHeap() throws InterruptedException {
        try (RaftNode node = node(0).bootstrap().maxHeapBytes(16 << 20).start()) {
            RaftQueue<String> orders = withMovedDeadLetter(node);
            orders.configure(settings -> settings.timeToLive(Duration.ofDays(1)).keepExpired(true));
            fillHeap(orders, 1_000);
            // The first rejection also counted requests in flight. A much larger send stays rejected without them.
            fillHeap(orders, 10_000);
            orders.deadLetters().redrive(RedriveOptions.all());

            assertThat(awaitLatest(orders, State.WAITING).reason()).contains("heap");
            orders.purge();
            assertThat(awaitLatest(orders, State.COMPLETED).redriven()).isEqualTo(1);
        }
    }
}
