package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The default engine of releases up to 0.4.0: RaftQueue's own implementation of figure 2 of the paper. It stands for
 * their nodes in mixed clusters, and is a reference for the scenarios. Do not change its behavior.
 */
final class BuiltInEngine implements RaftEngine {

    private final Server server;
    private final Set<UUID> votes = new LinkedHashSet<>();

    BuiltInEngine(Server server) {
        this.server = server;
    }

    @Override
    public void onLogLoaded() {}

    @Override
    public void onClusterChanged() {}

    @Override
    public void apply(Entry entry, Consumer<Entry> stateMachine) {
        stateMachine.accept(entry);
    }

    @Override
    public void enterTerm(long term, @Nullable UUID vote) {
        server.storage.saveTermAndVote(term, vote);
    }

    @Override
    public void requestVotes(boolean transfer) {
        votes.clear();
        if (!winsWith(server.self)) {
            long last = server.storage.lastIndex();
            server.election.broadcast(new VoteRequest(server.term(), last, server.storage.termAt(last), transfer));
        }
    }

    @Override
    public boolean onVoteRequest(UUID from, VoteRequest r) {
        boolean canVote = r.term() > server.term()
                || (r.term() == server.term()
                        && (server.storage.votedFor() == null || from.equals(server.storage.votedFor())));
        boolean grant = canVote && server.election.isUpToDate(r.lastIndex(), r.lastTerm());
        if (r.term() > server.term()) {
            server.advanceTerm(r.term(), grant ? from : null);
        } else if (grant && server.storage.votedFor() == null) {
            server.storage.saveTermAndVote(r.term(), from);
        }
        server.send(from, new VoteResponse(server.term(), grant));
        return grant;
    }

    @Override
    public void onVote(UUID from, RaftMessage response) {
        if (response instanceof VoteResponse r && r.granted() && r.term() == server.term()) {
            winsWith(from);
        }
    }

    /** Counts a vote, and returns whether this server has become the leader. */
    private boolean winsWith(UUID voter) {
        votes.add(voter);
        boolean won = server.election.isQuorum(votes);
        if (won) {
            server.election.becomeLeader();
        }
        return won;
    }

    @Override
    public boolean append(List<Entry> proposals) {
        return server.storage.tryAppend(proposals);
    }

    @Override
    public void replicate(UUID to, long prevIndex, long prevTerm, List<Entry> entries) {
        server.send(
                to,
                new AppendRequest(server.term(), prevIndex, prevTerm, server.commitIndex, server.time.last(), entries));
    }

    @Override
    public long onAppend(UUID from, AppendRequest r) {
        long prev = r.prevIndex();
        if (prev > server.commitIndex && server.storage.termAt(prev) != r.prevTerm()) {
            reject(from, r);
            return REJECTED;
        }
        return maybeAppend(prev, r.entries());
    }

    /**
     * Skips entries that are already present, truncates the log at the first conflict, and appends the rest if there is
     * space. Returns the last index at which the logs match.
     */
    private long maybeAppend(long prev, List<Entry> entries) {
        RaftStorage storage = server.storage;
        long last = storage.lastIndex();
        int existing = 0;
        while (existing < entries.size()) {
            Entry e = entries.get(existing);
            boolean same =
                    e.index() <= server.commitIndex || (e.index() <= last && storage.termAt(e.index()) == e.term());
            if (!same) {
                break;
            }
            existing++;
        }
        if (existing == entries.size()) {
            return prev + existing;
        }
        List<Entry> newEntries = entries.subList(existing, entries.size());
        long from = newEntries.get(0).index();
        if (from <= last) {
            server.followerLog.truncate(from);
        }
        if (!storage.tryAppend(newEntries)) {
            return from - 1;
        }
        server.appended(newEntries);
        return prev + entries.size();
    }

    /**
     * Rejects an append that failed the consistency check. The hint skips terms that the leader cannot have, so that it
     * needs few probes (paper, end of 5.3).
     */
    private void reject(UUID from, AppendRequest r) {
        long hint = TermSearch.lastAtMost(
                server.storage,
                Math.min(r.prevIndex() - 1, server.storage.lastIndex()),
                r.prevTerm(),
                server.commitIndex);
        server.send(
                from, new AppendRejected(server.term(), r.prevIndex(), hint, Math.max(0, server.storage.termAt(hint))));
    }

    @Override
    public long onRejected(UUID from, AppendRejected rejection) {
        return rejection.hintIndex();
    }

    /** Only an entry of this term is committed by counting its replicas (paper, 5.3 and 5.4.2). */
    @Override
    public void commitReplicated() {
        Leadership leadership = Objects.requireNonNull(server.leadership);
        long index = leadership.quorumIndex(server.storage.durableIndex());
        if (index > server.commitIndex && server.storage.termAt(index) == leadership.term) {
            server.commitTo(index);
        }
    }

    @Override
    public void commitTo(long index) {
        server.commitTo(index);
    }
}
