package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRejected;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.Heartbeat;
import io.raftqueue.internal.engine.consensus.RaftMessage.HeartbeatResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.PreVoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.TimeoutNow;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteResponse;
import io.raftqueue.internal.engine.consensus.RaftMessage.VoteWithLog;
import java.util.UUID;

/** Validates the addresses and terms of incoming messages (paper, 5.1) and dispatches them. */
final class Inbox {
    private final Server server;
    private final MessageBounds bounds;

    Inbox(Server server) {
        this.server = server;
        this.bounds = new MessageBounds(server);
    }

    void receive(Envelope e) {
        RaftMessage m = e.message();
        UUID from = e.from();
        if (!isCorrectlyAddressed(e) || !bounds.allow(m) || !accepts(from, m)) {
            return;
        }
        // A vote request must not raise the term while there is a live leader, so Election handles these terms.
        if (m instanceof PreVoteRequest r) {
            server.election.onPreVoteRequest(from, r);
        } else if (m instanceof PreVoteResponse r) {
            server.election.onPreVoteResponse(from, r);
        } else if (m instanceof VoteRequest r) {
            server.election.onVoteRequest(from, r);
        } else if (m instanceof VoteResponse || m instanceof VoteWithLog) {
            server.election.onVoteResponse(from, m);
        } else if (m instanceof AppendRequest || m instanceof Heartbeat) {
            stepFollower(from, m);
        } else if (m instanceof TimeoutNow) {
            if (m.term() == server.term()) {
                server.election.onTimeoutNow(from);
            }
        } else if (m instanceof ReadResponse r) {
            server.reads.onResponse(r);
        } else {
            stepLeader(from, m);
        }
    }

    /** Whether the message is for this incarnation and from this cluster. */
    private boolean isCorrectlyAddressed(Envelope e) {
        if (!e.to().equals(server.self) || e.from().equals(server.self)) {
            return false;
        }
        UUID localCluster = server.clusterId();
        UUID senderCluster = e.clusterId();
        if (senderCluster == null) {
            return localCluster == null || isAllowedWithoutCluster(e.message());
        }
        return localCluster == null || localCluster.equals(senderCluster);
    }

    /** Whether a server that has no cluster yet may send this message to one that has. */
    private static boolean isAllowedWithoutCluster(RaftMessage m) {
        return isResponse(m) || m instanceof ReadRequest;
    }

    private static boolean isResponse(RaftMessage m) {
        return m instanceof AppendResponse
                || m instanceof AppendRejected
                || m instanceof HeartbeatResponse
                || m instanceof VoteResponse
                || m instanceof VoteWithLog
                || m instanceof PreVoteResponse;
    }

    /**
     * Whether to accept the message. A leader or candidate may be a member that this server does not know yet, because
     * its log lags (thesis 4.1). Responses are accepted only from known members. An unknown server cannot become leader
     * while there is a live one.
     */
    private boolean accepts(UUID from, RaftMessage m) {
        if (server.isKnownMember(from) || from.equals(server.leader)) {
            return true;
        }
        if (m instanceof AppendRequest || m instanceof Heartbeat || m instanceof TimeoutNow) {
            return mayLead(m.term());
        }
        boolean isReadRequest = m instanceof ReadRequest && m.term() <= server.term();
        return isReadRequest || m instanceof PreVoteRequest || m instanceof VoteRequest;
    }

    /** Whether an unknown server may be the leader of this term. */
    private boolean mayLead(long term) {
        return term > server.term() ? !server.hasLiveLeader() : term < server.term() || server.leader == null;
    }

    private void stepFollower(UUID from, RaftMessage m) {
        if (m.term() < server.term()) {
            // Makes a stale leader step down by sending it the newer term.
            server.send(from, new AppendResponse(server.term(), 0, 0));
            return;
        }
        if (m.term() > server.term()) {
            server.advanceTerm(m.term(), null);
        }
        server.follow(from);
        if (m instanceof AppendRequest r) {
            server.followerLog.onAppend(from, r);
        } else if (m instanceof Heartbeat h) {
            server.followerLog.onHeartbeat(h);
        }
    }

    private void stepLeader(UUID from, RaftMessage m) {
        if (m.term() > server.term()) {
            server.advanceTerm(m.term(), null);
            return;
        }
        Leadership leadership = server.leadership;
        if (leadership == null || m.term() < server.term()) {
            return;
        }
        if (m instanceof AppendResponse r) {
            leadership.onAppendResponse(from, r);
        } else if (m instanceof AppendRejected r) {
            leadership.onAppendRejected(from, r);
        } else if (m instanceof HeartbeatResponse r) {
            leadership.onHeartbeatResponse(from, r);
        } else if (m instanceof ReadRequest r) {
            leadership.reads.add(from, r.readId());
        }
    }

    boolean snapshotOffered(UUID leader, long term, long index) {
        boolean accepted = server.isKnownMember(leader) || leader.equals(server.leader) || mayLead(term);
        if (term < server.term() || !bounds.allowsTerm(term) || !accepted) {
            return false;
        }
        if (term > server.term()) {
            server.advanceTerm(term, null);
        }
        if (!leader.equals(server.leader)) {
            return false; // a delayed chunk does not establish the leader; the next heartbeat does
        }
        server.follow(leader);
        return index > server.commitIndex;
    }
}
