package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.ReadRequest;
import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The pending reads of this server's callers. A leader serves them itself. Any other server sends the leader one
 * request for all reads in a batch of inputs, and retries until a leader responds.
 */
final class Reads {
    private record ReadBatch(List<Long> ids, long sentAt) {}

    private final Server server;
    private List<Long> unsent = new ArrayList<>();
    private final Map<Long, ReadBatch> inFlight = new LinkedHashMap<>();
    /** Starts at a random value, so that responses to requests from before a restart do not match. */
    private long nextRequest;

    Reads(Server server) {
        this.server = server;
        this.nextRequest = server.random.nextLong();
    }

    void add(long id) {
        unsent.add(id);
    }

    void cancel(long id) {
        unsent.remove(Long.valueOf(id));
        inFlight.values().forEach(a -> a.ids().remove(Long.valueOf(id)));
        inFlight.values().removeIf(a -> a.ids().isEmpty());
        if (server.leadership != null) {
            server.leadership.reads.cancelLocal(id);
        }
    }

    void leaderChanged() {
        inFlight.values().forEach(a -> unsent.addAll(a.ids()));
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
        inFlight.values().removeIf(a -> {
            boolean timedOut = server.now - a.sentAt() >= resendAfter;
            if (timedOut) {
                unsent.addAll(a.ids());
            }
            return timedOut;
        });
        if (!unsent.isEmpty()) {
            long request = nextRequest++;
            inFlight.put(request, new ReadBatch(unsent, server.now));
            unsent = new ArrayList<>();
            server.send(server.leader, new ReadRequest(server.term(), request));
        }
    }

    void onResponse(ReadResponse r) {
        ReadBatch a = inFlight.remove(r.readId());
        if (a != null) {
            for (long id : a.ids()) {
                server.listener.readReady(id, r.index());
            }
        }
    }
}
