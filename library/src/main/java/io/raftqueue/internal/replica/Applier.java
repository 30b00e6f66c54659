package io.raftqueue.internal.replica;

import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.log.StoredSnapshot;
import io.raftqueue.internal.queue.ClientCommand;
import io.raftqueue.internal.queue.Command;
import io.raftqueue.internal.queue.CommandBatch;
import io.raftqueue.internal.queue.CommandCodec;
import io.raftqueue.internal.queue.Outcome;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.queue.Result;
import io.raftqueue.internal.wire.MalformedBytesException;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the state, in order and exactly once, and completes this member's calls. Owned by the
 * Raft thread.
 */
final class Applier {
    /** Limits the entries applied in one batch, so that a long backlog does not delay heartbeats. */
    private static final int AT_ONCE = 4_096;

    private static final int BYTES_AT_ONCE = 8 << 20;

    private static final long NEW_MILLIS = 1_000;

    private final ReplicaCore core;
    private final UUID self;
    private QueueState state = new QueueState();

    Applier(ReplicaCore core) {
        this.core = core;
        this.self = core.world.self().incarnation();
    }

    QueueState state() {
        return state;
    }

    /** Whether there are committed entries that can be applied now. */
    boolean behind() {
        return !core.snapshots.encoding() && state.appliedIndex() < core.consensus.commitIndex();
    }

    /** Replaces the state by that of a snapshot. */
    void load(StoredSnapshot snapshot) {
        try {
            state = QueueState.restore(snapshot.state());
        } catch (MalformedBytesException e) {
            throw ofAnotherRelease("the snapshot of entry " + snapshot.index(), e);
        }
        core.stored.reset(state);
        core.restored.applied(snapshot.term());
    }

    /** Applies the next committed entries. {@link #hasBacklog()} reports whether more remain. */
    void apply() {
        if (!behind()) {
            return;
        }
        long applied = state.appliedIndex();
        long most = Math.min(core.consensus.commitIndex(), applied + AT_ONCE);
        long bytes = 0;
        for (Entry entry : core.log.entries(applied + 1, most, BYTES_AT_ONCE)) {
            bytes += entry.payload().length;
            apply(entry);
        }
        core.reads.applied(state.appliedIndex());
        core.forwarded.pump();
        core.snapshots.applied(bytes);
    }

    private void apply(Entry entry) {
        if (entry.internal()) {
            if (applyInternal(entry, state) != null) {
                sessionMayHaveEnded();
            } else if (InternalEntryCodec.restored(entry.payload())) {
                core.stored.reset(state);
                core.restored.applied(entry.term());
            }
            if (InternalEntryCodec.calendarAhead(entry.payload()) >= 0) {
                core.deliveries.calendarMoved(core.now());
            }
            return;
        }
        CommandBatch batch;
        try {
            batch = CommandCodec.decode(entry.payload());
        } catch (MalformedBytesException e) {
            throw ofAnotherRelease("entry " + entry.index(), e);
        }
        boolean own = batch.node().equals(self);
        Command last = batch.commands().get(batch.commands().size() - 1);
        if (!own && last.needsDiskSpace() && isNew(entry)) { // another member sent it just now
            core.clocks.sent(core.membership.nameOf(batch.node()), last.body(0).sentAtMillis(), core.now());
        }
        Outcome outcome = state.apply(entry.index(), entry.time(), batch, core.stored);
        if (outcome instanceof Outcome.Fenced || outcome instanceof Outcome.Gap) {
            core.forwarded.forget(batch.node(), batch.epoch());
        }
        if (!own && outcome instanceof Outcome.Applied applied) {
            keepForClients(batch, applied.results());
        }
        if (own && batch.epoch() == core.session.epoch()) {
            answered(batch.serial(), outcome);
        }
    }

    /** Retains taken messages, because a client that missed another member's response may fetch them from this one. */
    private void keepForClients(CommandBatch batch, List<Result> results) {
        for (int i = 0; i < results.size(); i++) {
            if (batch.commands().get(i) instanceof ClientCommand && results.get(i) instanceof Result.Taken taken) {
                core.snapshots.unread.took(List.of(taken), core.now());
            }
        }
    }

    /** Applies an internal Raft entry. Returns its configuration, if it has one. */
    static @Nullable Configuration applyInternal(Entry entry, QueueState state) {
        long ahead = InternalEntryCodec.calendarAhead(entry.payload());
        if (ahead >= 0) {
            state.moveCalendar(ahead);
        }
        state.advance(entry.index(), entry.time());
        if (InternalEntryCodec.restored(entry.payload())) {
            state.restored();
        }
        Configuration configuration = InternalEntryCodec.decode(entry.payload());
        if (configuration != null) {
            state.retainSessions(
                    configuration.members().stream().map(Member::incarnation).collect(Collectors.toSet()));
        }
        return configuration;
    }

    /** Whether the leader appended the entry recently by cluster time, meaning that this node is not catching up. */
    private boolean isNew(Entry entry) {
        return entry.term() == core.consensus.term() && core.consensus.clusterTime() - entry.time() < NEW_MILLIS;
    }

    /** The checksum matched, so the bytes are not corrupt but were written by another release. This is fatal. */
    private static IllegalStateException ofAnotherRelease(String what, MalformedBytesException cause) {
        return new IllegalStateException(
                "this release cannot read " + what + ", which another one wrote: start that release, or a newer one ("
                        + cause.getMessage() + ")",
                cause);
    }

    /**
     * Handles the end of the session by this member's removal: in-flight batches were not applied and never will be.
     */
    private void sessionMayHaveEnded() {
        long inForce = state.sessionEpoch(self);
        if (inForce > core.session.epoch()) {
            if (core.membership.cluster().removed()) {
                core.session.removed(inForce, core::removal);
            } else {
                core.session.fenced(inForce, core.now()); // the member has rejoined since
            }
        }
    }

    private void answered(long serial, Outcome outcome) {
        if (outcome instanceof Outcome.Applied a) {
            core.snapshots.unread.took(a.results(), core.now());
            core.session.applied(serial, a.results());
        } else if (outcome instanceof Outcome.Duplicate d) {
            core.session.applied(serial, d.results());
        } else if (outcome instanceof Outcome.Gap g) {
            core.session.resendFrom(g.expectedSerial(), core.now());
        } else if (outcome instanceof Outcome.Fenced f && f.epoch() >= 0) {
            core.session.fenced(f.epoch(), core.now());
        }
        // Otherwise this node is not a member. If it rejoins, the session resends its batches.
    }

    private boolean holdsForReader(MessageRange taken) {
        core.snapshots.unread.took(taken, core.now());
        return core.log.holds(taken);
    }

    /**
     * Called after a snapshot has replaced the log and the state. It holds the results of this member's recent batches.
     */
    void installed(StoredSnapshot snapshot) {
        load(snapshot);
        core.consensus.snapshotInstalled(ReplicaCore.pointOf(snapshot), core.now());
        long sessionEpoch = state.sessionEpoch(self);
        if (sessionEpoch > core.session.epoch()) {
            core.session.endedUnseen(sessionEpoch);
        }
        for (long serial : core.session.serialsInFlight()) {
            if (serial <= state.lastSerial(self, core.session.epoch())) {
                List<Result> kept = state.answers(self, core.session.epoch(), serial);
                core.session.appliedUnseen(
                        serial,
                        kept == null ? null : kept.stream().map(state::asOfNow).toList(),
                        this::holdsForReader);
            }
        }
        core.reads.applied(snapshot.index());
        core.world.events().queuesChanged();
    }
}
