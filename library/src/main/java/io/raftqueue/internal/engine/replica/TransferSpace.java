package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.log.NoSpaceException;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.net.PeerMessage.SpaceReport;
import io.raftqueue.internal.engine.net.PeerMessage.SpaceRequest;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes room on a follower for a snapshot that does not fit beside its own copy of the messages. It asks the leader for the
 * snapshot's size, and whether the cluster can spare that copy. It then writes a snapshot of its own, records all bodies as missing
 * and deletes the files before that snapshot. Its term, its vote and its later entries stay, and it cannot be elected meanwhile,
 * because it lacks a committed entry. A node that is rejoining deletes its damaged log instead. Owned by the Raft thread.
 */
final class TransferSpace {
    private static final Logger LOG = LoggerFactory.getLogger(TransferSpace.class);
    private static final long REQUEST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long UNKNOWN = -1;

    private final Environment env;
    private final SegmentedLog log;
    private final Consensus consensus;
    private final Membership membership;
    private final CurrentState state;
    private final SnapshotSchedule snapshots;

    /** The index of the snapshot that did not fit, or 0. It stays set when a transfer times out, because the next will not fit either. */
    private long blockedIndex;
    /** Whether the last chunk did not fit. */
    private boolean full;
    /** Whether a full disk has made a transfer start over. If only fsync reports that, later chunks seem to fit. */
    private boolean startedOver;
    /** The free space plus what the transfer has stored, as of the last chunk. */
    private long capacity = UNKNOWN;

    private boolean deleting;
    private boolean deletedDamagedLog;
    private long requestedAt;
    private volatile @Nullable String shortage;

    TransferSpace(
            Environment env,
            Consensus consensus,
            Membership membership,
            CurrentState state,
            SnapshotSchedule snapshots) {
        this.env = env;
        this.log = env.log();
        this.consensus = consensus;
        this.membership = membership;
        this.state = state;
        this.snapshots = snapshots;
    }

    /** Returns why the snapshot does not fit, with the remedy; null if nothing is in its way. Thread-safe. */
    @Nullable
    String shortage() {
        return shortage;
    }

    /** Called after each chunk, and after an installation that found the disk full. */
    void onWritten(long snapshotIndex, long nextOffset, boolean diskFull, long newCapacity) {
        full = diskFull;
        capacity = newCapacity;
        if (diskFull) {
            blockedIndex = snapshotIndex;
            startedOver |= nextOffset == 0;
            if (shortage == null && !deleting) { // an older leader never reports the size
                shortage = "the disk is too small to catch up: the snapshot needs more than the " + mebibytes(capacity)
                        + " that are available; free some space or enlarge the disk";
            }
        }
    }

    void tick(long now) {
        if (blockedIndex != 0 && consensus.commitIndex() >= blockedIndex) {
            unblock();
        }
        if (blockedIndex > log.committedIndex()) {
            consensus.recommit(log.committedIndex(), now); // so that its own snapshot covers as many files as possible
        }
        UUID leader = consensus.leader();
        boolean needsSpace = blockedIndex != 0 || (hasDamagedLog() && consensus.isDiskFull());
        if (needsSpace && leader != null && !deleting && Math.abs(now - requestedAt) >= REQUEST_NANOS) {
            requestedAt = now;
            membership.send(leader, new SpaceRequest());
        }
    }

    private void unblock() {
        blockedIndex = 0;
        startedOver = false;
        shortage = null;
    }

    private boolean hasDamagedLog() {
        return log.isRejoining() && !deletedDamagedLog;
    }

    void onReport(UUID from, SpaceReport report) {
        if (deleting || !from.equals(consensus.leader())) {
            return;
        }
        if (hasDamagedLog() && report.mayDelete()) {
            LOG.warn(
                    "{} deletes its damaged log, to make room for the new one",
                    env.self().name());
            deletedDamagedLog = true;
            shortage = null;
            delete(log::deleteDamagedLog, () -> {});
        } else if (blockedIndex != 0
                && capacity != UNKNOWN
                && report.bytes() > 0
                && state.get().appliedIndex() >= consensus.commitIndex()) {
            decide(report);
        }
    }

    private void decide(SpaceReport report) {
        long needed = report.bytes() + log.spaceToInstall();
        if (needed <= capacity && !full && !startedOver) {
            unblock();
            return;
        }
        long discardable = log.discardableBytes(state.get().appliedIndex());
        boolean fits = discardable > 0 && needed <= capacity + discardable;
        // The snapshot's last entry is committed, so a node without it cannot be elected.
        boolean lacksLastEntry = report.index() > log.committedIndex() && log.termAt(report.index()) != report.term();
        if (fits && lacksLastEntry && report.mayDelete()) {
            LOG.warn(
                    "{} deletes {} of messages, to make room for a snapshot of {} that has them again",
                    env.self().name(),
                    mebibytes(discardable),
                    mebibytes(needed));
            shortage = null;
            discardBodies(true);
            return;
        }
        String sizes = "the disk is too small to catch up: the snapshot needs " + mebibytes(needed) + ", and ";
        shortage = fits || hasDamagedLog()
                ? sizes + mebibytes(capacity)
                        + " are available; free some space, or wait: this node replaces its old files"
                        + " once all members are upgraded and the leader is not damaged"
                : sizes + "at most " + mebibytes(capacity + discardable) + " would be available without this node's own"
                        + " messages; free some space, enlarge the disk, or drain the queues";
    }

    /**
     * Writes a snapshot of this node's state, and deletes the files before the newest snapshot.
     *
     * @param mayRepeat whether to do both again if the snapshot did not fit. The deletion has then freed only the files before
     *     the previous snapshot, which may be enough to write the new one
     */
    private void discardBodies(boolean mayRepeat) {
        deleting = true;
        var unused = snapshots
                .take()
                .whenComplete((done, failure) -> env.raftThread()
                        .accept(() -> delete(log::discardBodies, () -> {
                            if (failure != null && mayRepeat) {
                                discardBodies(false);
                            }
                        })));
    }

    private void delete(Runnable deletion, Runnable next) {
        deleting = true;
        env.background().execute(() -> {
            try {
                deletion.run();
            } catch (NoSpaceException tooFull) { // the next report causes another attempt
                LOG.warn("{}: {}", env.self().name(), tooFull.getMessage());
            } finally {
                env.raftThread().accept(() -> {
                    deleting = false;
                    startedOver = false;
                    capacity = UNKNOWN;
                    next.run();
                });
            }
        });
    }

    /** Whether files are being deleted. No snapshot may be installed meanwhile, because its bodies would be deleted. */
    boolean isDeleting() {
        return deleting;
    }

    private static String mebibytes(long bytes) {
        return ((bytes + (1 << 20) - 1) >> 20) + " MiB";
    }
}
