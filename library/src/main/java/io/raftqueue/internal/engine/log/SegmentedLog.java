package io.raftqueue.internal.engine.log;

import io.raftqueue.internal.engine.consensus.Entry;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.consensus.RaftStorage;
import io.raftqueue.internal.engine.log.disk.DiskDirectory;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import io.raftqueue.internal.engine.log.disk.OpeningDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A node's write-ahead log. {@code append}, {@code truncateFrom}, {@code saveTermAndVote} and {@code draftSnapshot} are
 * confined to the Raft thread; {@link #sync()} to one other (or the same); any thread may read. jgroups-raft sees it
 * through {@code internal.engine.jgroups.raft.ReadOnlyLog}.
 *
 * <p>Any disk error is fatal: {@link #failure()} is set before the exception is thrown, and from then on every mutating
 * call throws. Only a {@link NoSpaceException} and a {@link MissingBodiesException} leave the log usable.
 */
public final class SegmentedLog implements RaftStorage, AutoCloseable {
    /** Extra space for record headers and the unused end of a segment. */
    private static final long SLACK_BYTES = 64 << 10;

    private final LogComponents parts;
    private final FailureGate gate;
    private final TermAndVote state;
    private final LogWriter writer;
    private final Reclaimer reclaimer;
    private final @Nullable UUID cluster;
    private volatile long lastTime;
    private volatile boolean rejoining;
    private @Nullable IncomingSnapshot incoming;

    SegmentedLog(LogComponents parts, @Nullable UUID cluster) {
        this.parts = parts;
        this.cluster = cluster;
        this.gate = parts.gate;
        this.state = parts.state;
        this.writer = parts.writer;
        this.reclaimer = new Reclaimer(parts);
        this.lastTime = parts.lastTime;
    }

    static SegmentedLog open(
            DiskDirectory disk, NodeIdentity identity, LogOptions options, BodyReader bodies, Executor background) {
        try {
            UUID incarnation = identity.incarnation();
            var purpose = identity.clusterId() == null || identity.bootstrapPending()
                    ? LogComponents.Purpose.ALONE
                    : LogComponents.Purpose.MEMBER;
            boolean rejoining = disk.list().contains(RejoinMarker.NAME);
            SegmentedLog log = new SegmentedLog(
                    DiskReserve.useAtStart(
                            disk,
                            () -> OpeningDirectory.run(
                                    disk,
                                    files -> new LogComponents(
                                            files, incarnation, options, bodies, background, purpose))),
                    identity.clusterId());
            log.rejoining = rejoining;
            return log;
        } catch (DiskFullException e) {
            throw new NoSpaceException(
                    "not enough disk space for the log in " + disk.path() + " (" + e.getMessage()
                            + "): free some space and restart",
                    e);
        } catch (IOException e) {
            throw new LogFailedException("cannot read the log in " + disk.path() + ": " + e, e);
        }
    }

    @Override
    public long firstIndex() {
        long first = parts.segments.firstContiguous();
        return first == 0 ? lastIndex() + 1 : first;
    }

    @Override
    public long lastIndex() {
        return writer.written();
    }

    @Override
    public long durableIndex() {
        return writer.durable();
    }

    /** Returns the last index in the newest published snapshot, or 0 if there is none. */
    public long snapshotIndex() {
        return parts.snapshots.newest().snapshot().index();
    }

    /** Returns the term of the entry at {@link #snapshotIndex()}, or 0 if there is no snapshot. */
    public long snapshotTerm() {
        return parts.snapshots.newest().snapshot().term();
    }

    @Override
    public long termAt(long index) {
        StoredSnapshot snapshot = parts.snapshots.newest().snapshot();
        if (index == snapshot.index()) {
            return snapshot.term();
        }
        return index < firstIndex() || index > lastIndex() ? -1 : parts.terms.at(index);
    }

    @Override
    public List<Entry> entries(long from, long to, int maxBytes) {
        try {
            return read(from, to, maxBytes);
        } catch (MissingBodiesException missing) {
            throw parts.damage.fail(missing);
        }
    }

    @Override
    public List<Entry> entriesIfIntact(long from, long to, int maxBytes) {
        try {
            return read(from, to, maxBytes);
        } catch (MissingBodiesException missing) {
            if (!parts.damage.isRepairable()) {
                throw parts.damage.fail(missing);
            }
            return List.of();
        }
    }

    private List<Entry> read(long from, long to, int maxBytes) {
        gate.check();
        // Does not compare with the first index: another thread may have increased it since the caller read it, but the
        // entries can still be read.
        List<Entry> found = to > lastIndex() ? List.of() : parts.reader.entries(from, to, maxBytes);
        if (found.isEmpty()) {
            throw new IllegalArgumentException("entries " + from + " to " + to + " were requested, the log holds "
                    + firstIndex() + " to " + lastIndex());
        }
        return withCurrentClusterId(found);
    }

    /**
     * Rewrites configurations from before {@link DataDirectory#beginGeneration} with the current cluster id. Joining
     * nodes would otherwise read the old id and conclude that they belong to another cluster.
     */
    @SuppressWarnings("ReferenceEquality")
    private List<Entry> withCurrentClusterId(List<Entry> entries) {
        List<Entry> rewritten = entries;
        for (int i = 0; cluster != null && i < entries.size(); i++) {
            Entry entry = entries.get(i);
            byte[] payload =
                    entry.internal() ? InternalEntryCodec.withClusterId(cluster, entry.payload()) : entry.payload();
            if (payload != entry.payload()) {
                rewritten = rewritten == entries ? new ArrayList<>(entries) : rewritten;
                rewritten.set(i, new Entry(entry.index(), entry.term(), true, entry.time(), payload));
            }
        }
        return rewritten;
    }

    @Override
    public List<Entry> internalEntries(long from, long to) {
        List<Entry> found = new ArrayList<>();
        for (long index : parts.internal.within(from, to)) {
            try {
                found.addAll(read(index, index, 1));
            } catch (MissingBodiesException missing) {
                if (index >= firstIndex() && index > snapshotIndex()) {
                    throw parts.damage.fail(missing);
                }
                found.clear(); // the snapshot has its configuration, and the earlier ones may be outdated
            }
        }
        return found;
    }

    @Override
    public boolean hasSpaceFor(long bytes) {
        long needed = bytes + SLACK_BYTES;
        return !writer.isDiskFull()
                && (parts.segments.active().remaining() >= needed || parts.preallocation.hasSpaceFor(needed));
    }

    @Override
    public void append(List<Entry> entries) {
        gate.check();
        if (entries.isEmpty()) {
            return;
        }
        long expected = lastIndex() + 1;
        long term = termAt(lastIndex());
        for (Entry entry : entries) {
            if (entry.index() != expected++ || entry.term() < term) {
                throw new IllegalArgumentException("entry " + entry.index() + " of term " + entry.term()
                        + " cannot follow entry " + (expected - 2) + " of term " + term);
            }
            if (entry.payload().length > RecordFormat.MAX_PAYLOAD_BYTES) {
                throw new IllegalArgumentException("entry " + entry.index() + " has a payload of "
                        + entry.payload().length + " bytes, at most " + RecordFormat.MAX_PAYLOAD_BYTES
                        + " are possible");
            }
            term = entry.term();
        }
        if (term > state.term()) {
            saveTermAndVote(term, null); // the stored term is never lower than that of an entry
        }
        writer.append(entries);
        for (Entry entry : entries) {
            parts.terms.add(entry.index(), entry.term());
            if (entry.internal()) {
                parts.internal.add(entry.index());
            }
        }
        lastTime = entries.get(entries.size() - 1).time();
    }

    @Override
    public boolean tryAppend(List<Entry> entries) {
        try {
            append(entries);
            return true;
        } catch (NoSpaceException full) {
            return false;
        }
    }

    @Override
    public void truncateFrom(long index) {
        gate.check();
        if (index > lastIndex()) {
            return;
        }
        if (index < firstIndex() || index <= snapshotIndex()) {
            throw new IllegalArgumentException("the log cannot be truncated at " + index + ": it holds entries from "
                    + firstIndex() + ", and a snapshot covers those up to " + snapshotIndex());
        }
        parts.requireNotCommitted(index);
        writer.truncateFrom(index);
        parts.tail.truncateFrom(index);
        parts.terms.truncateFrom(index);
        parts.internal.truncateFrom(index);
        parts.reader.invalidateCache();
        Entry last = index - 1 > snapshotIndex() ? entry(index - 1) : null; // the snapshot's own may be damaged
        lastTime = last == null ? parts.snapshots.newest().snapshot().clusterTime() : last.time();
    }

    /** Records that the entries up to this index are committed, on this member or elsewhere. Does not block. */
    public void committed(long index) {
        parts.watermark.committed(index);
    }

    @Override
    public long term() {
        return state.term();
    }

    @Override
    public @Nullable UUID votedFor() {
        return state.vote();
    }

    @Override
    public void saveTermAndVote(long term, @Nullable UUID votedFor) {
        gate.check();
        try {
            parts.reserve.useFor(() -> state.save(term, votedFor));
        } catch (IOException e) {
            throw gate.fail("saving term " + term, e);
        }
    }

    /**
     * Fsyncs all entries appended before this call, and advances {@link #durableIndex()}. Fast if there are none.
     *
     * @throws NoSpaceException if there is no disk space for some of them. They stay buffered; retry later
     */
    public void sync() {
        writer.sync();
    }

    /** Like {@link #sync()}, but only waits for a running fsync if that makes this entry durable. */
    public void syncUpTo(long index) {
        writer.syncUpTo(index);
    }

    /** Returns the entry, or null if it is not stored. Entries before the first index may still be stored. */
    public @Nullable Entry entry(long index) {
        try {
            return parts.reader.entry(index);
        } catch (MissingBodiesException missing) {
            throw parts.damage.fail(missing);
        }
    }

    public BodyRepair repair() {
        return new BodyRepair(parts);
    }

    /** Begins a pass over the files that are sealed at its first step. */
    public LogVerifier newVerifier() {
        return new LogVerifier(parts, false);
    }

    public LogDamage damage() {
        return parts.damage;
    }

    /**
     * Makes room for a transferred snapshot: records the bodies of the newest snapshot as missing, and deletes the files before it.
     * Term, vote and later entries stay. The installation of a snapshot clears the record, as does a repair. It blocks.
     *
     * @throws NoSpaceException if the record cannot be written; nothing was deleted then
     */
    public void discardBodies() {
        reclaimer.discardBodies();
    }

    /** Returns the last entry that is known to be committed, also from before the last start. */
    public long committedIndex() {
        return parts.watermark.committed();
    }

    /** Returns a lower bound of the bytes that {@link #discardBodies} would free if the newest snapshot had this index. */
    public long discardableBytes(long snapshotIndex) {
        Segment active = parts.segments.active();
        long bytes = 0;
        for (Segment segment : parts.segments.all()) {
            bytes += segment != active && segment.lastIndex() < snapshotIndex ? segment.end() : 0;
        }
        return bytes
                + parts.compacted.all().stream()
                        .mapToLong(file -> file.segment.capacity)
                        .sum();
    }

    /** Returns the free space that receiving and installing a snapshot needs beyond the snapshot's own size. */
    public long spaceToInstall() {
        return SegmentPreallocator.margin(parts.options.segmentBytes()) + missingSpareBytes();
    }

    public MessageIndex messages() {
        return parts.messages;
    }

    /**
     * Returns the encoded body of a message, or null if it is no longer stored. Thread-safe.
     *
     * @throws MissingBodiesException if it is lost until a repair
     */
    public byte @Nullable [] body(long queueUid, long id) {
        gate.check();
        byte[] body = parts.bodies.body(queueUid, id);
        if (body == null) {
            gate.check(); // throws if the log was closed meanwhile: the message may be stored
        }
        return body;
    }

    /** Like {@link #body}, but returns null if the read might be slow. For threads that must not block. */
    public byte @Nullable [] cachedBody(long queueUid, long id) {
        return parts.bodies.cachedBody(queueUid, id);
    }

    /** Returns the newest snapshot, or null. Its state is readable only until the next one is published. */
    public @Nullable StoredSnapshot snapshot() {
        return snapshotIndex() == 0 ? null : newestSnapshot().snapshot();
    }

    /** Returns the size of the newest snapshot's encoded state, or 0 if there is none. Cheap and thread-safe. */
    public int snapshotStateBytes() {
        return parts.snapshots.newest().snapshot().state().size();
    }

    /** Reads the newest snapshot's state while other threads may publish. Returns null if there is no snapshot. */
    public <T> @Nullable T readSnapshotState(Function<EncodedState, T> reader) {
        SnapshotFile newest = retainNewestSnapshot();
        if (newest == null) {
            return null;
        }
        try {
            return reader.apply(newest.snapshot().state());
        } finally {
            parts.snapshots.release(newest.snapshot().index());
        }
    }

    private @Nullable SnapshotFile retainNewestSnapshot() {
        while (snapshotIndex() > 0) {
            SnapshotFile newest = newestSnapshot();
            if (parts.snapshots.retain(newest.snapshot().index())) {
                return newest;
            }
        }
        return null;
    }

    @SuppressWarnings("ReferenceEquality")
    private SnapshotFile newestSnapshot() {
        SnapshotFile newest = parts.snapshots.newest();
        byte[] members = newest.snapshot().configuration();
        byte[] rewritten = cluster == null ? members : InternalEntryCodec.withClusterId(cluster, members);
        return rewritten == members ? newest : newest.withConfiguration(rewritten);
    }

    /**
     * Drafts a snapshot with the current waiting messages. Call it on the Raft thread, right after
     * {@code snapshot.index()} was applied. It is fast; any thread can publish the draft.
     */
    public SnapshotDraft draftSnapshot(StoredSnapshot snapshot) {
        return new SnapshotDraft(snapshot, parts.messages.live(), parts.messages.dropped());
    }

    /**
     * Writes the snapshot to disk, atomically. A draft that is older than the newest snapshot is ignored. Its entries
     * are fsynced first, because a log that ends before its snapshot counts as corrupt. The state is
     * produced on the calling thread.
     *
     * @throws NoSpaceException if the snapshot is too large for the disk or its format; the previous one remains
     */
    public void publish(SnapshotDraft draft) {
        if (writer.durable() < draft.snapshot().index()) {
            writer.sync();
        }
        parts.snapshots.publish(draft);
    }

    /** Whether taking a snapshot now would let files be deleted soon. Cheap. */
    public boolean snapshotWouldFreeSpace() {
        Segment[] segments = parts.segments.all();
        // Segments with only takes have no messages, so they can be deleted after the next snapshot.
        boolean needed = parts.preallocation.lowOnSpace()
                && segments.length > 1
                && segments[segments.length - 2].lastIndex() >= snapshotIndex();
        return needed || (segments.length + parts.compacted.all().size() > 1 && parts.messages.hasHeadLeftFile());
    }

    /**
     * Returns the size of the sealed files that a snapshot might free even if {@link #snapshotWouldFreeSpace} is false. They have
     * entries after the newest snapshot, or messages that were removed since, whose size only compaction finds out.
     */
    public long bytesAwaitingSnapshot() {
        Set<Segment> files = parts.messages.filesWithRemovals();
        Segment[] segments = parts.segments.all();
        for (int i = segments.length - 2; i >= 0 && !segments[i].isSummarized(); i--) {
            files.add(segments[i]);
        }
        return files.stream().mapToLong(file -> file.capacity).sum();
    }

    /**
     * Frees disk space: deletes files that are no longer needed and compacts those with few live messages. Call it
     * every few seconds from a background thread. A removed message stays readable for at least one such interval, or,
     * if the {@linkplain #isLowOnSpace disk is nearly full}, until all members have the next snapshot.
     */
    public void reclaim() {
        reclaim(Set.of());
    }

    /** Like {@link #reclaim()}, but keeps these messages readable. Other threads may modify the set concurrently. */
    public void reclaim(Set<MessageRange> unread) {
        reclaimer.run(unread);
    }

    /** Whether {@link #reclaim()} left work for {@link #continueReclaiming()}. Cheap and thread-safe. */
    public boolean isReclaimingBehind() {
        return reclaimer.isBehind();
    }

    /** Compacts more files. Unlike {@link #reclaim()}, it may be called at any rate. */
    public void continueReclaiming() {
        reclaimer.catchUp();
    }

    /** Prepares the newest sealed files for being read queue by queue, which {@link #reclaim()} does only seconds later. */
    public void prepareForBackup() {
        reclaimer.writeOffsets();
    }

    /** Whether the disk may be full within seconds, so that {@link #reclaim()} is needed more often. */
    public boolean isLowOnSpace(DiskStats disk) {
        return reclaimer.isLowOnSpace(disk.usableBytes() - disk.watermarkBytes());
    }

    /**
     * Retains the entries from this index on for lagging members, up to {@link LogOptions#retainedBytes()}.
     * Thread-safe.
     */
    public void retainFrom(long index) {
        reclaimer.retainFrom(index);
    }

    /** Whether the bodies of all these messages are readable. Callable from any thread. */
    public boolean holds(MessageRange messages) {
        gate.check();
        return parts.messages.contains(messages);
    }

    /**
     * Opens the newest snapshot for a member that lags, or returns null if there is none.
     *
     * @param taken returns messages that left their queues before that snapshot, to send with it. Only those are sent
     *     that are still readable and whose queue is in the snapshot. Called at the first read
     */
    public @Nullable OutgoingSnapshot openSnapshotSource(Function<StoredSnapshot, List<MessageRange>> taken) {
        gate.check();
        while (true) {
            SnapshotFile newest = retainNewestSnapshot();
            if (newest == null) {
                return null;
            }
            OutgoingSnapshot source = new OutgoingSnapshot(parts, reclaimer, newest, taken);
            reclaimer.register(source);
            // If it is still the newest one, none of its messages were reclaimed yet.
            if (snapshotIndex() == newest.snapshot().index()) {
                return source;
            }
            source.close();
        }
    }

    /** Starts receiving a snapshot, aborting any earlier transfer. */
    public IncomingSnapshot receiveSnapshot() {
        gate.check();
        IncomingSnapshot unfinished = incoming;
        if (unfinished != null) {
            unfinished.close();
        }
        IncomingSnapshot next =
                new IncomingSnapshot(parts, reclaimer::abortTransfers, snapshot -> lastTime = snapshot.clusterTime());
        incoming = next;
        return next;
    }

    /** Returns the clock checkpoint written before this member last stopped, or null. */
    public @Nullable ClockCheckpoint clock() {
        return parts.recoveredClock;
    }

    /** Writes a clock checkpoint without fsync. Must not be called concurrently. */
    public void saveClock(ClockCheckpoint checkpoint) {
        gate.check();
        try {
            parts.clock.write(checkpoint);
        } catch (IOException e) {
            throw gate.fail("saving the clock checkpoint", e);
        }
    }

    /** Writes and fsyncs a clock checkpoint. */
    public void saveClockDurably(ClockCheckpoint checkpoint) {
        if (gate.cause() != null || gate.isClosed()) {
            return; // the log has already failed or been closed
        }
        saveClock(checkpoint);
        try {
            parts.clock.force();
        } catch (IOException e) {
            throw gate.fail("saving the clock checkpoint", e);
        }
    }

    /**
     * Returns the term of the first start after this directory was restored, or -1 if it was not. See
     * {@link RestoredFile}.
     */
    public long restoredInTerm() {
        try {
            return RestoredFile.firstTerm(parts.disk, term());
        } catch (IOException e) {
            throw gate.fail("listing " + parts.disk.path(), e);
        }
    }

    /** Deletes the {@link RestoredFile} marker. */
    public void clearRestoredMarker() {
        try {
            parts.disk.delete(RestoredFile.NAME);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + parts.disk.path() + "/" + RestoredFile.NAME, e);
        }
    }

    /** Whether this log replaces a damaged one, and {@link #finishRejoin} has not succeeded yet. Cheap and thread-safe. */
    public boolean isRejoining() {
        return rejoining;
    }

    /** Deletes the log that this one replaces, to make room. The rejoin continues. */
    public void deleteDamagedLog() {
        parts.snapshots.publishing.lock();
        try {
            gate.check();
            RejoinFiles.deleteDamagedFiles(parts.disk);
        } catch (IOException e) {
            throw gate.fail("deleting the damaged log", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    /** Deletes the damaged log and the {@link RejoinMarker}. Returns false if the disk is too full even for that. */
    public boolean finishRejoin() {
        parts.snapshots.publishing.lock();
        try {
            gate.check();
            synchronized (parts.damage) { // it changes the format number too
                RejoinFiles.finish(parts.disk);
            }
            rejoining = false;
            return true;
        } catch (DiskFullException full) {
            return false;
        } catch (IOException e) {
            throw gate.fail("deleting the damaged log", e);
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }

    /** Cluster time of the last entry, or of the snapshot when there is none. */
    public long lastTime() {
        return lastTime;
    }

    /** Returns the log's size on disk, including the preallocated segment. */
    public long diskBytes() {
        return sizeInBytes() + parts.preallocation.bytes();
    }

    /** Returns the space of the next segment while it is not preallocated yet. */
    public long missingSpareBytes() {
        return Math.max(0, parts.options.segmentBytes() - parts.preallocation.bytes());
    }

    /** Returns the size up to which an entry is appended even on a nearly full disk. A larger one would hold up all that follow it. */
    public long maxSmallEntryBytes() {
        return parts.preallocation.maxSmallEntryBytes();
    }

    /** Returns the space that the active segment has allocated and not used yet. Thread-safe. */
    public long unusedActiveBytes() {
        Segment active = parts.segments.active();
        return active.hasHoles ? 0 : active.remaining();
    }

    /**
     * Returns how many bytes of entries maintenance may append without taking the space that draining needs: the reserve, the next
     * snapshot and half of the watermark. It is negative if that space is incomplete. Thread-safe.
     */
    public long spaceForMaintenance() {
        try {
            long forDraining = (parts.reserve.isPresent() ? 0 : parts.reserve.bytes())
                    + SegmentPreallocator.margin(parts.options.segmentBytes())
                    + parts.snapshots.newestBytes()
                    + parts.options.watermarkOf(parts.disk.totalBytes()) / 2;
            return unusedActiveBytes() + parts.preallocation.bytes() + parts.disk.usableBytes() - forDraining;
        } catch (IOException e) {
            throw gate.fail("checking the free space", e);
        }
    }

    /** Returns the bytes of the files that {@link #reclaim()} has deleted so far, minus those that it has written. Thread-safe. */
    public long reclaimedBytes() {
        return reclaimer.reclaimedBytes();
    }

    public long sizeInBytes() {
        long bytes = 0;
        for (Segment segment : parts.segments.all()) {
            bytes += segment.capacity;
        }
        for (CompactedFile file : parts.compacted.all()) {
            bytes += file.segment.capacity;
        }
        return bytes;
    }

    /** Returns the heap that the log's indexes take outside of its bounded caches. Cheap and thread-safe. */
    public long indexBytes() {
        return parts.messages.memoryBytes();
    }

    /** Returns the part of {@link #indexBytes()} that the next snapshot moves to disk. */
    public long unstoredIndexBytes() {
        return parts.messages.unstoredBytes();
    }

    public LogOptions options() {
        return parts.options;
    }

    public DiskStats disk() {
        try {
            long total = parts.disk.totalBytes();
            long watermark =
                    parts.options.watermarkOf(total) + parts.reserve.missingBytes() + parts.snapshots.spaceForNext();
            return new DiskStats(parts.disk.usableBytes(), watermark);
        } catch (IOException e) {
            throw gate.fail("checking the free space", e);
        }
    }

    /** Fails the log if another program has deleted or replaced one of its files. Call it regularly. */
    public void checkFiles() {
        try {
            // An operator may free space by deleting the reserve or offsets.
            // A lost summary fails only a read that does not find its table in memory.
            parts.disk.checkFilesInUse(name -> !name.equals(DiskReserve.NAME)
                    && !name.equals(DamageFile.NAME)
                    && !name.endsWith(SegmentSummary.SUFFIX)
                    && !name.endsWith(BodyOffsets.SUFFIX));
        } catch (IOException e) {
            throw gate.fail("checking the files", e);
        }
    }

    public @Nullable Throwable failure() {
        return gate.cause();
    }

    /** The listener is called once, on the thread that failed, after {@link #failure()} is set. It must not block. */
    public void onFailure(Consumer<Throwable> listener) {
        gate.listener(listener);
    }

    /** Closes the log. On return no thread uses the directory, so another process can open it. */
    @Override
    public void close() {
        parts.snapshots.publishing.lock();
        try {
            if (!gate.isClosed()) {
                parts.close(gate.cause());
            }
        } finally {
            parts.snapshots.publishing.unlock();
        }
    }
}
