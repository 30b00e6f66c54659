package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.queue.Changes;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.CommandCodec;

/** Applies the entries of a log as a running replica would, but without consensus, sessions or callers. */
public final class LogReplay {
    private final QueueState state;
    private final Changes changes;

    public LogReplay(SegmentedLog log, QueueState state) {
        this.state = state;
        this.changes = new BodyIndexUpdater(log.messages());
    }

    public void apply(Entry entry) {
        if (entry.internal()) {
            Applier.applyInternal(entry, state);
        } else {
            state.apply(entry.index(), entry.time(), CommandCodec.decode(entry.payload()), changes);
        }
    }
}
