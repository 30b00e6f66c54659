package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.engine.log.MessageRange;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.membership.Membership;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.replica.call.ClientSession;
import io.raftqueue.internal.model.command.ClientCommand;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.Result;
import java.util.List;
import java.util.UUID;
import java.util.function.LongSupplier;

/** Passes the results of applied entries to this member's session, and retains taken messages. Owned by the Raft thread. */
final class AppliedResults {
    private final SegmentedLog log;
    private final Membership membership;
    private final CurrentState state;
    private final ClientSession session;
    private final TakeLedger takes;
    private final UnreadTakes unread;
    private final LongSupplier sampledTime;
    private final UUID self;

    AppliedResults(
            Environment env,
            Membership membership,
            CurrentState state,
            ClientSession session,
            TakeLedger takes,
            UnreadTakes unread,
            LongSupplier sampledTime) {
        this.log = env.log();
        this.membership = membership;
        this.state = state;
        this.session = session;
        this.takes = takes;
        this.unread = unread;
        this.sampledTime = sampledTime;
        this.self = env.self().incarnation();
    }

    void onBatch(CommandBatch batch, BatchResult outcome) {
        if (outcome instanceof BatchResult.Applied applied) {
            recordClientTakes(batch, applied.results());
        }
        if (batch.node().equals(self) && batch.epoch() == session.epoch()) {
            onOutcome(batch.serial(), outcome);
        }
    }

    /** A client may retry its take on this member, or return the messages here, wherever it took them. */
    private void recordClientTakes(CommandBatch batch, List<Result> results) {
        for (int i = 0; i < results.size(); i++) {
            if (batch.commands().get(i) instanceof ClientCommand) {
                for (Result.Taken taken : results.get(i).takes()) {
                    unread.retain(List.of(taken), sampledTime.getAsLong());
                    takes.onTaken(taken);
                }
            }
        }
    }

    /**
     * Handles the end of the session by this member's removal: in-flight batches were not applied and never will be.
     */
    void checkSessionEnded() {
        long currentEpoch = state.get().sessionEpoch(self);
        if (currentEpoch > session.epoch()) {
            if (membership.cluster().removed()) {
                session.onRemoved(currentEpoch, membership::removedException);
            } else {
                session.onFenced(currentEpoch, sampledTime.getAsLong()); // the member has rejoined since
            }
        }
    }

    private void onOutcome(long serial, BatchResult outcome) {
        if (outcome instanceof BatchResult.Applied a) {
            unread.retain(a.results(), sampledTime.getAsLong());
            session.onApplied(serial, a.results());
        } else if (outcome instanceof BatchResult.Duplicate d) {
            session.onApplied(serial, d.results());
        } else if (outcome instanceof BatchResult.Gap g) {
            session.resendFrom(g.expectedSerial(), sampledTime.getAsLong());
        } else if (outcome instanceof BatchResult.Fenced f && f.epoch() >= 0) {
            session.onFenced(f.epoch(), sampledTime.getAsLong());
        }
        // Otherwise this node is not a member. If it rejoins, the session resends its batches.
    }

    private boolean retainIfStored(MessageRange taken) {
        unread.retain(taken, sampledTime.getAsLong());
        return log.holds(taken);
    }

    /** Called after a snapshot has replaced the state. It holds the results of this member's recent batches. */
    void onSnapshotInstalled() {
        long sessionEpoch = state.get().sessionEpoch(self);
        if (sessionEpoch > session.epoch()) {
            session.onEndedInSnapshot(sessionEpoch);
        }
        for (long serial : session.serialsInFlight()) {
            if (serial <= state.get().lastSerial(self, session.epoch())) {
                List<Result> retained = state.get().cachedResults(self, session.epoch(), serial);
                session.onAppliedInSnapshot(
                        serial,
                        retained == null
                                ? null
                                : retained.stream().map(state.get()::revalidate).toList(),
                        this::retainIfStored);
            }
        }
    }
}
