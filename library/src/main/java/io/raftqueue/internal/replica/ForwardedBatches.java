package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.CommandBatch;
import io.raftqueue.internal.command.CommandCodec;
import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.net.PeerMessage.Forward;
import io.raftqueue.internal.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.replica.call.DiskCapacityFallback;
import io.raftqueue.internal.wire.MalformedBytesException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Appends forwarded batches on the leader: in order for each member, and once per term. An out-of-order batch is
 * rejected with the expected serial, from which the member resends.
 *
 * <p>Batches are queued until this term's no-op is applied, because only then does the state know every serial of
 * earlier terms. Owned by the Raft thread.
 */
final class ForwardedBatches {
    private static final int MAX_QUEUED = 1_024;

    private record BatchId(UUID member, long epoch, long serial) {}

    private record LastProposed(long epoch, long serial) {}

    private final ReplicaCore core;
    /** The size limit for queued batches, and for uncommitted entries. */
    private final long maxBytes;
    /** The queued batches, oldest first. Members may resend them meanwhile. */
    private final Map<BatchId, Forward> queued = new LinkedHashMap<>();

    private final Map<UUID, LastProposed> proposed = new HashMap<>();
    private long queuedBytes;
    private int oversizedBytes;
    private long lastRemoteIndex;

    ForwardedBatches(ReplicaCore core) {
        this.core = core;
        this.maxBytes = core.env.heap().limits().forwardedBatches();
    }

    /**
     * Checks that a forwarded batch can be decoded; otherwise it would stop every member, again on every restart.
     * Thread-safe. Call it before {@link #onForward}.
     *
     * @throws IllegalArgumentException if it cannot be decoded, or its sender, epoch or serial does not match
     */
    static void check(UUID sender, Forward forward) {
        CommandBatch batch;
        try {
            batch = CommandCodec.decode(forward.batch());
        } catch (MalformedBytesException e) {
            throw new IllegalArgumentException("a forwarded batch that cannot be read: " + e.getMessage(), e);
        }
        if (!batch.node().equals(sender) || batch.epoch() != forward.epoch() || batch.serial() != forward.serial()) {
            throw new IllegalArgumentException("batch " + batch.serial() + " of " + batch.node()
                    + " was forwarded as batch " + forward.serial() + " of " + sender);
        }
    }

    void onForward(UUID member, Forward batch) {
        if (queued.isEmpty() && canAppend()) {
            append(member, batch);
        } else if (core.consensus.role() == RaftRole.LEADER
                && queued.size() < MAX_QUEUED
                && (queued.isEmpty() || queuedBytes + batch.batch().length <= maxBytes)
                && queued.putIfAbsent(new BatchId(member, batch.epoch(), batch.serial()), batch) == null) {
            queuedBytes += batch.batch().length;
        }
    }

    /**
     * Whether batches may be appended now: this term's no-op is applied, the disk has space, and the uncommitted
     * entries are within the limit.
     */
    private boolean canAppend() {
        return core.ready()
                && !core.membership.cluster().awaitsOlderCluster()
                && core.consensus.uncommittedBytes() <= maxBytes
                && core.log.hasSpaceFor(0);
    }

    /** Appends as many queued batches as the leader can accept now. */
    void pump() {
        while (!queued.isEmpty() && canAppend()) {
            BatchId next = queued.keySet().iterator().next();
            Forward batch = Objects.requireNonNull(queued.remove(next));
            queuedBytes -= batch.batch().length;
            append(next.member(), batch);
        }
    }

    /** Returns the size of the first queued batch, else of the last one that did not fit on disk, else 0. */
    int bytesNeeded() {
        return queued.isEmpty()
                ? oversizedBytes
                : queued.values().iterator().next().batch().length;
    }

    private void append(UUID member, Forward forward) {
        if (core.consensus.member(member) == null) {
            return; // the state would ignore its batches; it resends them if it rejoins
        }
        long epoch = forward.epoch();
        LastProposed last = proposed.get(member);
        if (last != null && last.epoch() > epoch) {
            // Either a late batch from an earlier run, or the member's directory was restored from a backup and its
            // epoch is stale. In that case the member learns from its own log that it needs a newer epoch.
            core.consensus.propose(forward.batch(), core.now());
            return;
        }
        long lastSerial = last != null && last.epoch() == epoch
                ? last.serial()
                : core.state().lastSerial(member, epoch);
        if (forward.serial() <= lastSerial) {
            return; // appended already: the member sees it in its own log
        }
        if (forward.serial() > lastSerial + 1) {
            var rejection = new ForwardRejected(epoch, lastSerial + 1);
            if (member.equals(core.env.self().incarnation())) {
                core.env.raftThread().accept(() -> core.session.onRejected(rejection, core.now()));
            } else {
                core.membership.send(member, rejection);
            }
            return;
        }
        boolean fits = core.log.hasSpaceFor(forward.batch().length);
        oversizedBytes = fits ? oversizedBytes : forward.batch().length;
        byte[] batch = fits ? forward.batch() : DiskCapacityFallback.withoutMessages(forward.batch());
        long index = core.consensus.propose(batch, core.now());
        if (index > 0) { // otherwise the leader is not accepting proposals, and the member will resend
            proposed.put(member, new LastProposed(epoch, forward.serial()));
            lastRemoteIndex = member.equals(core.env.self().incarnation()) ? lastRemoteIndex : index;
        }
    }

    /** Returns the index of the latest batch from another member in this term, or 0. */
    long lastRemoteIndex() {
        return lastRemoteIndex;
    }

    /** Called when the state did not apply a batch of that member, so that the state determines the next serial. */
    void forget(UUID member, long epoch) {
        LastProposed last = proposed.get(member);
        if (last != null && last.epoch() == epoch) {
            proposed.remove(member);
        }
    }

    /** Clears the per-term state when this member gains or loses leadership. */
    void termChanged() {
        proposed.clear();
        queued.clear();
        queuedBytes = 0;
        oversizedBytes = 0;
        lastRemoteIndex = 0;
    }
}
