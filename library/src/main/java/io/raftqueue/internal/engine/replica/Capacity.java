package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.text.Shortage;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.DiskStats;
import io.raftqueue.internal.engine.membership.MemberHeaps;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.replica.capacity.DiskCapacity;
import io.raftqueue.internal.engine.replica.capacity.HeapCapacity;
import io.raftqueue.internal.engine.replica.capacity.QueueUsages;
import io.raftqueue.internal.engine.replica.status.ReplicaView;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Keeps the accounts of the heap and the disk up to date with the state, the log and the reports of the other members. Owned
 * by the Raft thread.
 */
final class Capacity {
    private static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long DESCRIBE_NANOS = TimeUnit.SECONDS.toNanos(1);

    final QueueUsages usages;
    final HeapCapacity heap;
    final DiskCapacity disk;

    private final Environment env;
    private final Consensus consensus;
    private final Membership membership;
    private final CurrentState state;
    private final DiskWatch watch;

    private long sampledChecks = -1;

    /** Whatever is applied while the free space is measured may be missing from the measurement. */
    private DiskCapacity.Totals beforeCheck;

    private long refreshAt;
    private long describeAt;
    private List<Shortage> shortages = List.of();

    Capacity(Environment env, Consensus consensus, Membership membership, CurrentState state, DiskWatch watch) {
        this.env = env;
        this.consensus = consensus;
        this.membership = membership;
        this.state = state;
        this.watch = watch;
        this.usages = new QueueUsages(state::get);
        this.heap = new HeapCapacity(env.heap(), usages, env.nanoTime());
        this.disk = new DiskCapacity(usages, env.nanoTime());
        this.beforeCheck = disk.totals();
        this.refreshAt = env.nanoTime().getAsLong();
        this.describeAt = refreshAt;
    }

    /** Called when entries of this size were applied, or with 0 when a snapshot was loaded. */
    void onApplied(long bytes) {
        heap.measure();
        disk.onApplied(state.hasReplayedLog() ? bytes : 0); // the free space reflects old entries already
    }

    /**
     * Returns this member's free bytes above its watermark. They include the rest of the active segment. Otherwise they would fall by a
     * whole segment at once, past the limits of large and small queues alike.
     */
    private long diskSpace() {
        DiskStats stats = watch.stats();
        if (stats.watermarkBytes() == 0) {
            return DiskCapacity.UNLIMITED;
        }
        long free = stats.usableBytes() - stats.watermarkBytes();
        return free < 0 ? 0 : Math.min(DiskCapacity.UNLIMITED, free + watch.unusedActiveBytes());
    }

    void tick(long now) {
        Configuration members = consensus.configuration();
        if (members == null) {
            return;
        }
        boolean checking = watch.isChecking(); // first, because the check may end meanwhile
        boolean measured = sampledChecks != watch.checks();
        if (measured) {
            sampledChecks = watch.checks();
            disk.setLogBytes(env.log().diskBytes());
            disk.setLayout(
                    watch.stats().watermarkBytes(), env.log().options().segmentBytes() + watch.missingSpareBytes());
            disk.onSpace(env.self().incarnation(), diskSpace(), beforeCheck);
        }
        // After a slow check, the next one has begun in this tick, so no tick is without one.
        if (!checking || measured) {
            beforeCheck = disk.totals();
        }
        if (now - refreshAt >= 0) {
            refreshAt = now + REFRESH_NANOS;
            MemberHeaps.Voter smallest = membership.heaps().smallestVoter(members);
            heap.setSmallestVoter(smallest.id(), smallest.heap());
            heap.setLogIndexBytes(env.log().indexBytes());
            heap.refresh();
            disk.refresh(members.voters().stream().map(Member::incarnation).toList());
        }
        if (now - describeAt >= 0) {
            describeAt = now + DESCRIBE_NANOS;
            shortages = Stream.of(heap.shortage(), disk.shortage(), usages.shortageOfQueues())
                    .filter(Objects::nonNull)
                    .toList();
        }
    }

    boolean hasShortage() {
        return !shortages.isEmpty();
    }

    ReplicaView.Usage view() {
        return new ReplicaView.Usage(
                heap.used(),
                heap.limit(),
                disk.used(),
                disk.limit() < DiskCapacity.UNLIMITED ? disk.limit() : -1,
                state.get().heapUsage().queues(),
                state.get().maxQueues(),
                shortages);
    }
}
