package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.RaftRole;
import io.raftqueue.internal.net.PeerMessage;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * After a disaster, people put backups back, and mark each with an empty file. The marked members tell it whoever wants to
 * lead. As no majority is there without them, the next leader knows it, and its first entry says it to the state: see
 * {@link io.raftqueue.internal.queue.QueueState#restored}. When that entry is applied, the mark goes.
 *
 * <p>Owned by the raft thread.
 */
final class RestoredMark {
    private static final Logger LOG = LoggerFactory.getLogger(RestoredMark.class);

    /** More elections than there are in two years, and the seconds of that time: see {@link #leaveLostTerms}. */
    private static final long LOST_TERMS = 1 << 26;

    private final ReplicaCore core;

    /** Entries of later terms were written after the backup was put back, perhaps before the last start. */
    private final long termAtStart;

    private boolean marked;
    private boolean told;

    RestoredMark(ReplicaCore core) {
        this.core = core;
        long restored = core.log.restoredInTerm();
        this.marked = restored >= 0;
        this.termAtStart = marked ? restored : core.log.term();
        if (marked && core.world.consensus().earliestTerm() <= termAtStart) {
            leaveLostTerms();
        }
    }

    /**
     * What was lost had terms behind that of the backup. If they came again, a member that still has what was lost would
     * take it for what happens now. Mostly the clock prevents that, see
     * {@link io.raftqueue.internal.consensus.ConsensusOptions#startedAt}: but not if it is behind, or if one was far ahead
     * before.
     */
    private void leaveLostTerms() {
        long next = termAtStart + LOST_TERMS;
        if (core.log.term() < next) {
            core.log.saveTermAndVote(next, null); // the others hear of it before they are elected
        }
    }

    void tell(UUID candidate) {
        if (marked && core.wallClock.shared()) {
            core.membership.send(candidate, new PeerMessage.Restored());
        }
    }

    void told() {
        RaftRole role = core.consensus.role();
        // Who no longer wants to lead hears it too late: the leader has told the state.
        told |= role == RaftRole.PRE_CANDIDATE || role == RaftRole.CANDIDATE;
    }

    /** Whether the state has to learn it. Not before every member can read that. */
    boolean isNews() {
        return (marked || told) && core.wallClock.shared();
    }

    /** The state has learned it by an entry of that term, or this member got a snapshot of that term. */
    void applied(long term) {
        if (term <= termAtStart) {
            return; // that was an earlier disaster
        }
        told = false;
        if (marked) {
            marked = false;
            LOG.info(
                    "{} began from a backup: ids of new messages go on far above those that were lost",
                    core.world.self().name());
            core.world.background().execute(core.log::forgetRestored);
        }
    }
}
