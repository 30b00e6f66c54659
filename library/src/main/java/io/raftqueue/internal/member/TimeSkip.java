package io.raftqueue.internal.member;

import io.raftqueue.Role;
import io.raftqueue.internal.base.time.SkippingClock;
import io.raftqueue.internal.model.command.DeliveryCommand.PassTime;
import io.raftqueue.internal.node.async.Calls;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Advances the time of a cluster whose members run in this process and share a {@link SkippingClock}. */
public final class TimeSkip {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** A handler that takes longer probably waits for the test. */
    private static final long MAX_HANDLER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A lease that no worker has received within this time belongs to another consumer. */
    private static final long LEASE_TRANSIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** Any entry ends what is due in all queues, so the queue that it names need not exist. */
    private static final String ANY_QUEUE = "clock";

    private final SkippingClock clock;
    private final List<MemberNode> nodes;

    /** @param nodes the running members */
    public TimeSkip(SkippingClock clock, List<MemberNode> nodes) {
        this.clock = clock;
        this.nodes = nodes;
    }

    /** Returns when all members have applied what was due. */
    public void advance(Duration time) throws InterruptedException {
        awaitIdleWorkers();
        long now = Calls.await(leader().replica.messages(ANY_QUEUE, Set.of(), 0, 1))
                .clusterTime();
        long target = now + time.toMillis();
        // First the wall clocks. If they were behind at an election, the new leader would add the time once more.
        clock.skip(time);
        boolean reached = Calls.await(leader().replica.skipTimeTo(target));
        nodes.forEach(MemberNode::onTimeSkipped);
        while (!reached) {
            MemberNode leader = leader();
            Calls.await(leader.replica.submit(new PassTime(ANY_QUEUE), clock.nanoTime() + TIMEOUT.toNanos()));
            reached = Calls.await(leader.replica.skipTimeTo(target));
        }
        catchUp();
    }

    /** Otherwise the lease of a message that was just handled would expire, or its backoff would start after the skip. */
    private void awaitIdleWorkers() throws InterruptedException {
        catchUp();
        long start = clock.nanoTime();
        long busyAt = start;
        for (long now = start; now - start < MAX_HANDLER_WAIT_NANOS; now = clock.nanoTime()) {
            if (!nodes.stream().allMatch(MemberNode::areWorkersIdle)) {
                busyAt = now;
            } else if (now - busyAt >= LEASE_TRANSIT_NANOS || nodes.stream().noneMatch(TimeSkip::hasLeases)) {
                return;
            }
            clock.sleepUntil(now + POLL_INTERVAL_NANOS);
        }
    }

    private static boolean hasLeases(MemberNode node) {
        return node.queues().stream().anyMatch(queue -> queue.leased() > 0);
    }

    private void catchUp() throws InterruptedException {
        for (MemberNode node : nodes) {
            Calls.awaitInterruptibly(node.replica.readBarrier(clock.nanoTime() + TIMEOUT.toNanos()));
        }
    }

    private MemberNode leader() throws InterruptedException {
        while (true) {
            for (MemberNode node : nodes) {
                if (node.status().role() == Role.LEADER) {
                    return node;
                }
            }
            catchUp(); // throws if no leader is elected
        }
    }
}
