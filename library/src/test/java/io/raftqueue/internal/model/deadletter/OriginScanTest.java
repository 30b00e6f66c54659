package io.raftqueue.internal.model.deadletter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftqueue.RaftQueue;
import io.raftqueue.TestNodes;
import io.raftqueue.codec.EncodedMessage;
import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The counts of the queues "a" and "b", which share a dead-letter queue. */
class OriginScanTest {
    private static final Duration WAIT = Duration.ofSeconds(30);

    @AutoClose
    private final InternalNode node = InternalNode.of(TestNodes.temporary());

    private final RaftQueue<String> parked = node.queue("parked", PayloadCodec.string());
    private final OriginScan scan;

    OriginScanTest() {
        parked.configure(settings -> settings);
        List.of("a", "a", "b", "b").forEach(this::fail);
        scan = new OriginScan(node, "parked");
        assertThat(counts()).as("registers the sources").containsExactly(2L, 2L);
    }

    private void fail(String source) {
        long before = parked.size();
        RaftQueue<String> queue = node.queue(source, PayloadCodec.string());
        queue.configure(settings -> settings.deadLetterQueue("parked"));
        queue.send("m");
        queue.leaseAsync(WAIT).join().reject("no");
        await().pollInterval(Duration.ofMillis(10)).atMost(WAIT).until(() -> parked.size() > before);
    }

    private List<Long> counts() {
        List<String> sources = List.of("a", "b");
        sources.forEach(scan::addSource);
        return sources.stream()
                .map(source -> scan.estimate(node.replicatedStats(source), node.replicatedStats("parked")))
                .toList();
    }

    /** Each round has the time for one message. */
    private void advance(int rounds) {
        for (int i = 0; i < rounds; i++) {
            scan.advance(() -> false);
        }
    }

    @Test
    void removalsAreCountedWhileTheyContinue() {
        advance(4);
        for (long id = 1; id <= 2; id++) {
            parked.delete(id);
            scan.advance(() -> true);
            assertThat(counts()).containsExactly(2 - id, 2L);
        }
    }

    @Test
    void anArrivalCountsAtOnceAndOnlyForItsSource() {
        parked.delete(1);
        assertThat(counts()).containsExactly(2L, 2L);
        advance(2);
        fail("b"); // during the scan
        advance(1);
        assertThat(counts()).containsExactly(1L, 3L);

        advance(1);

        assertThat(counts()).containsExactly(1L, 3L);
    }

    @Test
    void aMessageThatWasLeasedDuringTheScanIsNotMissed() {
        var leased = parked.leaseAsync(WAIT).join();
        advance(4);

        leased.release();

        assertThat(counts()).containsExactly(2L, 2L);
    }

    @Test
    void anArrivalFromARecreatedSourceCountsAtOnce() {
        advance(4);
        node.deleteQueue("a").join();

        fail("a");

        assertThat(counts()).containsExactly(3L, 2L);
    }

    @Test
    void importedMessagesCountAsSoonAsTheyAreRead() {
        advance(4);
        List.of("a", "b").forEach(this::importFrom);

        advance(1);

        assertThat(counts()).containsExactly(3L, 2L);
    }

    @Test
    void aFormerDeadLetterQueueIsNotReadUntilItIsOneAgain() {
        advance(4);
        List.of("a", "b").forEach(source -> setDeadLetterQueue(source, ""));
        parked.delete(1);

        scan.advance(() -> {
            throw new AssertionError("it has read a message");
        });

        setDeadLetterQueue("a", "parked");
        assertThat(counts()).startsWith(2L);
        advance(3);
        assertThat(counts()).startsWith(1L);
    }

    @Test
    void aRequeuedMessageDoesNotHideTheRemovalOfAnother() {
        parked.leaseAsync(WAIT).join().reject("no");
        advance(3);
        parked.deadLetters().requeue(1L);
        parked.delete(4);
        scan.advance(() -> true);

        assertThat(counts()).containsExactly(2L, 1L);
    }

    @Test
    void anExactCountFinishesARunningScanAndLeavesNothingToRead() {
        parked.delete(1);
        advance(1);
        assertThat(scan.count("a")).hasValue(1);

        scan.advance(() -> {
            throw new AssertionError("it has read a message");
        });
        assertThat(counts()).containsExactly(1L, 2L);
    }

    @Test
    void theTotalLeavesOutLeasedMessages() {
        assertThat(total("a")).isEqualTo(2);
        var leased = parked.leaseAsync(WAIT).join();
        assertThat(List.of(total("a"), total("b"))).containsExactly(1L, 2L);

        leased.release();
        assertThat(total("a")).isEqualTo(2);
    }

    @Test
    void theTotalIsExactAmongMoreOriginsThanAreCounted() {
        node.queue("parked", PayloadCodec.raw())
                .sendAll(IntStream.range(0, ReplicatedQueueStats.MAX_QUEUES)
                        .mapToObj(i -> from("other" + i))
                        .toList());
        importFrom("a");

        assertThat(scan.count("a")).isEmpty();
        assertThat(total("a")).isEqualTo(3);
    }

    @Test
    void aRecreatedDeadLetterQueueIsCountedAnew() {
        advance(4);
        node.deleteQueue("parked").join();
        List.of("b", "b", "b", "b").forEach(this::importFrom);
        advance(4);

        assertThat(counts()).containsExactly(0L, 4L);
    }

    private long total(String source) {
        return node.queue(source, PayloadCodec.string()).deadLetters().total();
    }

    private void setDeadLetterQueue(String source, String target) {
        node.queue(source, PayloadCodec.string()).changeSettings(Map.of("deadLetterQueue", target));
    }

    private void importFrom(String source) {
        node.queue("parked", PayloadCodec.raw()).send(from(source));
    }

    static EncodedMessage from(String source) {
        Map<String, String> headers = Map.of(":origin", source + " 1 1 " + source);
        return new EncodedMessage(0, new byte[1], "text/plain", headers, Instant.EPOCH, null);
    }
}
