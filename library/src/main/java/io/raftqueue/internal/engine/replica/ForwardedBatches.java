package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.RaftRole;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage.Forward;
import io.raftqueue.internal.engine.net.PeerMessage.ForwardRejected;
import io.raftqueue.internal.engine.replica.call.DiskCapacityFallback;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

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

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final CurrentState state;
    private final LongSupplier sampledTime;
    private final Consumer<ForwardRejected> onOwnRejected;
    /** The size limit for queued batches, and for uncommitted entries. */
    private final long maxBytes;
    /** The queued batches, oldest first. Members may resend them meanwhile. */
    private final Map<BatchId, Forward> queued = new LinkedHashMap<>();

    private final Map<UUID, LastProposed> proposed = new HashMap<>();
    private long queuedBytes;
    private int oversizedBytes;
    private long lastRemoteIndex;

    ForwardedBatches(
            Environment env,
            Consensus consensus,
            Membership membership,
            CurrentState state,
            LongSupplier sampledTime,
            Consumer<ForwardRejected> onOwnRejected) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.state = state;
        this.sampledTime = sampledTime;
        this.onOwnRejected = onOwnRejected;
        this.maxBytes = env.heap().limits().forwardedBatches();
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
        if (queued.isEmpty() && canAppend(batch)) {
            append(member, batch);
        } else if (consensus.role() == RaftRole.LEADER
                && queued.size() < MAX_QUEUED
                && (queued.isEmpty() || queuedBytes + batch.batch().length <= maxBytes)
                && queued.putIfAbsent(new BatchId(member, batch.epoch(), batch.serial()), batch) == null) {
            queuedBytes += batch.batch().length;
        }
    }

    /**
     * Whether this batch may be appended now: this term's no-op is applied, the disk has space, and the uncommitted
     * entries are within the limit. Proposals are written together, and the leader steps down if they do not fit, so a batch
     * that does not fit beside them waits for that write.
     */
    private boolean canAppend(Forward batch) {
        long unflushed = consensus.unflushedBytes();
        return state.isReadyToLead()
                && !membership.cluster().awaitsOlderCluster()
                && consensus.uncommittedBytes() <= maxBytes
                && log.hasSpaceFor(unflushed == 0 ? 0 : unflushed + batch.batch().length);
    }

    /** Appends as many queued batches as the leader can accept now. */
    void pump() {
        while (!queued.isEmpty() && canAppend(queued.values().iterator().next())) {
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
        if (consensus.member(member) == null) {
            return; // the state would ignore its batches; it resends them if it rejoins
        }
        long epoch = forward.epoch();
        LastProposed last = proposed.get(member);
        if (last != null && last.epoch() > epoch) {
            // Either a late batch from an earlier run, or the member's directory was restored from a backup and its
            // epoch is stale. In that case the member learns from its own log that it needs a newer epoch.
            consensus.propose(forward.batch(), sampledTime.getAsLong());
            return;
        }
        long lastSerial = last != null && last.epoch() == epoch
                ? last.serial()
                : state.get().lastSerial(member, epoch);
        if (forward.serial() <= lastSerial) {
            return; // appended already: the member sees it in its own log
        }
        if (forward.serial() > lastSerial + 1) {
            var rejection = new ForwardRejected(epoch, lastSerial + 1);
            if (member.equals(env.self().incarnation())) {
                env.raftThread().accept(() -> onOwnRejected.accept(rejection));
            } else {
                membership.send(member, rejection);
            }
            return;
        }
        boolean fits = log.hasSpaceFor(forward.batch().length);
        oversizedBytes = fits ? oversizedBytes : forward.batch().length;
        byte[] batch = fits ? forward.batch() : DiskCapacityFallback.withoutMessages(forward.batch());
        long index = consensus.propose(batch, sampledTime.getAsLong());
        if (index > 0) { // otherwise the leader is not accepting proposals, and the member will resend
            proposed.put(member, new LastProposed(epoch, forward.serial()));
            lastRemoteIndex = member.equals(env.self().incarnation()) ? lastRemoteIndex : index;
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
