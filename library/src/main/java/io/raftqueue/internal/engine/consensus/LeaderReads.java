package io.raftqueue.internal.engine.consensus;

import io.raftqueue.internal.engine.consensus.RaftMessage.ReadResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of ReadIndex (thesis 6.4). A read is assigned the current commit index, once a quorum has
 * acknowledged a heartbeat round that started after the read arrived. Reads also wait until this term's no-op is
 * committed. One round serves all pending reads.
 */
final class LeaderReads {
    /**
     * @param origin the requesting server; null for this one
     */
    private record PendingRead(@Nullable UUID origin, long id) {}

    private final Server server;
    private final Leadership leadership;
    private List<PendingRead> waiting = new ArrayList<>();
    private List<PendingRead> inRound = new ArrayList<>();
    private long round;
    private long index;

    LeaderReads(Server server, Leadership leadership) {
        this.server = server;
        this.leadership = leadership;
    }

    void add(@Nullable UUID origin, long id) {
        waiting.add(new PendingRead(origin, id));
    }

    void cancelLocal(long id) {
        waiting.removeIf(r -> r.origin() == null && r.id() == id);
        inRound.removeIf(r -> r.origin() == null && r.id() == id);
    }

    void flush() {
        confirm();
        if (waiting.isEmpty() || !inRound.isEmpty()) {
            return;
        }
        if (!leadership.serving()) {
            return;
        }
        inRound = waiting;
        waiting = new ArrayList<>();
        index = server.commitIndex;
        round = leadership.broadcastHeartbeat();
        confirm();
    }

    private void confirm() {
        if (inRound.isEmpty() || !leadership.quorumAcked(round)) {
            return;
        }
        List<PendingRead> ready = inRound;
        inRound = new ArrayList<>();
        for (PendingRead r : ready) {
            if (r.origin() == null) {
                server.listener.readReady(r.id(), index);
            } else {
                server.send(r.origin(), new ReadResponse(leadership.term, r.id(), index));
            }
        }
    }

    /** Returns this server's pending reads, to be retried with the next leader. Other servers retry their own. */
    List<Long> drainLocal() {
        List<Long> localReads = new ArrayList<>();
        for (List<PendingRead> readers : List.of(inRound, waiting)) {
            for (PendingRead r : readers) {
                if (r.origin() == null) {
                    localReads.add(r.id());
                }
            }
        }
        return localReads;
    }
}
