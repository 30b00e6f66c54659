package io.raftqueue.internal.model.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftqueue.codec.PayloadCodec;
import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.base.time.ManualClock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.model.command.MessageBody;
import io.raftqueue.internal.model.command.ReplicatedQueueStats;
import io.raftqueue.internal.node.InMemoryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** How many messages the counts read, and when. */
class MovedCountsTest {
    private final ManualClock clock = new ManualClock();
    private final AtomicInteger reads = new AtomicInteger();
    private Runnable onRead = () -> {};
    private final BlockingQueue<Runnable> slices = new LinkedBlockingQueue<>();

    @AutoClose
    private final MemberNode node = MemberNode.start(
            SingleNodeFixture.options(1 << 20),
            Clock.SYSTEM,
            options -> new InMemoryReplica(options) {
                @Override
                public MessageBody body(long bodyQueue, long body) {
                    reads.incrementAndGet();
                    onRead.run();
                    return super.body(bodyQueue, body);
                }
            },
            64 << 20);

    @AutoClose("shutdown")
    private final ScheduledExecutorService timer = clock.newScheduler(Thread::new);

    private final MovedCounts counts = new MovedCounts(node, clock, timer, slices::add);

    private MovedDeadLetters imported(String source, String holder, int messages) {
        node.queue(holder, PayloadCodec.raw()).sendAll(Collections.nCopies(messages, OriginScanTest.from(source)));
        node.configureQueue(source, settings -> settings.deadLetterQueue(holder))
                .join();
        return new MovedDeadLetters(source, holder);
    }

    private List<Long> estimates() {
        return Stream.of("deep", "short")
                .map(node::queueStats)
                .map(counts::estimate)
                .toList();
    }

    private void runNextSlice() throws InterruptedException {
        Runnable slice = null;
        while (slice == null) { // the timer may not have scheduled its next tick yet
            clock.advance(Duration.ofSeconds(1));
            slice = slices.poll(10, TimeUnit.MILLISECONDS);
        }
        slice.run();
    }

    @Test
    @SuppressWarnings("DistinctVarargsChecker") // each message is sent twice
    void allSourcesOfADeadLetterQueueShareOneScan() {
        List<MovedDeadLetters> all = IntStream.range(1, ReplicatedQueueStats.MAX_QUEUES)
                .mapToObj(i -> new MovedDeadLetters("q" + i, "parked"))
                .toList();
        node.queue("parked", PayloadCodec.raw())
                .sendAll(Stream.concat(all.stream(), all.stream())
                        .map(moved -> OriginScanTest.from(moved.source()))
                        .toList());
        assertThat(all).map(moved -> counts.count(moved, Duration.ofMinutes(1))).containsOnly(2L);
        assertThat(counts.count(imported("q1", "parked", 1), Duration.ofMinutes(1)))
                .isEqualTo(3);

        assertThat(reads).hasValue(2 * all.size() + 1);
    }

    @Test
    void aDeepBacklogIsReadInSlicesAndInTurn() throws InterruptedException {
        onRead = () -> clock.advance(Duration.ofMillis(1));
        imported("deep", "a", 1_000);
        imported("short", "b", 5);
        assertThat(estimates()).containsExactly(0L, 0L);

        runNextSlice();
        assertThat(estimates()).containsExactly(50L, 0L);
        runNextSlice();
        assertThat(estimates()).containsExactly(95L, 5L);
        assertThat(reads).hasValue(100);
    }

    @Test
    void thePacerSkipsOffersDuringASliceAndItsPause() {
        var pacer = new ScanPacer(clock, Runnable::run, Duration.ofMillis(5));
        List<String> ran = new ArrayList<>();
        pacer.submit(hasTime -> {
                    pacer.offer(unused -> ran.add("during the slice"));
                    clock.advance(Duration.ofMillis(10));
                    return true;
                })
                .join();
        clock.advance(Duration.ofMillis(39));
        pacer.offer(hasTime -> ran.add("during the pause"));
        clock.advance(Duration.ofMillis(1));
        pacer.offer(hasTime -> ran.add("after it"));

        assertThat(ran).containsExactly("after it");
    }
}
