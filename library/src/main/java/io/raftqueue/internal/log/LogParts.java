package io.raftqueue.internal.log;

import io.raftqueue.internal.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.log.disk.DiskDirectory;
import io.raftqueue.internal.log.disk.DiskFullException;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an open log. The constructor recovers the log, in steps that depend on those before:
 *
 * <ol>
 *   <li>Term and vote: they tell whether a truncation was not finished, and which durable marks are valid.
 *   <li>The snapshot: it tells with which segment and entry the log begins.
 *   <li>The entries: {@link LogRecovery} removes an incomplete write at the end, or refuses the directory.
 *   <li>New files: now the highest number of a segment is known, and no number may be used twice.
 *   <li>The message index: it is compared with the entries and compacted files that exist.
 *   <li>The writer, which continues after the last entry; then the snapshots, which use it.
 *   <li>Older snapshots are deleted last, when the newest one has proved to be usable.
 * </ol>
 */
final class LogParts {
    final DiskDirectory disk;
    final UUID incarnation;
    final LogOptions options;
    final Checksum checksum;
    final FailureGate gate;
    final TermAndVote state;
    final DurableMark mark;
    final ClockFile clock;
    final @Nullable ClockNote noted;
    final SegmentList segments;
    final TermIndex terms = new TermIndex();
    final InternalIndex internal = new InternalIndex();
    final TailCache tail;
    final Reserve reserve;
    final Preallocation preallocation;
    final LogWriter writer;
    final LogReader reader;
    final CompactedFiles compacted;
    final MessageIndex messages;
    final BodyStore bodies;
    final SnapshotStore snapshots;
    final long lastTime;
    final @Nullable String cutOff;
    private final boolean salvages;
    private @Nullable String damage;

    LogParts(DiskDirectory disk, UUID incarnation, LogOptions options, BodyReader format, Executor background)
            throws IOException {
        this(disk, incarnation, options, format, background, false);
    }

    /** @param salvages whether to go on with what can be read, if something is damaged: only to look at it */
    LogParts(
            DiskDirectory disk,
            UUID incarnation,
            LogOptions options,
            BodyReader format,
            Executor background,
            boolean salvages)
            throws IOException {
        this.salvages = salvages;
        this.disk = disk;
        this.incarnation = incarnation;
        this.options = options;
        this.checksum = new Checksum(incarnation);
        this.gate = new FailureGate(disk.path(), salvages);
        this.state = openState(disk, checksum);
        this.mark = DurableMark.open(disk, checksum);
        this.clock = ClockFile.open(disk, checksum);
        this.noted = clock.read();
        this.tail = new TailCache(options.tailCacheBytes());
        SnapshotFile snapshot = SnapshotStore.find(disk, checksum);
        RecoveredLog read = new RecoveredLog(this, snapshot);
        LogRecovery recovery = new LogRecovery(this, snapshot, read);
        recovery.run();
        this.cutOff = recovery.cutOff();
        this.segments = read.segments;
        this.lastTime = Math.max(read.lastTime(), snapshot.snapshot().clusterTime());
        this.reserve = new Reserve(disk, options.segmentBytes());
        this.preallocation = new Preallocation(this, background);
        preallocation.sequenceUsed(Math.max(recovery.highestSequence(), snapshot.firstSegment() - 1));
        read.empty.forEach(preallocation::found);
        this.reader = new LogReader(this);
        this.compacted = new CompactedFiles(this);
        this.messages = new MessageIndex(segments, compacted);
        this.bodies = new BodyStore(this, format);
        recoverMessages(snapshot, read.summaries);
        if (segments.all().length == 0 || segments.active().isSummarized()) { // a segment with a summary is full
            segments.add(preallocation.first());
        }
        this.writer = new LogWriter(this, read.last());
        this.snapshots = new SnapshotStore(this, snapshot);
        removeOrphans();
        preallocation.prepareAhead();
    }

    private static TermAndVote openState(DiskDirectory disk, Checksum checksum) throws IOException {
        List<String> names = disk.list();
        if (names.contains(TermAndVote.NAME)) {
            return TermAndVote.open(disk, checksum);
        }
        for (String name : names) {
            if (SegmentHeader.sequenceOf(name) >= 0 || SnapshotFile.isName(name)) {
                throw new DamagedLogException(disk, TermAndVote.NAME, -1, "it is missing, though there is " + name);
            }
        }
        return TermAndVote.create(disk, checksum);
    }

    private void recoverMessages(SnapshotFile snapshot, List<ByteBuffer> summaries) throws IOException {
        compacted.recover(snapshot.snapshot().index());
        messages.restart(snapshot.queues(), List.of());
        try {
            summaries.forEach(messages::restoreRuns);
            messages.restoreRuns(ByteBuffer.wrap(snapshot.runs()));
            messages.requireRunsWithin(snapshot.queues(), snapshot.snapshot().index());
        } catch (IllegalArgumentException | BufferUnderflowException e) {
            found(new DamagedLogException(
                    disk.path(),
                    SnapshotFile.fileName(snapshot.snapshot().index()),
                    -1,
                    "it and the summaries of the segments do not fit together",
                    e));
        }
        messages.countReadable();
        for (LiveQueue queue : snapshot.queues()) {
            long missing = messages.missing(queue);
            if (missing > 0) {
                found(new DamagedLogException(
                        disk,
                        SnapshotFile.fileName(snapshot.snapshot().index()),
                        -1,
                        missing + " messages of queue " + queue.uid() + " wait by it, but are in no segment"));
            }
        }
    }

    /** Throws, unless what can be read is wanted all the same. */
    void found(DamagedLogException broken) {
        if (!salvages) {
            throw broken;
        }
        damage = damage == null ? broken.getMessage() : damage;
    }

    /** What is damaged, if it was not refused; null if nothing is. */
    @Nullable
    String damage() {
        return damage;
    }

    /** Deletes summaries whose segments are gone, after a crash between two deletions. */
    private void removeOrphans() throws IOException {
        List<String> names = disk.list();
        for (String name : names) {
            boolean summary = SegmentHeader.sequenceOf(SegmentHeader.Kind.LOG, name, SegmentSummary.SUFFIX) >= 0;
            String segment = name.substring(0, name.lastIndexOf('.') + 1) + "seg";
            boolean oldSnapshot = SnapshotFile.isName(name)
                    && !name.equals(
                            SnapshotFile.fileName(snapshots.newest().snapshot().index()));
            if ((summary && !names.contains(segment)) || oldSnapshot) {
                disk.delete(name);
            }
        }
    }

    boolean holds(long index, long term) {
        return segments.holding(index) != null && terms.at(index) == term;
    }

    /**
     * Every leader has all committed entries (Raft paper, 5.4.3), unless it was started from an older copy of its
     * directory. Then only this member still has what was acknowledged since.
     */
    void requireNotCommitted(long index) {
        long committed = mark.committed();
        if (index <= committed) {
            throw new IllegalStateException("entries " + index + " to " + committed + " in " + disk.path()
                    + " are committed, but the leader has others: the others were restored from older copies of their"
                    + " directories, which lack what was acknowledged since. Nothing was changed here. To get it back,"
                    + " restore again with this directory, see \"Restore after a disaster\" in server-launcher/docs/disaster-recovery.md. To go"
                    + " on without it, keep a copy of this directory, and start this server with an empty one");
        }
    }

    /**
     * Replaces everything by a received snapshot and its published compacted files. The old state is valid until the
     * snapshot has its name; after a crash from then on, recovery does the remaining steps. The caller has the locks
     * {@code publishing} and {@code files}.
     *
     * @param beforeOldIsGone runs when only the new state counts, and the old one can still be read
     */
    void install(TransferredSnapshot arrived, List<String> names, Runnable beforeOldIsGone) throws IOException {
        SnapshotFile received = arrived.file();
        Segment fresh = preallocation.take(0);
        boolean published = false;
        try {
            publishInstalled(received, fresh);
            published = true;
        } finally {
            if (!published) {
                preallocation.giveBack(fresh);
            }
        }
        beforeOldIsGone.run();
        try {
            replaceAll(arrived, fresh, names);
        } catch (DiskFullException e) {
            throw new IOException("the snapshot is in force, but " + e.getMessage(), e); // the old log is gone
        }
    }

    /** Adds the new places of the bodies before it removes the old ones, so that readers always find them. */
    private void replaceAll(TransferredSnapshot arrived, Segment fresh, List<String> names) throws IOException {
        List<CompactedFile> newFiles = new ArrayList<>();
        for (String name : names) {
            newFiles.add(compacted.open(name));
        }
        compacted.replaceAll(newFiles);
        long logStart = arrived.file().logStart();
        Segment[] old = segments.all();
        segments.replaceAll(fresh);
        terms.truncateFrom(0);
        internal.truncateFrom(0);
        tail.clear(logStart + 1);
        reader.forget();
        writer.resetTo(logStart);
        messages.restart(arrived.file().queues(), arrived.taken());
        for (Segment segment : old) {
            segment.delete();
        }
        disk.sync();
        for (Segment segment : old) {
            disk.delete(SegmentSummary.fileName(segment));
        }
        preallocation.prepareAhead();
    }

    private void publishInstalled(SnapshotFile received, Segment fresh) throws IOException {
        disk.sync();
        if (received.snapshot().term() > state.term()) {
            state.save(received.snapshot().term(), null);
        }
        state.nextGeneration();
        snapshots.put(new SnapshotFile(
                received.snapshot(),
                received.logStart(),
                fresh.sequence,
                received.runsFrom(),
                received.queues(),
                received.runs()));
    }

    void close(@Nullable Throwable failure) {
        try {
            if (failure == null) {
                writer.close();
            }
        } catch (IOException e) {
            throw gate.fail("closing the log", e);
        } finally {
            gate.close();
            preallocation.close();
            for (Segment segment : segments.all()) {
                segment.close();
            }
            compacted.close();
            state.close();
            mark.close();
            clock.close();
        }
    }
}
