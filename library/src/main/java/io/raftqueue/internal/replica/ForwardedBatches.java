package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.net.PeerMessage.Forward;
import io.raftqueue.internal.net.PeerMessage.ForwardRefused;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.replica.call.NoRoom;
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
    private static final int MAX_EARLY = 1_024;

    private record Numbered(UUID member, long epoch, long serial) {}

    private record Proposed(long epoch, long serial) {}

    private final ReplicaCore core;
    /** The size limit for queued batches, and for uncommitted entries. */
    private final long mostBytes;
    /** The queued batches, oldest first. Members may resend them meanwhile. */
    private final Map<Numbered, Forward> early = new LinkedHashMap<>();

    private final Map<UUID, Proposed> proposed = new HashMap<>();
    private long earlyBytes;
    private int lacking;
    private long newestOfOthers;

    ForwardedBatches(ReplicaCore core) {
        this.core = core;
        this.mostBytes = core.world.heap().limits().forwardedBatches();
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

    void forwarded(UUID member, Forward batch) {
        if (early.isEmpty() && accepts()) {
            append(member, batch);
        } else if (core.consensus.role() == RaftRole.LEADER
                && early.size() < MAX_EARLY
                && (early.isEmpty() || earlyBytes + batch.batch().length <= mostBytes)
                && early.putIfAbsent(new Numbered(member, batch.epoch(), batch.serial()), batch) == null) {
            earlyBytes += batch.batch().length;
        }
    }

    /**
     * Whether batches may be appended now: this term's no-op is applied, the disk has space, and the uncommitted
     * entries are within the limit.
     */
    private boolean accepts() {
        return core.ready()
                && !core.membership.cluster().awaitsOlderCluster()
                && core.consensus.uncommittedBytes() <= mostBytes
                && core.log.roomFor(0);
    }

    /** Appends as many queued batches as the leader can accept now. */
    void pump() {
        while (!early.isEmpty() && accepts()) {
            Numbered next = early.keySet().iterator().next();
            Forward batch = Objects.requireNonNull(early.remove(next));
            earlyBytes -= batch.batch().length;
            append(next.member(), batch);
        }
    }

    /** Returns the size of the first queued batch, else of the last one that did not fit on disk, else 0. */
    int lackingRoom() {
        return early.isEmpty() ? lacking : early.values().iterator().next().batch().length;
    }

    private void append(UUID member, Forward forward) {
        if (core.consensus.member(member) == null) {
            return; // the state would ignore its batches; it resends them if it rejoins
        }
        long epoch = forward.epoch();
        Proposed last = proposed.get(member);
        if (last != null && last.epoch() > epoch) {
            // Either a late batch from an earlier run, or the member's directory was restored from a backup and its
            // epoch is stale. In that case the member learns from its own log that it needs a newer epoch.
            core.consensus.propose(forward.batch(), core.now());
            return;
        }
        long done = last != null && last.epoch() == epoch
                ? last.serial()
                : core.state().lastSerial(member, epoch);
        if (forward.serial() <= done) {
            return; // appended already: the member sees it in its own log
        }
        if (forward.serial() > done + 1) {
            var refusal = new ForwardRefused(epoch, done + 1);
            if (member.equals(core.world.self().incarnation())) {
                core.world.raftThread().accept(() -> core.session.refused(refusal, core.now()));
            } else {
                core.membership.send(member, refusal);
            }
            return;
        }
        boolean room = core.log.roomFor(forward.batch().length);
        lacking = room ? lacking : forward.batch().length;
        byte[] batch = room ? forward.batch() : NoRoom.withoutMessages(forward.batch());
        long index = core.consensus.propose(batch, core.now());
        if (index > 0) { // otherwise the leader is not accepting proposals, and the member will resend
            proposed.put(member, new Proposed(epoch, forward.serial()));
            newestOfOthers = member.equals(core.world.self().incarnation()) ? newestOfOthers : index;
        }
    }

    /** Returns the index of the latest batch from another member in this term, or 0. */
    long newestOfOthers() {
        return newestOfOthers;
    }

    /** Called when the state did not apply a batch of that member, so that the state determines the next serial. */
    void forget(UUID member, long epoch) {
        Proposed last = proposed.get(member);
        if (last != null && last.epoch() == epoch) {
            proposed.remove(member);
        }
    }

    /** Clears the per-term state when this member gains or loses leadership. */
    void termChanged() {
        proposed.clear();
        early.clear();
        earlyBytes = 0;
        lacking = 0;
        newestOfOthers = 0;
    }
}
