package io.raftqueue.internal.engine.replica;

import io.raftqueue.internal.base.wire.MalformedBytesException;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.Consensus;
import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.Member;
import io.raftqueue.internal.engine.log.SegmentedLog;
import io.raftqueue.internal.engine.log.StoredSnapshot;
import io.raftqueue.internal.engine.queue.BatchResult;
import io.raftqueue.internal.engine.queue.QueueState;
import io.raftqueue.internal.model.command.CommandBatch;
import io.raftqueue.internal.model.command.CommandCodec;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the state, in order and exactly once. Owned by the Raft thread.
 */
final class Applier {
    /** Limits the entries applied in one batch, so that a long backlog does not delay heartbeats. */
    private static final int MAX_ENTRIES_PER_BATCH = 4_096;

    private static final int MAX_BYTES_PER_BATCH = 8 << 20;

    /** An entry counts as at least this many bytes for each body that it stores, because subscribers share theirs. */
    private static final int MIN_BYTES_PER_BODY = 32;

    /** Is told what has been applied. */
    interface Listener {
        void onBatchApplied(Entry entry, CommandBatch batch, BatchResult result);

        void onConfigurationApplied();

        /** Called for a leader's first entry, if it adds the time that passed without a leader. */
        void onWallClockAdvanced();

        /** Called for an entry that records a restore from a backup, and for a snapshot, which may contain one. */
        void onRestoreRecorded(long term);

        /** Called after the last of the entries that were applied together. */
        void onEntriesApplied(long bytes);
    }

    private final SegmentedLog log;
    private final Consensus consensus;
    private final CurrentState current;
    private final StateImages images;
    private final StateWatcher stateWatcher;
    private final ReplayFootprint footprint;
    private final Listener listener;
    private final Consumer<Entry> stateMachine = this::apply;

    Applier(
            SegmentedLog log,
            Consensus consensus,
            CurrentState current,
            StateImages images,
            StateWatcher stateWatcher,
            ReplayFootprint footprint,
            Listener listener) {
        this.log = log;
        this.consensus = consensus;
        this.current = current;
        this.images = images;
        this.stateWatcher = stateWatcher;
        this.footprint = footprint;
        this.listener = listener;
    }

    /** Whether there are committed entries that can be applied now. */
    boolean hasBacklog() {
        return !images.exhaustHeap() && current.get().appliedIndex() < consensus.commitIndex();
    }

    /** Replaces the state by that of a snapshot. */
    void load(StoredSnapshot snapshot) {
        replaceState(new QueueState()); // the heap may not hold the old state beside the new one
        try {
            replaceState(StateLoader.load(snapshot));
        } catch (MalformedBytesException e) {
            throw incompatibleRelease("the snapshot of entry " + snapshot.index(), e);
        }
        stateWatcher.reset(current.get());
        stateWatcher.headerSizes.onSnapshot(stateWatcher.all());
        listener.onRestoreRecorded(snapshot.term());
    }

    private void replaceState(QueueState state) {
        current.replace(state);
        footprint.onStateReplaced();
    }

    /** Applies the next committed entries. {@link #hasBacklog()} reports whether more remain. */
    void apply() {
        if (hasBacklog()) {
            applyBacklog();
        }
        current.updateReplayed();
    }

    private void applyBacklog() {
        long applied = current.get().appliedIndex();
        long lastToApply = Math.min(consensus.commitIndex(), applied + MAX_ENTRIES_PER_BATCH);
        long bytes = 0;
        for (Entry entry : log.entries(applied + 1, lastToApply, MAX_BYTES_PER_BATCH)) {
            long storedBefore = stateWatcher.storedBodies();
            consensus.apply(entry, stateMachine);
            footprint.onEntryApplied();
            long stored = stateWatcher.storedBodies() - storedBefore;
            bytes += Math.max(entry.payload().length, MIN_BYTES_PER_BODY * stored);
            if (bytes >= MAX_BYTES_PER_BATCH) {
                break;
            }
        }
        listener.onEntriesApplied(bytes);
    }

    private void apply(Entry entry) {
        QueueState state = current.get();
        if (entry.internal()) {
            if (applyInternal(entry, state) != null) {
                listener.onConfigurationApplied();
            } else if (InternalEntryCodec.marksRestore(entry.payload())) {
                stateWatcher.reset(state);
                listener.onRestoreRecorded(entry.term());
            }
            if (InternalEntryCodec.wallClockOffset(entry.payload()) >= 0) {
                listener.onWallClockAdvanced();
            }
            return;
        }
        CommandBatch batch;
        try {
            batch = CommandCodec.decode(entry.payload());
        } catch (MalformedBytesException e) {
            throw incompatibleRelease("entry " + entry.index(), e);
        }
        stateWatcher.headerSizes.onApplying(batch);
        BatchResult outcome = state.apply(entry.index(), entry.time(), batch, stateWatcher);
        stateWatcher.settings.publish();
        stateWatcher.outcomes.wake(state);
        listener.onBatchApplied(entry, batch, stateWatcher.settings.withPrevious(batch, outcome));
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

    /** The checksum matched, so the bytes are not corrupt but were written by another release. This is fatal. */
    private static IllegalStateException incompatibleRelease(String description, MalformedBytesException cause) {
        return new IllegalStateException(
                "this release cannot read " + description
                        + ", which another one wrote: start that release, or a newer one (" + cause.getMessage() + ")",
                cause);
    }
}
