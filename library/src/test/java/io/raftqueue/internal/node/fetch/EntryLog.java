package io.raftqueue.internal.node.fetch;

import io.raftqueue.internal.base.time.Clock;
import io.raftqueue.internal.engine.replica.call.ClientSession.Submission;
import io.raftqueue.internal.model.command.Command;
import io.raftqueue.internal.model.command.Result;
import io.raftqueue.internal.node.EntryReplica;
import io.raftqueue.internal.node.SingleNodeFixture;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A replica whose log entries wait until the test commits them. */
final class EntryLog extends EntryReplica {
    final Queue<List<Submission>> uncommitted = new ArrayDeque<>();

    EntryLog(Clock clock) {
        super(SingleNodeFixture.options(100), clock);
    }

    @Override
    protected void append(List<Submission> entry) {
        uncommitted.add(entry);
    }

    void commit() {
        applyEntry(uncommitted.remove());
    }

    void commitAll() {
        while (!uncommitted.isEmpty()) {
            commit();
        }
    }

    Result applyForOtherMember(Command command) {
        return apply(command);
    }
}
