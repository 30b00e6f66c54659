package io.raftqueue.internal.engine.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftqueue.internal.base.lifecycle.OptionalReads;
import io.raftqueue.internal.engine.consensus.Configuration;
import io.raftqueue.internal.engine.consensus.InternalEntryCodec;
import io.raftqueue.internal.engine.log.SnapshotFile.LiveQueue;
import io.raftqueue.internal.engine.log.disk.DiskFullException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which files of the log are damaged, and which bodies are therefore missing. A body is missing if its message waits in the newest
 * snapshot, and no undamaged file holds it. Only files whose entries are applied count as damaged, so Raft loses nothing that a snapshot
 * cannot replace; any other damage fails the log.
 *
 * <p>A failed read is only a suspicion, which a clean verification clears. A damaged file still serves its intact records, and a
 * {@link DamageSurvey} finds out which those are. It is deleted like any other file, once {@link BodyRepair} has stored its messages
 * elsewhere. A file that a start cannot open is quarantined, and deleted when nothing is missing. Thread-safe.
 */
public final class LogDamage {
    private static final Logger LOG = LoggerFactory.getLogger(LogDamage.class);

    /**
     * The damage at one moment.
     *
     * @param exists whether the directory has a record of missing bodies
     * @param files the number of damaged files, without the snapshot
     * @param bodies the number of missing bodies
     * @param queues the uids of the queues whose bodies may be unreadable
     * @param discardedBefore the index of the snapshot whose bodies {@link SegmentedLog#discardBodies} has deleted, or 0
     * @param unreadable the missing bodies that the last survey could not read, ordered by queue and ID
     * @param surveyed whether that survey has tried all missing bodies
     */
    public record Status(
            boolean exists,
            int files,
            long bodies,
            Set<Long> queues,
            long discardedBefore,
            List<MessageRange> unreadable,
            boolean surveyed) {
        static final Status INTACT = new Status(false, 0, 0, Set.of(), 0, List.of(), true);
    }

    private final LogComponents parts;
    private final DamageFile file;
    private final AtomicInteger findings = new AtomicInteger();
    private volatile boolean toleratedAtStart;
    private volatile boolean repairable;
    /** Whether bodies have been missing since the log was opened. */
    private volatile boolean hasLostBodies;

    private volatile Status status = Status.INTACT;
    /** The index of the last snapshot that was found damaged. */
    private volatile long damagedSnapshot = -1;

    @GuardedBy("this")
    private final Set<String> names = new TreeSet<>();

    @GuardedBy("this")
    private final Set<String> quarantined = new TreeSet<>();

    @GuardedBy("this")
    private long discardedBefore;

    @GuardedBy("this")
    private boolean exists;

    @GuardedBy("this")
    private List<MessageRange> surveyed = List.of();

    @GuardedBy("this")
    private List<MessageRange> unreadable = List.of();

    /** Whether the record on disk is outdated. */
    @GuardedBy("this")
    private boolean unsaved;

    LogDamage(LogComponents parts) throws IOException {
        this.parts = parts;
        this.file = new DamageFile(parts.disk, parts.checksum);
        DamageFile.Content stored = file.read();
        if (stored != null) {
            exists = true;
            names.addAll(stored.files());
            discardedBefore = stored.discardedBefore();
        }
        this.toleratedAtStart = parts.purpose.runs() && stored != null;
    }

    /** Called by recovery with the snapshot's configuration and the newest one after it. Peers may supply bodies. */
    void notePeers(@Nullable Configuration configuration) {
        if (parts.purpose == LogComponents.Purpose.MEMBER
                && configuration != null
                && configuration.members().size() > 1) {
            repairable = true;
            toleratedAtStart = true;
        }
    }

    static @Nullable Configuration configurationIn(byte[] internalEntry) {
        try {
            return InternalEntryCodec.decode(internalEntry);
        } catch (IllegalArgumentException malformed) {
            return null; // the replica reports it when it loads its configuration
        }
    }

    /** Never blocks. */
    public Status status() {
        return status;
    }

    /** Returns how often damage was found since the log was opened, repaired or not. Never blocks. */
    public int findings() {
        return findings.get();
    }

    /** Whether the newest snapshot is damaged. Any newer one repairs it. Never blocks. */
    public boolean isSnapshotDamaged() {
        return damagedSnapshot == parts.snapshots.newest().snapshot().index();
    }

    /** Returns the segment whose locations are only in the damaged snapshot, or null. Its bodies count as missing. */
    @Nullable
    Segment segmentOfDamagedSnapshot() {
        Segment last = isSnapshotDamaged()
                ? parts.segments.containing(parts.snapshots.newest().runsFrom())
                : null;
        return last == null
                        || !last.hasRuns()
                        || last.isSummarized()
                        || last.runs().isResident()
                ? null
                : last;
    }

    /** Called when the damaged snapshot has passed a verification, or was replaced by one of the same entry. */
    synchronized void onSnapshotIntact(long index) {
        if (index == damagedSnapshot) {
            damagedSnapshot = -1;
        }
    }

    /** Called when a file has passed a verification that began after its damage was recorded. */
    synchronized void onIntact(Segment segment) {
        segment.damaged = false;
        unsaved |= names.remove(segment.name);
    }

    synchronized void onSurveyed(List<MessageRange> tried, List<MessageRange> failed) {
        surveyed = tried;
        unreadable = failed;
        refresh();
    }

    /** Returns the names of the damaged segments and compacted files, in ascending order. */
    synchronized List<String> fileNames() {
        return List.copyOf(names);
    }

    /** Says whether another member may supply bodies. If none can, a call that needs a missing body fails the log. */
    public void setRepairable(boolean byPeers) {
        repairable = byPeers;
    }

    public boolean isRepairable() {
        return repairable;
    }

    /** Whether recovery may continue without some bodies. */
    boolean isToleratedAtStart() {
        return toleratedAtStart;
    }

    /** Whether recovery may continue without this file. If its version is a newer release's, only if it is recorded as damaged. */
    synchronized boolean mayQuarantine(String name, LogException error) {
        return toleratedAtStart && (error instanceof CorruptLogException || names.contains(name));
    }

    /** Called by recovery for a file that it cannot use, and that has no entries after the snapshot. */
    synchronized void quarantine(String name, LogException error) {
        quarantined.add(name);
        if (names.add(name)) {
            onFound(error);
        }
    }

    /** Called by recovery if messages are in no file. */
    synchronized void onBodiesLost(CorruptLogException error) {
        if (!exists) {
            onFound(error);
        }
    }

    /** Marks the recorded files, once recovery has opened them. */
    synchronized void markRecordedFiles() {
        for (Segment segment : files().toList()) {
            segment.damaged = names.contains(segment.name);
        }
    }

    /** Called after a failed read. Returns the exception for the reader, or null if the failure is fatal. */
    @Nullable
    MissingBodiesException onUnreadable(String name, Throwable failure) {
        Segment segment = fileOf(name);
        boolean known = SnapshotFile.isName(name) ? isSnapshotDamaged() : segment != null && segment.damaged;
        if (!(known || report(name, failure) || OptionalReads.isActive())) {
            return null;
        }
        String reason = failure instanceof CorruptLogException corrupt ? corrupt.reason() : failure.toString();
        return new MissingBodiesException(parts.disk.path(), name, reason, failure);
    }

    /** Durably records that a file is damaged. Returns false if the log cannot do without its entries. */
    synchronized boolean report(String name, Throwable failure) {
        if (SnapshotFile.isName(name)) {
            long index = SnapshotFile.indexOf(name);
            if (index > damagedSnapshot) {
                damagedSnapshot = index;
                findings.incrementAndGet();
                LOG.warn("{}. The node reads it again, and otherwise writes a new snapshot", describe(name, failure));
                if (segmentOfDamagedSnapshot() != null) {
                    onFound();
                    refresh();
                }
            }
            return true;
        }
        Segment segment = fileOf(name);
        if (segment == null || segment.damaged) { // a deleted file no longer matters
            return true;
        }
        if (!isRepairable(segment)) {
            return false;
        }
        segment.damaged = true;
        names.add(segment.name);
        onFound(describe(name, failure));
        refresh();
        findings.incrementAndGet();
        return true;
    }

    /** Whether the file is sealed, and its entries are applied. The snapshot of any later entry then does without it. */
    boolean isRepairable(Segment segment) {
        long applied = Math.max(
                parts.watermark.committed(), parts.snapshots.newest().snapshot().index());
        return segment.compacted
                || (segment != parts.segments.active() && !segment.isEmpty() && segment.lastIndex() <= applied);
    }

    @GuardedBy("this")
    private void onFound(LogException error) {
        findings.incrementAndGet();
        onFound(error instanceof CorruptLogException corrupt ? corrupt.finding() : String.valueOf(error.getMessage()));
    }

    @GuardedBy("this")
    private void onFound() {
        exists = true;
        unsaved = true;
        surveyed = List.of();
    }

    @GuardedBy("this")
    private void onFound(String finding) {
        onFound();
        LOG.warn(
                "{}. {}",
                finding,
                repairable
                        ? "The node fetches the messages that stay unreadable from the other members; check its disk"
                        : "No other member can supply its messages, so the node stops when a call needs a damaged one;"
                                + " see \"Damaged files\" in server-launcher/docs/disaster-recovery.md");
    }

    private String describe(String name, Throwable failure) {
        return failure instanceof CorruptLogException corrupt
                ? corrupt.finding()
                : parts.disk.path() + "/" + name + " is damaged: " + failure;
    }

    /** Returns the exception for a call that needs a missing body of this queue. */
    LogException forCaller(long queueUid, MissingBodiesException missing) {
        if (OptionalReads.isActive()) {
            return missing;
        }
        if (!repairable) {
            return fail(missing);
        }
        if (!status.queues().contains(queueUid)) { // the damage has spread since the survey
            onSurveyed(List.of(), List.of());
        }
        return missing;
    }

    /** Returns how many of these messages precede the first unreadable one. If none does, it fails the log and throws. */
    public long requireReadable(MessageRange wanted) {
        List<MessageRange> readable = MessageRange.without(List.of(wanted), status.unreadable());
        if (!readable.isEmpty() && readable.get(0).firstId() == wanted.firstId()) {
            return readable.get(0).count();
        }
        if (!isFirstReadable(wanted)) { // the fault may have passed since the survey
            throw fail(unlocated(wanted.queueUid(), wanted.firstId()));
        }
        return 1;
    }

    /** Reads the first of these bodies, and returns whether that succeeds now. */
    public boolean isFirstReadable(MessageRange wanted) {
        return parts.bodies.recordIfIntact(new MessageRange(wanted.queueUid(), wanted.firstId(), 1)) != null;
    }

    /** Fails the log. */
    LogException fail(MissingBodiesException missing) {
        return parts.gate.fail(
                "reading " + missing.file,
                missing.getCause() != null
                        ? missing.getCause()
                        : new CorruptLogException(parts.disk.path(), missing.file, -1, missing.reason, missing));
    }

    /** Throws for a message that has no location. One that has left its queue is never repaired, so it can only fail the log. */
    void checkUnlocated(QueueBodies queue, long id) {
        if (status.exists() && (!repairable || id >= queue.head())) {
            throw unlocated(queue.uid, id);
        }
    }

    /** Throws for a message of a transfer that has no location. A repair restores only those of the newest snapshot. */
    void checkUnlocatedInTransfer(long queueUid, long id) {
        if (hasLostBodies) {
            throw unlocated(queueUid, id);
        }
    }

    private synchronized MissingBodiesException unlocated(long queueUid, long id) {
        String suspect = names.stream().findFirst().orElse(DamageFile.NAME);
        return new MissingBodiesException(
                parts.disk.path(), suspect, "no file holds message " + id + " of queue " + queueUid, null);
    }

    /** Creates the file of the record, so that it needs no space later. */
    synchronized void allocateRecord() {
        try {
            SegmentPreallocator.requireFreeSpace(parts.disk, 2 * SlotFile.SLOT_BYTES);
            file.allocate();
        } catch (DiskFullException full) {
            // The next pass of the verification tries again, and until then the record may use the reserve.
        } catch (IOException e) {
            throw parts.gate.fail("creating " + DamageFile.NAME, e);
        }
    }

    /**
     * Durably records that bodies will be missing, before the caller deletes their files or forgets their locations.
     *
     * @param discardedSnapshot see {@link Status#discardedBefore}; 0 if the cause is damage
     */
    synchronized void beforeLosingBodies(long discardedSnapshot) throws IOException {
        var content = new DamageFile.Content(Math.max(discardedBefore, discardedSnapshot), List.copyOf(names));
        parts.reserve.useFor(() -> file.write(content));
        discardedBefore = content.discardedBefore();
        exists = true;
        surveyed = List.of();
        refresh();
    }

    /** Updates the record and the status, and lets the log begin after the damaged segments that the snapshot covers. */
    synchronized void refresh() {
        if (!exists) {
            return;
        }
        List<Segment> damaged = files().filter(segment -> segment.damaged).toList();
        long firstNeeded = parts.snapshots.newest().firstNeededEntry();
        parts.segments.markForDeletion(damaged.stream()
                .filter(segment -> !segment.compacted && segment.lastIndex() < firstNeeded)
                .toList());
        List<MessageRange> missing = missing();
        List<MessageRange> untried = MessageRange.without(missing, surveyed);
        List<MessageRange> lost = MessageRange.without(missing, MessageRange.without(missing, unreadable));
        Set<Long> queues = new HashSet<>();
        Stream.concat(untried.stream(), lost.stream()).forEach(range -> queues.add(range.queueUid()));
        damaged.forEach(segment -> queues.addAll(parts.messages.queuesUnstoredIn(segment)));
        long bodies = missing.stream().mapToLong(MessageRange::count).sum();
        hasLostBodies = true;
        status = new Status(
                true,
                damaged.size() + quarantined.size(),
                bodies,
                Set.copyOf(queues),
                discardedBefore,
                lost,
                untried.isEmpty());
        if (unsaved && file.isReadable()) {
            save();
        }
    }

    @GuardedBy("this")
    private void save() {
        var content = new DamageFile.Content(discardedBefore, List.copyOf(names));
        try {
            parts.gate.check();
            parts.reserve.useFor(() -> file.write(content));
            unsaved = false;
        } catch (DiskFullException full) {
            // A copy-on-write file system needs space even for this. The next refresh tries again.
        } catch (IOException e) {
            throw parts.gate.fail("writing " + DamageFile.NAME, e);
        }
    }

    /** Returns the missing bodies, ordered by queue and ID. */
    List<MessageRange> missing() {
        List<MessageRange> missing = new ArrayList<>();
        Segment unindexed = segmentOfDamagedSnapshot();
        for (LiveQueue queue : parts.snapshots.newest().queues()) {
            MessageRange waiting = queue.waiting();
            waiting.split(
                    parts.messages.locatedOutside(holder -> holder.damaged || holder == unindexed, waiting),
                    new ArrayList<>(),
                    missing);
        }
        return missing;
    }

    /** Clears the record if no body is missing and the damaged files are deleted. */
    synchronized void clearIfRepaired() throws IOException {
        refresh();
        if (!exists || status.bodies() > 0) {
            return;
        }
        parts.snapshots.releaseKept(); // first, because it may keep a damaged segment
        if (status.files() > quarantined.size() || !file.isReadable()) {
            return;
        }
        for (String name : quarantined) {
            parts.disk.delete(name);
        }
        parts.disk.sync(); // a damaged file must not return without its record, or without its summary
        parts.removeOrphans();
        file.clear();
        LOG.info("{} holds all its messages again", parts.disk.path());
        names.clear();
        quarantined.clear();
        surveyed = List.of();
        unreadable = List.of();
        discardedBefore = 0;
        exists = false;
        unsaved = false;
        status = Status.INTACT;
    }

    /** Returns the open segment or compacted file that has this name, or whose summary has. */
    private @Nullable Segment fileOf(String name) {
        String wanted = stem(name) + ".seg";
        return files().filter(segment -> segment.name.equals(wanted)).findAny().orElse(null);
    }

    private static String stem(String name) {
        return name.substring(0, name.lastIndexOf('.'));
    }

    /** Returns the compacted files, then the segments, each oldest first. */
    Stream<Segment> files() {
        return Stream.concat(parts.compacted.all().stream().map(each -> each.segment), Stream.of(parts.segments.all()));
    }
}
