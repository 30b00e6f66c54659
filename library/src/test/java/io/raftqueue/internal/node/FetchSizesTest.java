package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.Deliveries;
import io.raftqueue.Delivery;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.backend.HeaderSizes;
import io.raftqueue.internal.model.command.CommandCodec;
import io.raftqueue.internal.node.SingleNodeFixture.AccessMode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A fetch is bounded by its bytes, but still returns what fits. */
class FetchSizesTest {
    private static final int LARGE = 200;
    private static final int LARGE_BYTES = 100_000;
    private static final int FAILED = 10;

    @AutoClose
    private SingleNodeFixture fixture;

    private RaftQueue<byte[]> queue;

    private void start(AccessMode mode, int maxMessageBytes) {
        fixture = new SingleNodeFixture(mode, 64 << 20, maxMessageBytes);
        queue = fixture.queue("q", PayloadCodec.bytes());
    }

    /** In a cluster at level 8, the state underestimates large messages that come back, so the node bounds their fetches. */
    private void requeueTheLargeMessagesOfAMixedBacklog() {
        start(AccessMode.MEMBER, LARGE_BYTES);
        fixture.replica.formatLevel(CommandCodec.LEVEL_8);
        fixture.replica.stateLevel = CommandCodec.LEVEL_8;
        List<byte[]> batch = new ArrayList<>(Collections.nCopies(4, new byte[1]));
        batch.add(new byte[LARGE_BYTES]);
        Collections.nCopies(LARGE, batch).forEach(queue::sendAll);
        while (queue.size() > 0) {
            Deliveries<byte[]> leased = queue.leaseAsync(1_000, Duration.ZERO).join();
            leased.all().stream().filter(each -> each.payload().length > 1).forEach(each -> each.reject("large"));
            leased.ackAll();
        }
        assertThat(queue.deadLetters().requeueFirst(LARGE)).isEqualTo(LARGE);
        assertThat(fixture.replica.queueStats("q").bytes()).isLessThan(LARGE * LARGE_BYTES / 2);
    }

    @Test
    void aLeaseReleasesWhatExceedsItsBytesUnread() {
        requeueTheLargeMessagesOfAMixedBacklog();
        List<Long> ids = new ArrayList<>();
        while (ids.size() < LARGE) {
            Deliveries<byte[]> leased = queue.leaseAsync(1_000, Duration.ZERO).join();
            assertThat(leased.all()).hasSizeBetween(1, 1 + (4 << 20) / LARGE_BYTES);
            leased.all().stream().map(Delivery::id).forEach(ids::add);
            leased.ackAll();
        }

        assertThat(ids).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void aTakeAsksForNoMoreThanTheHeapCouldHold() {
        requeueTheLargeMessagesOfAMixedBacklog();
        var sizes = new HeaderSizes(fixture.replica::queueStats, 256 << 20);

        sizes.setLevel(CommandCodec.LEVEL_8);
        assertThat(sizes.limit("q", 1_000, false)).isEqualTo(16);
        sizes.setLevel(CommandCodec.LEVEL_9);
        assertThat(sizes.limit("q", 1_000, false)).isEqualTo(1_000);
    }

    /**
     * A retried message counts as the largest of its former neighbors, which must not shorten a fetch of a few small
     * ones.
     */
    @ParameterizedTest
    @CsvSource({"200, true", "16000, true", "16000, false"})
    void oneFetchReturnsAllThatFailed(int largerBytes, boolean takes) throws InterruptedException {
        start(AccessMode.MEMBER, 1 << 20);
        queue.sendAll(IntStream.range(0, 600)
                .mapToObj(i -> new byte[i % 4 == 3 ? largerBytes : 100])
                .toList());
        while (queue.size() > 0) {
            Deliveries<byte[]> leased = queue.lease(1_000, Duration.ZERO);
            leased.all().stream().filter(each -> each.id() <= FAILED).forEach(each -> each.reject("failed"));
            leased.ackAll();
        }
        queue.deadLetters().requeueFirst(FAILED);

        assertThat(
                        takes
                                ? queue.poll(FAILED, Duration.ZERO).size()
                                : queue.lease(FAILED, Duration.ZERO).all().size())
                .isEqualTo(FAILED);
    }

    /** The client's limit for one message exceeds a server's limit for a fetch of several. */
    private void sendWithRaisedLimit(int messages, int bytes) {
        start(AccessMode.CLIENT, 8 << 20);
        for (int i = 0; i < messages; i++) {
            queue.send(new byte[bytes]);
        }
    }

    @ParameterizedTest
    @CsvSource({"10, 500000", "2, 5000000"})
    void workerWithSeveralHandlersReceivesTheBacklog(int messages, int bytes) {
        sendWithRaisedLimit(messages, bytes);
        var handled = new AtomicInteger();

        queue.subscribe(4, job -> handled.incrementAndGet());

        await().untilAsserted(() -> assertThat(handled).hasValue(messages));
    }

    @Test
    void pollReturnsSeveralMessages() throws InterruptedException {
        sendWithRaisedLimit(10, 500_000);

        assertThat(queue.poll(2, Duration.ZERO)).hasSize(2);
    }
}
