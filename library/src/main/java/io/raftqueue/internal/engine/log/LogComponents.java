package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The components of an open log. The constructor recovers the log in steps, each depending on the earlier ones:
 *
 * <ol>
 *   <li>Term and vote: they show whether a truncation was interrupted and which watermarks are valid.
 *   <li>The snapshot: it determines the log's first segment and entry.
 *   <li>The entries: {@link LogRecovery} discards a torn write at the end, or rejects the directory.
 *   <li>New files: the highest sequence number is now known, and none may be reused.
 *   <li>The message index: it is compared with the entries and compacted files that exist.
 *   <li>The writer, which continues after the last entry; then the snapshots, which use it.
 *   <li>Older snapshots are deleted last, when the newest one has proved to be usable and no body is missing.
 * </ol>
 */
final class LogComponents {
    /** Why the log is opened, which decides what damage it tolerates. */
    enum Purpose {
        /** For a node that continues in its cluster. */
        MEMBER,
        /** For a node that has no cluster yet, or starts a new one. */
        ALONE,
        /** A dry run that rejects all damage. */
        INSPECTION,
        /** A dry run that continues with the readable data after corruption. */
        SALVAGE;

        boolean runs() {
            return this == MEMBER || this == ALONE;
        }
    }

    final DiskDirectory disk;
    final UUID incarnation;
    final LogOptions options;
    final Checksum checksum;
    final FailureGate gate;
    final TermAndVote state;
    final DurableWatermark watermark;
    final ClockFile clock;
    final @Nullable ClockCheckpoint recoveredClock;
    final SegmentList segments;
    final TermIndex terms = new TermIndex();
    final InternalIndex internal = new InternalIndex();
    final TailCache tail;
    final MetadataCache metadata;
    final RecordFinder records;
    final DiskReserve reserve;
    final SegmentPreallocator preallocation;
    final LogWriter writer;
    final LogReader reader;
    final CompactedFiles compacted;
    final MessageIndex messages;
    final BodyOffsets offsets;
    final BodyStore bodies;
    final SnapshotStore snapshots;
    final long lastTime;
    final @Nullable String discardedTail;
    final Purpose purpose;
    final boolean salvage;
    final LogDamage damage;
    private @Nullable String corruption;

    LogComponents(DiskDirectory disk, UUID incarnation, LogOptions options, BodyReader format, Executor background)
            throws IOException {
        this(disk, incarnation, options, format, background, Purpose.INSPECTION);
    }

    LogComponents(
            DiskDirectory directory,
            UUID incarnation,
            LogOptions options,
            BodyReader format,
            Executor background,
            Purpose purpose)
            throws IOException {
        this.purpose = purpose;
        this.salvage = purpose == Purpose.SALVAGE;
        this.gate = new FailureGate(directory.path(), salvage);
        this.disk = new GatedDirectory(directory, gate);
        this.incarnation = incarnation;
        this.options = options;
        this.checksum = new Checksum(incarnation);
        this.state = salvage ? salvageState() : openState(disk, checksum);
        this.watermark = DurableWatermark.open(disk, checksum);
        this.clock = ClockFile.open(disk, checksum);
        this.recoveredClock = clock.read();
        this.tail = new TailCache(options.tailCacheBytes());
        this.metadata = new MetadataCache(options.metadataCacheBytes());
        this.records = new RecordFinder(disk, checksum, metadata);
        if (salvage) {
            correctSnapshots();
        }
        SnapshotFile snapshot = SnapshotStore.find(disk, checksum, gate);
        this.damage = new LogDamage(this);
        if (snapshot.snapshot().index() > 0) {
            damage.notePeers(LogDamage.configurationIn(snapshot.snapshot().configuration()));
        }
        RecoveredLog read = new RecoveredLog(this, snapshot);
        LogRecovery recovery = new LogRecovery(this, snapshot, read);
        recovery.run();
        this.discardedTail = recovery.discardedTail();
        this.segments = read.segments;
        this.lastTime = Math.max(read.lastTime(), snapshot.snapshot().clusterTime());
        this.reserve = new DiskReserve(disk, options.segmentBytes());
        this.preallocation = new SegmentPreallocator(this, background);
        preallocation.sequenceUsed(Math.max(recovery.highestSequence(), snapshot.firstSegment() - 1));
        read.empty.forEach(preallocation::addRecovered);
        this.reader = new LogReader(this);
        this.compacted = new CompactedFiles(this);
        this.messages = new MessageIndex(segments);
        this.offsets = new BodyOffsets(this);
        this.bodies = new BodyStore(this, format);
        recoverMessages(snapshot, read.summaries, recovery.unindexed);
        if (segments.all().length == 0 || segments.active().isSummarized()) { // a segment with a summary is full
            segments.add(preallocation.first());
        }
        this.writer = new LogWriter(this, read.last());
        this.snapshots = new SnapshotStore(this, snapshot);
        for (String name : disk.list()) {
            if (SnapshotFile.isName(name)
                    && SnapshotFile.indexOf(name) < snapshot.snapshot().index()) {
                snapshots.keep(SnapshotFile.indexOf(name));
            }
        }
        if (purpose.runs()) {
            damage.refresh();
            gate.reportUnreadableTo(damage);
        }
        if (!damage.status().exists()) {
            snapshots.releaseKept();
            removeOrphans();
        }
        preallocation.preallocateAsync();
    }

    /** A salvage can read no message without the snapshot. */
    private void correctSnapshots() throws IOException {
        for (String name : disk.list()) {
            if (SnapshotFile.isName(name) && FlippedBit.correctFile(disk, name, checksum)) {
                reportCorruption(new CorruptLogException(disk, name, -1, "one bit is flipped"));
            }
        }
    }

    /** Messages do not depend on the term and vote, so the dry run replaces them if they are unreadable. */
    private TermAndVote salvageState() throws IOException {
        try {
            return openState(disk, checksum);
        } catch (CorruptLogException lost) {
            reportCorruption(lost);
            return TermAndVote.create(disk, checksum);
        }
    }

    private static TermAndVote openState(DiskDirectory disk, Checksum checksum) throws IOException {
        List<String> names = disk.list();
        if (names.contains(TermAndVote.NAME)) {
            return TermAndVote.open(disk, checksum);
        }
        for (String name : names) {
            if (SegmentHeader.sequenceOf(name) >= 0 || SnapshotFile.isName(name)) {
                throw new CorruptLogException(disk, TermAndVote.NAME, -1, "it is missing, though there is " + name);
            }
        }
        return TermAndVote.create(disk, checksum);
    }

    private void recoverMessages(
            SnapshotFile snapshot, Map<Segment, RunTable.Region> summaries, Map<String, CorruptLogException> unindexed)
            throws IOException {
        long index = snapshot.snapshot().index();
        compacted.recover(index);
        damage.markRecordedFiles();
        for (Map.Entry<Segment, RunTable.Region> summary : summaries.entrySet()) {
            recoverRuns(summary.getKey(), summary.getValue(), index);
        }
        Segment last = snapshot.runsFrom() > index ? null : segments.containing(snapshot.runsFrom());
        if (index > 0) {
            recoverRuns(last, snapshot.runsInFile(), index);
        }
        try {
            List<Segment> holders = new ArrayList<>(indexedFiles());
            // Copies take precedence: they may be those of a repair whose record is lost.
            holders.sort(Comparator.comparing((Segment file) -> !file.damaged).thenComparing(file -> file.compacted));
            messages.reset(snapshot.queues(), List.of(), holders);
        } catch (IllegalArgumentException e) {
            reportInvalidRuns(index, e);
        }
        if (last != null) {
            last.countMessages(last.liveMessages());
        }
        offsets.recover();
        for (LiveQueue queue : snapshot.queues()) {
            long missing = messages.missing(queue);
            if (missing > 0) {
                var error = new CorruptLogException(
                        disk,
                        SnapshotFile.fileName(snapshot.snapshot().index()),
                        -1,
                        missing + " messages of queue " + queue.uid() + " wait by it, but are in no segment");
                // Without its last segment, the next snapshot would lose the locations that this one has.
                if (damage.isToleratedAtStart() && (last != null || snapshot.runsFrom() > index)) {
                    unindexed.forEach(damage::quarantine); // first, so that the warning names them
                    damage.onBodiesLost(error);
                    compacted.avoidNamesOfAbsentFiles(index);
                } else {
                    reportCorruption(unindexed.values().stream().findFirst().orElse(error));
                }
                break;
            }
        }
        unindexed.forEach(damage::quarantine);
    }

    private void recoverRuns(@Nullable Segment segment, RunTable.Region region, long snapshotIndex) throws IOException {
        try {
            RunTable runs = RunTable.open(records, gate, region);
            if (segment != null) {
                segment.replaceRuns(runs);
                if (!runs.liesWithin(segment.firstIndex(), Math.min(segment.lastIndex(), snapshotIndex))) {
                    throw new IllegalArgumentException("runs outside of " + segment.name);
                }
            }
        } catch (IllegalArgumentException e) {
            reportInvalidRuns(snapshotIndex, e);
        }
    }

    private void reportInvalidRuns(long snapshotIndex, IllegalArgumentException cause) {
        reportCorruption(new CorruptLogException(
                disk.path(),
                SnapshotFile.fileName(snapshotIndex),
                -1,
                "it and the summaries of the segments do not fit together",
                cause));
    }

    /** Returns the files that have a {@link RunTable}: the compacted files, then the log segments, each oldest first. */
    List<Segment> indexedFiles() {
        return damage.files().filter(Segment::hasRuns).toList();
    }

    /** Throws the exception, or records it in salvage mode. */
    void reportCorruption(LogException error) {
        if (!salvage) {
            throw error;
        }
        corruption = corruption == null ? error.getMessage() : corruption;
    }

    /** Returns the first corruption found in salvage mode, or null. */
    @Nullable
    String corruption() {
        return corruption;
    }

    /** Deletes the indexes of absent files. No body may be missing, because an absent file may return. */
    void removeOrphans() throws IOException {
        Set<String> names = new TreeSet<>(disk.list());
        indexedFiles().forEach(file -> names.add(file.name));
        for (String name : names) {
            boolean summary = SegmentHeader.sequenceOf(SegmentHeader.Kind.LOG, name, SegmentSummary.SUFFIX) >= 0;
            String segment = name.substring(0, name.lastIndexOf('.') + 1) + "seg";
            if ((summary || BodyOffsets.isName(name)) && !names.contains(segment)) {
                disk.delete(name);
            }
        }
    }

    boolean contains(long index, long term) {
        return segments.containing(index) != null && terms.at(index) == term;
    }

    /**
     * Throws if the entry is committed. Every leader has all committed entries (Raft paper, 5.4.3), unless it was
     * restored from an older copy of its directory. In that case only this member still has the writes acknowledged
     * since.
     */
    void requireNotCommitted(long index) {
        long committed = watermark.committed();
        if (index <= committed) {
            throw new IllegalStateException("entries " + index + " to " + committed + " in " + disk.path()
                    + " are committed, but conflict with the leader's: the other members were restored from"
                    + " older copies of their directories, which lack writes that were acknowledged since. "
                    + "This directory is unchanged. To recover those writes, restore again from this "
                    + "directory, see \"Restore after a disaster\" in "
                    + "server-launcher/docs/disaster-recovery.md. To continue without them, keep a copy of "
                    + "this directory, and start this server with an empty one");
        }
    }

    /**
     * Replaces the log with a received snapshot and its published compacted files. The old state is valid until the
     * snapshot is renamed; after a later crash, recovery completes the remaining steps. The caller also holds
     * {@link LogWriter#files}.
     *
     * @param file has received the snapshot's state
     * @param beforeDiscardingOld runs when the new state is in effect and the old one is still readable
     */
    @GuardedBy("snapshots.publishing")
    void install(TransferredSnapshot arrived, SnapshotFileWriter file, List<String> names, Runnable beforeDiscardingOld)
            throws IOException {
        SnapshotFile received = arrived.file();
        Segment fresh = preallocation.take(0);
        try {
            publishInstalled(received, file, fresh);
            beforeDiscardingOld.run();
            try {
                replaceAll(arrived, fresh, names);
            } catch (DiskFullException e) {
                throw new IOException("the snapshot is installed, but " + e.getMessage(), e); // the old log is gone
            }
        } catch (DiskFullException notInstalled) {
            preallocation.release(fresh);
            throw notInstalled;
        } catch (IOException | RuntimeException | Error fatal) {
            fresh.close(); // releasing it may find the disk full, which would hide that the snapshot may be installed
            throw fatal;
        }
    }

    /** Adds the bodies' new locations before removing the old ones, so that readers always find them. */
    private void replaceAll(TransferredSnapshot arrived, Segment fresh, List<String> names) throws IOException {
        List<CompactedFile> oldFiles = compacted.all();
        List<Segment> newFiles = new ArrayList<>();
        for (String name : names) {
            CompactedFile file = compacted.open(name);
            compacted.add(file);
            newFiles.add(file.segment);
        }
        messages.reset(arrived.file().queues(), arrived.taken(), newFiles);
        for (CompactedFile file : oldFiles) {
            compacted.remove(file);
        }
        long logStart = arrived.file().logStart();
        Segment[] old = segments.all();
        segments.replaceAll(fresh);
        try {
            terms.truncateFrom(0);
            internal.truncateFrom(0);
            tail.clear(logStart + 1);
            reader.invalidateCache();
            writer.resetTo(logStart);
            for (Segment segment : old) {
                segment.delete();
            }
        } catch (IOException | RuntimeException | Error e) {
            for (Segment segment : old) { // closing the log no longer finds them
                segment.close();
            }
            throw e;
        }
        snapshots.onNewestIndexed();
        disk.sync();
        for (Segment segment : old) {
            disk.delete(SegmentSummary.fileName(segment));
        }
        damage.clearIfRepaired();
        preallocation.preallocateAsync();
    }

    private void publishInstalled(SnapshotFile received, SnapshotFileWriter file, Segment fresh) throws IOException {
        disk.sync();
        if (received.snapshot().term() > state.term()) {
            state.save(received.snapshot().term(), null);
        }
        state.nextGeneration();
        snapshots.put(
                new SnapshotFile(
                        received.snapshot(),
                        received.logStart(),
                        fresh.sequence,
                        received.runsFrom(),
                        received.queues(),
                        received.runs()),
                file);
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
            watermark.close();
            clock.close();
        }
    }
}
