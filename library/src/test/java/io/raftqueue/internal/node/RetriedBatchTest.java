package io.raftqueue.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.Deliveries;
import io.raftqueue.RaftQueue;
import io.raftqueue.codec.PayloadCodec;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A retried message counts as the largest of its former neighbors, which must not shorten a fetch of a few small ones. */
class RetriedBatchTest {
    private static final int FAILED = 10;

    @AutoClose
    private final SingleNodeFixture fixture = new SingleNodeFixture(64 << 20, 1 << 20);

    @ParameterizedTest
    @CsvSource({"200, true", "16000, true", "16000, false"})
    void oneFetchReturnsAllThatFailed(int largerBytes, boolean takes) throws InterruptedException {
        RaftQueue<byte[]> queue = fixture.node.queue("q", PayloadCodec.bytes());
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
}
