package io.raftqueue.internal.replica;

import io.raftqueue.internal.command.ClientCommand;
import io.raftqueue.internal.command.Command;
import io.raftqueue.internal.command.CommandBatch;
import io.raftqueue.internal.command.CommandCodec;
import io.raftqueue.internal.command.Result;
import io.raftqueue.internal.consensus.Configuration;
import io.raftqueue.internal.consensus.Entry;
import io.raftqueue.internal.consensus.InternalEntryCodec;
import io.raftqueue.internal.consensus.Member;
import io.raftqueue.internal.heap.JvmHeap;
import io.raftqueue.internal.log.MessageRange;
import io.raftqueue.internal.log.StoredSnapshot;
import io.raftqueue.internal.queue.BatchResult;
import io.raftqueue.internal.queue.QueueState;
import io.raftqueue.internal.wire.MalformedBytesException;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the state, in order and exactly once, and completes this member's calls. Owned by the
 * Raft thread.
 */
final class Applier {
    /** Limits the entries applied in one batch, so that a long backlog does not delay heartbeats. */
    private static final int MAX_ENTRIES_PER_BATCH = 4_096;

    private static final int MAX_BYTES_PER_BATCH = 8 << 20;

    /** An entry counts as at least this many bytes for each body that it stores, because subscribers share theirs. */
    private static final int MIN_BYTES_PER_BODY = 32;

    private static final long RECENT_MILLIS = 1_000;

    /** A state below this fraction of the heap is not the reason why the heap is full. */
    private static final int MIN_BLAMED_DIVISOR = 8;

    private final ReplicaCore core;
    private final UUID self;
    private final Consumer<Entry> stateMachine = this::apply;
    private QueueState state = new QueueState();
    private boolean replayed;

    /** The last entry that was stored before this start. */
    private final long lastStored;

    private final HeapForecast replayForecast;
    /** Replaces a state that has filled the heap, when nothing can be allocated. */
    private final QueueState emptyState = new QueueState();

    Applier(ReplicaCore core) {
        this.core = core;
        this.self = core.env.self().incarnation();
        this.lastStored = core.log.lastIndex();
        this.replayForecast = new HeapForecast("the log", core.log.snapshotIndex(), lastStored);
    }

    QueueState state() {
        return state;
    }

    /** Whether there are committed entries that can be applied now. */
    boolean hasBacklog() {
        return !core.images.exhaustHeap() && state.appliedIndex() < core.consensus.commitIndex();
    }

    /** Whether the state has reached a leader's commit index at least once since this member started. */
    boolean hasReplayedLog() {
        return replayed;
    }

    /** Replaces the state by that of a snapshot. */
    void load(StoredSnapshot snapshot) {
        state = new QueueState(); // the heap may not hold the old state beside the new one
        try {
            state = StateLoader.load(snapshot);
        } catch (MalformedBytesException e) {
            throw incompatibleRelease("the snapshot of entry " + snapshot.index(), e);
        }
        core.stateWatcher.reset(state);
        core.headerSizes.onSnapshot(core.stateWatcher.all());
        core.restoreMarker.onRecorded(snapshot.term());
    }

    /** Applies the next committed entries. {@link #hasBacklog()} reports whether more remain. */
    void apply() {
        if (hasBacklog()) {
            try {
                applyBacklog();
            } catch (OutOfMemoryError e) {
                failIfStoredStateIsTooLarge(e);
                throw e;
            }
        }
        // A leader knows the commit index only once it has committed an entry of its own term.
        replayed = replayed
                || (core.consensus.leader() != null
                        && state.appliedIndex() >= core.consensus.knownCommitIndex()
                        && core.log.termAt(state.appliedIndex()) == core.consensus.term());
    }

    /** The error is fatal in any case. But if stored entries caused it, every restart with this heap would fail too. */
    private void failIfStoredStateIsTooLarge(OutOfMemoryError error) {
        long applied = state.appliedIndex();
        if (applied < lastStored) {
            long withState = JvmHeap.live();
            state = emptyState;
            long others = JvmHeap.live();
            if (withState - others > JvmHeap.max() / MIN_BLAMED_DIVISOR) {
                throw replayForecast.failure(applied, withState - others, others, error);
            }
        }
    }

    private void applyBacklog() {
        long applied = state.appliedIndex();
        long lastToApply = Math.min(core.consensus.commitIndex(), applied + MAX_ENTRIES_PER_BATCH);
        long bytes = 0;
        for (Entry entry : core.log.entries(applied + 1, lastToApply, MAX_BYTES_PER_BATCH)) {
            long storedBefore = core.stateWatcher.storedBodies();
            core.consensus.apply(entry, stateMachine);
            replayForecast.onProgress(entry.index());
            long stored = core.stateWatcher.storedBodies() - storedBefore;
            bytes += Math.max(entry.payload().length, MIN_BYTES_PER_BODY * stored);
            if (bytes >= MAX_BYTES_PER_BATCH) {
                break;
            }
        }
        core.reads.onApplied(state.appliedIndex());
        core.forwarded.pump();
        core.snapshots.applied(bytes);
    }

    private void apply(Entry entry) {
        if (entry.internal()) {
            if (applyInternal(entry, state) != null) {
                checkSessionEnded();
            } else if (InternalEntryCodec.marksRestore(entry.payload())) {
                core.stateWatcher.reset(state);
                core.restoreMarker.onRecorded(entry.term());
            }
            if (InternalEntryCodec.wallClockOffset(entry.payload()) >= 0) {
                core.deliveries.onWallClockAdvanced(core.now());
            }
            return;
        }
        CommandBatch batch;
        try {
            batch = CommandCodec.decode(entry.payload());
        } catch (MalformedBytesException e) {
            throw incompatibleRelease("entry " + entry.index(), e);
        }
        boolean isLocal = batch.node().equals(self);
        Command last = batch.commands().get(batch.commands().size() - 1);
        if (!isLocal && last.needsDiskSpace() && isRecent(entry)) { // another member sent it just now
            core.clocks.recordSendTime(
                    core.membership.nameOf(batch.node()), last.body(0).sentAtMillis(), core.now());
        }
        core.headerSizes.onApplying(batch);
        BatchResult outcome = state.apply(entry.index(), entry.time(), batch, core.stateWatcher);
        core.stateWatcher.outcomes.wake(state);
        if (outcome instanceof BatchResult.Fenced || outcome instanceof BatchResult.Gap) {
            core.forwarded.forget(batch.node(), batch.epoch());
        }
        if (outcome instanceof BatchResult.Applied applied) {
            recordClientTakes(batch, applied.results());
        }
        if (isLocal && batch.epoch() == core.session.epoch()) {
            onOutcome(batch.serial(), outcome);
        }
    }

    /** A client may retry its take on this member, or return the messages here, wherever it took them. */
    private void recordClientTakes(CommandBatch batch, List<Result> results) {
        for (int i = 0; i < results.size(); i++) {
            if (batch.commands().get(i) instanceof ClientCommand) {
                for (Result.Taken taken : results.get(i).takes()) {
                    core.snapshots.unread.retain(List.of(taken), core.now());
                    core.takes.onTaken(taken);
                }
            }
        }
    }

    /** Applies an internal Raft entry. Returns its configuration, if it has one. */
    static @Nullable Configuration applyInternal(Entry entry, QueueState state) {
        long ahead = InternalEntryCodec.wallClockOffset(entry.payload());
        if (ahead >= 0) {
            state.advanceWallClock(ahead);
        }
        state.advance(entry.index(), entry.time());
        if (InternalEntryCodec.marksRestore(entry.payload())) {
            state.onRestoredFromBackup(InternalEntryCodec.restoredAt(entry.payload()));
        }
        Configuration configuration = InternalEntryCodec.decode(entry.payload());
        if (configuration != null) {
            state.retainSessions(
                    configuration.members().stream().map(Member::incarnation).collect(Collectors.toSet()));
        }
        return configuration;
    }

    /** Whether the leader appended the entry recently by cluster time, meaning that this node is not catching up. */
    private boolean isRecent(Entry entry) {
        return entry.term() == core.consensus.term() && core.consensus.clusterTime() - entry.time() < RECENT_MILLIS;
    }

    /** The checksum matched, so the bytes are not corrupt but were written by another release. This is fatal. */
    private static IllegalStateException incompatibleRelease(String description, MalformedBytesException cause) {
        return new IllegalStateException(
                "this release cannot read " + description
                        + ", which another one wrote: start that release, or a newer one (" + cause.getMessage() + ")",
                cause);
    }

    /**
     * Handles the end of the session by this member's removal: in-flight batches were not applied and never will be.
     */
    private void checkSessionEnded() {
        long currentEpoch = state.sessionEpoch(self);
        if (currentEpoch > core.session.epoch()) {
            if (core.membership.cluster().removed()) {
                core.session.onRemoved(currentEpoch, core::removedException);
            } else {
                core.session.onFenced(currentEpoch, core.now()); // the member has rejoined since
            }
        }
    }

    private void onOutcome(long serial, BatchResult outcome) {
        if (outcome instanceof BatchResult.Applied a) {
            core.snapshots.unread.retain(a.results(), core.now());
            core.session.onApplied(serial, a.results());
        } else if (outcome instanceof BatchResult.Duplicate d) {
            core.session.onApplied(serial, d.results());
        } else if (outcome instanceof BatchResult.Gap g) {
            core.session.resendFrom(g.expectedSerial(), core.now());
        } else if (outcome instanceof BatchResult.Fenced f && f.epoch() >= 0) {
            core.session.onFenced(f.epoch(), core.now());
        }
        // Otherwise this node is not a member. If it rejoins, the session resends its batches.
    }

    private boolean retainIfStored(MessageRange taken) {
        core.snapshots.unread.retain(taken, core.now());
        return core.log.holds(taken);
    }

    /**
     * Called after a snapshot has replaced the log and the state. It holds the results of this member's recent batches.
     */
    void onSnapshotInstalled(StoredSnapshot snapshot) {
        load(snapshot);
        core.consensus.snapshotInstalled(ReplicaCore.pointOf(snapshot), core.now());
        long sessionEpoch = state.sessionEpoch(self);
        if (sessionEpoch > core.session.epoch()) {
            core.session.onEndedInSnapshot(sessionEpoch);
        }
        for (long serial : core.session.serialsInFlight()) {
            if (serial <= state.lastSerial(self, core.session.epoch())) {
                List<Result> retained = state.cachedResults(self, core.session.epoch(), serial);
                core.session.onAppliedInSnapshot(
                        serial,
                        retained == null
                                ? null
                                : retained.stream().map(state::revalidate).toList(),
                        this::retainIfStored);
            }
        }
        core.reads.onApplied(snapshot.index());
        core.env.events().queuesChanged();
    }
}
