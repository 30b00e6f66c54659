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
 * Appends forwarded batches on the leader: each member's in order, and each once in a term. It refuses a batch that is
 * out of order and names the expected serial, from which the member sends again.
 *
 * <p>Batches wait until this term's no-op is applied: only then does the state know every serial of earlier terms.
 * Owned by the raft thread.
 */
final class ForwardedBatches {
    private static final int MAX_EARLY = 1_024;

    private record Numbered(UUID member, long epoch, long serial) {}

    private record Proposed(long epoch, long serial) {}

    private final ReplicaCore core;
    /** The most bytes of batches that wait, and of entries that are not committed. */
    private final long mostBytes;
    /** Batches that wait, the oldest first. Members send them again meanwhile. */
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
     * Checks that a forwarded batch can be read: otherwise it would stop every member, at each start again. Any thread
     * may call this, before {@link #forwarded}.
     *
     * @throws IllegalArgumentException when it cannot be read, or has another sender, epoch or serial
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
     * Whether anything may be appended now: everything up to this term's no-op is applied, the disk has some room, and
     * not too much is uncommitted.
     */
    private boolean accepts() {
        return core.ready()
                && !core.membership.cluster().awaitsOlderCluster()
                && core.consensus.uncommittedBytes() <= mostBytes
                && core.log.roomFor(0);
    }

    /** Appends the waiting batches, as far as the leader accepts them now. */
    void pump() {
        while (!early.isEmpty() && accepts()) {
            Numbered next = early.keySet().iterator().next();
            Forward batch = Objects.requireNonNull(early.remove(next));
            earlyBytes -= batch.batch().length;
            append(next.member(), batch);
        }
    }

    /**
     * The size of the first waiting batch, else of the last one for which the disk had no room; 0 when there is none.
     */
    int lackingRoom() {
        return early.isEmpty() ? lacking : early.values().iterator().next().batch().length;
    }

    private void append(UUID member, Forward forward) {
        if (core.consensus.member(member) == null) {
            return; // the state applies none of its batches; it sends them again if it joins again
        }
        long epoch = forward.epoch();
        Proposed last = proposed.get(member);
        if (last != null && last.epoch() > epoch) {
            // Either a late batch of an earlier start, or the member's directory was restored from a backup and its
            // epoch is too old. Then the member learns from its own log that it needs a newer one.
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
        if (index > 0) { // else the leader takes no proposals now, and the member sends it again
            proposed.put(member, new Proposed(epoch, forward.serial()));
            newestOfOthers = member.equals(core.world.self().incarnation()) ? newestOfOthers : index;
        }
    }

    /** The index of the newest batch of another member in this term; 0 if there is none. */
    long newestOfOthers() {
        return newestOfOthers;
    }

    /** The state did not apply a batch of that member, so the state decides which serial is next. */
    void forget(UUID member, long epoch) {
        Proposed last = proposed.get(member);
        if (last != null && last.epoch() == epoch) {
            proposed.remove(member);
        }
    }

    /** Leadership began or ended: forgets everything of the earlier term. */
    void termChanged() {
        proposed.clear();
        early.clear();
        earlyBytes = 0;
        lacking = 0;
        newestOfOthers = 0;
    }
}
