package io.raftqueue.testing;

import io.raftqueue.RaftNode;
import io.raftqueue.internal.base.text.TimeText;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.member.MemberNode;
import io.raftqueue.internal.member.TimeSkip;
import io.raftqueue.internal.model.spi.InternalNode;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Supplier;

/**
 * The clock of a temporary node or a {@link TestCluster}. It runs like the real one, and a test can advance it. Thread-safe.
 *
 * <pre>{@code
 * orders.send(order, SendOptions.none().delay(Duration.ofDays(1)));
 * TestClock.of(node).advance(Duration.ofDays(1));
 * Order due = orders.poll();
 * }</pre>
 *
 * <p>Delays, retry backoffs, leases, times to live, deduplication windows, rate limits, {@code maxRun} and message timestamps
 * follow it. The timeouts and waits of calls, and elections, take real time.
 *
 * @since 0.5.0
 */
public final class TestClock {
    private static final Duration MAX_ADVANCE = Duration.ofDays(3_650);

    private final SkippingClock clock;
    private final Supplier<List<MemberNode>> running;

    TestClock(SkippingClock clock, Supplier<List<MemberNode>> running) {
        this.clock = clock;
        this.running = running;
    }

    /**
     * Returns the clock of a node from {@link RaftNode#temporary()}, or of Spring Boot's {@code raftqueue.temporary}.
     *
     * @throws IllegalArgumentException for any other node, whose time must not be changed; for a member of a test cluster, use
     *     {@link TestCluster#clock()}
     */
    public static TestClock of(RaftNode temporary) {
        if (InternalNode.behind(temporary) instanceof MemberNode node
                && node.clock() instanceof SkippingClock skipping
                && node.status().members().size() <= 1) {
            return new TestClock(skipping, () -> List.of(node));
        }
        throw new IllegalArgumentException(
                temporary
                        + " is not a temporary node: use RaftNode.temporary(), raftqueue.temporary=true or TestCluster.clock()");
    }

    /** Returns the current time of the nodes: the real time plus all advances. */
    public Instant instant() {
        return clock.instant();
    }

    /**
     * Advances the clock in one jump. When this method returns, what was due has happened on all running nodes: messages are
     * ready, expired or dead-lettered. Workers then receive them on their own threads.
     *
     * <p>First it waits up to 2 s until the nodes' workers have handled and settled the ready messages, so that the backoff of a
     * failed message has begun. A handler that runs longer may lose its lease.
     *
     * @param time 0 to 3,650 days, rounded down to milliseconds
     * @throws IllegalArgumentException if the time is out of range
     * @throws IllegalStateException if no node is running, or the thread is interrupted, whose flag then stays set
     * @throws io.raftqueue.RaftQueueException if the cluster has no leader, or a node is closed. The clock may have advanced
     */
    public void advance(Duration time) {
        TimeText.checked("time", time, Duration.ZERO, MAX_ADVANCE);
        List<MemberNode> nodes = running.get();
        if (nodes.isEmpty()) {
            throw new IllegalStateException("no node is running");
        }
        try {
            synchronized (clock) {
                new TimeSkip(clock, nodes).advance(time.truncatedTo(ChronoUnit.MILLIS));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while advancing the clock", e);
        }
    }
}
