package io.raftqueue.internal.engine.consensus;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What a {@link RaftEngine} may read from its server, and must report to it. */
public final class RaftHost {

    final Server server;

    RaftHost(Server server) {
        this.server = server;
    }

    public UUID self() {
        return server.self;
    }

    public RaftStorage storage() {
        return server.storage;
    }

    /** The configuration in effect, or null if this server is in no cluster. */
    public @Nullable Configuration configuration() {
        return server.configuration();
    }

    /** The leader of this term, or null if none is known or this server has just stepped down. */
    public @Nullable UUID leader() {
        return server.self.equals(server.leader) && server.role != RaftRole.LEADER ? null : server.leader;
    }

    public long commitIndex() {
        return server.commitIndex;
    }

    /** The cluster time in milliseconds. */
    public long clusterTime() {
        return server.time.last();
    }

    /** The highest index that a follower has acknowledged as durable to this leader, or 0. */
    public long acknowledged(UUID follower) {
        FollowerProgress progress = server.leadership == null ? null : server.leadership.follower(follower);
        return progress == null ? 0 : progress.match;
    }

    /** Whether the candidate's log is at least as up to date as this server's. */
    public boolean isUpToDate(RaftMessage.VoteRequest request) {
        return server.election.isUpToDate(request.lastIndex(), request.lastTerm());
    }

    public void send(UUID to, RaftMessage message) {
        server.send(to, message);
    }

    /** Reports that the engine has stored a newer term by itself. */
    public void onNewTerm() {
        server.onNewTerm();
    }

    public void onElected() {
        server.election.becomeLeader();
    }

    /** Reports entries that this server has appended as a follower. */
    public void onAppended(List<Entry> entries) {
        server.appended(entries);
    }

    /** Removes the entries from {@code index} on, which must not be committed. */
    public void truncateFrom(long index) {
        server.followerLog.truncate(index);
    }

    public void onCommitted(long index) {
        server.commitTo(index);
    }
}
