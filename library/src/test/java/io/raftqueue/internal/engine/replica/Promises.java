package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.RaftMessage;
import io.raftqueue.internal.engine.consensus.RaftMessage.AppendResponse;
import io.raftqueue.internal.engine.net.PeerMessage;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;

/** Checks that no incarnation votes, acknowledges or campaigns after it has forgotten a term or a committed entry. */
final class Promises {
    /** What a member had on its disk at its last tick. */
    private record Stored(long term, long index, long termOfEntry) {}

    private final SimulatedNodes nodes;
    private final Map<UUID, Stored> stored = new HashMap<>();
    private final Map<UUID, Long> terms = new HashMap<>();
    private final Map<UUID, Long> acknowledged = new HashMap<>();

    Promises(SimulatedNodes nodes) {
        this.nodes = nodes;
    }

    void onTick(SimulatedMember member) {
        var log = member.core.log;
        Stored before = stored.put(
                member.incarnation(), new Stored(log.term(), log.durableIndex(), log.termAt(log.durableIndex())));
        // Only a leader of a later term may remove an entry.
        if (before != null
                && (log.term() < before.term()
                        || (log.term() == before.termOfEntry() && log.lastIndex() < before.index()))) {
            nodes.reportViolation("forgotten: " + member.name + " had " + before + ", and ends with entry "
                    + log.lastIndex() + " in term " + log.term());
        }
        if (log.firstIndex() > log.snapshotIndex() + 1) {
            nodes.reportViolation("forgotten: " + member.name + " lacks the entries from " + (log.snapshotIndex() + 1)
                    + " to " + (log.firstIndex() - 1));
        }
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
