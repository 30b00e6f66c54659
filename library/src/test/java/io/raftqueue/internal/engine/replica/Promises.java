package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** Checks that no incarnation votes, acknowledges or campaigns after it has forgotten a term or a committed entry. */
final class Promises {
    private final SimulatedNodes nodes;
    private final Map<UUID, Long> terms = new HashMap<>();
    private final Map<UUID, Long> acknowledged = new HashMap<>();

    Promises(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    void onSend(SimulatedMember member, PeerMessage message) {
        if (!(message instanceof PeerMessage.Consensus consensus)) {
            return;
        }
        UUID incarnation = member.incarnation();
        var log = member.core.log;
        RaftMessage sent = consensus.envelope().message();
        long durable = Math.min(log.durableIndex(), member.core.consensus.commitIndex());
        if (sent instanceof AppendResponse response) {
            long index = Math.min(response.durable(), nodes.committed.size());
            if (index > 0 && log.termAt(index) == nodes.committed.termAt(index)) {
                durable = Math.max(durable, index);
            }
        }
        long index = acknowledged.merge(incarnation, durable, Math::max);
        long term = terms.merge(incarnation, log.term(), Math::max);
        if (log.lastIndex() < index || log.term() < term) {
            nodes.reportViolation("forgotten: " + member.name + " had entry " + index + " and term " + term
                    + ", but sends " + sent.getClass().getSimpleName() + " with entry " + log.lastIndex()
                    + " and term " + log.term());
        }
    }
}
