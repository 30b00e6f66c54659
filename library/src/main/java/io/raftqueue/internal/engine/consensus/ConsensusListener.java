package io.raftqueue.internal.engine.consensus;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Receives consensus events, synchronously from calls to {@link Consensus}. Listeners must not call back into it. */
public interface ConsensusListener {
    /** Called when the newest configuration in the log changes ({@code committed} is false) or is committed (true). */
    void configurationChanged(Configuration newest, long index, boolean committed);

    /**
     * Called when the role changes. When a leader steps down, unflushed proposals are dropped and the outcome of
     * flushed ones is unknown.
     */
    void roleChanged(RaftRole from, RaftRole to, long term);

    /** Called when the term's leader becomes known, or unknown (null). */
    void leaderChanged(@Nullable UUID leader, long term);

    /**
     * Called when this server becomes leader, to obtain the cluster wall clock for its first entry. That clock keeps
     * running while there is no leader.
     *
     * @return the time in milliseconds; -1 if no majority has reported it, or if some member cannot read such an entry
     */
    default long wallClock(Configuration members) {
        return -1;
    }

    /** Whether the new leader's first entry should record that the members were restored from backups. */
    default boolean wasRestoredFromBackup() {
        return false;
    }

    /** Returns the time to record with a restore, in epoch milliseconds, or 0 if a member may be unable to read it. */
    default long restoreTime() {
        return 0;
    }

    /** Called when this leader's no-op is committed. From then on it serves reads and accepts configuration changes. */
    void serving(long term);

    /** Called when a read index is known. The read may be served once the state machine has applied {@code index}. */
    void readReady(long readId, long index);

    /**
     * The follower needs a snapshot. Send one, then call {@link Consensus#snapshotSent} or
     * {@link Consensus#snapshotFailed}.
     */
    void snapshotNeeded(Member follower, long term);

    /**
     * Called, repeatedly, when a follower lacks entries that it acknowledged in this term, which means that its data
     * directory was replaced by an older copy.
     */
    default void followerLostEntries(Member follower, long acknowledged) {}
}
