package io.raftqueue.internal.engine.jgroups.raft;

import java.util.Arrays;
import org.jgroups.Address;
import org.jgroups.protocols.raft.AppendResult;
import org.jgroups.protocols.raft.Follower;
import org.jgroups.protocols.raft.LogEntries;
import org.jgroups.protocols.raft.LogEntry;
import org.jgroups.protocols.raft.RAFT;

/** Narrows each request to the cases that jgroups-raft's follower handles safely. Learners use it too. */
final class HardenedFollower extends Follower {

    HardenedFollower(RAFT raft) {
        super(raft);
    }

    @Override
    public AppendResult handleAppendEntriesRequest(
            LogEntries entries, Address leader, long prevIndex, long prevTerm, long entryTerm, long leaderCommit) {
        if (!has(prevIndex, prevTerm)) {
            // The original checks consistency only if there are entries, and a probe has none.
            LogEntries rejected = LogEntries.create(new LogEntry(entryTerm, null));
            return super.handleAppendEntriesRequest(rejected, leader, prevIndex, prevTerm, entryTerm, leaderCommit);
        }
        // The original compares only the first term, and drops all of a request that overlaps its log.
        LogEntry[] all = entries.toArray();
        int present = 0;
        while (present < all.length && has(prevIndex + present + 1, all[present].term())) {
            present++;
        }
        // It also commits and acknowledges its whole log, whose tail may be that of an earlier leader.
        long matched = prevIndex + all.length;
        AppendResult result = super.handleAppendEntriesRequest(
                LogEntries.create(Arrays.copyOfRange(all, present, all.length)),
                leader,
                prevIndex + present,
                present == 0 ? prevTerm : all[present - 1].term(),
                present == all.length ? entryTerm : all[present].term(),
                Math.min(leaderCommit, matched));
        return result.success() ? new AppendResult(AppendResult.Result.OK, matched) : result;
    }

    private boolean has(long index, long term) {
        if (index <= raft.commitIndex()) {
            return true;
        }
        LogEntry entry = raft.log().get(index);
        return entry != null && entry.term() == term;
    }

    /**
     * Limits the truncation to the conflict. The original also deletes the earlier entries of that term, although this
     * server may be part of the majority that committed them.
     */
    @Override
    protected long getFirstIndexOfConflictingTerm(long conflict, long term) {
        return conflict;
    }
}
