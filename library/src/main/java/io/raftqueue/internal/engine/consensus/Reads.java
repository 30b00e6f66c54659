package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * The pending reads of this server's callers. A leader serves them itself. Any other server sends the leader one
 * request for all reads in a batch of inputs, and repeats it until a leader responds. A response also serves the reads of all
 * earlier requests, so a repetition never invalidates a response that is merely slow.
 */
final class Reads {
    private record ReadBatch(long request, List<Long> ids) {}

    private final Server server;
    private List<Long> unsent = new ArrayList<>();
    private final ArrayDeque<ReadBatch> inFlight = new ArrayDeque<>();
    /** Starts at a random value, so that responses to requests from before a restart do not match. */
    private long nextRequest;

    private long sentAt;

    Reads(Server server) {
        this.server = server;
        this.nextRequest = server.random.nextLong();
    }

    void add(long id) {
        unsent.add(id);
    }

    void cancel(long id) {
        unsent.remove(Long.valueOf(id));
        inFlight.forEach(a -> a.ids().remove(Long.valueOf(id)));
        inFlight.removeIf(a -> a.ids().isEmpty());
        if (server.leadership != null) {
            server.leadership.reads.cancelLocal(id);
        }
    }

    void leaderChanged() {
        inFlight.forEach(a -> unsent.addAll(a.ids()));
        inFlight.clear();
    }

    void requeue(List<Long> ids) {
        unsent.addAll(ids);
    }

    /** Call it before {@link LeaderReads#flush}, so that these reads share its heartbeat round. */
    void handToLeadership(LeaderReads reads) {
        for (long id : unsent) {
            reads.add(null, id);
        }
        unsent.clear();
    }

    void flush() {
        if (server.leader == null || server.role == RaftRole.LEADER) {
            return;
        }
        long resendAfter = 2 * server.options.heartbeatInterval().toNanos();
        if (!unsent.isEmpty()) {
            inFlight.add(new ReadBatch(nextRequest, unsent));
            unsent = new ArrayList<>();
        } else if (inFlight.isEmpty() || server.now - sentAt < resendAfter) {
            return;
        }
        sentAt = server.now;
        server.send(server.leader, new ReadRequest(server.term(), nextRequest++));
    }

    void onResponse(ReadResponse r) {
        boolean sent = nextRequest - r.readId() > 0;
        while (sent && !inFlight.isEmpty() && r.readId() - inFlight.element().request() >= 0) {
            for (long id : inFlight.remove().ids()) {
                server.listener.readReady(id, r.index());
            }
        }
    }
}
